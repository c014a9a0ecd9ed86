/* Apps with a volume that only one task may use at a time. The old instance must have
 * ended before the next instance starts, even if the app's upgrade strategy allows both
 * to run. */
#include "world.h"

#define HOUR_MS 3600000u

/* The strategy would let a second instance start beside the first one. */
static struct mu_app *app_with_volume(const char *cmd)
{
    struct mu_app *a = make_app("/a", 1);
    struct mu_external_volume *v = mu_external_volumes_add(&a->externals);
    v->container_path = mu_xstrdup("/data");
    v->name = mu_xstrdup("data");
    set_text(&a->cmd, cmd);
    a->upgrade = (struct mu_upgrade_strategy){1000000, 1000000};
    a->unreachable = (struct mu_unreachable_strategy){.disabled = true};
    return a;
}

static void assert_only_one(struct world *w)
{
    assert_true(fake_count(w, "/a", false, NULL) <= 1);
}

static void put_ok(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_run(w);
    assert_ok(w, c);
}

static void open_with_one(struct world *w)
{
    world_open(w);
    w->watch = assert_only_one;
    w->kill_takes_ms = 100;
    put_ok(w, app_with_volume("one"));
    world_advance(w, 5000);
    assert_int_equal(fake_count(w, "/a", true, "one"), 1);
    assert_false(view_deployment(w).found);
}

static void a_restart_ends_the_old_instance_first(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    put_ok(&w, app_with_volume("two"));
    world_advance(&w, 5000);
    assert_int_equal(fake_count(&w, "/a", true, "two"), 1);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void a_drain_does_not_stop_the_only_instance(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    fake_drain(&w, fake_task(&w, fake_nth(&w, "/a", 0))->agent);
    world_run(&w);
    world_advance(&w, HOUR_MS);
    assert_int_equal(w.kills, 0);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/a", 0)).waiting_for,
                           "because /a has an external volume"));
    world_close(&w);
}

static void an_instance_ends_before_it_moves(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    struct mu_app *a = app_with_volume("one");
    a->upgrade.min_health_ppm = 0;
    put_ok(&w, a);
    world_advance(&w, 5000);
    size_t old = fake_task(&w, fake_nth(&w, "/a", 0))->agent;
    fake_drain(&w, old);
    world_run(&w);
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", true, "one"), 1);
    assert_int_not_equal(fake_task(&w, fake_nth(&w, "/a", 0))->agent, old);
    world_close(&w);
}

static void an_unreachable_instance_with_an_exclusive_volume_is_not_replaced(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    size_t old = fake_task(&w, fake_nth(&w, "/a", 0))->agent;
    fake_unreachable(&w, old);
    world_advance(&w, HOUR_MS);
    assert_int_equal(w.launched, 1);
    /* A restart does not give up the unreachable instance either. The agent stops the
     * instance when the agent is back. */
    put_ok(&w, app_with_volume("two"));
    world_advance(&w, HOUR_MS);
    assert_int_equal(w.launched, 1);
    assert_non_null(
        strstr(view_deployment(&w).waiting_for, ", whose agent is unreachable)"));
    fake_reachable(&w, old);
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", true, "two"), 1);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void
an_unreachable_strategy_replaces_an_instance_with_an_exclusive_volume(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    w.watch = NULL; /* two tasks may exist: --volume_program must refuse the second */
    struct mu_app *a = app_with_volume("one");
    a->unreachable = (struct mu_unreachable_strategy){.inactive_after_ms = 60000,
                                                      .expunge_after_ms = 120000};
    put_ok(&w, a);
    fake_unreachable(&w, fake_task(&w, fake_nth(&w, "/a", 0))->agent);
    world_advance(&w, 50000);
    assert_int_equal(w.launched, 1);
    world_advance(&w, 20000);
    assert_int_equal(w.launched, 2);
    world_close(&w);
}

static void a_second_app_may_use_an_external_volume_only_as_a_shared_volume(void **state)
{
    struct world w;
    (void)state;
    open_with_one(&w);
    struct mu_app *b = app_with_volume("one");
    set_text(&b->id, "/b");
    uint64_t c = world_put(&w, b);
    assert_refused_with(&w, c, MU_E_INVALID,
                        "Volume name 'data' in /a conflicts with volume(s) of same name "
                        "in app(s): /b");
    b = app_with_volume("one");
    set_text(&b->id, "/b");
    b->externals.v[0].is_shared = true;
    c = world_put(&w, b);
    world_run(&w);
    assert_ok(&w, c);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restart_ends_the_old_instance_first),
        cmocka_unit_test(a_drain_does_not_stop_the_only_instance),
        cmocka_unit_test(an_instance_ends_before_it_moves),
        cmocka_unit_test(
            an_unreachable_instance_with_an_exclusive_volume_is_not_replaced),
        cmocka_unit_test(
            an_unreachable_strategy_replaces_an_instance_with_an_exclusive_volume),
        cmocka_unit_test(a_second_app_may_use_an_external_volume_only_as_a_shared_volume),
    };
    return cmocka_run_group_tests_name("tied", tests, NULL, NULL);
}
