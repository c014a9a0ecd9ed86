/* The tasks' secrets: the values that are read from files, which files are allowed, and
 * the error texts. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/driver/secrets.h"
#include "base/alloc.h"

static char base[64], dir[80];
static const struct mu_pairs none;
#define PLACES(dir) (&(struct secret_places){dir, base, "c", &none})

static void put(const char *path, const void *data, size_t len)
{
    char full[512];
    (void)snprintf(full, sizeof(full), "%s/%s", base, path);
    FILE *f = fopen(full, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(data, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
}

static int setup(void **state)
{
    (void)state;
    (void)snprintf(base, sizeof(base), "/tmp/muster-secrets-XXXXXX");
    assert_non_null(mkdtemp(base));
    (void)snprintf(dir, sizeof(dir), "%s/dir", base);
    assert_int_equal(mkdir(dir, 0700), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mu_auto_free char *sub = mu_xasprintf("%s/dir/sub", base);
    static const char *const files[] = {"outside", "dir/f",    "dir/in",
                                        "dir/out", "dir/pipe", "dir/sub/f"};
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", base, files[i]);
        (void)unlink(path); /* most tests create only some of these files */
    }
    (void)rmdir(sub);
    (void)rmdir(dir);
    return rmdir(base);
}

/* The value that variable V gets from this source. On failure, returns NULL and writes
 * the reason to err. */
static char *value_of(const char *source, struct mu_error *err)
{
    struct mu_pairs wanted = {0}, env = {0};
    mu_pairs_add(&env, "V", "the agent's");
    mu_pairs_add(&wanted, "V", source);
    int rc = secrets_add(PLACES(dir), &wanted, &env, err);
    assert_int_equal(env.count, 1);
    char *value = rc < 0 ? NULL : mu_xstrdup(mu_pairs_get(&env, "V"));
    mu_pairs_release(&wanted);
    mu_pairs_release(&env);
    return value;
}

static void one_trailing_line_end_is_removed_from_a_secret(void **state)
{
    (void)state;
    static const struct {
        const char *text, *value;
    } cases[] = {{"pw", "pw"}, {"pw\n", "pw"}, {"pw\r\n", "pw"},      {"a\n\n", "a\n"},
                 {"", ""},     {"\n", ""},     {" \xe9\t", " \xe9\t"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        put("dir/f", cases[i].text, strlen(cases[i].text));
        mu_auto_free char *value = value_of("f", NULL);
        assert_string_equal(value, cases[i].value);
    }
}

static void only_an_openssh_key_keeps_its_last_line_end(void **state)
{
    (void)state;
    static const char key[] = "AAAA\n-----END OPENSSH PRIVATE KEY-----\n";
    put("dir/f", key, strlen(key));
    mu_auto_free char *kept = value_of("f", NULL);
    assert_string_equal(kept, key);
    put("dir/f", "a\nb\n", 4);
    mu_auto_free char *cut = value_of("f", NULL);
    assert_string_equal(cut, "a\nb");
}

static void assert_fault(const char *source, const char *part)
{
    struct mu_error err;
    assert_null(value_of(source, &err));
    assert_non_null(strstr(err.text, "of variable V"));
    assert_non_null(strstr(err.text, source));
    if (strstr(err.text, part) == NULL) {
        fail_msg("%s: %s", source, err.text);
    }
}

static void only_regular_files_below_the_secrets_dir_are_read(void **state)
{
    (void)state;
    char path[128], target[128];
    put("outside", "no", 2);
    (void)snprintf(path, sizeof(path), "%s/sub", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    put("dir/sub/f", "yes", 3);
    (void)snprintf(path, sizeof(path), "%s/in", dir);
    assert_int_equal(symlink("sub/f", path), 0);
    (void)snprintf(path, sizeof(path), "%s/out", dir);
    assert_int_equal(symlink("../outside", path), 0);
    (void)snprintf(path, sizeof(path), "%s/pipe", dir);
    assert_int_equal(mkfifo(path, 0600), 0);
    (void)snprintf(target, sizeof(target), "%s/outside", base);
    mu_auto_free char *direct = value_of("sub/f", NULL), *linked = value_of("in", NULL);
    assert_string_equal(direct, "yes");
    assert_string_equal(linked, "yes");
    assert_fault("out", "leads out of");
    assert_fault("../outside", "not a path below");
    assert_fault("sub/../../outside", "not a path below");
    assert_fault("/../outside", "not a path below");
    /* A slash at the beginning stands for the directory, and not for the host's root. */
    assert_fault(target, "No such file");
    mu_auto_free char *slashed = value_of("/sub//f", NULL);
    assert_string_equal(slashed, "yes");
    assert_fault("none", "No such file");
    assert_fault("sub", "not a regular file");
    assert_fault("pipe", "not a regular file");
}

static void a_secret_that_is_too_long_or_has_a_zero_byte_is_refused(void **state)
{
    (void)state;
    char *big = mu_xcalloc(1, SECRETS_VALUE_MAX + 1);
    memset(big, 'x', SECRETS_VALUE_MAX + 1);
    put("dir/f", big, SECRETS_VALUE_MAX);
    mu_auto_free char *value = value_of("f", NULL);
    assert_int_equal(strlen(value), SECRETS_VALUE_MAX);
    put("dir/f", big, SECRETS_VALUE_MAX + 1);
    assert_fault("f", "longer than 64 KiB");
    put("dir/f", "hidden\0x", 8);
    assert_fault("f", "zero byte");
    struct mu_error err;
    assert_null(value_of("f", &err));
    assert_null(strstr(err.text, "hidden"));
    free(big);
}

static void a_secret_fails_with_a_reason_if_the_agent_has_no_secrets_dir(void **state)
{
    (void)state;
    struct mu_pairs wanted = {0}, env = {0};
    struct mu_error err;
    assert_int_equal(secrets_add(PLACES(NULL), &wanted, &env, &err), 0);
    mu_pairs_add(&wanted, "V", "db");
    assert_int_equal(secrets_add(PLACES(NULL), &wanted, &env, &err), MU_E_UNSUPPORTED);
    assert_string_equal(
        err.text, "the task needs secret 'db', but this agent has no --secrets_dir");
    mu_pairs_release(&wanted);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_trailing_line_end_is_removed_from_a_secret),
        TEST(only_an_openssh_key_keeps_its_last_line_end),
        TEST(only_regular_files_below_the_secrets_dir_are_read),
        TEST(a_secret_that_is_too_long_or_has_a_zero_byte_is_refused),
        TEST(a_secret_fails_with_a_reason_if_the_agent_has_no_secrets_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
