/* Tests app definitions in the formats of all Marathon versions, and the form in which
 * Muster returns them. A client must be able to send a returned definition back without
 * changing the app. The files in golden/ whose names end in errors.json list the refused
 * definitions with their error messages. */
#include "kit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "definitions/own/codec_own.h"
#include "rows/app_row.h"

static struct mu_app *app_of(const json_t *definition, const struct mu_app *base)
{
    char *text = json_dumps(definition, 0);
    struct mu_app *app = kit_app(text, base);
    free(text);
    return app;
}

static void check_case(const json_t *c)
{
    const char *name = json_string_value(json_object_get(c, "name"));
    json_t *base_json = json_object_get(c, "base");
    struct mu_app *base = base_json == NULL ? NULL : app_of(base_json, NULL);
    struct mu_app *app = app_of(json_object_get(c, "in"), base);
    json_t *out = kit_app_json(app);
    if (json_object_get(c, "out") != NULL) {
        kit_assert_json(out, json_object_get(c, "out"), name);
    }
    const char *key;
    json_t *v;
    json_object_foreach (json_object_get(c, "has"), key, v) {
        char what[256];
        snprintf(what, sizeof(what), "%s: %s", name, key);
        kit_assert_json(json_object_get(out, key), v, what);
    }
    size_t i;
    json_array_foreach (json_object_get(c, "lacks"), i, v) {
        if (json_object_get(out, json_string_value(v)) != NULL) {
            fail_msg("%s: the returned JSON must not have the member '%s'", name,
                     json_string_value(v));
        }
    }
    /* A client can send the result of GET back with PUT, and the app stays the same. */
    struct mu_app *again = app_of(out, app);
    if (!mu_app_same_config(app, again) || app->instances != again->instances) {
        json_t *other = kit_app_json(again);
        kit_assert_json(other, out, name);
        fail_msg("%s: the app changes when its returned JSON is sent back", name);
    }
    mu_app_unref(again);
    json_decref(out);
    mu_app_unref(app);
    mu_app_unref(base);
}

static void for_each_case(const char *file, size_t wanted, void (*check)(const json_t *c))
{
    json_t *cases = kit_golden(file);
    size_t i;
    json_t *c;
    json_array_foreach (cases, i, c) {
        check(c);
    }
    assert_true(i >= wanted);
    json_decref(cases);
}

static void definitions_of_all_marathon_versions_become_the_canonical_form(void **state)
{
    (void)state;
    for_each_case("eras.json", 30, check_case);
}

static void secrets_and_limits_come_back_as_they_were_given(void **state)
{
    (void)state;
    for_each_case("secrets.json", 8, check_case);
}

static void checks_of_all_marathon_versions_get_defaults_for_missing_members(void **state)
{
    (void)state;
    for_each_case("checks.json", 10, check_case);
}

static void check_error(const json_t *c)
{
    const char *name = json_string_value(json_object_get(c, "name"));
    char *text = json_dumps(json_object_get(c, "in"), 0);
    struct mrt_problems problems = {0};
    struct mrt_body *b = mrt_body_parse(text, strlen(text), NULL);
    const struct mrt_app_source source = {.scheduler_role = "dev"};
    struct mu_app *app = mrt_request_app(b, MRT_WHOLE, &source, &problems);
    struct mu_buf out;
    mu_buf_init(&out, 65536);
    mrt_problems_write(&problems, &out);
    json_t *got = json_loads(mu_buf_str(&out), 0, NULL);
    kit_assert_json(json_object_get(got, "details"), json_object_get(c, "details"), name);
    const char *message = json_string_value(json_object_get(c, "message"));
    assert_string_equal(json_string_value(json_object_get(got, "message")),
                        message == NULL ? "Object is not valid" : message);
    assert_true(mrt_problems_any(&problems));
    json_decref(got);
    mu_buf_release(&out);
    mu_app_unref(app);
    mrt_body_free(b);
    mrt_problems_release(&problems);
    free(text);
}

static void invalid_definitions_get_marathons_error_path_and_text(void **state)
{
    (void)state;
    for_each_case("errors.json", 50, check_error);
    for_each_case("checks_errors.json", 10, check_error);
    for_each_case("secrets_errors.json", 7, check_error);
}

static void read_only_and_unknown_members_are_ignored_in_requests(void **state)
{
    (void)state;
    struct mu_app *app = kit_app(
        "{\"id\":\"a\",\"cmd\":\"x\",\"tasks\":[{}],\"deployments\":[{\"id\":\"d\"}],"
        "\"tasksStaged\":1,\"tasksRunning\":1,\"tasksHealthy\":0,\"tasksUnhealthy\":0,"
        "\"lastTaskFailure\":{},\"versionInfo\":{},\"version\":\"v\",\"taskStats\":{},"
        "\"readinessCheckResults\":[],\"nobodyKnowsThis\":1}",
        NULL);
    assert_string_equal(app->id, "/a");
    assert_int_equal(app->version_ms, 0);
    mu_app_unref(app);
}

static void the_jobs_of_a_release_get_whole_ids(void **state)
{
    (void)state;
    static const struct {
        const char *app, *before, *job; /* job: NULL if the app is refused */
    } cases[] = {
        {"/web", "\"migrate\"", "migrate"},
        {"/shop/web", "\"migrate\"", "shop.migrate"},
        {"/shop/web", "[\"db.migrate\"]", "db.migrate"},
        {"/shop/web", "[\"/migrate\"]", "migrate"},
        {"/shop/web", "\"../db/migrate\"", "db.migrate"},
        {"/shop/web", "[\"migrate\",\"shop.migrate\"]", NULL},
        {"/web", "\"Migrate\"", NULL},
        {"/web", "\"a..b\"", NULL},
        {"/web", "\"/\"", NULL},
        {"/web", "\"\"", NULL},
        {"/web", "{}", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[200];
        struct mrt_problems problems = {0};
        snprintf(text, sizeof(text),
                 "{\"id\":\"%s\",\"cmd\":\"x\",\"release\":{\"before\":%s}}",
                 cases[i].app, cases[i].before);
        struct mrt_body *b = mrt_body_parse(text, strlen(text), NULL);
        struct mu_app *app =
            mrt_request_app(b, MRT_WHOLE, &(struct mrt_app_source){0}, &problems);
        assert_int_equal(mrt_problems_any(&problems), cases[i].job == NULL);
        if (cases[i].job != NULL) {
            struct mu_buf out;
            struct mu_jw w;
            mu_buf_init(&out, 4096);
            mu_jw_init(&w, &out);
            mu_jw_object_begin(&w);
            mu_jw_kv_string(&w, "id", app->id);
            mu_jw_kv_string(&w, "cmd", "x");
            mrt_own_write(&w, app);
            mu_jw_object_end(&w);
            struct mu_app *again = kit_app(mu_buf_str(&out), NULL);
            assert_string_equal(app->jobs_before.v[0], cases[i].job);
            assert_true(mu_strings_equal(&app->jobs_before, &again->jobs_before));
            mu_app_unref(again);
            mu_buf_release(&out);
        }
        mu_app_unref(app);
        mrt_body_free(b);
        mrt_problems_release(&problems);
    }
}

static void at_most_100_validation_problems_are_kept(void **state)
{
    (void)state;
    struct mrt_problems p = {0};
    for (int i = 0; i < 1000; i++) {
        mrt_problem_add(&p, MRT_MODEL, "/x", "problem %d", i);
    }
    assert_int_equal(p.count, 100);
    mrt_problems_release(&p);
    assert_int_equal(p.count, 0);
}

static void long_port_lists_are_refused(void **state)
{
    (void)state;
    struct mu_buf text;
    mu_buf_init(&text, 1 << 20);
    mu_buf_puts(&text, "{\"id\":\"a\",\"cmd\":\"x\",\"portDefinitions\":[{}");
    for (int i = 0; i < 10000; i++) {
        mu_buf_puts(&text, ",{}");
    }
    mu_buf_puts(&text, "]}");
    struct mrt_problems problems = {0};
    struct mrt_body *b = mrt_body_parse(mu_buf_str(&text), text.len, NULL);
    const struct mrt_app_source source = {0};
    struct mu_app *app = mrt_request_app(b, MRT_WHOLE, &source, &problems);
    assert_int_equal(problems.count, 1);
    assert_string_equal(problems.v[0].path, "/portDefinitions");
    mu_app_unref(app);
    mrt_body_free(b);
    mrt_problems_release(&problems);
    mu_buf_release(&text);
}

static struct mrt_body *body(const char *text)
{
    struct mrt_body *b = mrt_body_parse(text, strlen(text), NULL);
    assert_non_null(b);
    return b;
}

/* Every instance of an app runs all checks of the app, so the number of checks is
 * limited. */
static void long_lists_of_checks_are_refused(void **state)
{
    (void)state;
    struct mu_buf text;
    mu_buf_init(&text, 1 << 20);
    mu_buf_puts(&text, "{\"id\":\"a\",\"cmd\":\"x\",\"healthChecks\":[{}");
    for (int i = 0; i < 64; i++) {
        mu_buf_puts(&text, ",{}");
    }
    mu_buf_puts(&text, "]}");
    struct mrt_problems problems = {0};
    struct mrt_body *b = mrt_body_parse(mu_buf_str(&text), text.len, NULL);
    const struct mrt_app_source source = {0};
    struct mu_app *app = mrt_request_app(b, MRT_WHOLE, &source, &problems);
    assert_int_equal(problems.count, 1);
    assert_string_equal(problems.v[0].path, "/healthChecks");
    assert_string_equal(problems.v[0].text, "got too many checks, expected 64 or less");
    mu_app_unref(app);
    mrt_body_free(b);
    mrt_problems_release(&problems);
    mu_buf_release(&text);
}

static void a_body_with_only_a_version_is_a_rollback_request(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum mrt_version_use use;
    } cases[] = {
        {"{\"version\":\"v\"}", MRT_VERSION_ALONE},
        {"{\"version\":\"v\",\"id\":\"/a\",\"cmd\":null}", MRT_VERSION_ALONE},
        {"{\"version\":\"v\",\"cmd\":\"x\"}", MRT_VERSION_BESIDE},
        {"{\"version\":null,\"cmd\":\"x\"}", MRT_VERSION_NONE},
        {"{\"version\":3}", MRT_VERSION_NONE},
        {"{}", MRT_VERSION_NONE},
        {"[]", MRT_VERSION_NONE},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *version = NULL;
        struct mrt_body *b = body(cases[i].text);
        assert_int_equal(mrt_request_version(b, MRT_WHOLE, &version), cases[i].use);
        mrt_body_free(b);
    }
}

static void an_error_in_a_list_of_apps_has_the_index_in_its_path(void **state)
{
    (void)state;
    struct mrt_problems problems = {0};
    struct mrt_body *b =
        body("[{\"id\":\"/a\",\"cmd\":\"x\"},{\"id\":\"b\",\"cpus\":[]}]");
    const struct mrt_app_source source = {0};
    char id[MU_APP_ID_MAX];
    assert_true(mrt_body_is_list(b));
    assert_int_equal(mrt_body_count(b), 2);
    assert_true(mrt_request_id(b, 1, id));
    assert_string_equal(id, "/b");
    mu_app_unref(mrt_request_app(b, 0, &source, &problems));
    assert_false(mrt_problems_any(&problems));
    mu_app_unref(mrt_request_app(b, 1, &source, &problems));
    assert_string_equal(problems.v[0].path, "/(1)/cpus");
    mrt_problems_release(&problems);
    mrt_body_free(b);
}

static void task_ids_are_read_from_the_body_of_a_kill_request(void **state)
{
    (void)state;
    struct mrt_problems problems = {0};
    struct mu_strings ids = {0};
    struct mrt_body *b = body("{\"ids\":[\"a\",\"b\"]}");
    assert_true(mrt_request_ids(b, &ids, &problems));
    assert_int_equal(ids.count, 2);
    mrt_body_free(b);
    b = body("{}");
    assert_false(mrt_request_ids(b, &ids, &problems));
    assert_string_equal(problems.v[0].path, "/ids");
    mrt_body_free(b);
    mrt_problems_release(&problems);
    b = body("[]");
    assert_false(mrt_request_ids(b, &ids, &problems));
    mrt_body_free(b);
    mrt_problems_release(&problems);
    mu_strings_release(&ids);
}

static void json_structure_errors_replace_a_full_list_of_validation_errors(void **state)
{
    (void)state;
    struct mrt_problems p = {0};
    struct mu_buf out;
    for (int i = 0; i < 100; i++) {
        mrt_problem_add(&p, MRT_MODEL, "/x", "problem %d", i);
    }
    mrt_problem_add(&p, MRT_SHAPE, "/a", "first");
    mrt_problem_add(&p, MRT_MODEL, "/x", "not shown");
    mrt_problem_add(&p, MRT_SHAPE, "/b", "second");
    assert_true(mrt_problems_shape(&p));
    mu_buf_init(&out, 1 << 20);
    mrt_problems_write(&p, &out);
    assert_string_equal(mu_buf_str(&out), "{\"message\":\"Invalid JSON\",\"details\":["
                                          "{\"path\":\"/a\",\"errors\":[\"first\"]},"
                                          "{\"path\":\"/b\",\"errors\":[\"second\"]}]}");
    mu_buf_release(&out);
    mrt_problems_release(&p);
}

/* Return an app with a CSI volume whose option "x" is the string text. */
static struct mu_app *app_with_csi_option(const char *text)
{
    json_t *definition =
        json_pack("{ss ss s{ss s[{ss ss s{ss ss s{ss}}}]}}", "id", "a", "cmd", "x",
                  "container", "type", "MESOS", "volumes", "containerPath", "v", "mode",
                  "RW", "external", "provider", "csi", "name", "v", "options", "x", text);
    struct mu_app *app = app_of(definition, NULL);
    json_decref(definition);
    return app;
}

static void csi_options_that_resemble_json_come_back_as_strings(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{oops",
        "[",
        "[::1]:2049",
        "{{name}}",
        "{},\"injected\":1",
        "[1] ",
        "{\"b\":1,\"a\":2}",
        "{\"a\":1,\"a\":2}",
        "[\"\\u0000\"]",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct mu_app *app = app_with_csi_option(texts[i]);
        /* The stored value is the plain string, as in the apps of earlier versions. */
        assert_string_equal(mu_pairs_get(&app->externals.v[0].options, "x"), texts[i]);
        json_t *out = kit_app_json(app);
        const char *shown = NULL;
        assert_int_equal(json_unpack(out, "{s{s[{s{s{ss!}}}]}}", "container", "volumes",
                                     "external", "options", "x", &shown),
                         0);
        assert_string_equal(shown, texts[i]);
        struct mu_app *again = app_of(out, app);
        assert_true(mu_app_same_config(app, again));
        mu_app_unref(again);
        json_decref(out);
        mu_app_unref(app);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(definitions_of_all_marathon_versions_become_the_canonical_form),
        cmocka_unit_test(
            checks_of_all_marathon_versions_get_defaults_for_missing_members),
        cmocka_unit_test(secrets_and_limits_come_back_as_they_were_given),
        cmocka_unit_test(invalid_definitions_get_marathons_error_path_and_text),
        cmocka_unit_test(read_only_and_unknown_members_are_ignored_in_requests),
        cmocka_unit_test(the_jobs_of_a_release_get_whole_ids),
        cmocka_unit_test(at_most_100_validation_problems_are_kept),
        cmocka_unit_test(long_port_lists_are_refused),
        cmocka_unit_test(long_lists_of_checks_are_refused),
        cmocka_unit_test(a_body_with_only_a_version_is_a_rollback_request),
        cmocka_unit_test(an_error_in_a_list_of_apps_has_the_index_in_its_path),
        cmocka_unit_test(task_ids_are_read_from_the_body_of_a_kill_request),
        cmocka_unit_test(json_structure_errors_replace_a_full_list_of_validation_errors),
        cmocka_unit_test(csi_options_that_resemble_json_come_back_as_strings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
