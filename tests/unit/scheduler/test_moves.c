/* Instances that must leave an agent, because of a drain or maintenance. The tests cover
 * which instances start elsewhere, when the old instances end, and what the scheduler
 * reports when a move is impossible. */
#include "world.h"

#define MINUTE_MS 60000u

static void put_ok(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
}

/* Open a world in which agent 0 runs all instances of /a, and agent 1 is empty. */
static void open_full(struct world *w, struct mu_app *a)
{
    world_open(w);
    w->agents[1].is_known = false;
    bool is_checked = a->checks.count > 0;
    put_ok(w, a);
    if (is_checked) {
        (void)fake_check_all(w, "/a", true);
        world_run(w);
    }
    world_settle(w);
    assert_false(view_deployment(w).found);
    w->agents[1].is_known = true;
    clear_log(w);
}

static size_t count_on(struct world *w, size_t agent)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        n += t->agent == agent && t->state == MU_TASK_RUNNING;
    }
    return n;
}

static struct mu_app *checked_app(uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = MU_CHECK_COMMAND;
    c->max_failures = 3;
    return a;
}

static struct mu_app *app_with(uint32_t instances, uint32_t min_ppm, uint32_t over_ppm)
{
    struct mu_app *a = make_app("/a", instances);
    a->upgrade.min_health_ppm = min_ppm;
    a->upgrade.max_over_ppm = over_ppm;
    return a;
}

static void an_old_instance_ends_when_its_replacement_is_healthy(void **state)
{
    struct world w;
    (void)state;
    open_full(&w, checked_app(1));
    fake_drain(&w, 0);
    world_run(&w);
    assert_int_equal(w.promises, 1);
    assert_int_equal(count_on(&w, 0), 1);
    assert_int_equal(count_on(&w, 1), 1);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.kills, 0);
    assert_string_equal(view_task(&w, fake_nth(&w, "/a", 0)).waiting_for,
                        "its replacement on another host, 1 not healthy or ready yet");
    fake_check(&w, fake_nth(&w, "/a", 1), 0, true);
    world_run(&w);
    assert_int_equal(count_on(&w, 0), 0);
    assert_int_equal(count_on(&w, 1), 1);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(w.launched, 2);
    world_close(&w);
}

static void a_drain_kills_no_instance_while_its_replacement_fits_on_no_agent(void **state)
{
    /* The second strategy allows one missing instance. But the scheduler may only kill an
     * instance if its replacement fits on another agent. */
    static const struct {
        uint32_t instances, min_ppm, over_ppm;
    } t[] = {{1, 1000000, 1000000}, {2, 500000, 0}, {1, 0, 0}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        struct world w;
        struct mu_app *a = app_with(t[i].instances, t[i].min_ppm, t[i].over_ppm);
        a->cpus_milli = 4000;
        open_full(&w, a);
        mu_resources_release(&w.agents[1].total);
        assert_int_equal(mu_resources_parse("cpus:1;mem:8192;disk:9999", "*",
                                            &w.agents[1].total, NULL),
                         0);
        fake_drain(&w, 0);
        world_run(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_int_equal(count_on(&w, 0), t[i].instances);
        assert_int_equal(w.kills, 0);
        const struct task_view view = view_task(&w, fake_nth(&w, "/a", 0));
        const char *text = view.waiting_for;
        assert_non_null(strstr(text, "its replacement on another host: cpus"));
        /* Now agent 1 has enough resources. */
        mu_resources_release(&w.agents[1].total);
        assert_int_equal(mu_resources_parse("cpus:8;mem:8192;disk:9999", "*",
                                            &w.agents[1].total, NULL),
                         0);
        world_advance(&w, 5 * MINUTE_MS);
        assert_int_equal(count_on(&w, 0), 0);
        assert_int_equal(count_on(&w, 1), t[i].instances);
        world_close(&w);
    }
}

static void the_upgrade_strategy_limits_how_many_instances_move_at_a_time(void **state)
{
    static const struct {
        uint32_t instances, min_ppm, over_ppm;
        size_t first; /* instances that start before any old instance ends */
    } t[] = {
        {10, 1000000, 1000000, 10},
        {10, 1000000, 300000, 3},
        {10, 500000, 0, 0},
        {10, 0, 200000, 2},
        {1, 0, 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        struct world w;
        open_full(&w, app_with(t[i].instances, t[i].min_ppm, t[i].over_ppm));
        w.kill_takes_ms = 100;
        fake_drain(&w, 0);
        world_run(&w);
        assert_int_equal(count_on(&w, 1), t[i].first);
        world_advance(&w, 5 * MINUTE_MS);
        assert_int_equal(count_on(&w, 0), 0);
        assert_int_equal(count_on(&w, 1), t[i].instances);
        world_close(&w);
    }
}

static void a_task_reports_that_the_upgrade_strategy_forbids_its_move(void **state)
{
    struct world w;
    (void)state;
    open_full(&w, app_with(1, 1000000, 0));
    fake_drain(&w, 0);
    world_run(&w);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(w.launched, 1);
    assert_string_equal(view_task(&w, fake_nth(&w, "/a", 0)).waiting_for,
                        "its app to change: upgradeStrategy allows no additional "
                        "instance and no missing one. Set maximumOverCapacity to 1, or "
                        "restart the app");
    /* A restart may exceed the strategy for a moment. */
    uint64_t c = world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 0);
    assert_int_equal(count_on(&w, 1), 1);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void
an_instance_with_a_unique_constraint_moves_when_a_free_host_appears(void **state)
{
    struct world w;
    (void)state;
    struct mu_app *a = make_app("/a", 2);
    (void)add_constraint(a, "hostname", MU_OP_UNIQUE, NULL);
    world_open(&w);
    put_ok(&w, a);
    world_advance(&w, 2000);
    fake_drain(&w, 0);
    world_advance(&w, MINUTE_MS);
    /* The instance cannot move: agent 1 already has an instance, and agent 2 is down. */
    assert_int_equal(count_on(&w, 0), 1);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/a", 0)).waiting_for, "UNIQUE"));
    w.agents[2].is_up = w.agents[2].is_known = true;
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 0);
    assert_int_equal(count_on(&w, 1), 1);
    assert_int_equal(count_on(&w, 2), 1);
    world_close(&w);
}

static void a_drain_also_moves_unhealthy_staging_and_unreachable_instances(void **state)
{
    struct world w;
    (void)state;
    open_full(&w, checked_app(3));
    mu_auto_free char *sick = mu_xstrdup(fake_nth(&w, "/a", 0));
    fake_check(&w, sick, 0, false);
    world_run(&w);
    fake_drain(&w, 0);
    world_run(&w);
    /* The new instances run, so the unhealthy instance is killed at once. */
    assert_null(fake_task(&w, sick));
    assert_int_equal(count_on(&w, 0), 2);
    assert_int_equal(count_on(&w, 1), 3);
    fake_unreachable(&w, 0);
    world_run(&w);
    assert_int_equal(view_count(&w, MU_Q_APP_TASKS, "/a"), 3);
    world_close(&w);

    world_open(&w);
    w.agents[1].is_known = false;
    w.auto_run = false;
    (void)world_put(&w, make_app("/a", 1));
    world_run(&w);
    w.agents[1].is_known = w.auto_run = true;
    fake_drain(&w, 0);
    world_advance(&w, 5000);
    assert_int_equal(fake_count(&w, "/a", false, NULL), 1);
    assert_int_equal(count_on(&w, 1), 1);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void a_reactivated_agent_keeps_its_instances(void **state)
{
    (void)state;
    for (int is_offline = 0; is_offline < 2; is_offline++) {
        struct world w;
        open_full(&w, checked_app(2));
        fake_drain(&w, 0);
        world_run(&w);
        assert_int_equal(fake_count(&w, "/a", true, NULL), 4);
        if (is_offline) {
            /* The scheduler is not notified of the reactivation, but it gets an offer
             * from the agent again. */
            world_disconnect(&w);
            fake_reactivate(&w, 0);
            world_connect(&w);
        } else {
            fake_reactivate(&w, 0);
        }
        world_run(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_int_equal(count_on(&w, 0), 2);
        assert_int_equal(count_on(&w, 1), 0);
        world_close(&w);
    }
}

static void a_new_leader_continues_to_move_instances_off_a_drained_agent(void **state)
{
    struct world w;
    (void)state;
    open_full(&w, checked_app(2));
    fake_drain(&w, 0);
    world_run(&w);
    w.agents_away_ms = 3000;
    world_crash(&w);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 2);
    assert_int_equal(count_on(&w, 1), 2);
    (void)fake_check_all(&w, "/a", true);
    world_run(&w);
    assert_int_equal(count_on(&w, 0), 0);
    assert_int_equal(count_on(&w, 1), 2);
    world_close(&w);
}

static void instances_leave_before_maintenance_begins(void **state)
{
    struct world w;
    (void)state;
    world_create(&w);
    scheduler_destroy(w.s);
    w.cfg.draining_ms = 10 * MINUTE_MS;
    w.s = scheduler_create(&w.cfg);
    world_start(&w);
    world_connect(&w);
    world_run(&w);
    w.agents[1].is_known = false;
    put_ok(&w, make_app("/a", 2));
    world_advance(&w, 2000);
    w.agents[1].is_known = true;
    fake_maintenance(&w, 0, 30 * MINUTE_MS, 60 * MINUTE_MS);
    world_run(&w);
    world_advance(&w, 19 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 2);
    world_advance(&w, 2 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 0);
    assert_int_equal(count_on(&w, 1), 2);
    /* The agent is still offered, but gets no new tasks until its maintenance is over. */
    w.agents[1].is_known = false;
    (void)world_put(&w, make_app("/b", 1));
    world_advance(&w, 60 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 0);
    world_advance(&w, 20 * MINUTE_MS);
    assert_int_equal(count_on(&w, 0), 1);
    world_close(&w);
}

static void an_app_can_be_scaled_while_it_moves(void **state)
{
    static const uint32_t to[] = {0, 1, 3, 4, 7};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(to); i++) {
        struct world w;
        open_full(&w, checked_app(4));
        fake_drain(&w, 0);
        world_run(&w);
        put_ok(&w, checked_app(to[i]));
        world_run(&w);
        (void)fake_check_all(&w, "/a", true);
        world_advance(&w, MINUTE_MS);
        (void)fake_check_all(&w, "/a", true);
        world_advance(&w, 10 * MINUTE_MS);
        assert_false(view_deployment(&w).found);
        assert_int_equal(count_on(&w, 0), 0);
        assert_int_equal(count_on(&w, 1), to[i]);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_instance_ends_when_its_replacement_is_healthy),
        cmocka_unit_test(
            a_drain_kills_no_instance_while_its_replacement_fits_on_no_agent),
        cmocka_unit_test(the_upgrade_strategy_limits_how_many_instances_move_at_a_time),
        cmocka_unit_test(a_task_reports_that_the_upgrade_strategy_forbids_its_move),
        cmocka_unit_test(
            an_instance_with_a_unique_constraint_moves_when_a_free_host_appears),
        cmocka_unit_test(a_drain_also_moves_unhealthy_staging_and_unreachable_instances),
        cmocka_unit_test(a_reactivated_agent_keeps_its_instances),
        cmocka_unit_test(a_new_leader_continues_to_move_instances_off_a_drained_agent),
        cmocka_unit_test(instances_leave_before_maintenance_begins),
        cmocka_unit_test(an_app_can_be_scaled_while_it_moves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
