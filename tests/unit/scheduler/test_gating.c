/* Deployments of apps with checks. A deployment counts an instance as up when the
 * instance is healthy and ready. Old instances stay until enough new instances are up. */
#include "world.h"

#define WORLD(w)                                                                         \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w))

static struct mu_app *checked_app(const char *cmd, uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    set_text(&a->cmd, cmd);
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = MU_CHECK_COMMAND;
    return a;
}

static struct mu_app *rolling(struct mu_app *a, uint32_t min_ppm, uint32_t over_ppm)
{
    a->upgrade = (struct mu_upgrade_strategy){min_ppm, over_ppm};
    return a;
}

static struct mu_app *with_readiness(struct mu_app *a)
{
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_READINESS;
    c->protocol = MU_CHECK_HTTP;
    return a;
}

static bool is_version(const struct fake_task *t, const char *cmd)
{
    return cmd == NULL || strcmp(t->info->command.value, cmd) == 0;
}

/* The real number of running instances whose first check is good. */
static size_t count_healthy(struct world *w, const char *cmd)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        n += t->state == MU_TASK_RUNNING && is_version(t, cmd) && t->results.v[0].is_good;
    }
    return n;
}

/* Set the result of this check for one running instance with the command cmd. Returns
 * false if all such instances already have this result. */
static bool settle_one(struct world *w, const char *cmd, size_t check, bool is_good)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->state == MU_TASK_RUNNING && is_version(t, cmd) &&
            (!t->results.v[check].is_known || t->results.v[check].is_good != is_good)) {
            fake_check(w, t->info->id.s, check, is_good);
            world_run(w);
            return true;
        }
    }
    return false;
}

static void settle_all(struct world *w, const char *cmd, size_t check, bool is_good)
{
    while (settle_one(w, cmd, check, is_good)) {
    }
}

static void run_healthy(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
    settle_all(w, NULL, 0, true);
    assert_false(view_deployment(w).found);
}

static struct health_watch {
    size_t min_healthy, max_live, lowest, highest;
} watched;

static void watch_health(struct world *w)
{
    size_t healthy = count_healthy(w, NULL);
    size_t live = fake_count(w, "/a", false, NULL);
    watched.lowest = healthy < watched.lowest ? healthy : watched.lowest;
    watched.highest = live > watched.highest ? live : watched.highest;
    if (healthy < watched.min_healthy || live > watched.max_live) {
        fail_msg("%zu healthy, %zu live; wanted at least %zu and at most %zu", healthy,
                 live, watched.min_healthy, watched.max_live);
    }
}

static void roll(uint32_t n, uint32_t min_ppm, uint32_t over_ppm, size_t min, size_t max)
{
    struct world w;
    world_open(&w);
    run_healthy(&w, rolling(checked_app("v1", n), min_ppm, over_ppm));
    watched = (struct health_watch){min, max, n, 0};
    w.watch = watch_health;
    uint64_t c = world_put(&w, rolling(checked_app("v2", n), min_ppm, over_ppm));
    world_advance(&w, 60000);
    assert_true(view_deployment(&w).found);
    settle_all(&w, "v2", 0, true);
    w.watch = NULL;
    assert_ok(&w, c);
    assert_false(view_deployment(&w).found);
    assert_int_equal(count_healthy(&w, "v2"), n);
    assert_int_equal(fake_count(&w, "/a", false, NULL), n);
    assert_int_equal(watched.lowest, min);
    assert_int_equal(watched.highest, max);
    world_close(&w);
}

static void rolling_upgrade_obeys_minimum_health_and_maximum_over_capacity(void **state)
{
    (void)state;
    roll(10, 1000000, 1000000, 10, 20);
    roll(10, 500000, 0, 5, 10);
    roll(10, 1000000, 0, 10, 11);
    roll(10, 500000, 500000, 5, 15);
    roll(1, 1000000, 0, 1, 2);
    roll(4, 0, 0, 0, 4);
}

static void old_instances_stay_if_the_new_version_never_becomes_healthy(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("v1", 3));
    world_put(&w, checked_app("v2", 3));
    world_advance(&w, 600000);
    settle_all(&w, "v2", 0, false);
    assert_int_equal(count_healthy(&w, "v1"), 3);
    assert_string_equal(view_deployment(&w).waiting_for,
                        "/a: 0 of 3 healthy, 3 not yet, 3 old left, a health check "
                        "fails: connection refused (h0)");
    /* The next version replaces the broken instances, not the good ones. */
    watched = (struct health_watch){3, 6, 3, 0};
    w.watch = watch_health;
    world_put_forced(&w, checked_app("v3", 3));
    world_run(&w);
    assert_int_equal(fake_count(&w, "/a", false, "v2"), 0);
    settle_all(&w, "v3", 0, true);
    w.watch = NULL;
    assert_int_equal(count_healthy(&w, "v3"), 3);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void deployment_reports_when_the_first_check_runs_and_why_it_fails(void **state)
{
    WORLD(w);
    struct mu_app *a = checked_app("v1", 1);
    a->checks.v[0].delay_ms = 15000;
    world_put(&w, a);
    world_run(&w);
    assert_string_equal(
        view_deployment(&w).waiting_for,
        "/a: 0 of 1 healthy, 1 not yet, the first health check runs in 15 s");
    world_advance(&w, 14500);
    assert_non_null(strstr(view_deployment(&w).waiting_for, "runs in 1 s"));
    world_advance(&w, 500);
    assert_string_equal(view_deployment(&w).waiting_for, "/a: 0 of 1 healthy, 1 not yet");
    settle_all(&w, "v1", 0, false);
    assert_non_null(strstr(view_deployment(&w).waiting_for,
                           ", a health check fails: connection refused (h0)"));
    settle_all(&w, "v1", 0, true);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void old_instance_stays_until_its_healthy_replacement_is_also_ready(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("v1", 2));
    world_put(&w, with_readiness(checked_app("v2", 2)));
    world_run(&w);
    settle_all(&w, "v2", 0, true);
    world_advance(&w, 60000);
    assert_int_equal(count_healthy(&w, "v1"), 2);
    assert_string_equal(view_deployment(&w).waiting_for,
                        "/a: 0 of 2 healthy and ready, 2 not yet, 2 old left");
    (void)settle_one(&w, "v2", 1, true);
    assert_int_equal(count_healthy(&w, "v1"), 1);
    settle_all(&w, "v2", 1, true);
    assert_int_equal(count_healthy(&w, "v1"), 0);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void deployment_waits_for_readiness_even_without_a_health_check(void **state)
{
    WORLD(w);
    struct mu_app *a = make_app("/a", 1);
    world_put(&w, with_readiness(a));
    world_advance(&w, 60000);
    assert_string_equal(view_deployment(&w).waiting_for, "/a: 0 of 1 ready, 1 not yet");
    settle_all(&w, NULL, 0, true);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void unhealthy_old_instances_are_killed_first(void **state)
{
    WORLD(w);
    run_healthy(&w, rolling(checked_app("v1", 10), 500000, 0));
    for (int i = 0; i < 3; i++) {
        fake_check(&w, fake_nth(&w, "/a", 0 + (size_t)i * 3), 0, false);
    }
    world_run(&w);
    w.offer_nothing = true;
    world_put(&w, rolling(checked_app("v2", 10), 500000, 0));
    world_run(&w);
    assert_int_equal(fake_count(&w, "/a", false, "v1"), 5);
    assert_int_equal(count_healthy(&w, "v1"), 5);
    world_close(&w);
}

/* A database is down, so all instances are unhealthy. A user deploys a new version. */
static void upgrade_strategy_also_applies_if_all_old_instances_are_unhealthy(void **state)
{
    WORLD(w);
    run_healthy(&w, rolling(checked_app("v1", 10), 1000000, 0));
    settle_all(&w, "v1", 0, false);
    world_put(&w, rolling(checked_app("v2", 10), 1000000, 0));
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", false, "v1"), 10);
    assert_int_equal(fake_count(&w, "/a", false, "v2"), 1);
    settle_all(&w, "v2", 0, true);
    assert_int_equal(count_healthy(&w, "v2"), 10);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void old_instances_of_unknown_health_stay_until_new_ones_are_healthy(void **state)
{
    WORLD(w);
    world_put(&w, checked_app("v1", 3));
    world_advance(&w, 10000);
    world_put_forced(&w, checked_app("v2", 3));
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", true, "v1"), 3);
    settle_all(&w, "v2", 0, true);
    assert_int_equal(fake_count(&w, "/a", false, "v1"), 0);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void unhealthy_instance_does_not_hold_up_scaling(void **state)
{
    WORLD(w);
    run_healthy(&w, checked_app("v1", 2));
    mu_auto_free char *sick = mu_xstrdup(fake_nth(&w, "/a", 0));
    fake_check(&w, sick, 0, false);
    world_advance(&w, 1000); /* makes `sick` older than the instances added below */
    world_put(&w, checked_app("v1", 4));
    world_run(&w);
    assert_string_equal(view_deployment(&w).waiting_for,
                        "/a: 1 of 4 healthy, 2 not yet, 1 unhealthy, a health check "
                        "fails: connection refused (h0)");
    fake_check(&w, fake_nth(&w, "/a", 2), 0, true);
    fake_check(&w, fake_nth(&w, "/a", 3), 0, true);
    world_run(&w);
    assert_false(view_deployment(&w).found);
    world_put(&w, checked_app("v1", 3)); /* the unhealthy instance is killed first */
    world_run(&w);
    assert_null(fake_task(&w, sick));
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void new_leader_continues_a_deployment_that_waits_for_health(void **state)
{
    (void)state;
    for (uint64_t at = 1; at <= 10; at++) {
        struct world w;
        world_open(&w);
        run_healthy(&w, checked_app("v1", 3));
        watched = (struct health_watch){3, 6, 3, 0};
        w.watch = watch_health;
        w.crash_at = w.durable + at;
        w.agents_away_ms = 3000;
        uint64_t c = world_put(&w, checked_app("v2", 3));
        world_run(&w);
        for (int i = 0; i < 5; i++) {
            (void)settle_one(&w, "v2", 0, true);
            world_advance(&w, 5000);
        }
        w.watch = NULL;
        assert_int_equal(w.crashes, 1);
        assert_true(at == 1 || world_reply(&w, c)->seen);
        assert_int_equal(count_healthy(&w, "v2"), 3);
        assert_int_equal(fake_count(&w, "/a", false, NULL), 3);
        assert_int_equal(w.launched, 6);
        assert_false(view_deployment(&w).found);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rolling_upgrade_obeys_minimum_health_and_maximum_over_capacity),
        cmocka_unit_test(old_instances_stay_if_the_new_version_never_becomes_healthy),
        cmocka_unit_test(deployment_reports_when_the_first_check_runs_and_why_it_fails),
        cmocka_unit_test(old_instance_stays_until_its_healthy_replacement_is_also_ready),
        cmocka_unit_test(deployment_waits_for_readiness_even_without_a_health_check),
        cmocka_unit_test(unhealthy_old_instances_are_killed_first),
        cmocka_unit_test(
            upgrade_strategy_also_applies_if_all_old_instances_are_unhealthy),
        cmocka_unit_test(old_instances_of_unknown_health_stay_until_new_ones_are_healthy),
        cmocka_unit_test(unhealthy_instance_does_not_hold_up_scaling),
        cmocka_unit_test(new_leader_continues_a_deployment_that_waits_for_health),
    };
    return cmocka_run_group_tests_name("gating", tests, NULL, NULL);
}
