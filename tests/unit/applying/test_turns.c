/* Which run of `muster apply` may write. */
#include <ctype.h>

#include "cm.h"

#include "extension/turns/rule.h"
#include "kit/alloc.h"

static void only_turns_for_the_same_apps_count(void **state)
{
    /* This run has begun at 100, and has read the cluster at 150. It is 200. */
    static const struct {
        const char *app;
        int64_t ticket, until_ms;
        enum trn_verdict verdict;
    } rows[] = {
        {"/a", 90, 150, TRN_FREE},     {"/a", 90, 151, TRN_STALE},
        {"/a", 90, 200, TRN_STALE},    {"/a", 90, 201, TRN_BUSY},
        {"/a", 100, 201, TRN_FREE},    {"/a", 101, 150, TRN_OVERTAKEN},
        {"/a", 101, 151, TRN_STALE},   {"/b", 101, 201, TRN_FREE},
        {"/a", 90, 3600000, TRN_FREE},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const struct trn_name own = trn_name_of("/a"), name = trn_name_of(rows[i].app);
        struct trn_turn wanted = {100, 0, 0, &own, 1};
        struct trn_turn other = {rows[i].ticket, 0, rows[i].until_ms, &name, 1};
        assert_int_equal(trn_judge(&(struct trn_turns){&other, 1, 1}, &wanted, 150, 200),
                         rows[i].verdict);
    }
}

static void scalings_and_rollbacks_of_older_releases_are_no_change(void **state)
{
    /* The commands of the versions 3, 2 and 1. A capital has quickFailover. */
    static const struct {
        const char *commands;
        int64_t known_ms, now_ms;
        bool has_second_failed, is_changed;
    } rows[] = {
        {"aaa", 1, 3, false, false}, {"bba", 1, 3, false, true},
        {"bba", 2, 3, false, false}, {"aba", 2, 3, true, false},
        {"aba", 2, 3, false, true},  {"cba", 2, 3, true, true},
        {"aba", 1, 3, true, true},   {"baa", 1, 2, false, false},
        {"ABa", 2, 3, true, false},  {"Aba", 2, 3, true, true},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct trn_version versions[3] = {[1].was_given_up = rows[i].has_second_failed};
        for (uint32_t k = 0; k < 3; k++) {
            struct mu_app *app = mu_app_create();
            app->cmd = mu_xstrndup(rows[i].commands + k, 1);
            app->quick_failover = isupper(app->cmd[0]);
            app->cmd[0] = (char)tolower(app->cmd[0]);
            app->upgrade.max_over_ppm = 1000000;
            app->instances = k;
            app->version_ms = 3 - k;
            versions[k].app = app;
        }
        assert_int_equal(trn_is_changed(versions, 3, rows[i].known_ms, rows[i].now_ms),
                         rows[i].is_changed);
        for (size_t k = 0; k < 3; k++) {
            mu_app_unref(versions[k].app);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_turns_for_the_same_apps_count),
        cmocka_unit_test(scalings_and_rollbacks_of_older_releases_are_no_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
