/* Fields that plugins own: their schemas, and a scaling in the middle of an apply. */
#include "fake.h"

#include <string.h>

#include "fields/codec_schema.h"

static void a_keyword_that_would_be_ignored_is_found(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"{\"properties\":{\"pattern\":{\"default\":{\"a\":1},\"x-a\":1}}}", ""},
        {"{\"properties\":{\"a\":{\"items\":{\"pattern\":\"a\"}},\"b\":{}}}", "pattern"},
        {"{\"additionalProperties\":{\"oneOf\":[]},\"items\":{}}", "oneOf"},
        {"{\"items\":[{}]}", "items"},
        {"{\"required\":true}", "required"},
        {"{\"properties\":{\"a\":\"string\"}}", "a"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        json_auto_t *schema = json_loads(rows[i][0], 0, NULL);
        assert_non_null(schema);
        const char *found = mrt_schema_unenforced(schema);
        assert_string_equal(found != NULL ? found : "", rows[i][1]);
    }
}

static void lengths_are_enforced(void **state)
{
    (void)state;
    static const struct {
        const char *value;
        bool fits;
    } rows[] = {{"\"a\"", false},   {"\"\\u00e4\\u00e4\"", true},
                {"\"abc\"", false}, {"[]", false},
                {"[7]", true},      {"[7,7]", false}};
    json_auto_t *schema = json_pack("{s:i,s:i,s:i,s:i}", "minLength", 2, "maxLength", 2,
                                    "minItems", 1, "maxItems", 1);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mrt_problems problems = {0};
        json_auto_t *given = json_loads(rows[i].value, JSON_DECODE_ANY, NULL);
        json_auto_t *value =
            mrt_schema_read(&(struct mrt_at){&problems, "/a"}, schema, given);
        assert_int_equal(value != NULL, rows[i].fits);
        assert_int_equal(mrt_problems_any(&problems), !rows[i].fits);
        mrt_problems_release(&problems);
    }
}

static struct mu_app *add_version(struct fake *f, struct fake_app *a)
{
    struct mu_app *next = mu_app_clone(a->app);
    next->version_ms = f->version_ms++;
    for (size_t i = a->version_count++; i > 0; i--) {
        a->versions[i] = a->versions[i - 1];
    }
    a->app = a->versions[0] = next;
    return next;
}

static void only_a_scaling_lets_an_apply_begin_again(void **state)
{
    (void)state;
    struct fake *f = fake_open(NULL);
    struct fake_app *a = fake_add_app(f, "{\"id\":\"/a\",\"cmd\":\"x\"}");
    mu_app_add_field(add_version(f, a),
                     &(struct mu_app_field){"size", "1", MU_FIELD_OWNS_INSTANCES, 1, 9});
    /* The new group makes the request a change. */
    struct mu_http_exchange *x =
        fake_ask(f, "POST", "/muster/apply",
                 "{\"definitions\":[{\"id\":\"/a\",\"cmd\":\"x\",\"size\":1},"
                 "{\"id\":\"/new\",\"apps\":[]}]}");
    add_version(f, a)->instances = 2;
    fake_fail(f, MU_E_CONFLICT, "changed", NULL);
    assert_int_equal(fake_command(f)->apps[0]->instances, 2);

    fake_steps(f);
    assert_false(fake_command(f)->dry_run);
    add_version(f, a)->instances = 3;
    fake_fail(f, MU_E_CONFLICT, "changed", NULL);
    assert_true(fake_command(f)->dry_run);
    assert_int_equal(fake_command(f)->apps[0]->instances, 3);

    add_version(f, a)->cpus_milli++;
    add_version(f, a)->instances = 4;
    fake_fail(f, MU_E_CONFLICT, "changed", NULL);
    assert_int_equal(x->status, 409);
    fake_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_keyword_that_would_be_ignored_is_found),
        cmocka_unit_test(lengths_are_enforced),
        cmocka_unit_test(only_a_scaling_lets_an_apply_begin_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
