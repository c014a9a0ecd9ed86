/* The book of users and tokens. A JSON object stands for the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/prng.h"
#include "book.h"

static void load(struct ppl_book *b, json_t *records)
{
    const char *key;
    json_t *record;
    json_object_foreach (records, key, record) {
        assert_true(ppl_book_set(b, key, record));
    }
}

/* Format 1: a token that lasts from day 0 to day 90. */
static json_t *first_store(void)
{
    return json_loads("{\"head\":{\"format\":1,\"serial\":\"s\",\"era\":\"\"},"
                      "\"~head\":{\"format\":1,\"serial\":\"s\",\"era\":\"\"},"
                      "\"user/ann\":{\"id\":\"u\",\"name\":\"ann\",\"role\":\"admin\"},"
                      "\"token/0a\":{\"id\":\"0a\",\"kind\":\"pipeline\",\"hash\":\"h\","
                      "\"maker\":\"user:ann\",\"owner\":\"u\",\"created\":0,"
                      "\"expires\":7776000000}}",
                      0, NULL);
}

static void a_token_warns_ends_and_is_forgotten(void **state)
{
    static const struct {
        int day;
        enum ppl_token_state state;
    } rows[] = {{0, PPL_ACTIVE},   {76, PPL_ACTIVE},  {77, PPL_EXPIRING},
                {90, PPL_EXPIRED}, {97, PPL_EXPIRED}, {98, PPL_REVOKED}};
    (void)state;
    struct ppl_book b = {0};
    json_auto_t *store = first_store();
    load(&b, store);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *change = json_object();
        ppl_sweep(&b, change, rows[i].day * PPL_DAY_MS);
        load(&b, change);
        assert_int_equal(ppl_state_of(&b, ppl_token(&b, "0a"), rows[i].day * PPL_DAY_MS),
                         rows[i].state);
    }
    assert_non_null(ppl_user(&b, "ann"));
    ppl_book_release(&b);
}

static void a_token_for_some_weeks_warns_only_if_it_is_in_use(void **state)
{
    (void)state;
    struct ppl_book b = {0};
    json_auto_t *store = first_store();
    load(&b, store);
    json_auto_t *token = json_deep_copy(ppl_token(&b, "0a"));
    json_object_set_new(token, "expires", json_integer(20 * PPL_DAY_MS));
    assert_int_equal(ppl_state_of(&b, token, 16 * PPL_DAY_MS), PPL_ACTIVE);
    json_object_set_new(token, "used", json_integer(PPL_DAY_MS));
    assert_int_equal(ppl_state_of(&b, token, 14 * PPL_DAY_MS), PPL_ACTIVE);
    assert_int_equal(ppl_state_of(&b, token, 16 * PPL_DAY_MS), PPL_EXPIRING);
    ppl_book_release(&b);
}

static void a_later_format_is_refused(void **state)
{
    (void)state;
    struct ppl_book b = {0};
    json_auto_t *head = json_pack("{s:i}", "format", PPL_FORMAT + 1);
    assert_false(ppl_book_set(&b, "head", head));
    assert_false(ppl_book_set(&b, "group/a", head));
    assert_false(ppl_book_set(&b, "user/a", NULL));
}

/* Copy the keys that a backup has. */
static void copy_saved(json_t *from, json_t *to)
{
    const char *key;
    json_t *record;
    json_object_foreach (from, key, record) {
        if (key[0] != '~') {
            (void)json_object_set(to, key, record);
        }
    }
}

/* A new leader takes over after each step. */
static void run_seed(uint64_t seed)
{
    struct mu_prng random;
    mu_prng_seed(&random, seed);
    json_auto_t *store = first_store();
    json_auto_t *backup = json_object();
    bool is_revoked = false, is_remembered = false;
    copy_saved(store, backup);
    for (int step = 0; step < 30; step++) {
        struct ppl_book b = {0};
        load(&b, store);
        enum ppl_token_state now = ppl_state_of(&b, ppl_token(&b, "0a"), 0);
        assert_false(is_revoked && now == PPL_ACTIVE);
        json_auto_t *change = json_object();
        char serial[16];
        (void)snprintf(serial, sizeof(serial), "%d", step);
        uint64_t what = mu_prng_below(&random, 6);
        if (what == 0) {
            copy_saved(store, backup);
        } else if (what <= 2) {
            if (what == 2) { /* a new cluster */
                (void)json_object_clear(store);
                is_remembered = false;
            }
            copy_saved(backup, store);
        } else if (what == 3 && now != PPL_REVOKED) {
            ppl_bury(change, ppl_token(&b, "0a"), PPL_DAY_MS);
            ppl_put(change, PPL_TOKENS, "0a", NULL);
            ppl_seal(&b, change, serial, false);
            is_revoked = is_remembered = true;
        } else {
            ppl_seal(&b, change, serial, what == 4);
            is_revoked = what == 4 ? is_remembered : is_revoked;
            load(&b, change);
            assert_false(what == 4 && b.is_suspended);
        }
        (void)json_object_update(store, change);
        ppl_book_release(&b);
    }
}

static void a_revoked_token_returns_only_if_a_new_cluster_resumes_it(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 200; seed++) {
        run_seed(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_warns_ends_and_is_forgotten),
        cmocka_unit_test(a_token_for_some_weeks_warns_only_if_it_is_in_use),
        cmocka_unit_test(a_later_format_is_refused),
        cmocka_unit_test(a_revoked_token_returns_only_if_a_new_cluster_resumes_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
