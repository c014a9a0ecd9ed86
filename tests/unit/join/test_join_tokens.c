/* A join token lets a host join the cluster. It works once, for one host, and expires
 * after a day. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "join/join_tokens.h"

#define PRINT "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

enum { NOW = 1000000 };

struct kit {
    char dir[32];
    char token[JOIN_TOKEN_TEXT_SIZE];
    struct join_invitation got;
    struct mu_error err;
};

static struct kit *kit_open(void)
{
    struct kit *k = MU_NEW(struct kit);
    snprintf(k->dir, sizeof(k->dir), "/tmp/muster-test-XXXXXX");
    assert_non_null(mkdtemp(k->dir));
    char worker_name[] = "worker1";
    const struct join_invitation worker = {worker_name, false, false};
    assert_int_equal(join_token_make(k->dir, &worker, PRINT, NOW, k->token, &k->err), 0);
    return k;
}

/* The folder must be empty, because each test has used its token up. */
static void kit_close(struct kit *k)
{
    assert_int_equal(rmdir(k->dir), 0);
    free(k->got.host);
    free(k);
}

static int take(struct kit *k, const char *token, int64_t now)
{
    return join_token_claim(k->dir, token, NULL, false, now, &k->got, &k->err);
}

static void a_join_token_works_only_once(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    assert_string_equal(join_token_fingerprint(k->token), PRINT);
    assert_int_equal(take(k, k->token, NOW + JOIN_TOKEN_VALID_S - 1), 0);
    assert_string_equal(k->got.host, "worker1");
    assert_int_equal(take(k, k->token, NOW), MU_E_NOT_FOUND);
    kit_close(k);
}

/* Root may create the token, while the master that must read the token's file runs as
 * another user. */
static void the_token_file_belongs_to_the_owner_of_the_folder(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    char worker_name[] = "worker2";
    const struct join_invitation worker = {worker_name, false, false};
    char token[JOIN_TOKEN_TEXT_SIZE];
    struct stat st;
    bool is_root = geteuid() == 0;
    assert_int_equal(take(k, k->token, NOW), 0);
    free(k->got.host);
    assert_int_equal(chown(k->dir, is_root ? 12345 : geteuid(), getegid()), 0);
    assert_int_equal(join_token_make(k->dir, &worker, PRINT, NOW, token, &k->err), 0);
    mu_auto_free char *path = mu_xasprintf("%s/%.12s", k->dir, token);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_uid, is_root ? 12345 : geteuid());
    assert_int_equal(take(k, token, NOW), 0);
    kit_close(k);
}

static void a_token_records_whether_it_invites_a_master_or_an_agent(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    char master_name[] = "m2";
    const struct join_invitation master = {master_name, true, false};
    char token[JOIN_TOKEN_TEXT_SIZE];
    assert_int_equal(take(k, k->token, NOW), 0);
    assert_false(k->got.is_master);
    free(k->got.host);
    assert_int_equal(join_token_make(k->dir, &master, PRINT, NOW, token, &k->err), 0);
    assert_int_equal(take(k, token, NOW), 0);
    assert_true(k->got.is_master);
    assert_string_equal(k->got.host, "m2");
    kit_close(k);
}

static int claim(struct kit *k, const char *secret, bool is_check, int64_t now)
{
    free(mu_steal(&k->got.host));
    return join_token_claim(k->dir, k->token, secret, is_check, now, &k->got, &k->err);
}

static void a_claimed_token_works_only_with_that_claim(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    mu_auto_free char *first = NULL;
    mu_auto_free char *second = NULL;
    assert_int_equal(join_token_make_claim(&first, &k->err), 0);
    assert_int_equal(join_token_make_claim(&second, &k->err), 0);
    assert_int_equal(claim(k, NULL, true, NOW), 0);
    assert_int_equal(claim(k, second, true, NOW), 0);
    assert_int_equal(claim(k, "short", false, NOW), MU_E_NOT_FOUND);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(claim(k, first, false, NOW), 0);
        assert_string_equal(k->got.host, "worker1");
        assert_int_equal(claim(k, second, i == 0, NOW), MU_E_NOT_FOUND);
        assert_int_equal(claim(k, NULL, i == 0, NOW), MU_E_NOT_FOUND);
    }
    char digit = k->token[20];
    k->token[20] = digit == '0' ? '1' : '0';
    assert_int_equal(claim(k, first, false, NOW), MU_E_NOT_FOUND);
    k->token[20] = digit;
    assert_int_equal(claim(k, first, false, NOW + JOIN_TOKEN_VALID_S), MU_E_NOT_FOUND);
    kit_close(k);
}

static void a_token_expires_after_a_day(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    assert_int_equal(take(k, k->token, NOW + JOIN_TOKEN_VALID_S), MU_E_NOT_FOUND);
    kit_close(k);
}

static void a_wrong_secret_does_not_use_up_the_token(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    char guess[JOIN_TOKEN_TEXT_SIZE];
    for (size_t i = 13; i < 53; i++) {
        snprintf(guess, sizeof(guess), "%s", k->token);
        guess[i] = guess[i] == '0' ? '1' : '0';
        assert_int_equal(take(k, guess, NOW), MU_E_NOT_FOUND);
    }
    assert_int_equal(take(k, k->token, NOW), 0);
    kit_close(k);
}

static void malformed_tokens_are_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        ".",
        "../../etc/passwd",
        "000000000000",
        "000000000000.",
        ("../../../../.0000000000000000000000000000000000000000." PRINT)};
    struct kit *k = kit_open();
    for (size_t i = 0; i < MU_COUNT_OF(bad); i++) {
        assert_null(join_token_fingerprint(bad[i]));
        assert_int_equal(take(k, bad[i], NOW), MU_E_NOT_FOUND);
    }
    assert_int_equal(take(k, k->token, NOW), 0);
    kit_close(k);
}

static int folder_syncs;

/* This replaces the function of the C library. */
int fsync(int fd)
{
    struct stat st;
    folder_syncs += fstat(fd, &st) == 0 && S_ISDIR(st.st_mode);
    return 0;
}

static void a_power_cut_neither_loses_nor_revives_a_token(void **state)
{
    (void)state;
    folder_syncs = 0;
    struct kit *k = kit_open();
    assert_int_equal(folder_syncs, 1);
    assert_int_equal(take(k, k->token, NOW), 0);
    assert_int_equal(folder_syncs, 2);
    kit_close(k);
}

static void a_fault_of_the_disk_is_not_blamed_on_the_token(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    mu_auto_free char *path = mu_xasprintf("%s/%.12s", k->dir, k->token);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(take(k, k->token, NOW), -EISDIR);
    assert_int_equal(rmdir(path), 0);
    kit_close(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_join_token_works_only_once),
        cmocka_unit_test(the_token_file_belongs_to_the_owner_of_the_folder),
        cmocka_unit_test(a_token_records_whether_it_invites_a_master_or_an_agent),
        cmocka_unit_test(a_claimed_token_works_only_with_that_claim),
        cmocka_unit_test(a_token_expires_after_a_day),
        cmocka_unit_test(a_wrong_secret_does_not_use_up_the_token),
        cmocka_unit_test(malformed_tokens_are_refused),
        cmocka_unit_test(a_power_cut_neither_loses_nor_revives_a_token),
        cmocka_unit_test(a_fault_of_the_disk_is_not_blamed_on_the_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
