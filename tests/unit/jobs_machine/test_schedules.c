/* Due times, overlap, dependencies, and many jobs at once. The first due time of
 * job_every_minute() is 30 s after the world's beginning. */
#include "world.h"

static void a_run_is_created_at_its_due_time(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    assert_int_equal(job_row_of(w, "a").next_ms, NOON_MS + MINUTE);
    pass_time(w, 30 * SECOND - 1);
    assert_int_equal(count_runs(w, "a"), 0);
    pass_time(w, 1);
    assert_int_equal(w->sent[MU_MSG_REVIVE], 1);
    (void)launch(w);
    pass_time(w, MINUTE);
    assert_int_equal(offer(w, 8), 1);
    assert_int_equal(job_row_of(w, "a").active_count, 2);
}

/* A run needs four commits. The leader dies at each, before or after it is stored. */
static void a_failover_at_any_commit_runs_a_due_time_once(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    for (int crash = 0; crash < 8; crash++) {
        size_t tasks = w->tasks.count;
        int last = crash / 2;
        w->holds_commits = last == 0;
        pass_time(w, crash == 0 ? 30 * SECOND : MINUTE);
        for (int i = 1; i <= last; i++) {
            w->holds_commits = i == last;
            if (i == 1) {
                (void)offer(w, 8);
            } else {
                agent_says(w, last_task(w), i == 2 ? MU_TASK_RUNNING : MU_TASK_FINISHED,
                           "");
            }
        }
        if (crash % 2 == 1) {
            store_silently(w);
        }
        fail_over(w, 0);
        if (w->tasks.count > tasks) {
            assert_int_equal(offer(w, 8), 0);
            agent_says(w, last_task(w), MU_TASK_FINISHED, "");
        } else {
            if (run_at(w, "a", 0).state == JOB_RUN_ACTIVE) {
                struct mu_task_info lost = {.id = w->asked};
                master_says(w, &lost, MU_TASK_GONE);
            }
            run_to_end(w, MU_TASK_FINISHED);
        }
        assert_int_equal(w->tasks.count, crash + 1);
        assert_int_equal(job_row_of(w, "a").success_count, crash + 1);
        assert_int_equal(count_runs(w, "a"), crash + 1);
    }
}

static struct job *job_running(const char *cmd)
{
    struct job *job = job_every_minute("a", JOB_ALLOW);
    struct mu_app *task = mu_app_clone(job->task);
    mu_text_set(&task->cmd, cmd);
    mu_app_unref(job->task);
    job->task = task;
    return job;
}

static void assert_launches(struct world *w, const char *cmd)
{
    const struct mu_task_info *t = launch(w);
    assert_string_equal(t->command.value, cmd);
    agent_says(w, t, MU_TASK_FINISHED, "");
}

static void only_scheduled_runs_get_the_last_good_definition(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_running("new")), 0);
    /* Its own version, none as in a record of 0.5.0, and one that is taken. */
    const int64_t versions[] = {w->version_ms - 1, 0, w->version_ms};
    for (size_t i = 0; i < MU_COUNT_OF(versions); i++) {
        struct job *old = job_running("old");
        old->version_ms = versions[i];
        w->good = JOB_GOOD_IS_EARLIER;
        w->earlier = old;
        assert_int_equal(start(w, "a"), 0);
        assert_launches(w, "new");
        pass_time(w, MINUTE);
        w->good = JOB_GOOD_IS_STORED;
        job_unref(old);
        fail_over(w, 0);
        assert_launches(w, "old");
        pass_time(w, MINUTE);
        assert_launches(w, "new");
        size_t definitions = 0;
        mu_omap_foreach (e, &w->store) {
            definitions += strncmp(e->key, "jobs/", strlen("jobs/")) == 0;
        }
        assert_int_equal(definitions, 1);
    }
}

static void a_schedule_without_a_good_release_misses_its_times(void **state)
{
    struct world *w = *state;
    w->good = JOB_GOOD_IS_NONE;
    assert_int_equal(put(w, job_running("new")), 0);
    pass_time(w, 2 * MINUTE);
    assert_int_equal(run_at(w, "a", 0).missed_count, 2);
    assert_has(run_at(w, "a", 0).reason, "release");
    w->good = JOB_GOOD_IS_STORED;
    pass_time(w, MINUTE);
    assert_launches(w, "new");
}

static void a_due_time_waits_for_the_releases_but_is_not_lost(void **state)
{
    struct world *w = *state;
    w->good = JOB_GOOD_IS_UNKNOWN;
    assert_int_equal(put(w, job_running("new")), 0);
    pass_time(w, 35 * SECOND);
    assert_int_equal(count_runs(w, "a"), 0);
    pass_time(w, 20 * SECOND);
    assert_launches(w, "new");
}

static void after_an_outage_the_newest_time_runs_if_it_is_in_time(void **state)
{
    static const struct {
        uint64_t gap_ms, missed;
        const char *started, *why;
    } rows[] = {
        {69 * SECOND, 0, "20260601120100sched", NULL},
        {70 * SECOND, 1, NULL, "startingDeadlineSeconds had passed"},
        {10 * MINUTE, 9, "20260601121000sched", "Only the newest"},
        {10 * MINUTE + 20 * SECOND, 10, NULL, "No master led"},
        /* Ten years are not counted to their end. */
        {3650ull * 1440 * MINUTE, 100000, "20360529120000sched", "No master led"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        w->now.wall_ms = NOON_MS + 30 * SECOND;
        assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
        fail_over(w, rows[i].gap_ms);
        fail_over(w, 0);
        size_t started = rows[i].started != NULL;
        assert_int_equal(count_runs(w, "a"), started + (rows[i].missed > 0));
        assert_int_equal(job_row_of(w, "a").missed_count, rows[i].missed);
        if (rows[i].started != NULL) {
            assert_string_equal(run_at(w, "a", 0).id, rows[i].started);
        }
        if (rows[i].missed > 0) {
            assert_string_equal(run_at(w, "a", started).id, "20260601120100sched");
            assert_int_equal(run_at(w, "a", started).missed_count, rows[i].missed);
            assert_has(run_at(w, "a", started).reason, rows[i].why);
        }
        assert_int_equal(delete_job(w, "a", true), 0);
    }
}

static void a_jump_of_the_clock_is_noticed_and_repeats_nothing(void **state)
{
    struct world *w = *state;
    struct job *hourly = job_every_minute("a", JOB_ALLOW);
    mu_text_set(&hourly->schedule.cron, "0 * * * *");
    assert_int_equal(put(w, hourly), 0);
    pass_time(w, 20 * MINUTE);
    w->now.wall_ms = NOON_MS + 180 * MINUTE;
    pass_time(w, 15 * SECOND);
    assert_has(run_at(w, "a", 1).reason, "clock has jumped");
    run_to_end(w, MU_TASK_FINISHED);

    w->now.wall_ms = NOON_MS + 170 * MINUTE;
    fail_over(w, 0);
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    (void)job_row_of(w, "a");
    assert_has(w->text, "clock has passed 2026-06-01T15:00:00Z");
    pass_time(w, 11 * MINUTE - 1);
    assert_int_equal(count_runs(w, "a"), 2);
    pass_time(w, 1);
    assert_string_equal(run_at(w, "a", 0).id, "20260601150100sched");
}

static void a_clock_that_was_far_ahead_stops_no_schedule(void **state)
{
    struct world *w = *state;
    const int64_t ahead_ms = NOON_MS + (int64_t)3 * 24 * 60 * MINUTE;
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    w->now.wall_ms = ahead_ms;
    pass_time(w, 15 * SECOND);
    run_to_end(w, MU_TASK_FINISHED);

    w->now.wall_ms = 60 * MINUTE; /* a clock that was reset starts nothing */
    pass_time(w, 2 * MINUTE);
    assert_int_equal(count_runs(w, "a"), 2);

    /* The missed row of the jump has the usual id of 12:01. */
    w->now.wall_ms = NOON_MS + 20 * SECOND;
    pass_time(w, 20 * SECOND);
    fail_over(w, 0);
    pass_time(w, 30 * SECOND);
    assert_int_equal(count_runs(w, "a"), 3);
    assert_has(run_at(w, "a", 0).id, "20260601120100");
    assert_string_not_equal(run_at(w, "a", 0).id, "20260601120100sched");
    run_to_end(w, MU_TASK_FINISHED);

    w->now.wall_ms = ahead_ms;
    pass_time(w, 15 * SECOND);
    assert_has(run_at(w, "a", 0).reason, "has had its run");
}

static void a_schedule_begins_at_its_change(void **state)
{
    struct world *w = *state;
    struct job *disabled = job_every_minute("a", JOB_ALLOW);
    disabled->schedule.is_enabled = false;
    assert_int_equal(put(w, job_ref(disabled)), 0);
    fail_over(w, 10 * MINUTE);
    assert_int_equal(job_row_of(w, "a").next_ms, 0);
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    assert_int_equal(count_runs(w, "a"), 0);
    w->now.wall_ms += 30 * SECOND; /* the command overtakes the timer */
    assert_int_equal(put(w, disabled), 0);
    assert_int_equal(count_runs(w, "a"), 1);
}

static void the_numbers_of_a_quota_are_stored_apart_from_the_reason(void **state)
{
    struct world *w = *state;
    let_master_answer(w);
    w->has_quota = true;
    fail_over(w, 0);
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    pass_time(w, 30 * SECOND);
    assert_int_equal(offer(w, 0), 0);
    pass_time(w, 40 * SECOND);
    fail_over(w, 0);
    const struct seen_run r = run_at(w, "a", 0);
    assert_int_equal(r.state, JOB_RUN_MISSED);
    assert_has(r.reason, "more than the quota allows.");
    assert_string_equal(r.quota, " (role *: limit 0, 0 in use)");
}

static void a_run_that_cannot_start_in_time_is_missed(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    pass_time(w, 30 * SECOND);
    assert_int_equal(offer(w, 0), 0);
    pass_time(w, 40 * SECOND);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_MISSED);
    assert_has(run_at(w, "a", 0).reason, "cpus");

    pass_time(w, 20 * SECOND);
    w->holds_commits = true;
    (void)offer(w, 1);
    pass_time(w, 40 * SECOND);
    answer_commit(w, 0);
    assert_int_equal(w->tasks.count, 0);
    assert_int_equal(job_row_of(w, "a").missed_count, 2);
}

static void forbid_drops_times_into_one_row_also_behind_an_unreachable_host(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_FORBID)), 0);
    pass_time(w, 30 * SECOND);
    const struct mu_task_info *t = launch(w);
    pass_time(w, MINUTE);
    master_says(w, t, MU_TASK_UNREACHABLE);
    pass_time(w, 3 * MINUTE);
    assert_int_equal(count_runs(w, "a"), 3);
    assert_int_equal(run_at(w, "a", 1).missed_count, 3);
    assert_has(run_at(w, "a", 1).reason, "FORBID. The run waits for a1");
    assert_int_equal(start(w, "a"), 0); /* by hand */
    run_to_end(w, MU_TASK_FINISHED);
    agent_says(w, t, MU_TASK_FINISHED, "");
    pass_time(w, MINUTE);
    assert_int_equal(offer(w, 8), 1);
}

static void forbid_drops_a_run_that_waits_for_a_removed_docker_setting(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("a", JOB_FORBID);
    struct mu_app *task = mu_app_clone(job->task);
    task->container_type = MU_CONTAINER_DOCKER;
    mu_pairs_add(&task->parameters, "log-driver", "journald");
    mu_app_unref(job->task);
    job->task = task;
    job->schedule.starting_deadline_ms = 15 * MINUTE;
    assert_int_equal(put(w, job), 0);
    pass_time(w, 30 * SECOND + MINUTE);
    assert_int_equal(job_row_of(w, "a").missed_count, 1);
    assert_int_equal(put(w, job_every_minute("a", JOB_FORBID)), 0);
    pass_time(w, MINUTE);
    assert_int_equal(offer(w, 8), 1);
    assert_int_not_equal(last_task(w)->container.type, MU_CONTAINER_DOCKER);
    assert_int_equal(job_row_of(w, "a").active_count, 1);
}

static void forbid_hears_of_a_run_that_has_ended_during_the_failover(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_FORBID)), 0);
    pass_time(w, 30 * SECOND);
    const struct mu_task_info *t = launch(w);
    fail_over(w, MINUTE);
    pass_time(w, 3 * SECOND);
    agent_says(w, t, MU_TASK_FINISHED, "");
    pass_time(w, SECOND);
    (void)launch(w);
    fail_over(w, MINUTE);
    pass_time(w, 16 * SECOND); /* without a word of the agent */
    assert_int_equal(job_row_of(w, "a").missed_count, 1);
}

static void replace_waits_for_the_end_of_the_old_run(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_REPLACE)), 0);
    pass_time(w, 30 * SECOND);
    const struct mu_task_info *t = launch(w);
    pass_time(w, MINUTE);
    assert_int_equal(w->sent[MU_MSG_KILL], 1);
    fail_over(w, 0);
    assert_int_equal(offer(w, 8), 0);
    assert_has(run_at(w, "a", 0).waits_for, "20260601120100sched");
    agent_says(w, t, MU_TASK_KILLED, "");
    assert_has(run_at(w, "a", 1).reason, "20260601120200sched has replaced");

    master_says(w, launch(w), MU_TASK_UNREACHABLE);
    pass_time(w, MINUTE + 40 * SECOND);
    assert_int_equal(offer(w, 8), 0);
    assert_int_equal(run_at(w, "a", 1).state, JOB_RUN_MISSED);
    assert_has(run_at(w, "a", 1).reason, "which it replaces");
}

static void a_due_time_beyond_the_limit_of_active_runs_is_missed(void **state)
{
    struct world *w = *state;
    w->cfg.active_max = 1;
    fail_over(w, 0);
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    assert_int_equal(start(w, "a"), 0);
    pass_time(w, MINUTE);
    assert_has(run_at(w, "a", 1).reason, "the limit");
}

static void a_leader_without_the_zone_says_so_and_tries_again(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_every_minute("a", JOB_ALLOW)), 0);
    w->lacks_zones = true;
    assert_int_equal(put(w, job_every_minute("b", JOB_ALLOW)), MU_E_INVALID);
    assert_string_equal(w->path, "/schedules(0)/timezone");
    fail_over(w, 0);
    pass_time(w, 2 * MINUTE);
    (void)job_row_of(w, "a");
    assert_has(w->text, "no such zone");
    w->lacks_zones = false;
    pass_time(w, MINUTE);
    assert_int_equal(job_row_of(w, "a").missed_count, 2);
    assert_has(run_at(w, "a", 1).reason, "could not read");
    assert_int_equal(offer(w, 8), 1);
}

static void an_update_of_the_zone_moves_the_next_time(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("a", JOB_ALLOW);
    mu_text_set(&job->schedule.cron, "0 13 * * *");
    assert_int_equal(put(w, job), 0);
    w->zone = "Etc/GMT+1"; /* an hour behind */
    pass_time(w, 90 * MINUTE);
    assert_int_equal(count_runs(w, "a"), 0);
    pass_time(w, 30 * MINUTE);
    assert_string_equal(run_at(w, "a", 0).id, "20260601140000sched");
}

static void due_times_do_not_pile_up_behind_a_store_that_fails(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("a", JOB_ALLOW);
    job->schedule.starting_deadline_ms = 15 * MINUTE;
    assert_int_equal(put(w, job), 0);
    w->holds_commits = true;
    pass_time(w, 60 * MINUTE);
    assert_int_equal(count_runs(w, "a"), 1);
    (void)job_row_of(w, "a");
    assert_has(w->text, "registry");
    answer_commit(w, 0);
    assert_string_equal(run_at(w, "a", 0).id, "20260601130000sched");
    assert_int_equal(run_at(w, "a", 1).missed_count, 58);
    assert_has(run_at(w, "a", 1).reason, "registry");
    assert_int_equal(job_row_of(w, "a").missed_count, 59);
}

static void very_many_jobs_keep_shorter_histories(void **state)
{
    struct world *w = *state;
    w->cfg.history_max = 8;
    w->is_large = true;
    fail_over(w, 0);
    for (int i = 0; i < 2000; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "j%d", i);
        assert_int_equal(put(w, job_named(id)), 0);
    }
    for (int i = 0; i < 10; i++) {
        assert_int_equal(start(w, "j0"), 0);
        run_to_end(w, MU_TASK_FINISHED);
    }
    assert_int_equal(count_runs(w, "j0"), 4);
}

static void run_by_hand(struct world *w, const char *id, uint32_t end)
{
    assert_int_equal(start(w, id), 0);
    run_to_end(w, end);
    w->now.wall_ms -= MINUTE;
    fail_over(w, 0);
}

static void a_child_starts_when_the_latest_run_of_each_parent_has_succeeded(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(put(w, job_named("b")), 0);
    run_by_hand(w, "b", MU_TASK_FINISHED); /* before the child exists */
    assert_int_equal(put(w, job_after("child", "a", "b")), 0);
    run_by_hand(w, "a", MU_TASK_FINISHED);
    run_by_hand(w, "a", MU_TASK_FAILED);
    run_by_hand(w, "b", MU_TASK_FINISHED);
    assert_int_equal(job_row_of(w, "child").active_count, 0);
    assert_has(w->text, "success of a.");
    run_by_hand(w, "a", MU_TASK_FINISHED);
    assert_int_equal(run_at(w, "child", 0).cause, JOB_BY_DEPENDENCIES);
    run_to_end(w, MU_TASK_FAILED);
    run_by_hand(w, "a", MU_TASK_FINISHED);
    assert_int_equal(count_runs(w, "child"), 1);
    run_by_hand(w, "b", MU_TASK_FINISHED);
    assert_int_equal(count_runs(w, "child"), 2);
}

static void a_child_with_too_many_runs_starts_later(void **state)
{
    struct world *w = *state;
    w->cfg.active_max = 1;
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(put(w, job_after("child", "a", NULL)), 0);
    run_by_hand(w, "a", MU_TASK_FINISHED);
    const struct mu_task_info *t = launch(w);
    run_by_hand(w, "a", MU_TASK_FINISHED);
    assert_int_equal(count_runs(w, "child"), 1);
    agent_says(w, t, MU_TASK_FINISHED, "");
    assert_int_equal(count_runs(w, "child"), 2);
}

static void wrong_dependencies_are_refused(void **state)
{
    static const char *const rows[][4] = {
        {"x", "nobody", NULL, "no such job"},
        {"x", "a", "a", "twice"},
        {"x", "x", NULL, "itself"},
        {"a", "c", NULL, "'a' would depend on itself"},
    };
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(put(w, job_after("b", "a", NULL)), 0);
    assert_int_equal(put(w, job_after("c", "b", "a")), 0);
    size_t commits = w->commits;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        assert_int_equal(put(w, job_after(rows[i][0], rows[i][1], rows[i][2])),
                         MU_E_INVALID);
        assert_string_equal(w->path, "/dependencies");
        assert_has(w->text, rows[i][3]);
    }
    assert_int_equal(delete_job(w, "b", true), MU_E_CONFLICT);
    assert_int_equal(w->commits, commits);

    /* One command may name a parent behind its child, and delete the old parents. */
    const struct job *jobs[] = {job_after("c", "d", NULL), job_named("d")};
    const char *ids[] = {"a", "b"};
    assert_int_equal(command(w, (struct job_command){.type = JOB_CMD_PUT,
                                                     .jobs = jobs,
                                                     .job_count = 2,
                                                     .ids = ids,
                                                     .id_count = 2}),
                     0);
    job_unref(jobs[0]);
    job_unref(jobs[1]);
    run_by_hand(w, "d", MU_TASK_FINISHED);
    assert_int_equal(count_runs(w, "c"), 1);
}

static void a_restored_backup_starts_nothing_that_may_have_run(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("a", JOB_ALLOW);
    const struct mu_task_info newer = {.id = {"unknown"}};
    job->restart.is_on_failure = true;
    assert_int_equal(put(w, job), 0);
    assert_int_equal(start(w, "a"), 0);
    assert_int_equal(offer(w, 1), 1);
    assert_int_equal(start(w, "a"), 0);
    w->is_restored = true;
    fail_over(w, 2 * MINUTE);
    master_says(w, last_task(w), MU_TASK_GONE);
    master_says(w, &newer, MU_TASK_RUNNING);
    struct job_row row = job_row_of(w, "a");
    assert_int_equal(row.active_count + w->sent[MU_MSG_KILL], 0);
    assert_int_equal(row.failure_count, 2);
    assert_int_equal(row.missed_count, 2);
    pass_time(w, 30 * SECOND);
    assert_int_equal(offer(w, 8), 1);
}

static void the_next_leader_knows_of_a_restore_too(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("a", JOB_ALLOW);
    const struct mu_task_info newer = {.id = {"unknown"}};
    job->schedule.is_enabled = false;
    job->restart.is_on_failure = true;
    assert_int_equal(put(w, job), 0);
    assert_int_equal(start(w, "a"), 0);
    assert_int_equal(offer(w, 1), 1);
    w->is_restored = true;
    fail_over(w, MINUTE);
    w->is_restored = false;
    fail_over(w, MINUTE);
    master_says(w, &newer, MU_TASK_RUNNING);
    master_says(w, last_task(w), MU_TASK_GONE);
    assert_int_equal(job_row_of(w, "a").active_count + w->sent[MU_MSG_KILL], 0);
    fail_over(w, MINUTE);
    master_says(w, last_task(w), MU_TASK_RUNNING); /* its run has ended */
    assert_int_equal(w->sent[MU_MSG_KILL], 1);
    fail_over(w, MINUTE * 60 * 24 * 7);
    master_says(w, &newer, MU_TASK_RUNNING);
    assert_int_equal(w->sent[MU_MSG_KILL], 2);
}

#define NEW_TASK "shop_a.20260601115900sched.2c4b4a5e-6f1d-8b0c-cd3c-0d6f5a3b7e11"
#define OLD_TASK "shop_a.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11" /* of version 0.2.0 */

static void restore_with_forbid(struct world *w)
{
    struct job *job = job_every_minute("shop.a", JOB_FORBID);
    job->restart.is_on_failure = true;
    job->time_limit_ms = SECOND;
    assert_int_equal(put(w, job), 0);
    w->is_restored = true;
    fail_over(w, 0);
    w->is_restored = false;
}

static void a_task_that_is_newer_than_the_backup_is_an_active_run(void **state)
{
    static const struct mu_task_info tasks[] = {{.id = {NEW_TASK}, .agent_id = {"a1"}},
                                                {.id = {OLD_TASK}, .agent_id = {"a1"}}};
    struct world *w = *state;
    for (size_t i = 0; i < MU_COUNT_OF(tasks); i++) {
        restore_with_forbid(w);
        master_says(w, &tasks[i], MU_TASK_RUNNING);
        assert_int_equal(strstr(tasks[i].id.s, run_at(w, "shop.a", 0).id) != NULL,
                         i == 0);
        fail_over(w, 0);
        master_says(w, &tasks[i], MU_TASK_UNREACHABLE);
        pass_time(w, 2 * MINUTE);
        assert_int_equal(offer(w, 8), 0);
        assert_has(run_at(w, "shop.a", 1).reason, "'muster job stop --force'");
        agent_says(w, &tasks[i], MU_TASK_FAILED, "");
        assert_int_equal(w->sent[MU_MSG_KILL], i);
        master_says(w, &tasks[i], MU_TASK_RUNNING); /* a late answer */
        assert_int_equal(job_row_of(w, "shop.a").active_count, 0);
    }
}

static void a_run_of_the_backup_waits_for_an_agent_that_the_master_lacks(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("shop.a")), 0);
    assert_int_equal(start(w, "shop.a"), 0);
    const struct mu_task_info *t = launch(w);
    restore_with_forbid(w);
    master_says(w, t, MU_TASK_UNKNOWN);
    pass_time(w, MINUTE);
    assert_int_equal(offer(w, 8), 0);
}

static void after_a_restore_forbid_waits_for_all_agents(void **state)
{
    const struct mu_task_info newer = {.id = {NEW_TASK}, .agent_id = {"a2"}};
    struct world *w = *state;
    let_master_answer(w);
    for (int has_task = 0; has_task < 2; has_task++) {
        w->a2 = A2_RECOVERED;
        restore_with_forbid(w);
        pass_time(w, 30 * SECOND);
        assert_int_equal(offer(w, 8), 0);
        w->a2 = A2_UNREACHABLE;
        fail_over(w, 0);
        pass_time(w, 20 * SECOND);
        assert_int_equal(offer(w, 8), 0);
        assert_has(run_at(w, "shop.a", 0).waits_for, "waits for a2");
        assert_has(run_at(w, "shop.a", 0).waits_for, "'muster node remove'");
        w->a2 = A2_NONE; /* it is back, or was removed */
        if (has_task) {
            master_says(w, &newer, MU_TASK_RUNNING);
        }
        pass_time(w, 10 * SECOND);
        assert_int_equal(offer(w, 8), !has_task);
        assert_int_equal(job_row_of(w, "shop.a").missed_count, has_task);
        agent_says(w, has_task ? &newer : last_task(w), MU_TASK_FINISHED, "");
    }
}

static void a_job_that_is_defined_again_adopts_the_task_of_the_lost_store(void **state)
{
    const struct mu_task_info lost = {.id = {OLD_TASK}, .agent_id = {"a1"}};
    struct world *w = *state;
    let_master_answer(w);
    w->a2 = A2_UNREACHABLE;
    fail_over(w, 25 * SECOND);
    assert_int_equal(put(w, job_every_minute("other", JOB_FORBID)), 0);
    send_status(
        w, &lost,
        (struct mu_task_status){.state = MU_TASK_RUNNING, .framework_id = {"former"}});
    assert_int_equal(put(w, job_every_minute("shop.a", JOB_FORBID)), 0);
    pass_time(w, 10 * SECOND);
    assert_int_equal(offer(w, 8), 0); /* other agents may still come */
    pass_time(w, 10 * SECOND);
    assert_int_equal(offer(w, 8), 1);
    assert_has(last_task(w)->id.s, "other");
    assert_int_equal(w->sent[MU_MSG_KILL], 0);
}

static void a_damaged_record_does_not_cost_a_job_its_other_records(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(start(w, "a"), 0);
    run_to_end(w, MU_TASK_FINISHED);
    w->damaged = "states/a";
    fail_over(w, MINUTE);
    w->damaged = NULL;
    fail_over(w, MINUTE);
    assert_int_equal(count_runs(w, "a"), 1);
}

static void many_children_start_in_several_steps(void **state)
{
    enum { CHILDREN = 600 };
    struct world *w = *state;
    struct mu_error err;
    w->is_large = true;
    assert_int_equal(put(w, job_named("parent")), 0);
    for (int i = 0; i < CHILDREN; i++) {
        mu_auto_free char *id = mu_xasprintf("c%03d", i);
        assert_int_equal(put(w, job_after(id, "parent", NULL)), 0);
    }
    assert_int_equal(start(w, "parent"), 0);
    const struct mu_task_info *t = launch(w);
    struct mu_msg msg = {.type = MU_MSG_UPDATE};
    mu_msg_add_status(&msg, &(struct mu_task_status){.task_id = t->id,
                                                     .agent_id = t->agent_id,
                                                     .state = MU_TASK_FINISHED,
                                                     .source = MU_SOURCE_EXECUTOR});
    step_once(w, (struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = &msg});
    mu_msg_release(&msg);
    assert_int_equal(count_runs(w, "c249"), 1);
    assert_int_equal(count_runs(w, "c250"), 0);
    assert_int_equal(jobs_machine_check(w->m, &err), 0);
    assert_true(jobs_machine_deadline_ms(w->m) <= w->now.mono_ms);
    pass_time(w, 1);
    assert_int_equal(count_runs(w, "c599"), 1);
}

static void put_many_for_each_minute(struct world *w, size_t count)
{
    const struct job **jobs = mu_xcalloc(count, sizeof(const struct job *));
    for (size_t i = 0; i < count; i++) {
        mu_auto_free char *id = mu_xasprintf("j%zu", i);
        jobs[i] = job_every_minute(id, JOB_FORBID);
    }
    w->is_large = true;
    assert_int_equal(command(w, (struct job_command){.type = JOB_CMD_PUT,
                                                     .jobs = jobs,
                                                     .job_count = count}),
                     0);
    for (size_t i = 0; i < count; i++) {
        job_unref(jobs[i]);
    }
    free(jobs);
}

static void many_due_jobs_leave_runs_for_later_offers(void **state)
{
    enum { JOBS = 850, AGENTS = 64 };
    struct world *w = *state;
    struct mu_msg msg = {.type = MU_MSG_OFFERS};
    put_many_for_each_minute(w, JOBS);
    pass_time(w, 30 * SECOND);
    for (int i = 0; i < AGENTS; i++) {
        struct mu_offer o = {.abilities = MU_ABILITIES};
        (void)snprintf(o.id.s, sizeof(o.id.s), "large%d", i);
        (void)snprintf(o.agent_id.s, sizeof(o.agent_id.s), "a%d", i);
        assert_int_equal(
            mu_resources_parse("cpus:100;mem:100000", "*", &o.resources, NULL), 0);
        mu_msg_add_offer(&msg, &o);
        mu_resources_release(&o.resources);
    }
    step(w, (struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = &msg});
    mu_msg_release(&msg);
    assert_int_equal(w->tasks.count, AGENTS * 12);
    assert_int_equal(w->last[MU_MSG_ACCEPT].task_count, 12);
    assert_int_equal(w->last[MU_MSG_ACCEPT].refuse_ms, 0);
    assert_int_equal(offer(w, 100), JOBS - AGENTS * 12);
}

static void many_due_jobs_share_commits_of_a_bounded_size(void **state)
{
    enum { JOBS = 4000 };
    struct world *w = *state;
    struct mu_error err;
    put_many_for_each_minute(w, JOBS);
    w->commits = w->largest_commit = 0;
    w->holds_commits = true;
    pass_time(w, 30 * SECOND);
    for (int i = 0; i < JOBS / 20; i++) {
        (void)offer(w, 20);
    }
    w->holds_commits = false;
    answer_commit(w, 0);
    assert_int_equal(w->tasks.count, JOBS);
    assert_in_range(w->commits, 2, 15);
    assert_in_range(w->largest_commit, 1, 2100);
    assert_int_equal(w->sent[MU_MSG_REVIVE], 1);
    assert_int_equal(jobs_machine_check(w->m, &err), 0);
}

int run_schedule_tests(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_run_is_created_at_its_due_time),
        WORLD_TEST(a_failover_at_any_commit_runs_a_due_time_once),
        WORLD_TEST(only_scheduled_runs_get_the_last_good_definition),
        WORLD_TEST(a_schedule_without_a_good_release_misses_its_times),
        WORLD_TEST(a_due_time_waits_for_the_releases_but_is_not_lost),
        WORLD_TEST(after_an_outage_the_newest_time_runs_if_it_is_in_time),
        WORLD_TEST(a_clock_that_was_far_ahead_stops_no_schedule),
        WORLD_TEST(a_jump_of_the_clock_is_noticed_and_repeats_nothing),
        WORLD_TEST(a_schedule_begins_at_its_change),
        WORLD_TEST(the_numbers_of_a_quota_are_stored_apart_from_the_reason),
        WORLD_TEST(a_run_that_cannot_start_in_time_is_missed),
        WORLD_TEST(forbid_drops_times_into_one_row_also_behind_an_unreachable_host),
        WORLD_TEST(forbid_drops_a_run_that_waits_for_a_removed_docker_setting),
        WORLD_TEST(forbid_hears_of_a_run_that_has_ended_during_the_failover),
        WORLD_TEST(replace_waits_for_the_end_of_the_old_run),
        WORLD_TEST(a_due_time_beyond_the_limit_of_active_runs_is_missed),
        WORLD_TEST(a_leader_without_the_zone_says_so_and_tries_again),
        WORLD_TEST(an_update_of_the_zone_moves_the_next_time),
        WORLD_TEST(due_times_do_not_pile_up_behind_a_store_that_fails),
        WORLD_TEST(very_many_jobs_keep_shorter_histories),
        WORLD_TEST(a_child_starts_when_the_latest_run_of_each_parent_has_succeeded),
        WORLD_TEST(a_child_with_too_many_runs_starts_later),
        WORLD_TEST(wrong_dependencies_are_refused),
        WORLD_TEST(a_restored_backup_starts_nothing_that_may_have_run),
        WORLD_TEST(the_next_leader_knows_of_a_restore_too),
        WORLD_TEST(a_task_that_is_newer_than_the_backup_is_an_active_run),
        WORLD_TEST(a_run_of_the_backup_waits_for_an_agent_that_the_master_lacks),
        WORLD_TEST(after_a_restore_forbid_waits_for_all_agents),
        WORLD_TEST(a_job_that_is_defined_again_adopts_the_task_of_the_lost_store),
        WORLD_TEST(a_damaged_record_does_not_cost_a_job_its_other_records),
        WORLD_TEST(many_children_start_in_several_steps),
        WORLD_TEST(many_due_jobs_leave_runs_for_later_offers),
        WORLD_TEST(many_due_jobs_share_commits_of_a_bounded_size),
    };
    return cmocka_run_group_tests_name("schedules", tests, NULL, NULL);
}
