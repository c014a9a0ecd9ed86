/* Warnings about rules that cannot mean what their author meant. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "access/acls.h"
#include "base/alloc.h"
#include "review_call.h"

#define ANY "{\"type\":\"ANY\"}"
#define NONE "{\"type\":\"NONE\"}"

struct warnings {
    size_t count, line;
    char last[600];
};

static void on_warning(void *arg, size_t line, const char *action, const char *advice)
{
    struct warnings *w = arg;
    (void)action;
    w->count++;
    w->line = line;
    (void)snprintf(w->last, sizeof(w->last), "%s", advice);
}

static struct warnings
review(const char *text, bool has_all_people, bool has_all_frameworks)
{
    static const char *const names[] = {"ann", "Ben", "operator"};
    struct warnings w = {0};
    struct acls *acls = NULL;
    assert_int_equal(acls_parse(text, &acls, NULL), 0);
    acls_destroy(acls);
    review_call((struct mu_acl_review){.names = names,
                                       .name_count = MU_COUNT_OF(names),
                                       .has_all_people = has_all_people,
                                       .has_all_frameworks = has_all_frameworks,
                                       .warn = on_warning,
                                       .arg = &w},
                text);
    return w;
}

/* advice is NULL if there must be no warning. */
static void expect(const struct warnings *w, const char *input, const char *advice)
{
    if (w->count != (advice != NULL ? 1 : 0) ||
        (advice != NULL && strstr(w->last, advice) == NULL)) {
        fail_msg("'%s': %zu warnings: %s", input, w->count, w->last);
    }
}

static void a_name_that_matches_nothing_gets_its_right_spelling(void **state)
{
    static const char *const cases[][4] = {
        {"view_apps", "apps", "/prod/%", NULL},
        {"view_apps", "apps", "/prod/web-1.2", NULL},
        {"view_apps", "apps", "/%", NULL},
        {"view_apps", "apps", "/", NULL},
        {"view_apps", "apps", "/prod/*", "Write '/prod/%'"},
        {"view_apps", "apps", "/prod/**", "Write '/prod/%'"},
        {"view_apps", "apps", "prod/%", "Write '/prod/%'"},
        {"view_apps", "apps", "/prod%", "Write '/prod/%'"},
        {"view_apps", "apps", "/prod/", "Write '/prod/%'"},
        {"view_apps", "apps", " /Prod//./web ", "Write '/prod/web'"},
        {"view_apps", "apps", "/prod/web\xc2\xa0", "Write '/prod/web'"},
        {"view_apps", "apps", "/*", "Write '/%'"},
        {"view_apps", "apps", "", "Write '/'"},
        {"view_apps", "apps", "/%/web", "no other wildcards"},
        {"view_apps", "apps", "/my_app", "small letters"},
        {"view_apps", "apps", "/a,/b", "small letters"},
        {"view_apps", "apps", "*", "the type ANY"},
        {"use_secrets", "secrets", "Shop/db_1", NULL},
        {"use_secrets", "secrets", "/shop/%", NULL},
        {"use_secrets", "secrets", "/shop/*", "Write 'shop/%'"},
        {"use_secrets", "secrets", "/%", "no other wildcards"},
        {"view_roles", "roles", "*", NULL},
        {"view_roles", "roles", "eng/*", "Write 'eng/%'"},
        {"run_tasks", "users", "www-data", NULL},
        {"run_tasks", "users", "root ", "Write 'root'"},
        {"run_tasks", "users", "NONE", "the type NONE"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text = mu_xasprintf("{\"%s\":[{\"principals\":" NONE
                                               ",\"%s\":{\"values\":[\"%s\"]}}]}",
                                               cases[i][0], cases[i][1], cases[i][2]);
        struct warnings w = review(text, true, true);
        expect(&w, cases[i][2], cases[i][3]);
    }
}

static void a_principal_that_cannot_sign_in_gets_one_warning(void **state)
{
    static const struct {
        const char *action, *name, *advice;
        bool has_all_people, has_all_frameworks;
    } cases[] = {
        {"view_tasks", "ann", NULL, true, true},
        {"view_tasks", "ann ", "mean 'ann'", true, true},
        {"view_tasks", "ben", "mean 'Ben'", false, false},
        {"view_tasks", " eva", "mean 'eva'", false, false},
        {"view_tasks", "operater", "mean 'operator'", true, false},
        {"view_tasks", "somebody", "Add the name", true, false},
        {"view_tasks", "somebody", NULL, false, false},
        {"run_tasks", "chronos", NULL, true, false},
        {"run_tasks", "chronos", "Add the name", true, true},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *rule = mu_xasprintf(
            "{\"principals\":{\"values\":[\"%s\"]},\"users\":" NONE "}", cases[i].name);
        mu_auto_free char *text =
            mu_xasprintf("{\"%s\":[%s,%s]}", cases[i].action, rule, rule);
        struct warnings w =
            review(text, cases[i].has_all_people, cases[i].has_all_frameworks);
        expect(&w, cases[i].name, cases[i].advice);
    }
}

static void a_rule_without_effect_is_named_by_its_line(void **state)
{
    static const char *const cases[][3] = {
        {ANY, "{\"values\":[]}", "is empty"},
        {ANY, "{\"type\":\"NONE\",\"values\":[\"/a\"]}", "are ignored"},
        {ANY, "{\"type\":\"ANY\",\"values\":[]}", NULL},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        mu_auto_free char *text =
            mu_xasprintf("{\"view_apps\":[{\"principals\":%s,\"apps\":%s}]}", cases[i][0],
                         cases[i][1]);
        struct warnings w = review(text, true, true);
        expect(&w, cases[i][1], cases[i][2]);
    }
    struct warnings w =
        review("{\"permissive\":true,\n\"view_apps\":[\n{\"principals\":" NONE
               ",\"apps\":" ANY "},\n{\"principals\":" ANY ",\"apps\":" ANY "}]}",
               true, true);
    expect(&w, "a rule after the last", "never used");
    assert_int_equal(w.line, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_that_matches_nothing_gets_its_right_spelling),
        cmocka_unit_test(a_principal_that_cannot_sign_in_gets_one_warning),
        cmocka_unit_test(a_rule_without_effect_is_named_by_its_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
