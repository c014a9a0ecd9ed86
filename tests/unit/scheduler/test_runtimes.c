/* Which runtime takes a task: lib/launch/runtime.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "containers/compose_labels.h"
#include "launch/runtime.h"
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

static void a_host_without_an_ability_takes_no_task_that_needs_it(void **state)
{
    struct site *s = *state;
    const uint32_t lacking = ENGINE | (MU_CONTAINERIZER_TMPFS | MU_CONTAINERIZER_ATTACH)
                                          << MU_RUNTIME_LACKS_SHIFT;
    s->in.abilities = MU_ABILITIES;
    s->in.runtimes = lacking;
    mu_pairs_add(&s->app->parameters, "init", "true");
    assert_true(takes(s));
    mu_pairs_add(&s->app->labels, PLUG_LABEL_ATTACHED, "lock");
    assert_false(takes(s));
    assert_non_null(strstr(s->out.text, "'attach'"));
    mu_pairs_add(&s->app->parameters, "tmpfs", "/run");
    assert_false(takes(s));
    assert_non_null(strstr(s->out.text, "'tmpfs'"));
    /* A native host does not leave the task to such a host. */
    s->in.abilities = NO_ENGINE;
    s->in.runtimes = FALLBACK;
    assert_false(takes(s));
    s->engine_host.runtimes = lacking;
    assert_true(takes(s));
}

enum { NOW_MS = 1000 * 1000 };

/* A cluster, and the verdict on an app with the setting cpuset. */
struct census {
    const char *name;
    const char *agents; /* a letter for each: native, engine, or without a runtime */
    /* The letters of the hosts with its volumes. An unknown one is unreachable. */
    const char *homes;
    bool has_engine_away, avoids_engine, has_just_returned;
    bool has_no_host;
};

static int
query_census(const void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    static const struct mu_resources none;
    const struct census *c = arg;
    if (type == PLUG_Q_ENGINE_HOSTS) {
        if (!c->has_engine_away && strchr(c->agents, 'e') == NULL) {
            return 0;
        }
        cb(cb_arg, &(struct plug_engine_host_row){.hostname = "e",
                                                  .resources = &none,
                                                  .abilities = NO_ENGINE,
                                                  .runtimes = ENGINE});
        return 1;
    }
    int count = 0;
    for (const char *at = type == MU_Q_HOMES ? c->homes : c->agents; *at != '\0'; at++) {
        const char id[] = {*at, '\0'};
        struct mu_agent_row agent = {.hostname = id, .runtimes = MU_RUNTIMES_REPORTED};
        agent.runtimes |= *at == 'n' ? EQUAL : 0;
        agent.reregistered_ms = c->has_just_returned ? NOW_MS - 1000 : 0;
        if (type == MU_Q_HOMES) {
            cb(cb_arg, &(struct mu_home_row){.agent_id = id});
            count++;
        } else if (key == NULL || strcmp(key, id) == 0) {
            cb(cb_arg, &agent);
            count++;
        }
    }
    return count;
}

static void an_app_has_no_host_only_if_that_is_certain(void **state)
{
    static const struct census rows[] = {
        {"only native hosts", "nn", "", .has_no_host = true},
        {"no agent yet", "", "", .has_no_host = false},
        {"a host without any runtime", "w", "", .has_no_host = false},
        {"an engine that is down", "ne", "", .has_no_host = false},
        {"an engine that is away", "n", "", .has_engine_away = true},
        {"a new leader", "n", "", .has_just_returned = true},
        {"a constraint", "ne", "", .avoids_engine = true, .has_no_host = true},
        {"volumes on a native host", "ne", "n", .has_no_host = true},
        {"volumes on both kinds", "ne", "en", .has_no_host = false},
        {"volumes on an unreachable host", "ne", "u", .has_no_host = false},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const struct runtime_cluster cluster = {query_census, &rows[i], NOW_MS};
        struct site s = {.app = mu_app_create()};
        MU_AUTO_BUF(why, 1024);
        s.app->container_type = MU_CONTAINER_DOCKER;
        mu_app_add_disk(s.app)->disk = MU_DISK_ROOT;
        if (rows[i].avoids_engine) {
            constrain(&s, MU_OP_UNLIKE, "e");
        }
        assert_false(runtime_has_no_host(&cluster, s.app, NULL, &why));
        mu_pairs_add(&s.app->parameters, "cpuset-cpus", "0");
        if (runtime_has_no_host(&cluster, s.app, NULL, &why) != rows[i].has_no_host ||
            (strstr(mu_buf_str(&why), "cpuset") != NULL) != rows[i].has_no_host) {
            fail_msg("%s: %s", rows[i].name, mu_buf_str(&why));
        }
        mu_app_unref(s.app);
    }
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
        TEST(a_host_without_an_ability_takes_no_task_that_needs_it),
        cmocka_unit_test(an_app_has_no_host_only_if_that_is_certain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
