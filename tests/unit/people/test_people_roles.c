/* What each role may do, which rights are valid, and which rights a person may pass on.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "roles.h"

static enum ppl_role least_role(unsigned action)
{
    switch (action) {
    case MU_ACTION_OPEN:
    case MU_ACTION_READ:
    case MU_ACTION_GET_ENDPOINTS:
    case MU_ACTION_VIEW_APPS:
    case MU_ACTION_VIEW_FRAMEWORKS:
    case MU_ACTION_VIEW_TASKS:
    case MU_ACTION_VIEW_EXECUTORS:
    case MU_ACTION_ACCESS_SANDBOXES:
        return PPL_VIEWER;
    case MU_ACTION_CHANGE_APPS:
    case MU_ACTION_VIEW_VARIABLES:
    case MU_ACTION_RUN_TASKS:
    case MU_ACTION_USE_SECRETS:
    case MU_ACTION_KEEP_SECRETS:
    case MU_ACTION_SET_SECRETS:
    case MU_ACTION_CLAIM_HOSTS:
    case MU_ACTION_CLAIM_PORTS:
        return PPL_DEPLOYER;
    case MU_ACTION_RUN_IN_CONTAINERS:
    case MU_ACTION_RESTORE_VOLUMES:
        return PPL_OPERATOR;
    default:
        return PPL_ADMIN;
    }
}

/* The numbers include actions that no version has yet. */
static void each_role_has_its_actions_and_no_other(void **state)
{
    (void)state;
    for (enum ppl_role role = PPL_NOBODY; role <= PPL_ADMIN; role++) {
        const struct ppl_rights r = {role, "/", "*", "1-65535"};
        for (unsigned action = 0; action < 1100; action++) {
            bool may = role >= least_role(action) &&
                       action != MU_ACTION_REGISTER_AGENTS &&
                       action != MU_ACTION_REGISTER_MASTERS;
            bool may_any = may && action != MU_ACTION_REGISTER_FRAMEWORKS;
            if (ppl_rights_allow(&r, action, NULL, false) != may ||
                ppl_rights_allow(&r, action, NULL, true) != may_any) {
                fail_msg("role %d, action %u", (int)role, action);
            }
        }
    }
}

static void rights_end_at_their_groups_hosts_and_ports(void **state)
{
    (void)state;
    static const struct {
        enum mu_action actions[4];
        const char *own[6], *foreign[8];
    } rows[] = {
        {{MU_ACTION_VIEW_APPS, MU_ACTION_CHANGE_APPS, MU_ACTION_VIEW_VARIABLES,
          MU_ACTION_RESTORE_VOLUMES},
         {"/shop", "/shop/web", "/team/blog/db"},
         {"/", "", "/sho", "/shopping", "/team", "/bank", "/shop/../bank"}},
        {{MU_ACTION_USE_SECRETS, MU_ACTION_KEEP_SECRETS, MU_ACTION_SET_SECRETS},
         {"shop/db", "/shop//db", "./team/blog/key"},
         {"db", "", "shopping/db", "shop/../bank/db", "shop/a b"}},
        {{MU_ACTION_CLAIM_HOSTS},
         {"a.test", "A.Test", "x.b.test", "x.y.B.test", "*.b.test"},
         {"x.a.test", "b.test", ".b.test", "xxb.test", "x.b.test.org", "*.test", "*"}},
        {{MU_ACTION_CLAIM_PORTS},
         {"8000", "8099", "8000-8099", "9000"},
         {"7999", "8100", "8099-8100", "8050-8040", "8000-9000", "8000-", "x"}},
    };
    const struct ppl_rights r = {PPL_OPERATOR, "/shop,/team/blog", "a.test,*.b.test",
                                 "8000-8099,9000"};
    const struct ppl_rights none = {PPL_OPERATOR, "", "", ""};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        for (size_t k = 0;
             k < MU_COUNT_OF(rows[i].actions) && rows[i].actions[k] != MU_ACTION_NONE;
             k++) {
            enum mu_action action = rows[i].actions[k];
            for (const char *const *o = rows[i].own; *o != NULL; o++) {
                if (!ppl_rights_allow(&r, action, *o, false)) {
                    fail_msg("action %d is refused for '%s'", (int)action, *o);
                }
            }
            for (const char *const *o = rows[i].foreign; *o != NULL; o++) {
                if (ppl_rights_allow(&r, action, *o, false)) {
                    fail_msg("action %d is allowed for '%s'", (int)action, *o);
                }
            }
            assert_false(ppl_rights_allow(&r, action, NULL, false));
            assert_true(ppl_rights_allow(&r, action, NULL, true));
            assert_false(ppl_rights_allow(&none, action, NULL, true));
        }
    }
    assert_true(ppl_rights_allow(&r, MU_ACTION_RUN_TASKS, "nobody", false));
}

static void a_damaged_item_gives_no_right(void **state)
{
    (void)state;
    const struct ppl_rights r = {PPL_DEPLOYER, ",/shop", "", "0-90"};
    assert_false(ppl_rights_allow(&r, MU_ACTION_CHANGE_APPS, "/bank", false));
    assert_false(ppl_rights_allow(&r, MU_ACTION_CLAIM_PORTS, "80", false));
}

static void only_four_words_name_a_role(void **state)
{
    (void)state;
    static const char *const names[] = {"Admin", "viewer", "deployer", "operator",
                                        "admin"};
    for (enum ppl_role role = PPL_NOBODY; role <= PPL_ADMIN; role++) {
        assert_int_equal(ppl_role_parse(names[role]), role);
    }
    assert_int_equal(ppl_role_parse(""), PPL_NOBODY);
}

struct row {
    struct ppl_rights rights;
    const char *start; /* of the answer; NULL: there is none */
};

static void expect_answer(size_t index, const char *answer, const char *start)
{
    if (answer == NULL || start == NULL ? answer != start
                                        : strncmp(answer, start, strlen(start)) != 0) {
        fail_msg("row %zu: %s", index, answer != NULL ? answer : "no answer");
    }
}

static void a_fault_names_its_member(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {{PPL_NOBODY, "/", "", ""}, "'role'"},
        {{PPL_ADMIN, "", "", ""}, NULL},
        {{PPL_ADMIN, "/", "", ""}, "An admin"},
        {{PPL_ADMIN, "", "*", ""}, "An admin"},
        {{PPL_ADMIN, "", "", "80"}, "An admin"},
        {{PPL_VIEWER, "/", "", ""}, NULL},
        {{PPL_VIEWER, "/", "*", ""}, "A viewer"},
        {{PPL_DEPLOYER, "/a,/b-1/c.d", "*,a.test,*.b.test", "1,2-65535"}, NULL},
        {{PPL_DEPLOYER, "", "", ""}, "'apps'"},
        {{PPL_DEPLOYER, "shop,/a", "", ""}, "'apps'"},
        {{PPL_DEPLOYER, "/a,/Shop", "", ""}, "'apps'"},
        {{PPL_DEPLOYER, "/a,,/b", "", ""}, "'apps'"},
        {{PPL_DEPLOYER, "/a/..", "", ""}, "'apps'"},
        {{PPL_DEPLOYER, "/", "A.test", ""}, "'hosts'"},
        {{PPL_DEPLOYER, "/", "*a.test", ""}, "'hosts'"},
        {{PPL_DEPLOYER, "/", "", "0"}, "'ports'"},
        {{PPL_DEPLOYER, "/", "", "65536"}, "'ports'"},
        {{PPL_DEPLOYER, "/", "", "81-80"}, "'ports'"},
        {{PPL_DEPLOYER, "/", "", "80,x-90"}, "'ports'"},
        {{PPL_DEPLOYER, "/", "", "80,80-x"}, "'ports'"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        expect_answer(i, ppl_rights_fault(&rows[i].rights), rows[i].start);
    }
}

static void a_list_has_at_most_1000_bytes(void **state)
{
    (void)state;
    char list[1002] = "";
    const struct ppl_rights r = {PPL_DEPLOYER, "/", list, ""};
    memset(list, 'a', 1000);
    assert_non_null(ppl_rights_fault(&r)); /* so long an item is checked too */
    for (size_t i = 5; i < 1000; i += 10) {
        list[i] = ',';
    }
    assert_null(ppl_rights_fault(&r));
    list[1000] = 'a';
    assert_non_null(ppl_rights_fault(&r));
}

static void nobody_passes_on_more_than_they_have(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {{PPL_DEPLOYER, "/shop,/blog", "*.a.test", "80-90"}, NULL},
        {{PPL_DEPLOYER, "/blog/db", "x.a.test,*.y.a.test", "80,85-90"}, NULL},
        {{PPL_VIEWER, "/shop", "", ""}, NULL},
        {{PPL_OPERATOR, "/shop", "", ""}, "role"},
        {{PPL_ADMIN, "", "", ""}, "role"},
        {{PPL_VIEWER, "/", "", ""}, "apps"},
        {{PPL_VIEWER, "/shop,/bank", "", ""}, "apps"},
        {{PPL_DEPLOYER, "/shop", "*", ""}, "hosts"},
        {{PPL_DEPLOYER, "/shop", "x.a.test,a.test", ""}, "hosts"},
        {{PPL_DEPLOYER, "/shop", "", "80-91"}, "ports"},
    };
    const struct ppl_rights admin = {PPL_ADMIN, "", "", ""};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        expect_answer(i, ppl_rights_excess(&rows[i].rights, &rows[0].rights),
                      rows[i].start);
        assert_null(ppl_rights_excess(&rows[i].rights, &admin));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_role_has_its_actions_and_no_other),
        cmocka_unit_test(rights_end_at_their_groups_hosts_and_ports),
        cmocka_unit_test(a_damaged_item_gives_no_right),
        cmocka_unit_test(only_four_words_name_a_role),
        cmocka_unit_test(a_fault_names_its_member),
        cmocka_unit_test(a_list_has_at_most_1000_bytes),
        cmocka_unit_test(nobody_passes_on_more_than_they_have),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
