/* Which rules of --acls decide about an action. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/acls.h"
#include "access/permissions.h"

#define AGENTS_CHANGE_NOTHING                                                            \
    "\"permissive\":true,\"change_cluster\":[{\"principals\":{\"values\":[\"agent\"]},"  \
    "\"cluster\":{\"type\":\"NONE\"}}]"

static struct acls *parse(const char *rules)
{
    struct acls *acls = NULL;
    struct mu_error err;
    if (acls_parse(rules, &acls, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return acls;
}

static bool may_register(const char *rules, const char *principal, const char *role)
{
    struct acls *acls = parse(rules);
    const struct permissions p = {.acls = acls};
    bool may = permissions_may(&p, principal, MU_ACTION_REGISTER_FRAMEWORKS, role);
    acls_destroy(acls);
    return may;
}

static void register_frameworks_falls_back_to_the_change_cluster_rules(void **state)
{
    (void)state;
    static const char rules[] = "{" AGENTS_CHANGE_NOTHING "}";
    assert_false(may_register(rules, "agent", "*"));
    assert_true(may_register(rules, "ann", "*"));
}

/* An older `muster init` wrote files that have no rules for these actions. In that case,
 * the rules of "change_cluster" decide. */
static void operator_actions_fall_back_to_the_change_cluster_rules(void **state)
{
    static const enum mu_action actions[] = {
        MU_ACTION_TEARDOWN_FRAMEWORKS, MU_ACTION_CHANGE_QUOTAS,
        MU_ACTION_CHANGE_WEIGHTS,      MU_ACTION_PLAN_MAINTENANCE,
        MU_ACTION_DRAIN_AGENTS,        MU_ACTION_MARK_AGENTS_GONE,
        MU_ACTION_LAUNCH_CONTAINERS,   MU_ACTION_KILL_CONTAINERS,
        MU_ACTION_ORDER_RESERVE,       MU_ACTION_ORDER_DESTROY_VOLUMES};
    (void)state;
    struct acls *acls = parse("{" AGENTS_CHANGE_NOTHING "}");
    struct acls *ruled =
        parse("{" AGENTS_CHANGE_NOTHING ",\"drain_agents\":[{\"principals\":{\"values\":["
              "\"agent\"]},\"agents\":{\"type\":\"ANY\"}}]}");
    const struct permissions p = {.acls = acls}, with_rule = {.acls = ruled};
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        assert_false(permissions_may(&p, "agent", actions[i], "x"));
        assert_false(permissions_may_some(&p, "agent", actions[i]));
        assert_true(permissions_may(&p, "ann", actions[i], "x"));
    }
    assert_true(permissions_may(&with_rule, "agent", MU_ACTION_DRAIN_AGENTS, NULL));
    acls_destroy(acls);
    acls_destroy(ruled);
}

static void register_frameworks_rules_override_the_change_cluster_rules(void **state)
{
    (void)state;
    static const char rules[] = "{" AGENTS_CHANGE_NOTHING
                                ",\"register_frameworks\":[{\"principals\":{\"values\":["
                                "\"agent\"]},\"roles\":{\"values\":[\"jobs\"]}},{"
                                "\"principals\":{\"type\":\"ANY\"},"
                                "\"roles\":{\"type\":\"NONE\"}}]}";
    assert_true(may_register(rules, "agent", "jobs"));
    assert_false(may_register(rules, "agent", "*"));
    assert_false(may_register(rules, "ann", "jobs"));
}

/* An older `muster init` wrote files that have no rules for viewing roles. In that case,
 * the rules of "view_cluster" decide. */
static void view_roles_falls_back_to_the_view_cluster_rules(void **state)
{
    (void)state;
    struct acls *acls =
        parse("{\"permissive\":true,\"view_cluster\":[{\"principals\":{\"values\":["
              "\"agent\"]},\"cluster\":{\"type\":\"NONE\"}}]}");
    const struct permissions p = {.acls = acls};
    assert_false(permissions_may_some(&p, "agent", MU_ACTION_VIEW_ROLES));
    assert_false(permissions_may(&p, "agent", MU_ACTION_VIEW_EXECUTORS, "root"));
    assert_true(permissions_may_some(&p, "ann", MU_ACTION_VIEW_ROLES));
    acls_destroy(acls);
}

#define RULE(who, what, which) "{\"principals\":" who ",\"" what "\":" which "}"
#define NAME(name) "{\"values\":[\"" name "\"]}"
#define ANY "{\"type\":\"ANY\"}"
#define NONE "{\"type\":\"NONE\"}"
/* ops may do the action to everything, ann to one object, and others to nothing. */
#define LIMITED(key, what, object)                                                       \
    "\"" key "\":[" RULE(NAME("ops"), what, ANY) "," RULE(                               \
        NAME("ann"), what, NAME(object)) "," RULE(NONE, what, ANY) "]"
#define ONE(key, who, what, which) "\"" key "\":[" RULE(who, what, which) "]"
#define OF_TEAM(key) LIMITED(key, "apps", "/a/%")
#define AS_NOBODY LIMITED("run_tasks", "users", "nobody")
#define TEAM OF_TEAM("view_apps") "," OF_TEAM("change_apps") "," AS_NOBODY
#define EXEC "launch_nested_container_sessions_under_parent_with_user"
#define CLOSED "\"permissive\":false,"

struct right {
    const char *rules, *principal, *object;
    enum mu_action action;
    bool may;
};

static void check_rights(const struct right *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct acls *acls = parse(cases[i].rules);
        const struct permissions p = {.acls = acls};
        if (permissions_may(&p, cases[i].principal, cases[i].action, cases[i].object) !=
            cases[i].may) {
            fail_msg("case %zu", i);
        }
        acls_destroy(acls);
    }
}

static void a_matching_rule_decides_and_otherwise_other_rights_limit(void **state)
{
    static const struct right cases[] = {
        {"{}", "ann", NULL, MU_ACTION_ACCESS_LOGS, true},
        {"{" TEAM "}", "ops", NULL, MU_ACTION_ACCESS_LOGS, true},
        {"{" TEAM "}", "ann", NULL, MU_ACTION_ACCESS_LOGS, false},
        {"{" AGENTS_CHANGE_NOTHING "}", "agent", NULL, MU_ACTION_ACCESS_LOGS, false},
        {"{" TEAM "," ONE("access_mesos_logs", NAME("ann"), "logs", ANY) "}", "ann", NULL,
         MU_ACTION_ACCESS_LOGS, true},
        {"{" TEAM "," ONE("access_mesos_logs", NAME("agent"), "logs", NONE) "}", "ann",
         NULL, MU_ACTION_ACCESS_LOGS, false},
        {"{" TEAM "}", "ann", "nobody", MU_ACTION_RUN_IN_CONTAINERS, true},
        {"{" TEAM "}", "ann", "root", MU_ACTION_RUN_IN_CONTAINERS, false},
        {"{" TEAM "}", "ann", NULL, MU_ACTION_RUN_IN_CONTAINERS, false},
        {"{" TEAM "}", "ann", "root", MU_ACTION_LAUNCH_CONTAINERS, false},
        {"{" TEAM "}", "ann", "root", MU_ACTION_WRITE_TO_CONTAINERS, false},
        {"{" TEAM "}", "ann", "root", MU_ACTION_READ_CONTAINERS, false},
        {"{" TEAM "}", "ops", "root", MU_ACTION_LAUNCH_CONTAINERS, true},
        {"{" CLOSED ONE(EXEC, NAME("ann"), "users", ANY) "}", "ann", "root",
         MU_ACTION_RUN_IN_CONTAINERS, true},
        {"{" LIMITED("restore_volumes", "apps", "/a/%") "}", "ann", "/a/db",
         MU_ACTION_RESTORE_VOLUMES, true},
        {"{" LIMITED("restore_volumes", "apps", "/a/%") "}", "ann", "/b/db",
         MU_ACTION_RESTORE_VOLUMES, false},
        {"{" CLOSED TEAM "}", "ann", "/a/db", MU_ACTION_RESTORE_VOLUMES, false},
        {"{}", "ann", "b/db", MU_ACTION_SET_SECRETS, true},
        {"{" TEAM "}", "ann", "a/db", MU_ACTION_SET_SECRETS, true},
        {"{" TEAM "}", "ann", "b/db", MU_ACTION_SET_SECRETS, false},
        {"{" CLOSED TEAM "}", "ops", "b/db", MU_ACTION_SET_SECRETS, true},
        {"{" CLOSED TEAM "}", "framework", "b/db", MU_ACTION_SET_SECRETS, false},
        {"{" TEAM "," LIMITED("use_secrets", "secrets", "b/%") "}", "ann", "a/db",
         MU_ACTION_SET_SECRETS, false},
        {"{" TEAM "," LIMITED("use_secrets", "secrets", "b/%") "}", "ann", "b/db",
         MU_ACTION_SET_SECRETS, false},
        {"{" TEAM "," LIMITED("set_secrets", "secrets", "/b/%") "}", "ann", "b/db",
         MU_ACTION_SET_SECRETS, true},
        {"{" TEAM "," LIMITED("set_secrets", "secrets", "b/%") "}", "ann", "a/db",
         MU_ACTION_SET_SECRETS, false},
        {"{}", "ann", NULL, MU_ACTION_USE_SECRETS, true},
        {"{" TEAM "}", "ann", "a/db", MU_ACTION_USE_SECRETS, true},
        {"{" TEAM "}", "ann", "b/db", MU_ACTION_USE_SECRETS, false},
        {"{" TEAM "}", "ann", NULL, MU_ACTION_USE_SECRETS, false},
        {"{" TEAM "}", "ann", "b/db", MU_ACTION_KEEP_SECRETS, true},
        {"{" CLOSED TEAM "}", "ops", "b/db", MU_ACTION_USE_SECRETS, true},
        {"{" CLOSED TEAM "}", "framework", "b/db", MU_ACTION_KEEP_SECRETS, true},
        {"{" TEAM "," LIMITED("use_secrets", "secrets", "b/%") "}", "ann", "b/db",
         MU_ACTION_USE_SECRETS, true},
        {"{" TEAM "," LIMITED("use_secrets", "secrets", "b/%") "}", "ann", "a/db",
         MU_ACTION_KEEP_SECRETS, false},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("b/db")) "}", "ann", "./b//./db/",
         MU_ACTION_USE_SECRETS, false},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("b/db")) "}", "ann", "/b/db",
         MU_ACTION_USE_SECRETS, false},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("/b/db")) "}", "ann", "b/db",
         MU_ACTION_USE_SECRETS, false},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("/b/%")) "}", "ann", "/b/db",
         MU_ACTION_USE_SECRETS, false},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("/b/%")) "}", "ann", "/a/db",
         MU_ACTION_USE_SECRETS, true},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("b/db")) "}", "ann", ".",
         MU_ACTION_USE_SECRETS, true},
        {"{" ONE("use_secrets", NONE, "secrets", NAME("b/db")) "}", "ann", NULL,
         MU_ACTION_KEEP_SECRETS, false},
    };
    (void)state;
    check_rights(cases, sizeof(cases) / sizeof(cases[0]));
}

static void claims_are_free_without_rules_and_match_stars_and_ranges(void **state)
{
    static const struct right cases[] = {
        {"{}", "ann", "a.org", MU_ACTION_CLAIM_HOSTS, true},
        {"{" CLOSED TEAM "}", "ann", NULL, MU_ACTION_CLAIM_HOSTS, true},
        {"{" CLOSED TEAM "}", "ann", "80", MU_ACTION_CLAIM_PORTS, true},
        {"{" LIMITED("claim_hosts", "hosts", "A.org") "}", "ann", "a.org",
         MU_ACTION_CLAIM_HOSTS, true},
        {"{" LIMITED("claim_hosts", "hosts", "a.org") "}", "ann", "b.a.org",
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", "c.b.a.org",
         MU_ACTION_CLAIM_HOSTS, true},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", "*.a.org",
         MU_ACTION_CLAIM_HOSTS, true},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", "a.org",
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", "bba.org",
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", "*.org",
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" LIMITED("claim_hosts", "hosts", "*.a.org") "}", "ann", NULL,
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" LIMITED("claim_ports", "ports", "80") "}", "ann", "80",
         MU_ACTION_CLAIM_PORTS, true},
        {"{" LIMITED("claim_ports", "ports", "80") "}", "ann", "8080",
         MU_ACTION_CLAIM_PORTS, false},
        {"{" LIMITED("claim_ports", "ports", "80-89") "}", "ann", "89",
         MU_ACTION_CLAIM_PORTS, true},
        {"{" LIMITED("claim_ports", "ports", "80-89") "}", "ann", "90",
         MU_ACTION_CLAIM_PORTS, false},
        {"{" LIMITED("claim_ports", "ports", "80-89") "}", "ann", "79",
         MU_ACTION_CLAIM_PORTS, false},
        {"{" ONE("claim_hosts", NONE, "hosts", NAME("b.a.org")) "}", "ann", "*.a.org",
         MU_ACTION_CLAIM_HOSTS, false},
        {"{" ONE("claim_hosts", NONE, "hosts", NAME("b.a.org")) "}", "ann", "c.a.org",
         MU_ACTION_CLAIM_HOSTS, true},
    };
    (void)state;
    check_rights(cases, sizeof(cases) / sizeof(cases[0]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(register_frameworks_falls_back_to_the_change_cluster_rules),
        cmocka_unit_test(operator_actions_fall_back_to_the_change_cluster_rules),
        cmocka_unit_test(register_frameworks_rules_override_the_change_cluster_rules),
        cmocka_unit_test(a_matching_rule_decides_and_otherwise_other_rights_limit),
        cmocka_unit_test(claims_are_free_without_rules_and_match_stars_and_ranges),
        cmocka_unit_test(view_roles_falls_back_to_the_view_cluster_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
