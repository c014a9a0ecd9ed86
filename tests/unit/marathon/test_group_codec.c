/* Groups in requests: how the tree is flattened, and which apps a replacement deletes. */
#include "kit.h"

#include <string.h>

#include "definitions/codec_group.h"

static struct mrt_problems problems;

static bool decode(const char *text, const char *path, bool create, struct mrt_group *out)
{
    struct mrt_body *b = mrt_body_parse(text, strlen(text), NULL);
    assert_non_null(b);
    const struct mrt_group_source source = {.path = path, .create = create};
    mrt_problems_release(&problems);
    bool ok = mrt_group_decode(b, &source, out, &problems);
    mrt_body_free(b);
    return ok;
}

static void nested_ids_are_relative_to_their_group(void **state)
{
    (void)state;
    struct mrt_group g;
    assert_true(decode(
        "{\"id\":\"/p\",\"dependencies\":[\"/base\"],\"groups\":[{\"id\":\"db\","
        "\"apps\":[{\"id\":\"mongo\",\"cmd\":\"x\"}]},{\"id\":\"/p/svc\",\"apps\":["
        "{\"id\":\"/p/svc/app\",\"cmd\":\"y\",\"dependencies\":[\"/p/db\"]}]}]}",
        "/", true, &g));
    assert_string_equal(g.path, "/p");
    assert_int_equal(g.app_count, 2);
    assert_string_equal(g.apps[0]->id, "/p/db/mongo");
    assert_string_equal(g.apps[1]->id, "/p/svc/app");
    assert_int_equal(g.apps[1]->dependencies.count, 2);
    assert_string_equal(g.apps[1]->dependencies.v[0], "/p/db");
    assert_string_equal(g.apps[1]->dependencies.v[1], "/base");
    mrt_group_release(&g);
}

static void errors_in_a_group_have_the_path_of_the_invalid_member(void **state)
{
    (void)state;
    static const struct {
        const char *text, *path, *problem;
    } cases[] = {
        {"{\"id\":\"/"
         "p\",\"groups\":[{\"id\":\"a\",\"apps\":[{\"id\":\"x\",\"cmd\":\"c\"},"
         "{\"id\":\"y\",\"cmd\":\"c\",\"cpus\":-1}]}]}",
         "/groups(0)/apps(1)/cpus", "got -1.0, expected 0.0 or more"},
        {"{\"id\":\"/p\",\"apps\":[{\"id\":\"/q/x\",\"cmd\":\"c\"}]}", "/apps(0)/id",
         "Identifier is not child of '/p'."},
        {"{\"id\":\"/p\",\"groups\":[{\"id\":\"/q\"}]}", "/groups(0)/id",
         "Identifier is not child of '/p'."},
        {"{\"id\":\"/p\",\"groups\":[{}]}", "/groups(0)/id", "error.path.missing"},
        {"{\"id\":\"P\"}", "/id",
         "must fully match regular expression "
         "'^(([a-z0-9]|[a-z0-9][a-z0-9\\-]*[a-z0-9])\\.)"
         "*([a-z0-9]|[a-z0-9][a-z0-9\\-]*[a-z0-9])|(\\.|\\.\\.)$'"},
        {"{}", "/id", "error.path.missing"},
        {"[]", "/", "error.expected.jsobject"},
        {"{\"id\":\"/p\",\"pods\":[{\"id\":\"x\",\"containers\":[]}]}",
         "/pods(0)/containers", "a pod must have 1 to 64 containers"},
        {"{\"id\":\"/"
         "p\",\"apps\":[{\"id\":\"x\",\"cmd\":\"c\"},{\"id\":\"x\",\"cmd\":\"d\"}]}",
         "/apps", "An app with the id [/p/x] is given twice."},
        {"{\"id\":\"/p\",\"scaleBy\":1e9}", "/scaleBy",
         "must be a factor between 0 and 1000000"},
        {"{\"id\":\"/p\",\"scaleBy\":2,\"apps\":[]}", "/scaleBy",
         "not allowed in conjunction with other properties."},
        {"{\"id\":\"/p\",\"version\":\"v\",\"dependencies\":[]}", "/version",
         "not allowed in conjunction with other properties."},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mrt_group g;
        assert_false(decode(cases[i].text, "/", true, &g));
        assert_string_equal(problems.v[0].path, cases[i].path);
        assert_string_equal(problems.v[0].text, cases[i].problem);
        mrt_group_release(&g);
    }
    mrt_problems_release(&problems);
}

static void the_id_in_a_replacement_must_match_the_url(void **state)
{
    (void)state;
    static const char *const same[] = {"{}", "{\"id\":\"/a/b\"}", "{\"id\":\"a/b\"}",
                                       "{\"id\":\"b\"}"};
    struct mrt_group g;
    for (size_t i = 0; i < 4; i++) {
        assert_true(decode(same[i], "/a/b", false, &g));
        assert_string_equal(g.path, "/a/b");
        mrt_group_release(&g);
    }
    assert_false(decode("{\"id\":\"/c\"}", "/a/b", false, &g));
    mrt_group_release(&g);
    assert_true(decode("{\"id\":\"c\"}", "/a/b", true, &g));
    assert_string_equal(g.path, "/a/b/c");
    mrt_group_release(&g);
    mrt_problems_release(&problems);
}

static void apps_and_groups_missing_from_a_given_list_are_dropped(void **state)
{
    (void)state;
    struct mrt_group g;
    assert_true(
        decode("{\"apps\":[{\"id\":\"keep\",\"cmd\":\"c\"}],\"groups\":[{\"id\":\"sub\","
               "\"groups\":[]},{\"id\":\"open\"}]}",
               "/p", false, &g));
    assert_false(mrt_group_drops(&g, "/p/keep"));
    assert_true(mrt_group_drops(&g, "/p/other"));
    /* The request does not list the apps of /p/sub. */
    assert_false(mrt_group_drops(&g, "/p/sub/app"));
    assert_true(mrt_group_drops(&g, "/p/sub/x/app"));
    assert_false(mrt_group_drops(&g, "/p/open/app"));
    assert_false(mrt_group_drops(&g, "/p/open/x/app"));
    assert_true(mrt_group_drops(&g, "/p/gone/app"));
    assert_false(mrt_group_drops(&g, "/q/app"));
    assert_false(mrt_group_drops(&g, "/pp/app"));
    mrt_group_release(&g);
    assert_true(decode("{\"groups\":[]}", "/", false, &g));
    assert_false(mrt_group_drops(&g, "/top"));
    assert_true(mrt_group_drops(&g, "/g/app"));
    mrt_group_release(&g);
}

static void
scale_by_requests_scaling_and_a_version_alone_requests_a_rollback(void **state)
{
    (void)state;
    struct mrt_group g;
    assert_true(decode("{\"scaleBy\":\"1.5\"}", "/p", false, &g));
    assert_true(g.scale_by);
    assert_true(g.factor == 1.5);
    mrt_group_release(&g);
    assert_true(decode("{\"version\":\"2016-01-01T00:00:00.000Z\"}", "/p", false, &g));
    assert_true(g.roll_back);
    assert_string_equal(g.version, "2016-01-01T00:00:00.000Z");
    mrt_group_release(&g);
    /* A group that a client has read and sends back also has a version. This is no
     * rollback. */
    assert_true(
        decode("{\"id\":\"/p\",\"version\":\"v\",\"apps\":[],\"groups\":[],\"pods\":[],"
               "\"dependencies\":[]}",
               "/p", false, &g));
    assert_false(g.roll_back);
    mrt_group_release(&g);
    /* The answer to `?embed=group.pods` has only one of the lists. */
    assert_true(
        decode("{\"id\":\"/p\",\"version\":\"v\",\"pods\":[],\"dependencies\":[]}", "/p",
               false, &g));
    assert_false(g.roll_back);
    mrt_group_release(&g);
}

/* All apps of a group share one list of problems. */
static void a_wrong_type_is_reported_after_100_invalid_apps(void **state)
{
    (void)state;
    struct mrt_group g;
    struct mu_buf text;
    mu_buf_init(&text, 1 << 20);
    mu_buf_puts(&text, "{\"id\":\"/p\",\"apps\":[");
    for (int i = 0; i < 100; i++) {
        mu_buf_printf(&text, "{\"id\":\"a%d\",\"cmd\":\"x\",\"cpus\":-1},", i);
    }
    mu_buf_puts(&text, "{\"id\":\"b\",\"cmd\":[]}]}");
    assert_false(decode(mu_buf_str(&text), "/", true, &g));
    assert_true(mrt_problems_shape(&problems));
    assert_string_equal(problems.v[0].path, "/apps(100)/cmd");
    mrt_group_release(&g);
    mu_buf_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nested_ids_are_relative_to_their_group),
        cmocka_unit_test(errors_in_a_group_have_the_path_of_the_invalid_member),
        cmocka_unit_test(the_id_in_a_replacement_must_match_the_url),
        cmocka_unit_test(apps_and_groups_missing_from_a_given_list_are_dropped),
        cmocka_unit_test(
            scale_by_requests_scaling_and_a_version_alone_requests_a_rollback),
        cmocka_unit_test(a_wrong_type_is_reported_after_100_invalid_apps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
