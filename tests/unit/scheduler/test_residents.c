/* Apps with persistent volumes: an instance always returns to its data, and no volume is
 * forgotten. */
#include "residents_kit.h"

#include <errno.h>

#include "domain/resource_forms.h"
#include "lib/stride.h"

static void an_instance_returns_to_its_volume(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    assert_false(view_deployment(&w).found);
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    for (int i = 0; i < 5; i++) {
        fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
        world_run(&w);
        world_advance(&w, MINUTE_MS);
        assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    }
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

static void an_instance_waits_for_its_host(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    const struct fake_task *t = fake_task(&w, fake_nth(&w, "/db", 0));
    size_t home = t->agent;
    fake_update(&w, t->info->id.s, MU_TASK_FAILED);
    w.agents[home].is_drained = true; /* the master stops offering this agent */
    world_run(&w);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", false, NULL), 0);
    assert_non_null(strstr(view_queue(&w, "/db").waiting_for, w.agents[home].host));
    assert_non_null(strstr(view_queue(&w, "/db").waiting_for, "'muster node list'"));
    w.agents[home].is_drained = false;
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/db", 0))->agent, home);
    world_close(&w);
}

static void scaling_down_keeps_the_data(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    assert_int_equal(count_volumes(&w), 2);
    put_ok(&w, resident_app(1));
    put_ok(&w, resident_app(0));
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", false, NULL), 0);
    assert_int_equal(count_volumes(&w), 2);
    put_ok(&w, resident_app(3));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 3);
    assert_int_equal(count_volumes(&w), 3);
    world_close(&w);
}

/* After scaling down, an instance that fails must not continue with the old data of
 * another instance. */
static void a_failed_instance_never_gets_a_volume_left_by_scaling_down(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(3));
    put_ok(&w, resident_app(1));
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    for (int i = 0; i < 10; i++) {
        fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
        world_run(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    }
    world_close(&w);
}

static void a_deleted_app_leaves_nothing_behind(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_false(has_reservations(&w));
    assert_int_equal(world_records(&w, "homes/"), 0);
    world_close(&w);
}

static void undoing_a_deletion_brings_the_data_back(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    w.kill_takes_ms = MINUTE_MS;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    struct deployment_view d = view_deployment(&w);
    assert_true(d.found);
    c = world_ids(&w, MU_CMD_DEPLOYMENT_STOP, d.id, false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    world_close(&w);
}

/* The deletion's deployment would have destroyed the volumes at its end. They must also
 * be destroyed when a user cancels the deployment. */
static void a_deletion_that_is_cancelled_leaves_nothing_behind(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    w.kill_takes_ms = MINUTE_MS;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    struct deployment_view d = view_deployment(&w);
    assert_true(d.found);
    c = world_ids(&w, MU_CMD_DEPLOYMENT_STOP, d.id, true, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_false(has_reservations(&w));
    assert_int_equal(world_records(&w, "homes/"), 0);
    world_close(&w);
}

/* The last task ends while the registry is storing a user's request to bring the app
 * back. */
static void an_app_created_again_as_its_deletion_ends_keeps_its_volume(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    w.kill_takes_ms = 1000;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    w.hold_commits = true;
    world_advance(&w, 2000);
    c = world_put_forced(&w, resident_app(1));
    w.hold_commits = false;
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    world_close(&w);
}

static void
an_app_created_again_during_its_deletion_must_have_the_same_volumes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    w.kill_takes_ms = MINUTE_MS;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    struct mu_app *a = resident_app(1);
    a->disks[0].size_milli -= 1000;
    c = world_put_forced(&w, a);
    world_run(&w);
    assert_refused_with(&w, c, MU_E_INVALID,
                        "app '/db' is still being deleted: Persistent volumes can not be "
                        "changed in this way: the volume 'data' has 100 MB on h0, and a "
                        "volume with data cannot shrink.");
    c = world_put_forced(&w, resident_app(1));
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

static void a_wiped_instance_begins_with_a_new_volume(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char volume[300], task[300];
    snprintf(task, sizeof(task), "%s", fake_nth(&w, "/db", 0));
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, task));
    wipe(&w, task);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_not_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(world_records(&w, "homes/"), 1);
    world_close(&w);
}

static void no_leader_shows_a_wiped_instance_as_running(void **state)
{
    (void)state;
    /* The second time, a user has killed the task before the wipe. */
    for (int is_killed = 0; is_killed < 2; is_killed++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(1));
        w.kill_takes_ms = MINUTE_MS;
        char task[300];
        snprintf(task, sizeof(task), "%s", fake_nth(&w, "/db", 0));
        if (is_killed) {
            (void)world_ids(&w, MU_CMD_TASKS_KILL, task, false, false);
            world_run(&w);
        }
        assert_int_equal(view_task(&w, task).state, MU_TASK_RUNNING);
        wipe(&w, task);
        for (int leader = 0; leader < 2; leader++) {
            assert_int_equal(view_task(&w, task).state, MU_TASK_KILLING);
            assert_int_equal(view_app(&w, "/db").running, 0);
            world_crash(&w);
            world_run(&w);
        }
        world_close(&w);
    }
}

/* The host of the instance will not come back, so a user gives up the data. */
static void
a_wiped_instance_on_an_unreachable_host_is_replaced_and_cleaned_up(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char task[300];
    snprintf(task, sizeof(task), "%s", fake_nth(&w, "/db", 0));
    size_t dead = fake_task(&w, task)->agent;
    fake_unreachable(&w, dead);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(w.launched, 1);
    wipe(&w, task);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(w.launched, 2);
    /* The host comes back after all. Its task must be killed, and its volume must be
     * destroyed. */
    fake_reachable(&w, dead);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(world_records(&w, "homes/"), 1);
    world_close(&w);
}

/* After the wipe, the scheduler forgets the task, but the task still runs. Offers do not
 * contain its volume until it ends. */
static void a_volume_that_a_wiped_task_holds_keeps_its_record(void **state)
{
    (void)state;
    /* The second time, a new leader has to find the task. */
    for (int crashes = 0; crashes < 2; crashes++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(1));
        char task[300];
        snprintf(task, sizeof(task), "%s", fake_nth(&w, "/db", 0));
        size_t away = fake_task(&w, task)->agent;
        fake_unreachable(&w, away);
        world_run(&w);
        wipe(&w, task);
        world_advance(&w, 5 * MINUTE_MS);
        w.kill_takes_ms = 30 * MINUTE_MS;
        fake_reachable(&w, away);
        world_run(&w);
        if (crashes) {
            world_crash(&w);
        }
        world_advance(&w, 25 * MINUTE_MS);
        assert_int_equal(count_volumes(&w), 2);
        assert_int_equal(world_records(&w, "homes/"), 2);
        world_advance(&w, 15 * MINUTE_MS);
        assert_int_equal(count_volumes(&w), 1);
        assert_int_equal(world_records(&w, "homes/"), 1);
        world_close(&w);
    }
}

/* Delete the app. The registry fails to store the end of the deployment. Then the
 * registry stores the app `next`, and the leader dies before it can repeat the failed
 * commit. */
static void lose_the_end_of_a_deletion(struct world *w, struct mu_app *next)
{
    w->kill_takes_ms = 1000;
    uint64_t c = world_ids(w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(w);
    assert_ok(w, c);
    w->hold_commits = true;
    world_advance(w, 2000);
    world_commit_one(w, 0); /* stores the end of the task */
    world_commit_one(w, -EIO);
    assert_int_equal(world_records(w, "deployments/"), 1);
    c = world_put(w, next);
    world_commit_one(w, 0);
    assert_ok(w, c);
    world_crash(w);
    w->hold_commits = false;
    world_advance(w, 10 * MINUTE_MS);
}

static void a_new_app_never_gets_the_volume_of_a_deleted_one(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    lose_the_end_of_a_deletion(&w, resident_app(1));
    assert_string_not_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

/* The change of the other app removes the record of the deployment. */
static void
volumes_of_a_deleted_app_are_destroyed_even_if_another_app_changes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    lose_the_end_of_a_deletion(&w, make_app("/web", 1));
    assert_false(has_reservations(&w));
    assert_int_equal(world_records(&w, "homes/"), 0);
    world_close(&w);
}

static void a_lost_request_for_volumes_is_repeated(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.ignore_accepts = true;
    uint64_t c = world_put(&w, resident_app(1));
    world_run(&w);
    assert_ok(&w, c);
    assert_int_equal(w.accepts, 1);
    /* The master forgets the offer together with the request. */
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w.agents[i].is_offered = false;
    }
    w.ignore_accepts = false;
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(world_records(&w, "homes/"), 1);
    world_close(&w);
}

/* The agent loses its connection. So it receives neither the request to create the volume
 * nor the first task. */
static void a_volume_that_was_never_made_is_not_awaited(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.auto_run = false;
    put_ok(&w, resident_app(1));
    const struct fake_task *t = fake_task(&w, fake_nth(&w, "/db", 0));
    struct mu_resources total = {0};
    resources_base(&total, &w.agents[t->agent].total);
    mu_resources_copy(&w.agents[t->agent].total, &total);
    mu_resources_release(&total);
    fake_update(&w, t->info->id.s, MU_TASK_GONE);
    w.auto_run = true;
    world_run(&w);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(world_records(&w, "homes/"), 1);
    world_close(&w);
}

/* Offers for another role never contain the app's volume, so they do not prove that the
 * volume is gone. */
static void offers_for_another_role_do_not_prove_that_a_volume_is_gone(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    struct fake_agent *a = &w.agents[fake_task(&w, fake_nth(&w, "/db", 0))->agent];
    struct mu_resources total = {0};
    w.ignore_accepts = true;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    mu_resources_copy(&total, &a->total);
    resources_base(&a->total, &total);
    w.starved_roles = 1u << 1;                  /* "marathon" */
    struct mu_app *huge = make_app("/huge", 1); /* it keeps the offers for "*" coming */
    huge->cpus_milli = 1000000;
    (void)world_put(&w, huge);
    a->is_offered = false; /* the request was lost together with its offer */
    w.ignore_accepts = false;
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 1);
    mu_resources_copy(&a->total, &total);
    mu_resources_release(&total);
    w.starved_roles = 0;
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 0);
    assert_false(has_reservations(&w));
    world_close(&w);
}

/* The new leader must subscribe with the role of the reservations. Otherwise the master
 * would never offer it the volumes. */
static void a_new_leader_destroys_the_volumes_of_a_deleted_app(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    w.ignore_accepts = true;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_crash(&w);
    w.ignore_accepts = false;
    world_run(&w);
    assert_int_equal(w.roles.count, 2);
    world_advance(&w, 5 * MINUTE_MS);
    assert_false(has_reservations(&w));
    assert_int_equal(world_records(&w, "homes/"), 0);
    world_close(&w);
}

/* The scheduler has stopped waiting for the agent, but an offer of the agent is already
 * on its way. */
static void a_volume_in_an_offer_after_suppress_leaves_no_record(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    w.offer_nothing = true;
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 18 * MINUTE_MS); /* between two polls for the agent */
    assert_true(w.suppressed);
    w.offer_nothing = false;
    w.suppressed = false;
    w.suppressed_roles = 1; /* only "*" */
    fake_offers(&w);
    w.suppressed_roles = 3;
    w.suppressed = true;
    world_run(&w);
    assert_false(has_reservations(&w));
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 0);
    world_close(&w);
}

static void an_upgrade_ends_the_old_task_first_and_keeps_the_volume(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    char volume[300];
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    struct mu_app *a = resident_app(1);
    set_text(&a->cmd, "sleep 2000");
    w.kill_takes_ms = 10000;
    put_ok(&w, a);
    world_advance(&w, 5000);
    assert_int_equal(w.kills, 1);
    assert_int_equal(fake_count(&w, "/db", false, NULL), 1);
    assert_int_equal(fake_count(&w, "/db", false, "sleep 2000"), 0);
    world_advance(&w, MINUTE_MS);
    assert_false(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/db", true, "sleep 2000"), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    world_close(&w);
}

static void an_instance_ends_on_a_drained_host_and_returns(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *a = resident_app(1);
    a->upgrade.min_health_ppm = 0;
    put_ok(&w, a);
    size_t home = fake_task(&w, fake_nth(&w, "/db", 0))->agent;
    fake_drain(&w, home);
    world_run(&w);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", false, NULL), 0);
    fake_reactivate(&w, home);
    world_run(&w);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/db", 0))->agent, home);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

static void a_drain_stops_an_instance_after_the_other_apps_have_moved(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    for (size_t i = 1; i < WORLD_AGENTS; i++) {
        fake_drain(&w, i);
    }
    struct mu_app *a = resident_app(1);
    a->upgrade.min_health_ppm = 0;
    put_ok(&w, a);
    put_ok(&w, make_app("/web", 1));
    fake_drain(&w, 0);
    world_run(&w);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.kills, 0);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/db", 0)).waiting_for,
                           "the other tasks of its host to move"));
    /* A job still runs on the host when the other app has left. */
    w.agents[0].has_others = true;
    fake_host_state(&w, 0);
    fake_reactivate(&w, 1);
    world_run(&w);
    world_advance(&w, 10000);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/web", 0))->agent, 1);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    w.agents[0].has_others = false;
    fake_host_state(&w, 0);
    world_run(&w);
    assert_int_equal(fake_count(&w, "/db", false, NULL), 0);
    world_close(&w);
}

/* No task runs on the agent when it is marked as gone, so no status update notifies the
 * scheduler. */
static void volumes_are_lost_with_an_agent_that_is_gone(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    const struct fake_task *t = fake_task(&w, fake_nth(&w, "/db", 0));
    size_t home = t->agent;
    w.agents[home].is_drained = true; /* the master stops offering this agent */
    fake_update(&w, t->info->id.s, MU_TASK_FAILED);
    world_run(&w);
    w.agents[home].is_gone = true;
    world_advance(&w, 20 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_not_equal(fake_task(&w, fake_nth(&w, "/db", 0))->agent, home);
    assert_int_equal(world_records(&w, "homes/"), 1);
    world_close(&w);
}

static void a_drained_instance_reports_that_minimum_health_keeps_it_running(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *a = resident_app(3);
    a->upgrade.min_health_ppm = 1000000;
    put_ok(&w, a);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        fake_drain(&w, i);
    }
    world_run(&w);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 3);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/db", 0)).waiting_for,
                           "because /db has persistent volumes on this host"));
    world_close(&w);
}

static void a_drain_does_not_stop_the_only_instance(void **state)
{
    (void)state;
    /* An instance that is still starting stays too. */
    for (int runs = 0; runs < 2; runs++) {
        struct world w;
        world_open(&w);
        w.auto_run = runs == 1;
        (void)world_put(&w, resident_app(1));
        world_run(&w);
        world_advance(&w, 5000);
        size_t warnings = w.warnings;
        fake_drain(&w, fake_task(&w, fake_nth(&w, "/db", 0))->agent);
        world_run(&w);
        world_advance(&w, MINUTE_MS);
        assert_int_equal(w.kills, 0);
        assert_int_equal(w.warnings, warnings + 1);
        world_close(&w);
    }
}

static void the_minimum_health_message_uses_the_singular_for_one_instance(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        fake_drain(&w, i);
    }
    world_run(&w);
    world_advance(&w, 5 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/db", 0)).waiting_for,
                           "1 instance is up, and minimumHealthCapacity asks for 1"));
    world_close(&w);
}

/* Create the app, let a task fail, scale the app, and delete it. Each round crashes the
 * scheduler at a later commit. */
static void a_crash_at_any_commit_forgets_no_volume(void **state)
{
    (void)state;
    for (uint64_t at = 1; at < 40; at += test_stride()) {
        for (int answered = 0; answered < 2; answered++) {
            struct world w;
            world_open(&w);
            w.crash_at = w.durable + at;
            w.crash_answered = answered == 1;
            (void)world_put(&w, resident_app(2));
            world_run(&w);
            world_advance(&w, 2 * MINUTE_MS);
            if (view_app(&w, "/db").found) {
                assert_int_equal(fake_count(&w, "/db", true, NULL), 2);
                assert_int_equal(count_volumes(&w), 2);
                fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
                world_advance(&w, 2 * MINUTE_MS);
                (void)world_put(&w, resident_app(1));
                world_advance(&w, 2 * MINUTE_MS);
                assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
                assert_int_equal(count_volumes(&w), 2);
                (void)world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
                world_advance(&w, 5 * MINUTE_MS);
            }
            /* The crash may have happened before the command was stored. */
            if (!view_app(&w, "/db").found) {
                assert_false(has_reservations(&w));
                assert_int_equal(world_records(&w, "homes/"), 0);
            }
            world_close(&w);
        }
    }
}

/* No disk would match an invalid expression, so UNLIKE would allow every disk. */
static void a_disk_constraint_with_an_invalid_regular_expression_is_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *a = resident_app(1);
    struct mu_constraint *c = mu_persistent_volume_add_constraint(&a->disks[0]);
    mu_text_set(&c->field, "path");
    mu_text_set(&c->value, "/data[");
    c->op = MU_OP_UNLIKE;
    uint64_t put = world_put(&w, a);
    world_run(&w);
    assert_refused_with(&w, put, MU_E_INVALID,
                        "'/data[' is not a valid regular expression: expression "
                        "'/data[': class without an end at position 6");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_constraint_with_an_invalid_regular_expression_is_refused),
        cmocka_unit_test(an_instance_returns_to_its_volume),
        cmocka_unit_test(an_instance_waits_for_its_host),
        cmocka_unit_test(scaling_down_keeps_the_data),
        cmocka_unit_test(a_failed_instance_never_gets_a_volume_left_by_scaling_down),
        cmocka_unit_test(a_deleted_app_leaves_nothing_behind),
        cmocka_unit_test(undoing_a_deletion_brings_the_data_back),
        cmocka_unit_test(a_deletion_that_is_cancelled_leaves_nothing_behind),
        cmocka_unit_test(an_app_created_again_as_its_deletion_ends_keeps_its_volume),
        cmocka_unit_test(
            an_app_created_again_during_its_deletion_must_have_the_same_volumes),
        cmocka_unit_test(a_wiped_instance_begins_with_a_new_volume),
        cmocka_unit_test(no_leader_shows_a_wiped_instance_as_running),
        cmocka_unit_test(
            a_wiped_instance_on_an_unreachable_host_is_replaced_and_cleaned_up),
        cmocka_unit_test(a_volume_that_a_wiped_task_holds_keeps_its_record),
        cmocka_unit_test(a_new_app_never_gets_the_volume_of_a_deleted_one),
        cmocka_unit_test(
            volumes_of_a_deleted_app_are_destroyed_even_if_another_app_changes),
        cmocka_unit_test(a_lost_request_for_volumes_is_repeated),
        cmocka_unit_test(a_volume_that_was_never_made_is_not_awaited),
        cmocka_unit_test(offers_for_another_role_do_not_prove_that_a_volume_is_gone),
        cmocka_unit_test(a_new_leader_destroys_the_volumes_of_a_deleted_app),
        cmocka_unit_test(a_volume_in_an_offer_after_suppress_leaves_no_record),
        cmocka_unit_test(an_upgrade_ends_the_old_task_first_and_keeps_the_volume),
        cmocka_unit_test(an_instance_ends_on_a_drained_host_and_returns),
        cmocka_unit_test(a_drain_stops_an_instance_after_the_other_apps_have_moved),
        cmocka_unit_test(volumes_are_lost_with_an_agent_that_is_gone),
        cmocka_unit_test(a_drained_instance_reports_that_minimum_health_keeps_it_running),
        cmocka_unit_test(a_drain_does_not_stop_the_only_instance),
        cmocka_unit_test(the_minimum_health_message_uses_the_singular_for_one_instance),
        cmocka_unit_test(a_crash_at_any_commit_forgets_no_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
