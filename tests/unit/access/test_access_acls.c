/* The rules of --acls are evaluated as in Mesos. An error names the line and the column
 * of the mistake. */
#include "unit/base/cm.h"

#include <string.h>

#include "access/acls.h"

static const char rules[] =
    "{\"permissive\": false,\n"
    " \"view_apps\": [\n"
    "  {\"principals\": {\"values\": [\"ann\"]}, \"apps\": {\"values\": [\"/a/%\", "
    "\"/b\"]}},\n"
    "  {\"principals\": {\"values\": [\"bob\"]}, \"apps\": {\"type\": \"ANY\"}},\n"
    "  {\"principals\": {\"type\": \"NONE\"}, \"apps\": {\"values\": [\"/c\"]}},\n"
    "  {\"principals\": {\"values\": [\"carl\"]}, \"apps\": {\"values\": [\"/c\", "
    "\"/d\"]}},\n"
    "  {\"principals\": {\"values\": [\"dora\"]}, \"apps\": {\"type\": \"NONE\"}},\n"
    "  {\"principals\": {\"type\": \"ANY\"}, \"apps\": {\"values\": [\"/public\"]}}],\n"
    " \"view_tasks\": [\n"
    "  {\"principals\": {\"values\": [\"ann\"]}, \"users\": {\"values\": [\"w/%\"]}}],\n"
    " \"shutdown_frameworks\": [\n"
    "  {\"principals\": {\"type\": \"ANY\"}, \"framework_principals\": {\"type\": "
    "\"ANY\"}}]}";

static struct acls *parse(const char *text)
{
    struct acls *a = NULL;
    struct mu_error err;
    if (acls_parse(text, &a, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return a;
}

static void the_first_rule_that_matches_decides(void **state)
{
    (void)state;
    static const struct {
        const char *principal, *app;
        bool may;
    } cases[] = {
        {"ann", "/a/x", true},   {"ann", "/a/x/y", true},    {"ann", "/a", false},
        {"ann", "/a/", false},   {"ann", "/ab", false},      {"ann", "/b", true},
        {"ann", "/b/x", false},  {"bob", "/a/x", true},      {"bob", "/c", true},
        {"bob", NULL, true},     {"ann", NULL, false},       {"carl", "/c", false},
        {"carl", "/d", true},    {"dora", "/public", false}, {"eve", "/public", true},
        {NULL, "/public", true}, {NULL, "/a/x", false},      {NULL, NULL, false},
    };
    struct acls *a = parse(rules);
    int action = acls_action("view_apps");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        if (acls_may(a, action, cases[i].principal, cases[i].app) != cases[i].may) {
            fail_msg("case %zu", i);
        }
    }
    /* "/%" is a wildcard only in objects that are paths. A user name is not a path. */
    assert_false(acls_may(a, acls_action("view_tasks"), "ann", "w/x"));
    assert_true(acls_may(a, acls_action("view_tasks"), "ann", "w/%"));
    /* The rules use "shutdown_frameworks", the name of this action in Mesos 0.19. */
    assert_true(acls_may(a, acls_action("teardown_frameworks"), "eve", "x"));
    assert_false(acls_may(a, acls_action("change_apps"), "bob", "/a"));
    acls_destroy(a);
}

static void one_allowed_object_is_enough_to_ask_for_a_list(void **state)
{
    (void)state;
    struct acls *a = parse(rules);
    int action = acls_action("view_apps");
    assert_true(acls_may_some(a, action, "ann"));
    assert_true(acls_may_some(a, action, "bob"));
    assert_true(acls_may_some(a, action, "carl"));
    assert_false(acls_may_some(a, action, "dora"));
    assert_true(acls_may_some(a, action, NULL)); /* everybody may view "/public" */
    assert_false(acls_may_some(a, acls_action("view_tasks"), "bob"));
    assert_false(acls_may_some(a, acls_action("change_apps"), "bob"));
    acls_destroy(a);
}

static void everything_is_allowed_by_default(void **state)
{
    (void)state;
    struct acls *a = parse("{\"run_tasks\": [{\"principals\": {\"type\": \"NONE\"}, "
                           "\"users\": {\"values\": [\"root\"]}}]}");
    assert_true(acls_may(a, acls_action("view_apps"), NULL, "/a"));
    assert_true(acls_may(a, acls_action("run_tasks"), "ann", "web"));
    assert_false(acls_may(a, acls_action("run_tasks"), "ann", "root"));
    assert_true(acls_may_some(a, acls_action("run_tasks"), "ann"));
    acls_destroy(a);
}

static void a_number_does_not_get_past_a_forbidden_name(void **state)
{
    (void)state;
    static const struct {
        const char *principal, *user;
        bool may;
    } cases[] = {
        {"ann", "0", false},     {"ann", "000", false},    {"ann", "0:0", false},
        {"ann", "33", false},    {"ann", "root:5", false}, {"ann", "web:root", false},
        {"ann", "1500", true},   {"ann", "1500:0", false}, {"ann", "web1", true},
        {"ops", "1500:0", true}, {"ann", "web:", true},    {"ann", "root:", false},
        {"ann", "0:", false},    {"ann", ":", false},      {"ann", "web::", false},
    };
    struct acls *a = parse(
        "{\"run_tasks\": ["
        "{\"principals\": {\"values\": [\"ops\"]}, \"users\": {\"type\": \"ANY\"}},"
        "{\"principals\": {\"values\": [\"ann\"]}, \"users\": {\"values\": [\"1500\"]}},"
        "{\"principals\": {\"type\": \"NONE\"}, \"users\": {\"values\": [\"root\"]}}]}");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        if (acls_may(a, acls_action("run_tasks"), cases[i].principal, cases[i].user) !=
            cases[i].may) {
            fail_msg("case %zu", i);
        }
    }
    acls_destroy(a);
}

static void invalid_rules_are_refused_with_line_and_column(void **state)
{
    (void)state;
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"[]", "not a JSON object"},
        {"{\"permissive\": 1}",
         "line 1 column 2: the value of this key must be true or false"},
        {"{\"permissive\": true,\n  \"view_task\": []}",
         "line 2 column 3: unknown action 'view_task', did you mean 'view_tasks'?"},
        {"{\"qqqqqqqq\": []}", "line 1 column 2: unknown action 'qqqqqqqq'"},
        {"{\"view_tasks\": {}}",
         "line 1 column 2: the rules of an action must be a list"},
        {"{\"view_tasks\": [\n\n 1]}",
         "line 3 column 2: a rule needs the keys 'principals' and 'users'"},
        {"{\"view_tasks\": [\n{\"principals\": {\"type\": \"ANY\"}}]}",
         "line 2 column 1: a rule needs the keys 'principals' and 'users'"},
        {"{\"view_tasks\": [\n{\"principals\": {\"type\": \"ANY\"},\n \"apps\": 1}]}",
         "line 3 column 2: unknown key 'apps'"},
        {"{\"view_tasks\": [{\"users\": {\"type\": \"any\"}}]}",
         "line 1 column 18: the type must be \"ANY\", \"NONE\" or \"SOME\""},
        {"{\"view_tasks\": [{\"users\": {\"value\": [\"a\"]}}]}",
         "line 1 column 18: unknown key 'value'"},
        {"{\"view_tasks\": [{\"users\": {\"values\": [1]}}]}",
         "line 1 column 18: the values must be strings"},
        {"{\"claim_ports\": [{\"ports\": {\"values\": [\"9-8\"]}}]}",
         "line 1 column 19: write a port or a range such as 8000-8999, not '9-8'"},
        {"{\"claim_hosts\": [{\"hosts\": {\"values\": [\"*a.org\"]}}]}",
         "line 1 column 19: write a host such as a.org or *.a.org, not '*a.org'"},
        {"{\"view_tasks\": [{\"users\": \"ann\"}]}",
         "line 1 column 18: expected {\"type\": \"ANY\"}, {\"type\": \"NONE\"} or "
         "{\"values\": [...]}"},
        {"{\"view_flags\": [{\"flags\": {\"values\": [\"x\"]}}]}",
         "line 1 column 18: the type must be \"ANY\" or \"NONE\" here"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct acls *a = NULL;
        struct mu_error err;
        assert_int_equal(acls_parse(cases[i].text, &a, &err), MU_E_INVALID);
        assert_string_equal(err.text, cases[i].error);
        assert_null(a);
    }
}

/* The object NULL asks whether a principal may see everything. The APIs filter their
 * lists only if the answer is no. */
static void one_hidden_object_denies_the_right_to_see_all(void **state)
{
    (void)state;
    struct acls *a =
        parse("{\"view_apps\": [{\"principals\": {\"values\": [\"ops\"]},"
              "                  \"apps\": {\"type\": \"ANY\"}},"
              "                 {\"principals\": {\"type\": \"NONE\"},"
              "                  \"apps\": {\"values\": [\"/secret/%\"]}}]}");
    int action = acls_action("view_apps");
    assert_true(acls_may(a, action, "ops", NULL));
    assert_false(acls_may(a, action, "ann", NULL));
    assert_false(acls_may(a, action, "ann", "/secret/x"));
    assert_true(acls_may(a, action, "ann", "/web"));
    assert_true(acls_may_some(a, action, "ann"));
    acls_destroy(a);
}

static void new_rules_differ_only_for_the_principals_that_they_concern(void **state)
{
    (void)state;
#define VIEW(who, apps) "{\"principals\":" who ",\"apps\":{\"values\":[\"" apps "\"]}}"
#define ANN_ALONE "{\"values\":[\"ann\"]}"
#define ANN_AND_BEN "{\"values\":[\"ben\",\"ann\"]}"
    static const char before[] = "{\"view_apps\":[" VIEW(ANN_ALONE, "/a") "]}";
    static const struct {
        const char *after;
        bool for_ann, for_ben;
    } cases[] = {
        {before, false, false},
        {"{\"view_apps\":[" VIEW(ANN_AND_BEN, "/a") "]}", false, true},
        {"{\"view_apps\":[" VIEW(ANN_ALONE, "/b") "]}", true, false},
        {"{\"view_apps\":[" VIEW("{\"type\":\"NONE\"}", "/a") "]}", true, true},
        {"{\"permissive\":false,\"view_apps\":[" VIEW(ANN_ALONE, "/a") "]}", true, true},
        {"{}", true, true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct acls *a = NULL;
        struct acls *b = NULL;
        assert_int_equal(acls_parse(before, &a, NULL), 0);
        assert_int_equal(acls_parse(cases[i].after, &b, NULL), 0);
        assert_int_equal(acls_differ_for(a, b, "ann"), cases[i].for_ann);
        assert_int_equal(acls_differ_for(b, a, "ben"), cases[i].for_ben);
        acls_destroy(a);
        acls_destroy(b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_rule_that_matches_decides),
        cmocka_unit_test(one_allowed_object_is_enough_to_ask_for_a_list),
        cmocka_unit_test(everything_is_allowed_by_default),
        cmocka_unit_test(a_number_does_not_get_past_a_forbidden_name),
        cmocka_unit_test(invalid_rules_are_refused_with_line_and_column),
        cmocka_unit_test(one_hidden_object_denies_the_right_to_see_all),
        cmocka_unit_test(new_rules_differ_only_for_the_principals_that_they_concern),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
