/* The ledger records when each app last changed. These tests check which apps a web page
 * gets when it asks for the changes since a ledger number. */
#include "cm.h"

#include <stdio.h>
#include <string.h>

#include "master/ledger.h"

static const struct mst_measured unknown;

static void put(struct mst_ledger *l, const char *id, const char *text)
{
    mst_ledger_put(l, id, text, strlen(text), &unknown);
}

/* Record one scan of all apps. The arguments are pairs of an app's id and its JSON. */
#define look(l, ...) look_at(l, (const char *const[]){__VA_ARGS__, NULL})
static void look_at(struct mst_ledger *l, const char *const *pairs)
{
    for (; *pairs != NULL; pairs += 2) {
        put(l, pairs[0], pairs[1]);
    }
    mst_ledger_end(l);
}

static void assert_since(const struct mst_ledger *l, uint64_t since, const char *expected)
{
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, 1000);
    mu_jw_init(&w, &out);
    mu_jw_array_begin(&w);
    mst_ledger_write_changed(l, since, &w);
    mst_ledger_write_gone(l, since, &w);
    mu_jw_array_end(&w);
    assert_string_equal(mu_buf_str(&out), expected);
    mu_buf_release(&out);
}

static void the_ledger_lists_the_apps_that_changed_since_a_ledger_number(void **state)
{
    struct mst_ledger l = {0};
    (void)state;
    look(&l, "/b", "1", "/a", "1");
    assert_int_equal(l.number, 1);
    assert_since(&l, 0, "[[1,1],[]]");
    look(&l, "/a", "1", "/b", "2", "/c", "3");
    assert_int_equal(l.number, 2);
    assert_since(&l, 1, "[[2,3],[]]");
    assert_since(&l, 0, "[[1,2,3],[]]");
    assert_since(&l, 2, "[[],[]]");
    mst_ledger_release(&l);
}

static void a_scan_without_changes_keeps_the_ledger_number(void **state)
{
    struct mst_ledger l = {0};
    (void)state;
    look(&l, "/a", "1", "/b", "1");
    look(&l, "/b", "1", "/a", "1");
    assert_int_equal(l.number, 1);
    assert_false(mst_ledger_covers(&l, 2));
    mst_ledger_release(&l);
}

static void a_deleted_app_is_listed_as_gone_until_it_is_created_again(void **state)
{
    struct mst_ledger l = {0};
    (void)state;
    look(&l, "/a", "1", "/b", "1");
    look(&l, "/b", "1");
    assert_since(&l, 1, "[[],[\"/a\"]]");
    look(&l, "/b", "2");
    assert_since(&l, 1, "[[2],[\"/a\"]]");
    assert_since(&l, 2, "[[2],[]]");
    look(&l, "/a", "1", "/b", "2");
    assert_since(&l, 3, "[[1],[]]");
    assert_since(&l, 1, "[[1,2],[]]");
    mst_ledger_release(&l);
}

static void an_empty_scan_lists_the_last_app_as_gone(void **state)
{
    struct mst_ledger l = {0};
    (void)state;
    look(&l, "/a", "1");
    mst_ledger_end(&l);
    assert_since(&l, 1, "[[],[\"/a\"]]");
    mst_ledger_release(&l);
}

static void too_many_gone_apps_are_forgotten(void **state)
{
    struct mst_ledger l = {0};
    char id[32];
    (void)state;
    for (int i = 0; i < 1001; i++) {
        (void)snprintf(id, sizeof(id), "/app-%d", i);
        put(&l, id, "1");
    }
    look(&l, "/stays", "1");
    look(&l, "/stays", "1");
    /* A page with number 1 cannot learn which apps are gone, so it has to read all apps
     * again. */
    assert_false(mst_ledger_covers(&l, 1));
    assert_true(mst_ledger_covers(&l, 2));
    assert_since(&l, 0, "[[1],[]]");
    mst_ledger_release(&l);
}

static void small_changes_of_resource_usage_keep_the_shown_value(void **state)
{
    static const struct mst_measured reserved = {true, 1000, 1000};
    static const struct mst_measured first = {true, 500, 500};
    static const struct {
        struct mst_measured used;
        int64_t shown;
    } cases[] = {
        {{true, 550, 450}, 500},
        {{true, 551, 500}, 551},
        {{true, 450, 551}, 450},
        {{false, 0, 0}, 0},
    };
    struct mst_ledger l = {0};
    (void)state;
    mst_ledger_put(&l, "/a", "1", 1, &first);
    mst_ledger_end(&l);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mst_measured m = mst_ledger_steady(&l, "/a", &cases[i].used, &reserved);
        assert_int_equal(m.cpus_milli, cases[i].shown);
    }
    assert_int_equal(mst_ledger_steady(&l, "/new", &first, &reserved).cpus_milli, 500);
    mst_ledger_release(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ledger_lists_the_apps_that_changed_since_a_ledger_number),
        cmocka_unit_test(a_scan_without_changes_keeps_the_ledger_number),
        cmocka_unit_test(a_deleted_app_is_listed_as_gone_until_it_is_created_again),
        cmocka_unit_test(an_empty_scan_lists_the_last_app_as_gone),
        cmocka_unit_test(too_many_gone_apps_are_forgotten),
        cmocka_unit_test(small_changes_of_resource_usage_keep_the_shown_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
