/* A deployment replaces exactly the tasks that do not run the wanted configuration. */
#include "world.h"

#include <stdio.h>

#define WORLD(w)                                                                         \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w))

static struct mu_app *version(const char *id, uint32_t instances, const char *cmd)
{
    struct mu_app *a = make_app(id, instances);
    set_text(&a->cmd, cmd);
    return a;
}

static void run_app(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_settle(w);
    assert_ok(w, c);
    assert_int_equal(view_count(w, MU_Q_DEPLOYMENTS, NULL), 0);
    clear_log(w);
}

static void stop_deployment(struct world *w, bool force)
{
    uint64_t c =
        world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, force, false);
    world_run(w);
    assert_ok(w, c);
}

/* Begin an update to v2 and stop it before it has replaced any task. */
static void stop_an_update(struct world *w, uint32_t instances)
{
    run_app(w, version("/a", instances, "v1"));
    w->offer_nothing = true;
    world_put(w, version("/a", instances, "v2"));
    world_run(w);
    stop_deployment(w, true);
    w->offer_nothing = false;
    world_advance(w, 60000);
    assert_int_equal(fake_count(w, "/a", true, "v1"), instances);
}

static void assert_all_current(struct world *w, const char *id, size_t count)
{
    assert_int_equal(fake_count(w, id, true, NULL), count);
    for (size_t i = 0; i < count; i++) {
        struct task_view t = view_task(w, fake_nth(w, id, i));
        assert_true(t.version_ms >= view_app(w, id).last_config_ms);
    }
}

/* Let all staged tasks run. */
static void start_all(struct world *w)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->state == MU_TASK_STAGING) {
            fake_update(w, t->info->id.s, MU_TASK_RUNNING);
        }
    }
}

/* ---- a deployment that was stopped ---- */

static void same_definition_again_finishes_a_stopped_upgrade(void **state)
{
    WORLD(w);
    stop_an_update(&w, 3);
    int64_t before = view_app(&w, "/a").version_ms;
    uint64_t c = world_put(&w, version("/a", 3, "v2"));
    world_run(&w);
    assert_ok(&w, c);
    assert_string_equal(view_deployment(&w).id, world_reply(&w, c)->deployment_id);
    world_settle(&w);
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 3);
    assert_int_equal(view_app(&w, "/a").version_ms, before);
    assert_all_current(&w, "/a", 3);
    size_t launched = w.launched;
    /* The same definition again: nothing is left to do. */
    run_app(&w, version("/a", 3, "v2"));
    assert_int_equal(w.launched, launched);
    world_close(&w);
}

static void new_leader_finishes_an_upgrade_that_was_stopped_and_repeated(void **state)
{
    WORLD(w);
    stop_an_update(&w, 3);
    w.auto_run = false;
    world_put(&w, version("/a", 3, "v2"));
    world_run(&w);
    world_crash(&w);
    world_run(&w);
    assert_true(view_deployment(&w).found);
    w.auto_run = true;
    start_all(&w);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 3);
    assert_all_current(&w, "/a", 3);
    world_close(&w);
}

static void scaling_replaces_the_old_tasks_that_a_stopped_deployment_left(void **state)
{
    WORLD(w);
    stop_an_update(&w, 2);
    run_app(&w, version("/a", 3, "v2"));
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 3);
    assert_all_current(&w, "/a", 3);
    world_close(&w);
}

static uint64_t put_two(struct world *w, const char *cmd_a, const char *cmd_b)
{
    struct mu_app *a = version("/g/a", 2, cmd_a), *b = version("/g/b", 2, cmd_b);
    const struct mu_app *apps[] = {a, b};
    struct mu_command_request r = {.struct_size = sizeof(r),
                                   .type = MU_CMD_APPS_PUT,
                                   .apps = apps,
                                   .app_count = 2,
                                   .force = true};
    uint64_t c = world_command(w, &r);
    mu_app_unref(a);
    mu_app_unref(b);
    return c;
}

static void
forced_group_change_also_finishes_the_upgrade_of_an_unchanged_app(void **state)
{
    WORLD(w);
    put_two(&w, "v1", "v1");
    world_settle(&w);
    w.offer_nothing = true;
    put_two(&w, "v2", "v2");
    world_run(&w);
    /* /g/a keeps the definition of the first update. */
    uint64_t c = put_two(&w, "v2", "v3");
    world_run(&w);
    assert_ok(&w, c);
    assert_int_equal(view_deployment(&w).affected, 2);
    w.offer_nothing = false;
    fake_offers(&w);
    world_settle(&w);
    assert_int_equal(fake_count(&w, "/g/a", true, "v2"), 2);
    assert_int_equal(fake_count(&w, "/g/b", true, "v3"), 2);
    assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 0);
    world_close(&w);
}

/* ---- back to the version that still runs ---- */

/* Update three instances to v2, until one of v2 runs. The update waits for the others. */
static void half_an_update(struct world *w)
{
    run_app(w, version("/a", 3, "v1"));
    w->auto_run = false;
    world_put(w, version("/a", 3, "v2"));
    world_run(w);
    fake_update(w, fake_nth(w, "/a", 3), MU_TASK_RUNNING);
    world_settle(w);
    assert_int_equal(fake_count(w, "/a", true, "v1"), 2);
    assert_int_equal(fake_count(w, "/a", true, "v2"), 1);
    w->auto_run = true;
}

static void rollback_keeps_the_tasks_that_run_the_old_version(void **state)
{
    WORLD(w);
    half_an_update(&w);
    mu_auto_free char *one = mu_xstrdup(fake_nth(&w, "/a", 0));
    mu_auto_free char *two = mu_xstrdup(fake_nth(&w, "/a", 1));
    size_t launched = w.launched;
    stop_deployment(&w, false);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/a", true, "v1"), 3);
    assert_int_equal(w.launched, launched + 1);
    assert_non_null(fake_task(&w, one));
    assert_non_null(fake_task(&w, two));
    assert_all_current(&w, "/a", 3);
    world_crash(&w);
    world_settle(&w);
    assert_all_current(&w, "/a", 3);
    world_close(&w);
}

static void return_to_an_older_version_keeps_its_tasks(void **state)
{
    WORLD(w);
    half_an_update(&w);
    size_t launched = w.launched;
    world_put_forced(&w, version("/a", 3, "v1"));
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/a", true, "v1"), 3);
    assert_int_equal(w.launched, launched + 1);
    world_close(&w);
}

/* ---- changes that do not concern running tasks ---- */

static void change_policy(struct mu_app *a, int n)
{
    switch (n) {
    case 0:
        a->upgrade.min_health_ppm = 500000;
        return;
    case 1:
        a->backoff_ms = 2000;
        return;
    case 2:
        a->backoff_factor_milli = 2000;
        return;
    case 3:
        a->max_launch_delay_ms = 60000;
        return;
    case 4:
        a->kill_oldest_first = true;
        return;
    case 5:
        mu_strings_add(&a->dependencies, "/b");
        return;
    default:
        a->unreachable.inactive_after_ms = 60000;
    }
}

static void changes_of_scheduling_policy_restart_no_task(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/b", 1));
    run_app(&w, make_app("/a", 2));
    size_t launched = w.launched;
    for (int n = 0; n < 7; n++) {
        int64_t before = view_app(&w, "/a").version_ms;
        struct mu_app *a = make_app("/a", 2);
        change_policy(a, n);
        run_app(&w, a);
        assert_true(view_app(&w, "/a").version_ms > before);
        assert_int_equal(w.launched, launched);
        assert_all_current(&w, "/a", 2);
    }
    world_close(&w);
}

static void shorter_backoff_takes_effect_at_once(void **state)
{
    WORLD(w);
    w.run_state = 'f';
    struct mu_app *a = make_app("/a", 1);
    a->backoff_ms = 200000;
    world_put(&w, a);
    world_run(&w);
    assert_int_equal(view_queue(&w, "/a").delay_left_ms, 200000);
    w.run_state = 0;
    world_put_forced(&w, make_app("/a", 1));
    world_settle(&w);
    assert_int_equal(view_app(&w, "/a").running, 1);
    world_close(&w);
}

static void deployment_of_a_policy_change_waits_for_missing_instances(void **state)
{
    WORLD(w);
    w.offer_nothing = true;
    world_put(&w, make_app("/a", 2));
    world_run(&w);
    struct mu_app *a = make_app("/a", 2);
    a->backoff_ms = 2000;
    world_put_forced(&w, a);
    world_settle(&w);
    assert_true(view_deployment(&w).found);
    w.offer_nothing = false;
    fake_offers(&w);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

/* ---- restarts ---- */

static void interrupted_restart_replaces_only_the_remaining_old_tasks(void **state)
{
    WORLD(w);
    run_app(&w, make_app("/a", 3));
    w.auto_run = false;
    world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
    world_run(&w);
    assert_int_equal(w.launched, 6);
    mu_auto_free char *first = mu_xstrdup(fake_nth(&w, "/a", 3));
    fake_update(&w, first, MU_TASK_RUNNING);
    w.auto_run = true;
    world_put_forced(&w, make_app("/a", 4));
    start_all(&w);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    assert_int_equal(w.launched, 7);
    assert_non_null(fake_task(&w, first));
    assert_all_current(&w, "/a", 4);
    world_close(&w);
}

static void undone_restart_waits_for_instances_that_are_missing(void **state)
{
    WORLD(w);
    struct mu_app *a = make_app("/a", 3);
    a->upgrade = (struct mu_upgrade_strategy){0, 0};
    run_app(&w, a);
    w.offer_nothing = true;
    world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
    world_settle(&w);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 0);
    stop_deployment(&w, false);
    world_settle(&w);
    assert_true(view_deployment(&w).found);
    w.offer_nothing = false;
    fake_offers(&w);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    assert_all_current(&w, "/a", 3);
    world_close(&w);
}

/* Constraints ignore tasks that are being replaced. When a restart is stopped, these
 * tasks count again. With a constraint such as GROUP_BY, the new counts may allow an
 * agent that was not allowed before. So the scheduler asks for offers again. */
static void offers_are_revived_when_a_restart_is_stopped(void **state)
{
    WORLD(w);
    struct mu_app *a = version("/a", 3, "v1"); /* more instances than agents */
    struct mu_constraint *c = mu_app_add_constraint(a);
    c->field = mu_xstrdup("hostname");
    c->op = MU_OP_UNIQUE;
    world_put(&w, a);
    world_settle(&w);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 2);
    w.offer_nothing = true;
    uint64_t restart = world_ids(&w, MU_CMD_APP_RESTART, "/a", true, false);
    world_run(&w);
    assert_ok(&w, restart);
    size_t revives = w.revives;
    stop_deployment(&w, true);
    assert_int_equal(w.revives, revives + 1);
    world_close(&w);
}

static void a_change_that_expects_another_version_is_refused(void **state)
{
    WORLD(w);
    char now[32];
    run_app(&w, version("/a", 1, "v1"));
    (void)snprintf(now, sizeof(now), "%lld", (long long)view_app(&w, "/a").version_ms);
    const struct {
        const char *id, *version;
        int status;
    } cases[] = {{"/a", "0", MU_E_CONFLICT},
                 {"/a", "7", MU_E_CONFLICT},
                 {"/gone", now, MU_E_CONFLICT},
                 {"/a", now, 0}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_pairs expected = {0};
        const struct mu_app *app = version("/a", 1, "v2");
        mu_pairs_add(&expected, "/new", "0");
        mu_pairs_add(&expected, cases[i].id, cases[i].version);
        struct mu_command_request r = {.struct_size = sizeof(r),
                                       .type = MU_CMD_APPS_PUT,
                                       .apps = &app,
                                       .app_count = 1,
                                       .force = true,
                                       .expected = &expected};
        uint64_t c = world_command(&w, &r);
        world_settle(&w);
        assert_int_equal(world_reply(&w, c)->status, cases[i].status);
        assert_int_equal(fake_count(&w, "/a", true, "v2"), cases[i].status == 0);
        mu_pairs_release(&expected);
        mu_app_unref(app);
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(same_definition_again_finishes_a_stopped_upgrade),
        cmocka_unit_test(new_leader_finishes_an_upgrade_that_was_stopped_and_repeated),
        cmocka_unit_test(scaling_replaces_the_old_tasks_that_a_stopped_deployment_left),
        cmocka_unit_test(
            forced_group_change_also_finishes_the_upgrade_of_an_unchanged_app),
        cmocka_unit_test(rollback_keeps_the_tasks_that_run_the_old_version),
        cmocka_unit_test(return_to_an_older_version_keeps_its_tasks),
        cmocka_unit_test(changes_of_scheduling_policy_restart_no_task),
        cmocka_unit_test(shorter_backoff_takes_effect_at_once),
        cmocka_unit_test(deployment_of_a_policy_change_waits_for_missing_instances),
        cmocka_unit_test(interrupted_restart_replaces_only_the_remaining_old_tasks),
        cmocka_unit_test(offers_are_revived_when_a_restart_is_stopped),
        cmocka_unit_test(undone_restart_waits_for_instances_that_are_missing),
        cmocka_unit_test(a_change_that_expects_another_version_is_refused),
    };
    return cmocka_run_group_tests_name("wanted", tests, NULL, NULL);
}
