/* Backups that follow a role. The app /db has the homes a, b and c, whose agents and
 * tasks have the same names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "leader/records.h"
#include "leader/series.h"

/* A letter for each home: holder, standby, unknown, lost, or a former holder on a dead
 * host. */
static const char *roles;

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    if (type == MU_Q_APPS) {
        struct mu_app *app = mu_app_create();
        mu_text_set(&app->backup_json, "{\"followsRole\":true}");
        cb(arg, &(struct mu_app_row){.app = app});
        mu_app_unref(app);
    }
    for (uint32_t i = 0; roles[i] != '\0'; i++) {
        const char id[] = {(char)('a' + i), '\0'};
        if (type == MU_Q_HOMES) {
            cb(arg, &(struct mu_home_row){.app_id = key,
                                          .id = id,
                                          .agent_id = id,
                                          .task_id = id,
                                          .host = id,
                                          .number = i,
                                          .is_made = true,
                                          .is_wanted = true,
                                          .is_lost = roles[i] == 'l',
                                          .restore = &(struct mu_pairs){0}});
        } else if (type == MU_Q_APP_TASKS) {
            uint32_t check = strchr("hd", roles[i]) != NULL ? MU_ROLE_CHECK_PASSES
                             : roles[i] == 's'              ? MU_ROLE_CHECK_FAILS
                                                            : MU_ROLE_CHECK_UNKNOWN;
            cb(arg, &(struct mu_app_task_row){
                        .id = id, .role_check = check, .is_unknown = roles[i] == 'd'});
        }
    }
    return 1;
}

static void the_roles_decide_which_homes_a_wish_means(void **state)
{
    (void)state;
    static const struct {
        const char *roles, *kind, *node, *chosen;
    } cases[] = {
        {"shs", "backup", "", "b"},   {"dsh", "backup", "", "c"},
        {"lsh", "backup", "", "c"},   {"luu", "verify", "", "b"},
        {"lll", "verify", "", "a"},   {"hus", "restore", "", "c"},
        {"hss", "restore", "c", "c"}, {"uhu", "restore", "", "b"},
        {"lhl", "restore", "", "ac"},
    };
    const struct bk_env env = {.core = &(struct mu_core){.query = query}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        roles = cases[i].roles;
        json_auto_t *homes = bk_homes(&env, "/db");
        json_auto_t *wish =
            json_pack("{s:s,s:s}", "kind", cases[i].kind, "node", cases[i].node);
        bk_series_choose(&env, wish, homes);
        assert_int_equal(json_array_size(homes), strlen(cases[i].chosen));
        for (size_t k = 0; k < json_array_size(homes); k++) {
            assert_int_equal(plug_text(json_array_get(homes, k), "id")[0],
                             cases[i].chosen[k]);
        }
    }
}

static void all_homes_have_one_ledger(void **state)
{
    (void)state;
    json_auto_t *ledger = json_object();
    json_auto_t *ledgers = json_pack("{s:O}", "safe volumes/db.role", ledger);
    struct bk_env env = {.core = &(struct mu_core){.query = query},
                         .leader = &(struct bk_leader){.ledgers = ledgers}};
    roles = "shl";
    json_auto_t *homes = bk_homes(&env, "/db");
    for (size_t i = 0; i < strlen(roles); i++) {
        assert_ptr_equal(bk_ledger(&env, "safe", json_array_get(homes, i)), ledger);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_roles_decide_which_homes_a_wish_means),
        cmocka_unit_test(all_homes_have_one_ledger),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
