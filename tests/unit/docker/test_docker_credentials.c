/* Tests the credentials for the pull of an image: the formats of Docker's credential
 * files, and which file the plugin chooses. */
#include "docker_kit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <uchar.h>
#include <unistd.h>

#include "base/alloc.h"
#include "containers/images/codec_credentials.h"
#include "containers/images/credentials.h"
#include "fake_host.h"
#include "instance.h"
#include "kit/alloc.h"
#include "lib/test_host.h"

/* base64 of "reader:secret" and of "reader:other" */
#define READER "cmVhZGVyOnNlY3JldA=="
#define OTHER "cmVhZGVyOm90aGVy"

/* ---- the contents of a file ---- */

/* Decode base64 with the URL-safe alphabet. The caller frees the result. */
static char *decode_header(const char *header)
{
    static const char digits[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    char *out = plug_alloc(strlen(header) + 1);
    char *at = out;
    assert_int_equal(strlen(header) % 4, 0);
    uint32_t bits = 0;
    for (size_t i = 0; header[i] != '\0' && header[i] != '='; i++) {
        const char *digit = strchr(digits, header[i]);
        assert_non_null(digit);
        bits = bits << 6 | (uint32_t)(digit - digits);
        if (i % 4 != 0) {
            *at++ = (char)(bits >> (6 - i % 4 * 2) & 0xff);
        }
    }
    return out;
}

/* The credentials as the engine gets them, or "error: ...". The caller frees the
 * result. */
static char *ask_file(const char *text, size_t len, const char *image)
{
    struct plug_login login = {0};
    struct mu_error err = {0};
    int rc = plug_decode_credentials(text, len, image, &login, &err);
    if (rc < 0) {
        assert_null(login.header);
        return mu_xasprintf("error: %s", err.text);
    }
    char *json = decode_header(login.header);
    plug_login_release(&login);
    return json;
}

struct file_case {
    const char *text, *image, *wanted;
};

static void check_cases(const struct file_case *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mu_auto_free char *got =
            ask_file(cases[i].text, strlen(cases[i].text), cases[i].image);
        if (strcmp(got, cases[i].wanted) != 0) {
            fail_msg("%s for %s: %s, not %s", cases[i].text, cases[i].image, got,
                     cases[i].wanted);
        }
    }
}

#define LOGIN(address)                                                                   \
    "{\"username\":\"reader\",\"password\":\"secret\",\"serveraddress\":\"" address "\"" \
    "}"
#define HUB LOGIN("https://index.docker.io/v1/")
#define ENTRY "{\"auth\":\"" READER "\"}"

static void the_registry_of_an_image_is_found_as_docker_finds_it(void **state)
{
    static const struct file_case cases[] = {
        {"{\"auths\":{\"reg:5000\":" ENTRY "}}", "reg:5000/a/b:1", LOGIN("reg:5000")},
        {"{\"reg:5000\":" ENTRY "}", "reg:5000/a", LOGIN("reg:5000")},
        {"{\"https://reg:5000/v1/\":" ENTRY "}", "reg:5000/a", LOGIN("reg:5000")},
        {"{\"http://reg:5000\":" ENTRY "}", "reg:5000/a", LOGIN("reg:5000")},
        {"{\"reg.example/v2/\":" ENTRY "}", "reg.example/a", LOGIN("reg.example")},
        {"{\"localhost\":" ENTRY "}", "localhost/a", LOGIN("localhost")},
        {"{\"reg:5000\":" ENTRY "}", "reg:5001/a",
         "error: it has no credentials for registry 'reg:5001'"},
        {"{\"reg:5000\":" ENTRY "}", "reg.example/a",
         "error: it has no credentials for registry 'reg.example'"},
        {"{\"team\":" ENTRY "}", "team/a",
         "error: it has no credentials for registry 'docker.io'"},
        {"{\"https://index.docker.io/v1/\":" ENTRY "}", "ubuntu:20.04", HUB},
        {"{\"https://index.docker.io/v1/\":" ENTRY "}", "team/a@sha256:00", HUB},
        {"{\"https://index.docker.io/v1/\":" ENTRY "}", "docker.io/team/a", HUB},
        {"{\"index.docker.io\":" ENTRY "}", "team/a", HUB},
        /* the exact name wins over the older URL form, in any order */
        {"{\"https://reg.example/v1/\":{\"auth\":\"" OTHER "\"},\"reg.example\":" ENTRY
         "}",
         "reg.example/a", LOGIN("reg.example")},
    };
    (void)state;
    check_cases(cases, PLUG_COUNT_OF(cases));
}

static void every_form_of_credentials_is_passed_on(void **state)
{
    static const struct file_case cases[] = {
        {"{\"r:1\":{\"username\":\"reader\",\"password\":\"secret\"}}", "r:1/a",
         LOGIN("r:1")},
        {"{\"r:1\":{\"auth\":\"" READER "\",\"username\":\"x\",\"password\":\"y\"}}",
         "r:1/a", LOGIN("r:1")},
        {"{\"Auths\":{\"r:1\":{\"Auth\":\"" READER "\"}}}", "r:1/a", LOGIN("r:1")},
        {"{\"r:1\":{\"auth\":\"cmVhZGVyOnNl\\r\\nY3JldA==\\r\\n\"}}", "r:1/a",
         LOGIN("r:1")},
        /* "reader:secret" and a NUL, as old versions of Docker wrote it */
        {"{\"r:1\":{\"auth\":\"cmVhZGVyOnNlY3JldAA=\"}}", "r:1/a", LOGIN("r:1")},
        {"{\"r:1\":{\"identitytoken\":\"t\"}}", "r:1/a",
         "{\"identitytoken\":\"t\",\"serveraddress\":\"r:1\"}"},
        /* In the next case, `auth` decodes to "u:". In the case after that, the password
         * has a colon, a quote, and UTF-8 characters of 2 and 3 bytes. */
        {"{\"r:1\":{\"auth\":\"dTo=\",\"identitytoken\":\"t\"}}", "r:1/a",
         "{\"username\":\"u\",\"identitytoken\":\"t\",\"serveraddress\":\"r:1\"}"},
        {"{\"r:1\":{\"auth\":\"dTphOiLDpOKCrA==\"}}", "r:1/a",
         "{\"username\":\"u\",\"password\":\"a:\\\"\xc3\xa4\xe2\x82\xac\","
         "\"serveraddress\":\"r:"
         "1\"}"},
    };
    (void)state;
    check_cases(cases, PLUG_COUNT_OF(cases));
}

/* The store of native images passes login.file to skopeo. */
static void a_file_for_skopeo_has_only_the_entry_of_the_registry(void **state)
{
    static const char config[] =
        "{\"auths\":{\"r:1\":{\"auth\":\"" READER "\"},\"r:2\":{\"auth\":\"" OTHER "\"},"
        "\"r:3\":{\"identitytoken\":\"t\"}}}";
    struct plug_login login;
    struct mu_error err;
    (void)state;
    assert_int_equal(
        plug_decode_credentials(config, strlen(config), "r:1/a", &login, &err), 0);
    assert_string_equal(login.file, "{\"auths\":{\"r:1\":{\"auth\":\"" READER "\"}}}");
    plug_login_release(&login);
    assert_int_equal(
        plug_decode_credentials(config, strlen(config), "r:3/a", &login, &err), 0);
    /* skopeo ignores a token without "auth". Og== is ":". */
    assert_string_equal(
        login.file, "{\"auths\":{\"r:3\":{\"auth\":\"Og==\",\"identitytoken\":\"t\"}}}");
    plug_login_release(&login);
}

static void the_error_for_an_unusable_file_has_the_reason_but_no_secret(void **state)
{
#define NOT_RUN ", which is not run here: give 'auth' for this registry in 'auths'"
    static const struct file_case cases[] = {
        {"", "r:1/a", "error: not valid JSON at line 1, column 0"},
        {"{\"r:1\":{\"auth\":\"" READER "\"},\n secret}", "r:1/a",
         "error: not valid JSON at line 2, column 7"},
        {"[]", "r:1/a", "error: not a JSON object"},
        {"{\"r:1\":{\"auth\":\"secret!\"}}", "r:1/a",
         "error: 'auth' of registry 'r:1' is not the base64 form of USER:PASSWORD"},
        {"{\"r:1\":{\"auth\":\"c2VjcmV0\"}}", "r:1/a", /* the decoded text has no colon */
         "error: 'auth' of registry 'r:1' is not the base64 form of USER:PASSWORD"},
        {"{\"r:1\":{\"auth\":\"dTr/\"}}", "r:1/a",
         "error: the credentials for registry 'r:1' are not in UTF-8"},
        {"{\"r:1\":[]}", "r:1/a", "error: it has no credentials for registry 'r:1'"},
        {"{\"auths\":{\"r:1\":{}},\"credsStore\":\"desktop\"}", "r:1/a",
         "error: it leaves registry 'r:1' to a credential helper" NOT_RUN},
        {"{\"credHelpers\":{\"r:1\":\"ecr-login\"}}", "r:1/a",
         "error: it leaves registry 'r:1' to a credential helper" NOT_RUN},
        {"{\"credHelpers\":{\"r:1\":\"ecr-login\"}}", "r:2/a",
         "error: it has no credentials for registry 'r:2'"},
        /* credentials in the file itself, so no helper program is needed */
        {"{\"auths\":{\"r:1\":" ENTRY "},\"credsStore\":\"desktop\"}", "r:1/a",
         LOGIN("r:1")},
    };
    (void)state;
    check_cases(cases, PLUG_COUNT_OF(cases));
}

static void files_of_windows_editors_are_read(void **state)
{
#define FILE_TEXT "{\r\n \"\U0001f433\": {},\r\n \"r:1\": " ENTRY "\r\n}\r\n"
    static const char utf8[] = "\xef\xbb\xbf" FILE_TEXT;
    static const char16_t utf16[] = u"\ufeff" FILE_TEXT;
    static const char16_t half[] = u"\ufeff{\"\xd83d\": {}}";
    char swapped[sizeof(utf16) - 2];
    (void)state;
    for (size_t i = 0; i < sizeof(swapped); i++) {
        swapped[i] = ((const char *)utf16)[i ^ 1];
    }
    mu_auto_free char *from_utf8 = ask_file(utf8, sizeof(utf8) - 1, "r:1/a");
    assert_string_equal(from_utf8, LOGIN("r:1"));
    mu_auto_free char *from_utf16 =
        ask_file((const char *)utf16, sizeof(utf16) - 2, "r:1/a");
    assert_string_equal(from_utf16, LOGIN("r:1"));
    mu_auto_free char *from_swapped = ask_file(swapped, sizeof(swapped), "r:1/a");
    assert_string_equal(from_swapped, LOGIN("r:1"));
    mu_auto_free char *from_half =
        ask_file((const char *)half, sizeof(half) - 2, "r:1/a");
    assert_memory_equal(from_half, "error: line 1, column 3: ", 25);
}

/* ---- which file is used ---- */

struct fixture {
    struct fake_host host;
    struct dkr_instance in;
    char dir[64];
    unsigned count;
    char *header; /* decoded; "" if there is none */
    char origin[1024];
};

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    strcpy(x->dir, "/tmp/muster-credentials-XXXXXX");
    assert_non_null(mkdtemp(x->dir));
    fake_open(&x->host, "/work");
    x->in.host = x->in.jobs.host = &x->host.table;
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    fake_close(&x->host);
    assert_int_equal(x->in.jobs.count, 0);
    test_remove_tree(x->dir);
    free(x->header);
    free(x->in.docker_config);
    free(x);
    return 0;
}

static void on_found(void *arg, const struct plug_credentials *found)
{
    struct fixture *x = arg;
    x->count++;
    free(x->header);
    x->header =
        found->login.header == NULL ? mu_xstrdup("") : decode_header(found->login.header);
    strcpy(x->origin, found->origin);
}

static void find(struct fixture *x, const char *image)
{
    x->count = 0;
    (void)plug_credentials_find(
        &x->in.jobs,
        &(struct plug_credentials_ask){
            .sandbox = x->dir, .image = image, .flag = x->in.docker_config},
        on_found, x);
    assert_int_equal(x->count, 0); /* callbacks never run inside the call */
    fake_turn(&x->host);
    assert_int_equal(x->count, 1);
}

static char *path_of(const struct fixture *x, const char *name)
{
    return mu_xasprintf("%s/%s", x->dir, name);
}

static void write_file(const struct fixture *x, const char *name, const char *text)
{
    mu_auto_free char *path = path_of(x, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void make_dir(const struct fixture *x, const char *name)
{
    mu_auto_free char *path = path_of(x, name);
    assert_int_equal(mkdir(path, 0755), 0);
}

static void the_first_file_with_an_entry_for_the_registry_is_used(void **state)
{
    struct fixture *x = *state;
    find(x, "r:1/a");
    assert_string_equal(x->header, "");
    assert_string_equal(x->origin, "");

    x->in.docker_config = mu_xstrdup("{\"r:1\":{\"identitytoken\":\"flag\"},"
                                     "\"r:2\":{\"identitytoken\":\"flag\"}}");
    find(x, "r:1/a");
    assert_non_null(strstr(x->header, "\"flag\""));
    assert_string_equal(x->origin, "credentials of --docker_config");

    write_file(x, ".dockercfg", "{\"r:1\":{\"identitytoken\":\"old\"}}");
    find(x, "r:1/a");
    assert_non_null(strstr(x->header, "\"old\""));
    assert_string_equal(x->origin, "credentials of .dockercfg");

    make_dir(x, ".docker");
    write_file(x, ".docker/config.json",
               "{\"auths\":{\"r:1\":{\"identitytoken\":\"new\"}}}");
    find(x, "r:1/a");
    assert_non_null(strstr(x->header, "\"new\""));
    assert_string_equal(x->origin, "credentials of .docker/config.json");

    find(x, "r:2/a"); /* the task's own files have no entry for r:2 */
    assert_non_null(strstr(x->header, "\"flag\""));
}

static void files_without_credentials_are_named_with_the_reason(void **state)
{
    struct fixture *x = *state;
    write_file(x, ".dockercfg", "{secret");
    x->in.docker_config = path_of(x, "absent");
    find(x, "r:1/a");
    assert_string_equal(x->header, "");
    assert_string_equal(x->origin,
                        "no credentials: .dockercfg: not valid JSON at line 1, column 7; "
                        "--docker_config: No such file or directory");
}

static void the_docker_config_file_is_read_again_for_each_pull(void **state)
{
    struct fixture *x = *state;
    x->in.docker_config = path_of(x, "config.json");
    write_file(x, "config.json", "{\"r:1\":{\"identitytoken\":\"first\"}}");
    find(x, "r:1/a");
    assert_non_null(strstr(x->header, "\"first\""));
    write_file(x, "config.json", "{\"r:1\":{\"identitytoken\":\"second\"}}");
    find(x, "r:1/a");
    assert_non_null(strstr(x->header, "\"second\""));
}

/* The agent may read files that the task's owner may not read. */
static void links_out_of_the_sandbox_are_not_followed(void **state)
{
    struct fixture *x = *state;
    static const char reason[] = "no credentials: %s: symbolic links are not followed";
    make_dir(x, "other");
    write_file(x, "other/config.json", "{\"r:1\":{\"identitytoken\":\"stolen\"}}");
    mu_auto_free char *file = path_of(x, "other/config.json");
    mu_auto_free char *dir = path_of(x, "other");
    mu_auto_free char *link_to_file = path_of(x, ".dockercfg");
    mu_auto_free char *link_to_dir = path_of(x, ".docker");

    assert_int_equal(symlink(file, link_to_file), 0);
    find(x, "r:1/a");
    assert_string_equal(x->header, "");
    mu_auto_free char *of_file = mu_xasprintf(reason, ".dockercfg");
    assert_string_equal(x->origin, of_file);

    assert_int_equal(unlink(link_to_file), 0);
    assert_int_equal(symlink(dir, link_to_dir), 0);
    find(x, "r:1/a");
    assert_string_equal(x->header, "");
    mu_auto_free char *of_dir = mu_xasprintf(reason, ".docker/config.json");
    assert_string_equal(x->origin, of_dir);
}

static void a_fifo_or_an_oversized_file_is_not_read(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *path = path_of(x, ".dockercfg");
    /* Reading a FIFO would block until another process writes to it. */
    assert_int_equal(mkfifo(path, 0644), 0);
    find(x, "r:1/a");
    assert_string_equal(x->origin, "no credentials: .dockercfg: not a regular file");
    assert_int_equal(unlink(path), 0);
    write_file(x, ".dockercfg", "{");
    assert_int_equal(truncate(path, 1024 * 1024 + 1), 0);
    find(x, "r:1/a");
    assert_string_equal(x->origin,
                        "no credentials: .dockercfg: larger than 1048576 bytes");
}

static void a_cancelled_search_does_not_call_its_callback(void **state)
{
    struct fixture *x = *state;
    plug_credentials_cancel(plug_credentials_find(
        &x->in.jobs, &(struct plug_credentials_ask){.sandbox = x->dir, .image = "a"},
        on_found, x));
    plug_credentials_cancel(NULL);
    assert_int_equal(x->in.jobs.count, 1); /* stop() must wait for the worker */
    fake_turn(&x->host);
    assert_int_equal(x->count, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_registry_of_an_image_is_found_as_docker_finds_it),
        cmocka_unit_test(every_form_of_credentials_is_passed_on),
        cmocka_unit_test(a_file_for_skopeo_has_only_the_entry_of_the_registry),
        cmocka_unit_test(the_error_for_an_unusable_file_has_the_reason_but_no_secret),
        cmocka_unit_test(files_of_windows_editors_are_read),
        TEST(the_first_file_with_an_entry_for_the_registry_is_used),
        TEST(files_without_credentials_are_named_with_the_reason),
        TEST(the_docker_config_file_is_read_again_for_each_pull),
        TEST(links_out_of_the_sandbox_are_not_followed),
        TEST(a_fifo_or_an_oversized_file_is_not_read),
        TEST(a_cancelled_search_does_not_call_its_callback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
