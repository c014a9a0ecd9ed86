/* Deployments of apps with the member `release`: canaries, the watch, the deadline, and
 * what follows a failure. The command of an app names its version. */
#include <muster/compose.h>

#include "apps/mounts/new_files.h"
#include "releases_kit.h"

static int promote(struct world *w)
{
    uint64_t c =
        world_ids(w, MU_CMD_DEPLOYMENT_PROMOTE, view_deployment(w).id, false, false);
    world_run(w);
    assert_true(world_reply(w, c)->seen);
    return world_reply(w, c)->status;
}

static void
put_both(struct world *w, struct mu_app *a, struct mu_app *b, const char *deleted)
{
    const struct mu_app *apps[] = {a, b};
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = apps,
                                         .app_count = 2,
                                         .ids = &deleted,
                                         .id_count = deleted != NULL};
    uint64_t token = world_command(w, &c);
    world_run(w);
    assert_ok(w, token);
    mu_app_unref(a);
    mu_app_unref(b);
}

/* ---- canaries ---- */

static void canaries_run_beside_the_old_version_until_the_watch_is_over(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, slowly(version("/a", "new", 1)));
    world_advance(&w, 2000);
    assert_string_equal(view_deployment(&w).waiting_for,
                        "/a: 1 of 1 canaries running, watched for another 9 s");
    end_one(&w, "old", MU_TASK_FAILED);
    world_advance(&w, 8999);
    assert_true(count(&w, "old") == 3 && count(&w, "new") == 1 && w.kills == 0);
    world_advance(&w, 4000);
    assert_true(count(&w, "old") == 0 && count(&w, "new") == 3);
    assert_story(&w, "/a", "new succeeded, old succeeded");
    world_close(&w);
}

static void waiting_for_a_person_has_no_deadline(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, by_hand(version("/a", "new", 2)));
    assert_int_equal(promote(&w), MU_E_CONFLICT);
    world_advance(&w, (uint64_t)10 * DEADLINE_MS);
    assert_has(view_deployment(&w).waiting_for, "'muster deployment promote a'");
    assert_true(count(&w, "old") == 3 && count(&w, "new") == 2);
    w.offer_nothing = true;
    assert_int_equal(promote(&w), 0);
    world_crash(&w);
    w.offer_nothing = false;
    world_advance(&w, 5000);
    assert_story(&w, "/a", "new succeeded, old succeeded");
    world_close(&w);
}

static void a_canary_that_fits_nowhere_lets_the_old_version_heal(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    struct mu_app *a = version("/a", "huge", 1);
    a->mem_milli = 900000000;
    deploy(&w, a);
    end_one(&w, "old", MU_TASK_FAILED);
    world_advance(&w, DEADLINE_MS - 1);
    assert_int_equal(count(&w, "old"), 3);
    assert_story(&w, "/a", "huge running, old succeeded");
    world_advance(&w, 1);
    assert_story(&w, "/a", "old succeeded, huge failed, old succeeded");
    assert_has(story_of(&w, "/a").reason, "no progress for 60 s");
    assert_has(story_of(&w, "/a").reason, "mem");
    world_close(&w);
}

/* ---- faults ---- */

static void only_its_own_faults_fail_a_release(void **state)
{
    (void)state;
    static const struct {
        uint32_t state;
        bool fails;
    } cases[] = {{MU_TASK_FAILED, true}, {MU_TASK_FINISHED, true},
                 {MU_TASK_ERROR, true},  {MU_TASK_KILLED, false},
                 {MU_TASK_GONE, false},  {MU_TASK_GONE_BY_OPERATOR, false}};
    for (size_t i = 0; i < 2 * COUNT_OF(cases); i++) {
        struct world w;
        open_with_old(&w);
        deploy(&w, version("/a", "new", i % 2));
        world_advance(&w, WATCH_MS - 1);
        end_one(&w, "new", cases[i / 2].state);
        world_advance(&w, WATCH_MS - 1);
        assert_story(&w, "/a",
                     cases[i / 2].fails ? "old succeeded, new failed, old succeeded"
                                        : "new running, old succeeded");
        world_advance(&w, WATCH_MS);
        assert_int_equal(count(&w, cases[i / 2].fails ? "old" : "new"), 3);
        assert_true(w.crashed == cases[i / 2].fails && w.lacked_memory == 0);
        assert_true(count(&w, NULL) == 3 && !view_deployment(&w).found);
        world_close(&w);
    }
}

static void a_lost_or_drained_host_is_not_the_fault_of_the_release(void **state)
{
    (void)state;
    for (int drains = 0; drains < 2; drains++) {
        struct world w;
        open_with_old(&w);
        struct mu_app *a = version("/a", "new", 1);
        a->unreachable.inactive_after_ms = a->unreachable.expunge_after_ms =
            (uint64_t)3 * DEADLINE_MS;
        deploy(&w, a);
        world_advance(&w, 2000);
        (drains ? fake_drain
                : fake_unreachable)(&w, fake_task(&w, task_with(&w, "new"))->agent);
        world_advance(&w, (uint64_t)4 * DEADLINE_MS);
        assert_story(&w, "/a", "new succeeded, old succeeded");
        world_close(&w);
    }
}

static void an_unhealthy_canary_fails_and_keeps_its_output(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, checked(version("/a", "new", 1)));
    mu_auto_free char *task = mu_xstrdup(task_with(&w, "new"));
    const char *ids[] = {"/a", task, "last words"};
    fake_check(&w, ids[1], 0, true);
    for (int i = 0; i < 4; i++) {
        world_run(&w);
        fake_check(&w, ids[1], 0, false);
    }
    world_settle(&w);
    assert_has(mu_buf_str(&w.log), "release_failed failed");
    assert_has(story_of(&w, "/a").reason, "was unhealthy");
    assert_int_equal(w.crashed, 1);
    assert_string_equal(story_of(&w, "/a").task, ids[1]);
    const struct mu_command_request output = {.struct_size = sizeof(output),
                                              .type = MU_CMD_RELEASE_OUTPUT,
                                              .ids = ids,
                                              .id_count = 3};
    (void)world_command(&w, &output);
    world_run(&w);
    world_crash(&w);
    assert_string_equal(story_of(&w, "/a").output, "last words");
    assert_story(&w, "/a", "old succeeded, new failed, old succeeded");
    world_close(&w);
}

static void health_that_comes_and_goes_is_no_progress(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, checked(version("/a", "new", 1)));
    unsigned turns = 0;
    for (; task_with(&w, "new") != NULL && turns < 100; turns++) {
        fake_check(&w, task_with(&w, "new"), 0, turns % 2 == 0);
        world_advance(&w, 5000);
    }
    /* Only the unhealthy turns count. */
    assert_int_equal(turns, 2 * DEADLINE_MS / 5000);
    assert_has(story_of(&w, "/a").reason, "no progress");
    world_close(&w);
}

static void a_pull_is_progress_while_it_advances(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    w.auto_run = false;
    deploy(&w, version("/a", "new", 1));
    end_one(&w, "new", MU_TASK_STARTING);
    for (int i = 0; i < 5; i++) {
        fake_progress(&w, task_with(&w, "new"), "pulling", 1000);
        world_advance(&w, DEADLINE_MS);
    }
    assert_story(&w, "/a", "new running, old succeeded");
    world_advance(&w, 1000);
    assert_has(story_of(&w, "/a").reason, "is pulling");
    world_close(&w);
}

/* ---- after a failure ---- */

static void a_rollback_never_starts_another(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, version("/a", "old", 0));
    world_advance(&w, (uint64_t)2 * WATCH_MS);
    deploy(&w, version("/a", "new", 0));
    world_advance(&w, 2000);
    w.run_state = 'f';
    end_one(&w, "new", MU_TASK_FAILED);
    world_crash(&w);
    world_advance(&w, (uint64_t)2 * DEADLINE_MS);
    assert_story(&w, "/a", "old running, new failed, old succeeded");
    /* A fix needs no force. */
    w.run_state = 0;
    deploy(&w, version("/a", "fix", 0));
    world_close(&w);
}

static void a_pause_keeps_the_capacity_with_the_old_version(void **state)
{
    (void)state;
    for (int goes_on = 0; goes_on < 2; goes_on++) {
        struct world w;
        open_with_old(&w);
        deploy(&w, pausing(slowly(version("/a", "new", 0))));
        end_one(&w, "new", MU_TASK_FAILED);
        world_crash(&w);
        size_t kills = w.kills;
        world_advance(&w, (uint64_t)2 * DEADLINE_MS);
        assert_true(count(&w, "old") == 3 && count(&w, "new") == 0 && w.kills == kills);
        assert_has(view_deployment(&w).waiting_for, "is paused");
        assert_story(&w, "/a", "new failed, old succeeded");
        (void)world_ids(&w, goes_on ? MU_CMD_DEPLOYMENT_PROMOTE : MU_CMD_DEPLOYMENT_STOP,
                        view_deployment(&w).id, false, false);
        world_run(&w);
        world_crash(&w);
        world_advance(&w, (uint64_t)2 * WATCH_MS);
        assert_story(&w, "/a",
                     goes_on ? "new succeeded, old succeeded"
                             : "old succeeded, new failed, old succeeded");
        world_close(&w);
    }
}

static void a_first_release_ends_as_failed_and_the_app_stays(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    deploy(&w, pausing(by_hand(version("/a", "bad", 1))));
    world_settle(&w);
    deploy(&w, version("/a", "worse", 1));
    world_settle(&w);
    assert_story(&w, "/a", "worse failed, bad failed");
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void all_apps_go_back_and_none_is_lost(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    struct mu_app *db = resident_app(1);
    db->release = (struct mu_release_policy){.is_set = true, .deadline_ms = DEADLINE_MS};
    deploy(&w, db);
    world_advance(&w, 2000);
    /* The new app fails. /a has changed, and /db was deleted. */
    put_both(&w, version("/a", "new", 0), version("/c", "bad", 0), "/db");
    world_advance(&w, 3000);
    end_one(&w, "bad", MU_TASK_FAILED);
    /* /db has no earlier version any more, but its return is no release that could fail.
     */
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
    world_advance(&w, 5000);
    assert_story(&w, "/a", "old succeeded, new cancelled, old succeeded");
    assert_story(&w, "/c", "bad failed");
    assert_int_equal(view_app(&w, "/db").running, 1);
    assert_true(count_volumes(&w) == 1 && w.volumes_kept + w.volumes_destroyed == 0);
    world_close(&w);
}

static struct mu_app *at_port_8000(struct mu_app *a)
{
    (void)mu_app_add_port(a);
    mu_app_add_exposed(a)->public_port = 8000;
    return a;
}

static void a_renamed_app_gets_its_public_port_back(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, at_port_8000(make_app("/x", 1)));
    /* The same files fail in the same way again. */
    for (int round = 0; round < 2; round++) {
        put_both(&w, at_port_8000(version("/y", "bad", 0)), make_app("/z", 0), "/x");
        world_advance(&w, 3000);
        end_one(&w, "bad", MU_TASK_FAILED);
        world_advance(&w, 5000);
        assert_int_equal(view_app(&w, "/x").running, 1);
        assert_null(task_with(&w, "bad"));
        assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 0);
    }
    assert_int_equal(story_of(&w, "/y").rollbacks, 2);
    world_close(&w);
}

static void a_refused_rollback_becomes_a_pause(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, make_app("/x", 0));
    /* The deleted app cannot come back, because its id is now that of a group. */
    put_both(&w, version("/a", "new", 1), make_app("/x/y", 0), "/x");
    end_one(&w, "new", MU_TASK_FAILED);
    assert_has(story_of(&w, "/a").reason, "The rollback was refused");
    assert_has(view_deployment(&w).waiting_for, "is paused");
    world_close(&w);
}

/* Everybody who may see /a reads the stored reason. */
static void a_refused_rollback_does_not_name_the_app_in_its_way(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, at_port_8000(make_app("/a", 3)));
    world_advance(&w, 20000);
    deploy(&w, version("/a", "new", 1));
    deploy(&w, at_port_8000(make_app("/hidden", 0)));
    end_one(&w, "new", MU_TASK_FAILED);
    assert_has(story_of(&w, "/a").reason, "refused: Another app and /a both claim");
    world_close(&w);
}

static void a_failure_waits_for_the_registry(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, version("/a", "new", 1));
    w.fail_commits = 1000;
    end_one(&w, "new", MU_TASK_FAILED);
    world_advance(&w, (uint64_t)2 * WATCH_MS);
    assert_null(strstr(mu_buf_str(&w.log), "release_failed"));
    w.fail_commits = 0;
    world_advance(&w, 3000);
    assert_story(&w, "/a", "old succeeded, new failed, old succeeded");
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

/* ---- other changes ---- */

static void scaling_is_no_release_but_a_restart_is(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    struct mu_app *a = version("/a", "old", 1);
    a->instances = 4;
    deploy(&w, a);
    assert_true(count(&w, "old") == 4 && !view_deployment(&w).found);
    (void)world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
    world_advance(&w, 2000);
    assert_int_equal(count(&w, "old"), 5);
    fake_update(&w, fake_nth(&w, "/a", 4), MU_TASK_FAILED);
    world_advance(&w, 5000);
    assert_story(&w, "/a", "old failed, old succeeded, old succeeded");
    assert_true(count(&w, "old") == 4 && w.kills == 0 && !view_deployment(&w).found);
    world_close(&w);
}

static void a_fix_replaces_a_waiting_release_and_inherits_its_way_back(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, by_hand(version("/a", "new", 1)));
    uint64_t early = world_put(&w, version("/a", "fix", 1));
    world_advance(&w, (uint64_t)2 * WATCH_MS);
    struct mu_app *scaled = by_hand(version("/a", "new", 1));
    scaled->instances = 5;
    uint64_t scaling = world_put(&w, scaled);
    deploy(&w, version("/a", "fix", 1));
    assert_int_equal(world_reply(&w, early)->status, MU_E_CONFLICT);
    assert_int_equal(world_reply(&w, scaling)->status, MU_E_CONFLICT);
    world_crash(&w);
    world_advance(&w, 2000);
    assert_true(count(&w, "old") == 3 && count(&w, "new") == 0 && count(&w, "fix") == 1);
    end_one(&w, "fix", MU_TASK_FAILED);
    assert_story(&w, "/a", "old succeeded, fix failed, new cancelled, old succeeded");
    world_close(&w);
}

/* ---- deployments with several steps ---- */

/* /b depends on /a. */
static struct mu_app *dependent(const char *cmd, uint32_t instances)
{
    struct mu_app *b = version("/b", cmd, 0);
    b->instances = instances;
    mu_strings_add(&b->dependencies, "/a");
    return b;
}

static void open_with_both(struct world *w)
{
    open_with_old(w);
    deploy(w, dependent("b-old", 1));
    world_advance(w, (uint64_t)2 * WATCH_MS);
}

static void cancel(struct world *w)
{
    uint64_t c =
        world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, false, false);
    world_run(w);
    assert_ok(w, c);
}

static void a_rollback_launches_nothing_of_the_version_that_it_leaves(void **state)
{
    (void)state;
    for (int pauses = 0; pauses < 2; pauses++) {
        struct world w;
        open_with_both(&w);
        struct mu_app *a = slowly(version("/a", "new", 0));
        put_both(&w, pauses ? pausing(a) : a, dependent("b-new", 3), NULL);
        w.auto_run = false; /* so /a cannot finish its rollback */
        end_one(&w, "new", MU_TASK_FAILED);
        if (pauses) {
            cancel(&w);
        }
        world_crash(&w);
        end_one(&w, "b-old", MU_TASK_FAILED);
        world_advance(&w, 5000);
        assert_null(task_with(&w, "b-new"));
        assert_non_null(task_with(&w, "b-old"));
        world_close(&w);
    }
}

static void a_cancelled_release_goes_back_without_another_release(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, by_hand(version("/a", "old", 1)));
    put_both(&w, version("/a", "new", 0), dependent("b-new", 1), NULL);
    world_advance(&w, WATCH_MS + 500);
    assert_non_null(task_with(&w, "b-new"));
    cancel(&w);
    world_advance(&w, 3000);
    assert_true(count(&w, "old") == 3 && !view_deployment(&w).found);
    world_close(&w);
}

static void first_versions_are_not_watched(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_both(&w, version("/a", "new", 1), dependent("b-new", 1), NULL);
    world_advance(&w, 3000);
    assert_story(&w, "/b", "b-new succeeded");
    world_close(&w);
}

static void the_watches_of_all_steps_overlap(void **state)
{
    (void)state;
    struct world w;
    open_with_both(&w);
    put_both(&w, version("/a", "new", 0), dependent("b-new", 1), NULL);
    world_advance(&w, WATCH_MS + 1500);
    assert_false(view_deployment(&w).found);
    assert_story(&w, "/b", "b-new succeeded, b-old succeeded");
    world_close(&w);
}

static void a_watch_that_outlasts_the_last_step_can_roll_all_back(void **state)
{
    (void)state;
    for (int crashes = 0; crashes < 2; crashes++) {
        struct world w;
        open_with_both(&w);
        struct mu_app *b = dependent("b-new", 1);
        b->release.watch_ms = 0;
        put_both(&w, version("/a", "new", 0), b, NULL);
        world_advance(&w, 4000);
        if (crashes) {
            world_crash(&w);
        }
        world_advance(&w, 4000);
        assert_null(task_with(&w, "b-old"));
        assert_has(view_deployment(&w).waiting_for, "/a: 3 of 3 running, watched for");
        end_one(&w, "new", MU_TASK_FAILED);
        world_advance(&w, 5000);
        assert_story(&w, "/a", "old succeeded, new failed, old succeeded");
        assert_true(task_with(&w, "b-old") != NULL && task_with(&w, "b-new") == NULL);
        world_close(&w);
    }
}

static void a_new_leader_needs_one_watch_for_all_steps(void **state)
{
    (void)state;
    struct world w;
    open_with_both(&w);
    put_both(&w, version("/a", "new", 0), dependent("b-new", 1), NULL);
    world_advance(&w, 3000);
    world_crash(&w);
    world_advance(&w, WATCH_MS + 3000);
    assert_story(&w, "/b", "b-new succeeded, b-old succeeded");
    world_close(&w);
}

static void a_fix_of_a_dependency_is_not_failed_by_what_it_mends(void **state)
{
    (void)state;
    struct world w;
    open_with_both(&w);
    put_both(&w, version("/a", "new", 0), pausing(dependent("b-new", 2)), NULL);
    world_advance(&w, WATCH_MS + 500);
    end_one(&w, "b-new", MU_TASK_FAILED);
    put_both(&w, version("/a", "fix", 0), pausing(dependent("b-new", 2)), NULL);
    end_one(&w, "b-new", MU_TASK_FAILED);
    world_advance(&w, (uint64_t)3 * WATCH_MS);
    assert_story(&w, "/a", "fix succeeded, new succeeded, old succeeded");
    assert_story(&w, "/b", "b-new succeeded, b-old succeeded");
    world_close(&w);
}

static void only_force_ends_a_failed_deployment_that_deletes_volumes(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, resident_app(1));
    world_advance(&w, 2000);
    put_both(&w, pausing(version("/a", "new", 1)), make_app("/c", 1), "/db");
    end_one(&w, "new", MU_TASK_FAILED);
    world_advance(&w, 2000);
    uint64_t fix = world_put(&w, version("/a", "fix", 1));
    world_advance(&w, 2000);
    assert_true(count_volumes(&w) == 1 && w.volumes_kept + w.volumes_destroyed == 0);
    assert_int_equal(world_reply(&w, fix)->status, MU_E_CONFLICT);
    world_close(&w);
}

/* ---- the way back ---- */

static void stop_with_force(struct world *w)
{
    (void)world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, true, false);
    world_run(w);
}

static void a_version_that_serves_is_the_way_back_although_it_was_stopped(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, version("/a", "serves", 0));
    world_advance(&w, 3000);
    stop_with_force(&w);
    deploy(&w, version("/a", "new", 1));
    end_one(&w, "new", MU_TASK_FAILED);
    assert_story(&w, "/a",
                 "serves succeeded, new failed, serves cancelled, old succeeded");
    world_close(&w);
}

static void the_way_back_is_not_pruned(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    w.cfg.max_versions = 2;
    world_crash(&w);
    deploy(&w, pausing(version("/a", "bad", 0)));
    world_advance(&w, 3000);
    w.offer_nothing = true;
    end_one(&w, "bad", MU_TASK_FAILED);
    stop_with_force(&w);
    w.offer_nothing = false;
    deploy(&w, version("/a", "new", 0));
    world_crash(&w);
    end_one(&w, "new", MU_TASK_FAILED);
    world_advance(&w, 5000);
    assert_int_equal(count(&w, "old"), 3);
    world_close(&w);
}

static void a_pause_does_not_delay_the_old_version(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    struct mu_app *a = pausing(version("/a", "new", 0));
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->backoff_ms = DEADLINE_MS;
    deploy(&w, a);
    for (size_t i = 1; i <= 3; i++) {
        world_advance(&w, 100);
        end_one(&w, "new", MU_TASK_FAILED);
        assert_int_equal(count(&w, "old"), i);
    }
    world_close(&w);
}

static void a_failed_release_obeys_the_maximum_capacity(void **state)
{
    (void)state;
    for (uint32_t over = 0; over < 2; over++) {
        struct world w;
        open_with_old(&w);
        struct mu_app *a = pausing(checked(version("/a", "new", 0)));
        a->upgrade = (struct mu_upgrade_strategy){.max_over_ppm = over * 1000000};
        deploy(&w, a);
        world_advance(&w, (uint64_t)2 * DEADLINE_MS);
        assert_story(&w, "/a", "new failed, old succeeded");
        assert_true(count(&w, "new") == 3 && count(&w, "old") == (over ? 3 : 0));
        world_close(&w);
    }
}

/* The instance ends before its successor starts, which needs more of everything. */
static void a_resized_app_comes_back_with_its_volume(void **state)
{
    (void)state;
    bool has_crashed = true;
    for (uint64_t n = 2; has_crashed; n++) {
        struct world w;
        world_open(&w);
        put_ok(&w, resident_app(1));
        mu_auto_free char *volume = mu_xstrdup(volume_of(&w, fake_nth(&w, "/db", 0)));
        struct mu_app *a = resident_app(1);
        set_text(&a->cmd, "new");
        a->mem_milli *= 2;
        a->disks[0].size_milli *= 2;
        a->release = (struct mu_release_policy){.is_set = true,
                                                .pauses_on_failure = n % 2 == 1,
                                                .watch_ms = WATCH_MS,
                                                .deadline_ms = DEADLINE_MS};
        w.crash_at = w.durable + n / 2;
        (void)world_put(&w, a);
        for (int i = 0; i < 40; i++) {
            world_advance(&w, 1000);
            if (task_with(&w, "new") != NULL) {
                end_one(&w, "new", MU_TASK_FAILED);
            }
        }
        assert_has(story_of(&w, "/db").results, "new failed");
        assert_int_equal(fake_count(&w, "/db", true, "sleep 1000"), 1);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
        assert_true(count_volumes(&w) == 1 && w.volumes_kept + w.volumes_destroyed == 0);
        has_crashed = w.crashes > 0;
        world_close(&w);
    }
}

static void a_rollback_that_is_too_large_becomes_a_pause(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    put_both(&w, version("/a", "new", 1), make_app("/c", 1), NULL);
    w.commit_records_max = 3;
    end_one(&w, "new", MU_TASK_FAILED);
    world_advance(&w, 3000);
    assert_has(story_of(&w, "/a").reason, "The rollback was refused");
    assert_has(view_deployment(&w).waiting_for, "is paused");
    world_close(&w);
}

/* ---- failovers ---- */

/* Returns false if the story has fewer commits than `nth`. The new version is bad if it
 * has a life, and each of its instances then fails at that age. */
static bool
crash_in_story(struct mu_app *a, uint64_t life_ms, uint64_t nth, bool answered)
{
    struct world w;
    const struct mu_release_policy policy = a->release;
    uint64_t age_ms = 0;
    open_with_old(&w);
    deploy(&w, a);
    w.agents_away_ms = 1500;
    w.crash_at = w.durable + nth;
    w.crash_answered = answered;
    for (uint64_t ms = 0; ms < 40000; ms += 500) {
        const char *task = task_with(&w, "new");
        age_ms = task != NULL ? age_ms + 500 : 0;
        if (life_ms != 0 && age_ms >= life_ms) {
            fake_update(&w, task, MU_TASK_FAILED);
        }
        if (ms <= WATCH_MS) {
            assert_true(policy.canaries == 0 || w.kills == 0);
            assert_true(life_ms != 0 || view_deployment(&w).found);
        }
        world_advance(&w, 500);
    }
    assert_story(&w, "/a",
                 life_ms == 0               ? "new succeeded, old succeeded"
                 : policy.pauses_on_failure ? "new failed, old succeeded"
                                            : "old succeeded, new failed, old succeeded");
    assert_int_equal(story_of(&w, "/a").rollbacks,
                     life_ms != 0 && !policy.pauses_on_failure);
    assert_true(count(&w, life_ms == 0 ? "new" : "old") == 3 && count(&w, NULL) == 3);
    assert_true(life_ms == 0 || policy.canaries == 0 || w.kills == 0);
    bool has_crashed = w.crashes > 0;
    world_close(&w);
    return has_crashed;
}

static void a_release_ends_alike_after_a_crash_at_every_commit(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < 6; kind++) {
        uint64_t n = 2;
        for (bool has_crashed = true; has_crashed; n++) {
            struct mu_app *a = slowly(version("/a", "new", kind % 2));
            a->release.pauses_on_failure = kind / 2 == 2;
            has_crashed = crash_in_story(a, kind / 2 == 0 ? 0 : 5000, n / 2, n % 2 == 1);
        }
        assert_true(n > 6);
    }
}

/* ---- jobs before a release ---- */

static struct mu_app *after(const char *job, struct mu_app *a)
{
    mu_strings_add(&a->jobs_before, job);
    return a;
}

/* Answer the requests for runs, and let the time pass. */
static void pass(struct world *w, uint64_t ms)
{
    for (uint64_t done_ms = 0;; done_ms += 500) {
        for (world_run(w); w->job_answered < w->job_token; world_run(w)) {
            world_step(w, &(struct scheduler_event){.type = SCHED_EV_JOB_ANSWERED,
                                                    .token = ++w->job_answered});
        }
        if (done_ms >= ms) {
            return;
        }
        world_advance(w, 500);
    }
}

static void move_run(struct world *w, size_t index, uint32_t state)
{
    pass(w, 0);
    assert_true(index < w->jobs.runs.count);
    w->jobs.runs.v[index].state = state;
    world_step(w, &(struct scheduler_event){.type = SCHED_EV_RUN_CHANGED,
                                            .text = w->jobs.runs.v[index].job_id});
    pass(w, 0);
}

static void force(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    pass(w, 0);
    assert_ok(w, c);
}

static void stop_deployment(struct world *w, bool is_forced)
{
    (void)world_ids(w, MU_CMD_DEPLOYMENT_STOP, view_deployment(w).id, is_forced, false);
    pass(w, 0);
}

static struct mu_app *of_kind(unsigned kind, const char *cmd)
{
    struct mu_app *a = kind == 2 ? resident_app(2) : make_app("/a", 2);
    set_text(&a->id, "/a");
    set_text(&a->cmd, cmd);
    a->release = (struct mu_release_policy){
        .is_set = true, .canaries = kind == 1, .deadline_ms = DEADLINE_MS};
    a->every_host = kind == 3;
    return a;
}

static void nothing_changes_until_all_jobs_have_succeeded(void **state)
{
    (void)state;
    /* Plain, with a canary, with volumes, and on every host. */
    for (unsigned kind = 0; kind < 4; kind++) {
        struct world w;
        world_open(&w);
        deploy(&w, of_kind(kind, "old"));
        pass(&w, 20000);
        deploy(&w, after("second", after("first", of_kind(kind, "new"))));
        pass(&w, 2000);
        assert_has(view_deployment(&w).waiting_for, "/a: the job first, whose run 2020");
        assert_has(view_deployment(&w).waiting_for, "not started (It fits on no host)");
        move_run(&w, 0, JOB_RUN_ACTIVE);
        end_one(&w, "old", MU_TASK_FAILED);
        pass(&w, 2 * DEADLINE_MS);
        assert_int_equal(w.jobs.runs.count, 1);
        assert_string_equal(w.jobs.runs.v[0].release->cmd, "new");
        move_run(&w, 0, JOB_RUN_SUCCESS);
        w.jobs.runs.v[0].is_trimmed = true;
        world_crash(&w);
        move_run(&w, 1, JOB_RUN_ACTIVE);
        pass(&w, 5000);
        assert_string_equal(w.jobs.runs.v[1].job_id, "second");
        assert_true(count(&w, "old") == 2 && count(&w, "new") == 0 && w.kills == 0);
        move_run(&w, 1, JOB_RUN_SUCCESS);
        pass(&w, 30000);
        assert_true(count(&w, "old") == 0 && count(&w, "new") == 2);
        assert_story(&w, "/a", "new succeeded, old succeeded");
        assert_int_equal(w.jobs.runs.count, 2);
        world_close(&w);
    }
}

static void only_a_new_configuration_runs_jobs(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, after("migrate", version("/a", "old", 0)));
    struct mu_app *scaled = after("migrate", version("/a", "old", 0));
    scaled->instances = 4;
    force(&w, scaled);
    (void)world_ids(&w, MU_CMD_APP_RESTART, "/a", true, false);
    pass(&w, 30000);
    assert_true(w.jobs.runs.count == 0 && !view_deployment(&w).found);
    /* A suspended app runs its jobs when it gets instances. */
    struct mu_app *idle = after("migrate", version("/a", "new", 0));
    idle->instances = 0;
    deploy(&w, idle);
    pass(&w, 5000);
    assert_int_equal(w.jobs.runs.count, 0);
    deploy(&w, after("migrate", version("/a", "new", 0)));
    pass(&w, 5000);
    assert_int_equal(count(&w, NULL), 0);
    move_run(&w, 0, JOB_RUN_SUCCESS);
    pass(&w, 30000);
    /* A user rolls back by sending an older version. */
    deploy(&w, after("migrate", version("/a", "old", 0)));
    pass(&w, 30000);
    assert_true(w.jobs.runs.count == 1 && count(&w, "old") == 3);
    world_close(&w);
}

static void a_failed_run_fails_the_release_and_a_promotion_repeats_it(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, after("migrate", version("/a", "bad", 0)));
    move_run(&w, 0, JOB_RUN_FAILED);
    pass(&w, 5000);
    assert_story(&w, "/a", "old succeeded, bad failed, old succeeded");
    assert_has(story_of(&w, "/a").reason, w.jobs.runs.v[0].id);
    assert_has(story_of(&w, "/a").reason,
               "job migrate has failed with the exit status 3.");
    assert_string_equal(story_of(&w, "/a").task, "run.task");
    deploy(&w, after("migrate", pausing(by_hand(version("/a", "new", 1)))));
    move_run(&w, 1, JOB_RUN_FAILED);
    assert_has(view_deployment(&w).waiting_for, "is paused");
    assert_int_equal(promote(&w), 0);
    world_crash(&w);
    pass(&w, 5000);
    assert_true(w.kills == 0 && w.launched == 3);
    move_run(&w, 2, JOB_RUN_SUCCESS);
    pass(&w, 30000);
    /* That promotion was not meant for the canary. */
    assert_true(count(&w, "old") == 3 && count(&w, "new") == 1);
    world_close(&w);
}

static void a_run_that_cannot_start_is_stopped_at_the_deadline(void **state)
{
    (void)state;
    for (int pauses = 0; pauses < 2; pauses++) {
        struct world w;
        open_with_old(&w);
        struct mu_app *a = after("migrate", version("/a", "new", 0));
        deploy(&w, pauses ? pausing(a) : a);
        w.jobs.is_loading = true;
        pass(&w, 2 * DEADLINE_MS);
        w.jobs.is_loading = false;
        pass(&w, DEADLINE_MS - 2000);
        assert_story(&w, "/a", "new running, old succeeded");
        pass(&w, 5000);
        assert_has(story_of(&w, "/a").reason, "It waited for /a: the job migrate");
        assert_true(w.jobs.runs.v[0].is_stopped && w.kills == 0);
        world_close(&w);
    }
}

static void a_version_owes_its_jobs_when_its_deployment_is_gone(void **state)
{
    (void)state;
    /* A first version fails, or a user stops the deployment of a second one. */
    for (int has_old = 0; has_old < 2; has_old++) {
        struct world w;
        (has_old ? open_with_old : world_open)(&w);
        deploy(&w, after("migrate", version("/a", "new", 0)));
        if (has_old) {
            stop_deployment(&w, true);
            end_one(&w, "old", MU_TASK_FAILED);
        } else {
            move_run(&w, 0, JOB_RUN_FAILED);
        }
        world_crash(&w);
        pass(&w, 30000);
        assert_false(view_deployment(&w).found);
        assert_true(count(&w, "new") == 0 && count(&w, "old") == (has_old ? 3 : 0));
        deploy(&w, after("migrate", version("/a", "new", 0)));
        pass(&w, 5000);
        assert_int_equal(count(&w, "new"), 0);
        move_run(&w, 1, JOB_RUN_SUCCESS);
        pass(&w, 30000);
        assert_true(count(&w, "new") == 3 && count(&w, NULL) == 3);
        world_close(&w);
    }
}

/* A release that is sent again can have its own version as the way back. */
static void a_pause_of_the_same_configuration_launches_no_surplus(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *idle = after("migrate", pausing(version("/a", "new", 1)));
    idle->instances = 0;
    deploy(&w, idle);
    deploy(&w, after("migrate", pausing(version("/a", "new", 1))));
    stop_deployment(&w, true);
    deploy(&w, after("migrate", pausing(version("/a", "new", 1))));
    pass(&w, 5000);
    move_run(&w, w.jobs.runs.count - 1, JOB_RUN_SUCCESS);
    pass(&w, 2000);
    assert_int_equal(count(&w, "new"), 3);
    end_one(&w, "new", MU_TASK_FAILED);
    pass(&w, 5000);
    assert_has(view_deployment(&w).waiting_for, "is paused");
    assert_int_equal(count(&w, "new"), 3);
    assert_int_equal(promote(&w), 0);
    pass(&w, 30000);
    assert_false(view_deployment(&w).found);
    assert_true(count(&w, "new") == 3 && w.kills == 0);
    world_close(&w);
}

static void a_replaced_release_never_has_two_runs_at_once(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    deploy(&w, after("migrate", version("/a", "one", 0)));
    move_run(&w, 0, JOB_RUN_ACTIVE);
    struct mu_app *scaled = after("migrate", version("/a", "one", 0));
    scaled->instances = 4;
    force(&w, scaled);
    pass(&w, 2000);
    assert_has(view_deployment(&w).waiting_for, "whose run");
    force(&w, after("renamed", version("/a", "two", 0)));
    pass(&w, 2 * DEADLINE_MS);
    assert_has(view_deployment(&w).waiting_for, "starts after another run of migrate");
    assert_true(w.jobs.runs.count == 1 && !w.jobs.runs.v[0].is_stopped);
    move_run(&w, 0, JOB_RUN_SUCCESS);
    pass(&w, 2000);
    assert_true(w.jobs.runs.count == 2 && w.launched == 0);
    /* The leader dies before it can stop the run that has no task. */
    w.jobs.is_loading = true;
    stop_deployment(&w, false);
    world_crash(&w);
    pass(&w, 2000);
    w.jobs.is_loading = false;
    pass(&w, 2000);
    assert_true(w.jobs.runs.v[1].is_stopped && w.launched == 0);
    world_close(&w);
}

static void apps_share_a_run_unless_it_is_like_each_of_them(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < 4; kind++) {
        struct world w;
        const char *job = kind % 2 == 0 ? "migrate" : "each";
        struct mu_app *b = after(job, version("/b", "new", 0));
        if (kind >= 2) {
            mu_strings_add(&b->dependencies, "/a");
        }
        world_open(&w);
        put_both(&w, after(job, version("/a", "new", 0)), b, NULL);
        pass(&w, 2000);
        assert_int_equal(w.jobs.runs.count, 1);
        move_run(&w, 0, JOB_RUN_SUCCESS);
        w.jobs.runs.v[0].is_trimmed = true;
        assert_int_equal(w.jobs.runs.count, kind == 1 ? 2 : 1);
        pass(&w, 30000);
        assert_int_equal(fake_count(&w, "/b", true, NULL), kind % 2 == 0 ? 3 : 0);
        assert_int_equal(w.jobs.runs.count, 1 + kind % 2);
        world_close(&w);
    }
}

static void a_job_that_cannot_run_is_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    uint64_t c = world_put(&w, after("missing", version("/a", "new", 0)));
    world_run(&w);
    assert_int_equal(world_reply(&w, c)->status, MU_E_INVALID);
    assert_string_equal(world_reply(&w, c)->path, "/release/before");
    const struct mu_app *a = after("missing", version("/a", "new", 0));
    c = world_command(
        &w, &(struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = &a,
                                         .app_count = 1,
                                         .dry_run = true});
    assert_ok(&w, c);
    mu_app_unref(a);
    w.cfg.find_jobs = NULL;
    world_crash(&w);
    world_run(&w);
    c = world_put(&w, after("migrate", version("/a", "new", 0)));
    assert_has(world_reply(&w, c)->text, "needs the plugin framework/jobs");
    world_close(&w);
}

static void a_crash_at_any_commit_starts_no_second_run(void **state)
{
    (void)state;
    uint64_t n = 2;
    for (bool has_crashed = true; has_crashed; n++) {
        struct world w;
        open_with_old(&w);
        deploy(&w, after("second", after("first", version("/a", "new", 1))));
        w.crash_at = w.durable + n / 2;
        w.crash_answered = n % 2 == 1;
        for (size_t i = 0; i < 2; i++) {
            pass(&w, 2000);
            assert_true(count(&w, "new") == 0 && w.kills == 0);
            move_run(&w, i, JOB_RUN_SUCCESS);
        }
        pass(&w, 60000);
        assert_true(w.jobs.runs.count == 2 && count(&w, "new") == 3);
        has_crashed = w.crashes > 0;
        world_close(&w);
    }
    assert_true(n > 6);
}

static struct mu_app *stopping_first(struct mu_app *a)
{
    struct mu_compose *c = mu_compose_create();
    set_text(&c->service, "a");
    c->stops_before_jobs = true;
    mu_app_set_compose(a, c);
    return after("migrate", a);
}

static void forbid_instances_beside_run(struct world *w)
{
    for (size_t i = 0; i < w->jobs.runs.count; i++) {
        uint32_t state = w->jobs.runs.v[i].state;
        if (state == JOB_RUN_STARTING || state == JOB_RUN_ACTIVE) {
            assert_int_equal(fake_count(w, "/a", false, NULL), 0);
        }
    }
}

/* Returns whether the leader has crashed at the nth moment. */
static bool migrate_stop_first(unsigned kind, uint32_t result, uint64_t n)
{
    struct world w;
    world_open(&w);
    deploy(&w, of_kind(kind, "old"));
    pass(&w, 20000);
    w.watch = forbid_instances_beside_run;
    deploy(&w, stopping_first(of_kind(kind, "new")));
    w.crash_at = w.durable + n / 2;
    w.crash_answered = n % 2 == 1;
    pass(&w, 5000);
    move_run(&w, 0, JOB_RUN_ACTIVE);
    pass(&w, 5000);
    move_run(&w, 0, result);
    pass(&w, 60000);
    assert_int_equal(count(&w, result == JOB_RUN_SUCCESS ? "new" : "old"), 2);
    assert_true(count(&w, NULL) == 2 && w.jobs.runs.count == 1);
    assert_false(view_deployment(&w).found);
    bool has_crashed = w.crashes > 0;
    world_close(&w);
    return has_crashed;
}

static void a_stop_first_service_never_runs_beside_its_migration(void **state)
{
    (void)state;
    /* Plain and with volumes, each with both results of the migration. */
    for (unsigned i = 0; i < 4; i++) {
        uint64_t n = 2;
        while (
            migrate_stop_first(i & 2, i % 2 == 0 ? JOB_RUN_SUCCESS : JOB_RUN_FAILED, n)) {
            n++;
        }
        assert_true(n > 6);
    }
}

static void a_shared_migration_waits_for_the_stop_first_service(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    w.watch = forbid_instances_beside_run;
    put_both(&w, pausing(stopping_first(version("/a", "new", 0))),
             after("migrate", version("/b", "new", 0)), NULL);
    pass(&w, 5000);
    move_run(&w, 0, JOB_RUN_ACTIVE);
    world_crash(&w);
    pass(&w, 5000);
    move_run(&w, 0, JOB_RUN_FAILED);
    pass(&w, 30000);
    assert_int_equal(count(&w, "old"), 3);
    world_close(&w);
}

static void a_new_leader_starts_no_stopped_service_during_an_earlier_step(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    struct mu_app *a = stopping_first(version("/a", "new", 0));
    mu_strings_add(&a->dependencies, "/b");
    w.watch = forbid_instances_beside_run;
    put_both(&w, a, version("/b", "db", 0), NULL);
    pass(&w, 30000);
    move_run(&w, 0, JOB_RUN_ACTIVE);
    world_crash(&w);
    pass(&w, 30000);
    move_run(&w, 0, JOB_RUN_SUCCESS);
    pass(&w, 60000);
    assert_int_equal(count(&w, "new"), 3);
    world_close(&w);
}

static void stopping_for_a_migration_waits_until_all_masters_know_it(void **state)
{
    (void)state;
    static const struct oldest_master oldest = {"m2:5050", "0.6.0"};
    struct world w;
    open_with_old(&w);
    world_step(&w, &(struct scheduler_event){.type = SCHED_EV_TICK, .oldest = &oldest});
    uint64_t c = world_put(&w, stopping_first(version("/a", "new", 0)));
    world_run(&w);
    assert_int_equal(world_reply(&w, c)->status, MU_E_INVALID);
    assert_string_equal(world_reply(&w, c)->path, "/compose/stopsBeforeJobs");
    world_close(&w);
}

/* ---- files that services share ---- */

/* Each mount is three letters: the volume, the path and the version of its files. A
 * capital letter stands for a volume without the project's files. */
static struct mu_app *mounting(const char *mounts, struct mu_app *a)
{
    struct mu_compose *c = mu_compose_create();
    set_text(&c->service, strrchr(a->id, '/') + 1);
    for (const char *m = mounts; *m != '\0'; m += m[3] == ' ' ? 4 : 3) {
        char volume[] = {m[0], '\0'}, label[] = PLUG_LABEL_FILES "?";
        const struct mu_compose_mount mount = {.kind = m[0] >= 'a' ? MU_COMPOSE_BOTH
                                                                   : MU_COMPOSE_DATA,
                                               .target = volume,
                                               .volume = volume};
        (void)mu_compose_add_mount(c, &mount);
        label[strlen(PLUG_LABEL_FILES)] = m[1];
        mu_pairs_add(&a->labels, label, (char[]){m[2], '\0'});
    }
    mu_app_set_compose(a, c);
    return a;
}

static void a_launch_changes_only_the_files_that_it_names(void **state)
{
    (void)state;
    static const struct {
        const char *launched, *old, *next;
        bool changes;
    } cases[] = {
        {"aa2", "aa1", "aa2", true},
        {"aa1", "aa1", "aa1", false},
        {"", "aa1", "aa2", false},
        {"bb2", "aa1", "aa2", false},
        {"aa2", "aa0", "aa2", true},              /* the first files */
        {"aa2", "aa1", "", true},                 /* the code moves into the image */
        {"aa2", "", "aa2", false},                /* a new mount */
        {"aa2", "ap1", "ap2", true},              /* ./app and ./app/public */
        {"aa2", "ap1", "ap1", false},             /* ./app/public is unchanged */
        {"bb1", "aa1 bb1", "aa2 bb1", false},     /* the shared directory is unchanged */
        {"bb2 Uu0", "aa1 Uu0", "aa2 Uu0", false}, /* they share only the uploads */
        {"Uu2", "Uu1", "Uu2", true},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct mu_app *launched = mounting(cases[i].launched, make_app("/p/job", 1));
        struct mu_app *old = mounting(cases[i].old, make_app("/p/a", 1));
        struct mu_app *next = mounting(cases[i].next, make_app("/p/a", 1));
        if (plug_launch_changes_files(launched, old, next) != cases[i].changes) {
            fail_msg("case %zu", i);
        }
        mu_app_unref(launched);
        mu_app_unref(old);
        mu_app_unref(next);
    }
}

/* `web` waits for a migration, which needs `db`. `front` depends on `web`. */
enum { FRONT, WEB, WORKER, DB, SERVICE_COUNT };
static const char *const service_ids[] = {"/p/front", "/p/web", "/p/worker", "/p/db"};

struct sharing_case {
    const char *job, *old[SERVICE_COUNT], *next[SERVICE_COUNT];
    /* For each service during the migration: 'o'ld instances, 'n'ew ones, or '-'. */
    const char *during;
};

static void depend_on(struct mu_app *a, const char *id, const char *job_id)
{
    a->depends_on =
        mu_xrealloc_array(a->depends_on, a->depends_on_count + 1, sizeof(*a->depends_on));
    a->depends_on[a->depends_on_count++] = (struct mu_dependency){
        .app_id = mu_xstrdup(id), .job_id = job_id != NULL ? mu_xstrdup(job_id) : NULL};
    mu_strings_add(&a->dependencies, id);
}

static void put_services(struct world *w, const char *const *mounts, const char *cmd)
{
    struct mu_app *apps[SERVICE_COUNT];
    for (size_t i = 0; i < SERVICE_COUNT; i++) {
        apps[i] = pausing(mounting(mounts[i], version(service_ids[i], cmd, 0)));
    }
    depend_on(apps[FRONT], "/p/web", NULL);
    if (strcmp(cmd, "new") == 0) {
        depend_on(after("migrate", apps[WEB]), "/p/db", "migrate");
    }
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = (const struct mu_app *const *)apps,
                                         .app_count = SERVICE_COUNT};
    uint64_t token = world_command(w, &c);
    world_run(w);
    assert_ok(w, token);
    for (size_t i = 0; i < SERVICE_COUNT; i++) {
        mu_app_unref(apps[i]);
    }
}

static const struct sharing_case *sharing;

/* A service that pauses is gone before the job or db launches, and front before web. */
static void forbid_new_files_on_old_schema(struct world *w)
{
    bool has_run = w->jobs.runs.count > 0;
    if (has_run && w->jobs.runs.v[0].state > JOB_RUN_ACTIVE) {
        return;
    }
    bool db_brings_files = sharing->next[DB][0] == 'a' &&
                           strcmp(sharing->old[DB], sharing->next[DB]) != 0 &&
                           fake_count(w, "/p/db", false, "new") > 0;
    for (size_t i = 0; i < SERVICE_COUNT; i++) {
        bool pauses = sharing->during[i] == '-';
        assert_false(sharing->during[i] != 'n' &&
                     fake_count(w, service_ids[i], false, "new") > 0);
        assert_false(pauses && (has_run || db_brings_files) &&
                     fake_count(w, service_ids[i], false, NULL) > 0);
    }
    assert_false(sharing->during[FRONT] == '-' &&
                 fake_count(w, "/p/front", false, NULL) > 0 &&
                 fake_count(w, "/p/web", false, NULL) < 3);
}

static void migrate_with_shared_files(uint32_t result)
{
    struct world w;
    world_open(&w);
    put_services(&w, sharing->old, "old");
    pass(&w, 20000);
    w.jobs.task = mounting(sharing->job, make_app("/p/migrate", 1));
    w.watch = forbid_new_files_on_old_schema;
    put_services(&w, sharing->next, "new");
    pass(&w, 5000);
    move_run(&w, 0, JOB_RUN_ACTIVE);
    /* A new leader does not know the job's mounts at once. */
    w.jobs.is_loading = true;
    world_crash(&w);
    pass(&w, 5000);
    w.jobs.is_loading = false;
    pass(&w, 2 * DEADLINE_MS);
    for (size_t i = 0; i < SERVICE_COUNT; i++) {
        char want = sharing->during[i];
        assert_int_equal(fake_count(&w, service_ids[i], false, "old"), 3 * (want == 'o'));
        assert_int_equal(fake_count(&w, service_ids[i], false, "new"), 3 * (want == 'n'));
    }
    assert_has(view_deployment(&w).waiting_for, "migrate, whose run is running");
    move_run(&w, 0, result);
    pass(&w, 60000);
    /* A pause would leave the new files in the volume. */
    bool is_paused = result == JOB_RUN_FAILED && strchr(sharing->during, '-') == NULL;
    assert_int_equal(view_deployment(&w).found, is_paused);
    for (size_t i = 0; !is_paused && i < SERVICE_COUNT; i++) {
        const char *cmd = result == JOB_RUN_SUCCESS ? "new" : "old";
        assert_int_equal(fake_count(&w, service_ids[i], false, cmd), 3);
    }
    world_close(&w);
}

static void no_old_instance_sees_new_files_before_the_migration_is_done(void **state)
{
    (void)state;
    static const struct sharing_case cases[] = {
        /* The migration mounts the changed files. */
        {"aa2", {"aa1", "aa1", "aa1", ""}, {"aa2", "aa2", "aa2", ""}, "---n"},
        {"aa2", {"ap1", "aa1", "bb1", "ad1"}, {"ap1", "aa2", "bb1", "ad1"}, "o-nn"},
        /* It has its own image. */
        {"", {"aa1", "aa1", "aa1", "dd1"}, {"aa2", "aa2", "aa2", "dd2"}, "ooon"},
        {"", {"", "aa1", "", ""}, {"", "aa2", "aa2", ""}, "ooon"},
        /* The database brings the files, because it starts before the migration. */
        {"", {"", "aa1", "aa1", "aa1"}, {"", "aa2", "aa2", "aa2"}, "o--n"},
        /* No file changes. */
        {"aa1", {"ap1", "aa1", "aa1", ""}, {"ap1", "aa1", "aa1", ""}, "oonn"},
    };
    for (sharing = cases; sharing < cases + COUNT_OF(cases); sharing++) {
        migrate_with_shared_files(JOB_RUN_SUCCESS);
        migrate_with_shared_files(JOB_RUN_FAILED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(canaries_run_beside_the_old_version_until_the_watch_is_over),
        cmocka_unit_test(waiting_for_a_person_has_no_deadline),
        cmocka_unit_test(a_canary_that_fits_nowhere_lets_the_old_version_heal),
        cmocka_unit_test(only_its_own_faults_fail_a_release),
        cmocka_unit_test(a_lost_or_drained_host_is_not_the_fault_of_the_release),
        cmocka_unit_test(an_unhealthy_canary_fails_and_keeps_its_output),
        cmocka_unit_test(health_that_comes_and_goes_is_no_progress),
        cmocka_unit_test(a_pull_is_progress_while_it_advances),
        cmocka_unit_test(a_rollback_never_starts_another),
        cmocka_unit_test(a_pause_keeps_the_capacity_with_the_old_version),
        cmocka_unit_test(a_first_release_ends_as_failed_and_the_app_stays),
        cmocka_unit_test(all_apps_go_back_and_none_is_lost),
        cmocka_unit_test(a_renamed_app_gets_its_public_port_back),
        cmocka_unit_test(a_refused_rollback_becomes_a_pause),
        cmocka_unit_test(a_refused_rollback_does_not_name_the_app_in_its_way),
        cmocka_unit_test(a_failure_waits_for_the_registry),
        cmocka_unit_test(scaling_is_no_release_but_a_restart_is),
        cmocka_unit_test(a_fix_replaces_a_waiting_release_and_inherits_its_way_back),
        cmocka_unit_test(a_rollback_launches_nothing_of_the_version_that_it_leaves),
        cmocka_unit_test(a_cancelled_release_goes_back_without_another_release),
        cmocka_unit_test(first_versions_are_not_watched),
        cmocka_unit_test(the_watches_of_all_steps_overlap),
        cmocka_unit_test(a_watch_that_outlasts_the_last_step_can_roll_all_back),
        cmocka_unit_test(a_new_leader_needs_one_watch_for_all_steps),
        cmocka_unit_test(a_fix_of_a_dependency_is_not_failed_by_what_it_mends),
        cmocka_unit_test(only_force_ends_a_failed_deployment_that_deletes_volumes),
        cmocka_unit_test(a_version_that_serves_is_the_way_back_although_it_was_stopped),
        cmocka_unit_test(the_way_back_is_not_pruned),
        cmocka_unit_test(a_pause_does_not_delay_the_old_version),
        cmocka_unit_test(a_failed_release_obeys_the_maximum_capacity),
        cmocka_unit_test(a_resized_app_comes_back_with_its_volume),
        cmocka_unit_test(a_rollback_that_is_too_large_becomes_a_pause),
        cmocka_unit_test(a_release_ends_alike_after_a_crash_at_every_commit),
        cmocka_unit_test(nothing_changes_until_all_jobs_have_succeeded),
        cmocka_unit_test(only_a_new_configuration_runs_jobs),
        cmocka_unit_test(a_failed_run_fails_the_release_and_a_promotion_repeats_it),
        cmocka_unit_test(a_run_that_cannot_start_is_stopped_at_the_deadline),
        cmocka_unit_test(a_version_owes_its_jobs_when_its_deployment_is_gone),
        cmocka_unit_test(a_pause_of_the_same_configuration_launches_no_surplus),
        cmocka_unit_test(a_replaced_release_never_has_two_runs_at_once),
        cmocka_unit_test(apps_share_a_run_unless_it_is_like_each_of_them),
        cmocka_unit_test(a_job_that_cannot_run_is_refused),
        cmocka_unit_test(a_crash_at_any_commit_starts_no_second_run),
        cmocka_unit_test(a_stop_first_service_never_runs_beside_its_migration),
        cmocka_unit_test(a_shared_migration_waits_for_the_stop_first_service),
        cmocka_unit_test(a_new_leader_starts_no_stopped_service_during_an_earlier_step),
        cmocka_unit_test(stopping_for_a_migration_waits_until_all_masters_know_it),
        cmocka_unit_test(a_launch_changes_only_the_files_that_it_names),
        cmocka_unit_test(no_old_instance_sees_new_files_before_the_migration_is_done),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
