/* Which runtime takes a task: lib/launch/runtime.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "launch/matcher.h"
#include "views/runtimes.h"

#define NO_ENGINE (MU_ABILITIES | MU_LACKS_DOCKER)
enum {
    ENGINE = MU_RUNTIMES_REPORTED | MU_RUNTIME_ENGINE,
    FALLBACK = MU_RUNTIMES_REPORTED | MU_RUNTIME_NATIVE,
    EQUAL = FALLBACK | MU_RUNTIME_EQUAL,
};

/* The host "n" is asked for the app. The host "d" has an engine. */
struct site {
    struct mu_app *app;
    struct match_request in;
    struct match_result out;
    bool has_engine_host;
    struct plug_engine_host_row engine_host;
};

static int
list_engine_hosts(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct site *s = arg;
    assert_int_equal(type, PLUG_Q_ENGINE_HOSTS);
    assert_null(key);
    if (s->has_engine_host) {
        cb(cb_arg, &s->engine_host);
    }
    return s->has_engine_host;
}

static int set_up(void **state)
{
    static const struct mu_resources none;
    struct site *s = *state = MU_NEW(struct site);
    s->app = mu_app_create();
    s->app->instances = 1;
    s->app->has_container = true;
    s->app->container_type = MU_CONTAINER_DOCKER;
    mu_text_set(&s->app->image, "web");
    s->in = (struct match_request){.app = s->app,
                                   .place = {"n", NULL},
                                   .abilities = NO_ENGINE,
                                   .runtimes = FALLBACK,
                                   .query_master = list_engine_hosts,
                                   .query_arg = s};
    s->has_engine_host = true;
    s->engine_host = (struct plug_engine_host_row){.hostname = "d",
                                                   .resources = &none,
                                                   .abilities = MU_ABILITIES,
                                                   .runtimes = ENGINE,
                                                   .is_connected = true};
    return 0;
}

static int tear_down(void **state)
{
    struct site *s = *state;
    mu_app_unref(s->app);
    free(s);
    return 0;
}

static bool takes(struct site *s)
{
    s->out = (struct match_result){0};
    return match_kind(&s->in, &s->out);
}

static void constrain(struct site *s, uint32_t op, const char *value)
{
    struct mu_constraint *c = mu_app_add_constraint(s->app);
    c->op = op;
    mu_text_set(&c->field, "hostname");
    mu_text_set(&c->value, value);
}

static void a_fallback_yields_to_an_engine_that_is_present_away_or_old(void **state)
{
    struct site *s = *state;
    assert_false(takes(s));
    s->engine_host.is_connected = false;
    assert_false(takes(s));
    s->engine_host.abilities = NO_ENGINE;
    s->engine_host.runtimes = 0;
    assert_false(takes(s));
    assert_true(s->out.yields);
    s->has_engine_host = false;
    assert_true(takes(s));
    s->in.query_master = NULL;
    assert_false(takes(s));
}

static void an_equal_and_the_host_of_the_volumes_do_not_yield(void **state)
{
    struct site *s = *state;
    s->in.is_tied = true;
    assert_true(takes(s));
    s->in.is_tied = false;
    s->in.runtimes = EQUAL;
    assert_true(takes(s));
}

static void a_host_whose_engine_is_down_takes_nothing(void **state)
{
    struct site *s = *state;
    const uint32_t runtimes[] = {ENGINE, MU_RUNTIMES_REPORTED, 0};
    s->has_engine_host = false;
    for (size_t i = 0; i < MU_COUNT_OF(runtimes); i++) {
        s->in.runtimes = runtimes[i];
        assert_false(takes(s));
    }
}

static void an_engine_that_misses_a_constraint_does_not_count(void **state)
{
    struct site *s = *state;
    constrain(s, MU_OP_LIKE, "n|d");
    assert_false(takes(s));
    constrain(s, MU_OP_UNLIKE, "d");
    assert_true(takes(s));
}

static void an_engine_without_the_disk_does_not_count(void **state)
{
    struct site *s = *state;
    mu_app_add_disk(s->app)->disk = MU_DISK_ROOT;
    assert_false(takes(s));
    s->app->disks[0].disk = MU_DISK_MOUNT;
    assert_true(takes(s));
}

static void a_fallback_takes_a_further_instance_but_no_replacement(void **state)
{
    struct site *s = *state;
    constrain(s, MU_OP_UNIQUE, NULL);
    s->in.placed = &(const struct constraint_place){"d", NULL};
    s->in.placed_count = 1;
    assert_false(takes(s));
    s->app->instances = 2;
    assert_true(takes(s));
}

static void a_setting_that_needs_an_engine_is_named(void **state)
{
    struct site *s = *state;
    s->in.runtimes = EQUAL;
    s->in.is_tied = true;
    mu_pairs_add(&s->app->parameters, "log-driver", "journald");
    assert_false(takes(s));
    assert_non_null(strstr(s->out.text, "log-driver"));
}

static void an_image_without_a_registry_stays_with_the_engines(void **state)
{
    struct site *s = *state;
    s->in.runtimes = EQUAL;
    mu_pairs_add(&s->app->image_warnings, "", "No digest was found.");
    assert_false(takes(s));
    s->has_engine_host = false;
    assert_true(takes(s));
}

static void only_a_reported_lack_of_an_ability_counts(void **state)
{
    struct site *s = *state;
    s->in.abilities = MU_ABILITIES;
    s->in.runtimes =
        ENGINE | MU_RUNTIME_DOCKER_LACKS_EXEC | MU_RUNTIME_DOCKER_LACKS_NETWORK;
    assert_true(takes(s));
    s->app->is_private = true;
    assert_false(takes(s));
    s->in.runtimes = ENGINE | MU_RUNTIME_DOCKER_LACKS_EXEC;
    assert_true(takes(s));
    mu_checks_add(&s->app->checks)->protocol = MU_CHECK_COMMAND;
    assert_false(takes(s));
    s->in.runtimes = ENGINE | MU_RUNTIME_OTHER_LACKS_EXEC;
    assert_true(takes(s));
    s->in.runtimes = 0;
    assert_true(takes(s));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_fallback_yields_to_an_engine_that_is_present_away_or_old),
        TEST(an_equal_and_the_host_of_the_volumes_do_not_yield),
        TEST(a_host_whose_engine_is_down_takes_nothing),
        TEST(an_engine_that_misses_a_constraint_does_not_count),
        TEST(an_engine_without_the_disk_does_not_count),
        TEST(a_fallback_takes_a_further_instance_but_no_replacement),
        TEST(a_setting_that_needs_an_engine_is_named),
        TEST(an_image_without_a_registry_stays_with_the_engines),
        TEST(only_a_reported_lack_of_an_ability_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
