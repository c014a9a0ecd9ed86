/* Commands, attempts, lost hosts, offers, and a store that fails. */
#include "world.h"

#include <errno.h>

#include "apps/app_of_task.h"
#include "launch/network.h"

static void start_new(struct world *w, struct job *job)
{
    mu_auto_free char *id = mu_xstrdup(job->id);
    assert_int_equal(put(w, job), 0);
    assert_int_equal(start(w, id), 0);
}

static struct job *job_with_retries(uint32_t retries)
{
    struct job *job = job_named("a");
    job->restart.is_on_failure = true;
    job->restart.has_retries = true;
    job->restart.retries = retries;
    return job;
}

static int start_once(struct world *w, const char *id, const char *run_id)
{
    const struct job *jobs[] = {job_named(id)};
    int status = command(w, (struct job_command){.type = JOB_CMD_START,
                                                 .job_id = id,
                                                 .jobs = jobs,
                                                 .job_count = 1,
                                                 .run_id = run_id});
    job_unref(jobs[0]);
    return status;
}

static struct job *private_job(const char *id)
{
    struct job *job = job_named(id);
    struct mu_app *task = mu_app_clone(job->task);
    task->is_private = true;
    task->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&task->network_names, MU_PRIVATE_NETWORK);
    mu_app_unref(job->task);
    job->task = task;
    return job;
}

static bool network_obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    (void)agent_id;
    return instance != NULL && mu_buf_puts(text, instance) == 0;
}

static void a_private_run_waits_for_a_host_with_the_network(void **state)
{
    static const struct mu_network_host_calls calls = {.obstacle = network_obstacle};
    static char why[] = "h1 lacks nft.";
    static struct launch_network network = {.hosts = &calls, .instance = why};
    struct world *w = *state;
    w->cfg.lookups.network = &network;
    fail_over(w, 0);
    start_new(w, private_job("shop.a"));
    assert_int_equal(offer(w, 1), 0);
    assert_has(run_at(w, "shop.a", 0).waits_for, "can take it: h1 lacks nft.");
    size_t revives = w->sent[MU_MSG_REVIVE];
    network.instance = NULL;
    step(w, (struct jobs_event){.type = JOBS_EV_NETWORK_CHANGED});
    assert_int_equal(w->sent[MU_MSG_REVIVE], revives + 1);
    assert_string_equal(mu_pairs_get(&launch(w)->labels, MU_LABEL_MEMBER),
                        "/shop/a open");
    /* A job that was stored without the network keeps its ordinary one. */
    network.why_off = "it is off";
    assert_int_equal(put(w, private_job("b")), 0);
    network.why_off = NULL;
    start_new(w, private_job("b"));
    assert_null(mu_pairs_get(&launch(w)->labels, MU_LABEL_MEMBER));
}

static void without_jobs_it_costs_nothing(void **state)
{
    struct world *w = *state;
    assert_int_equal(start(w, "a"), MU_E_NOT_FOUND);
    assert_int_equal(w->sent[MU_MSG_SUBSCRIBE] + w->commits, 0);
    assert_int_equal(jobs_machine_deadline_ms(w->m), MU_NEVER_MS);
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(w->sent[MU_MSG_SUBSCRIBE], 1);
    assert_int_equal(w->sent[MU_MSG_REVIVE], 0);
    assert_int_equal(delete_job(w, "a", false), 0);
    pass_time(w, 60 * MINUTE);
    assert_int_equal(jobs_machine_deadline_ms(w->m), MU_NEVER_MS);
    assert_int_equal(w->store.count, 1); /* the framework */
}

static void nothing_leaves_before_it_is_stored(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    w->holds_commits = true;
    assert_int_equal(start(w, "a"), NO_REPLY);
    assert_int_equal(offer(w, 1), 0);
    answer_commit(w, 0);
    assert_int_equal(w->status, 0);
    assert_int_equal(w->tasks.count, 0);
    answer_commit(w, 0);
    assert_int_equal(stop(w, "a", run_at(w, "a", 0).id, false), NO_REPLY);
    assert_int_equal(w->sent[MU_MSG_KILL], 0);
    answer_commit(w, 0);
    assert_int_equal(w->sent[MU_MSG_KILL], 1);
    agent_says(w, last_task(w), MU_TASK_KILLED, "");
    agent_says(w, last_task(w), MU_TASK_KILLED, ""); /* the run has no such task now */
    assert_int_equal(w->sent[MU_MSG_ACKNOWLEDGE], 0);
    answer_commit(w, 0);
    assert_int_equal(w->sent[MU_MSG_ACKNOWLEDGE], 2);
    assert_has(run_at(w, "a", 0).reason, "A user has stopped");
}

static void a_task_knows_its_run(void **state)
{
    struct world *w = *state;
    struct job *job = job_every_minute("shop.backup", JOB_ALLOW);
    job->time_limit_ms = 9 * SECOND;
    mu_pairs_add(&((struct mu_app *)(uintptr_t)job->task)->labels, PLUG_LABEL_LIKE,
                 "/bank");
    assert_int_equal(put(w, job), 0);
    pass_time(w, 30 * SECOND);
    const struct mu_task_info *t = launch(w);
    const struct mu_pairs *env = &t->command.env;
    assert_true(plug_is_task_of_run(t->id.s));
    assert_string_equal(mu_pairs_get(env, "METRONOME_JOB_ID"), "shop.backup");
    assert_string_equal(mu_pairs_get(env, "METRONOME_JOB_RUN_ID"), "20260601120100sched");
    assert_string_equal(mu_pairs_get(env, "MUSTER_JOB_DUE_AT"),
                        "2026-06-01T12:01:00.000Z");
    assert_string_equal(mu_pairs_get(env, "MUSTER_JOB_ATTEMPT"), "1");
    assert_null(plug_like_of_task(t));
    assert_int_equal(t->max_completion_ms, 9 * SECOND);
}

static void a_task_has_the_id_of_its_run(void **state)
{
    struct world *w = *state;
    struct plug_app_id job;
    start_new(w, job_named("shop.backup"));
    const char *id = launch(w)->id.s;
    assert_has(id, w->run_id);
    assert_true(plug_job_of_task(id, &job));
    assert_string_equal(job.s, "shop.backup");
    assert_true(plug_app_of_task(id, &job));
    assert_string_equal(job.s, "/shop/backup");
}

static void the_end_of_a_task_gives_status_and_reason(void **state)
{
    static const struct {
        struct mu_task_status status;
        int exit_status;
        const char *reason;
    } rows[] = {
        {{.state = MU_TASK_FINISHED}, 0, ""},
        {{.state = MU_TASK_FAILED, .message = "exited with status 3"},
         3,
         "on a1: exited with status 3."},
        {{.state = MU_TASK_FAILED,
          .end = MU_END_KNOWN,
          .wait_status = 4 << 8,
          .message = "a child exited with status 1"},
         4,
         "child"},
        {{.state = MU_TASK_FAILED,
          .end = MU_END_KNOWN,
          .wait_status = 6,
          .message = "all over"},
         134,
         "all over"},
        {{.state = MU_TASK_FAILED, .message = "terminated by SIGSEGV (11)"},
         139,
         "SIGSEGV"},
        {{.state = MU_TASK_FAILED, .message = "ended by signal 6"}, 134, "signal 6"},
        {{.state = MU_TASK_FAILED,
          .message = "Container exited with status 143 (signal 15)"},
         143,
         "143"},
        {{.state = MU_TASK_FAILED,
          .reason = "REASON_CONTAINER_LIMITATION_MEMORY",
          .message = "Memory limit exceeded"},
         137,
         "Memory"},
        {{.state = MU_TASK_FAILED,
          .reason = "REASON_CONTAINER_LAUNCH_FAILED",
          .message = "'tar' exited with status 2"},
         -1,
         "tar"},
        {{.state = MU_TASK_FAILED, .reason = "REASON_MAX_COMPLETION_TIME_REACHED"},
         -1,
         "time limit"},
        {{.state = MU_TASK_KILLED, .reason = "REASON_AGENT_DRAINING"}, -1, "drained"},
        {{.state = MU_TASK_GONE, .reason = "REASON_RECONCILIATION"}, -1, "TASK_GONE"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        start_new(w, job_named("a"));
        send_status(w, launch(w), rows[i].status);
        fail_over(w, 0);
        struct seen_run r = run_at(w, "a", 0);
        assert_int_equal(r.state, i == 0 ? JOB_RUN_SUCCESS : JOB_RUN_FAILED);
        assert_int_equal(r.exit_status, rows[i].exit_status);
        assert_has(r.reason, rows[i].reason);
    }
}

static void a_run_waits_for_an_agent_that_the_master_does_not_know(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    const struct mu_task_info *task = launch(w);
    send_status(w, task, (struct mu_task_status){.state = MU_TASK_UNKNOWN});
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_ACTIVE);
    send_status(w, task, (struct mu_task_status){.state = MU_TASK_FINISHED});
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_SUCCESS);
}

static void retries_have_a_growing_delay_and_an_end(void **state)
{
    static const uint64_t delays[] = {1000, 2000, 4000, 5000, 5000, 5000};
    struct world *w = *state;
    start_new(w, job_with_retries(MU_COUNT_OF(delays)));
    for (size_t i = 0; i < MU_COUNT_OF(delays); i++) {
        run_to_end(w, MU_TASK_FAILED);
        if (i % 2 == 0) {
            fail_over(w, 0);
        } else {
            w->now.wall_ms += (i == 1 ? 100 : -100) * MINUTE;
        }
        pass_time(w, delays[i] - 1);
        assert_int_equal(offer(w, 1), 0);
        assert_has(run_at(w, "a", 0).waits_for, "for attempt");
        pass_time(w, 1);
    }
    run_to_end(w, MU_TASK_FAILED);
    assert_has(run_at(w, "a", 0).reason, "7 attempts have failed");
    assert_int_equal(job_row_of(w, "a").failure_count, 1);
}

static void the_active_deadline_ends_retries_and_kills_nothing(void **state)
{
    struct world *w = *state;
    for (int waits_for_offer = 0; waits_for_offer < 2; waits_for_offer++) {
        struct job *job = job_with_retries(100);
        job->restart.active_deadline_ms = 10 * SECOND;
        start_new(w, job);
        const struct mu_task_info *t = launch(w);
        pass_time(w, waits_for_offer ? 0 : MINUTE);
        agent_says(w, t, MU_TASK_FAILED, "");
        pass_time(w, waits_for_offer ? 10 * SECOND : 0);
        assert_has(run_at(w, "a", 0).reason, "activeDeadlineSeconds");
    }
    assert_int_equal(w->sent[MU_MSG_KILL], 0);
}

static void a_launch_that_has_not_arrived_is_repeated_and_is_no_retry(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    assert_int_equal(offer(w, 1), 1);
    size_t questions = w->sent[MU_MSG_RECONCILE];
    fail_over(w, SECOND);
    assert_int_equal(w->sent[MU_MSG_RECONCILE], questions + 2); /* this task, and all */
    assert_int_equal(offer(w, 1), 0);
    master_says(w, last_task(w), MU_TASK_GONE);
    run_to_end(w, MU_TASK_FINISHED);
    assert_int_equal(run_at(w, "a", 0).attempts, 1);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_SUCCESS);
}

static void an_agent_that_keeps_refusing_fails_the_run(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    while (offer(w, 1) == 1 && w->tasks.count < 20) {
        agent_says(w, last_task(w), MU_TASK_DROPPED, "no such volume");
        assert_int_equal(offer(w, 1), 0);
        pass_time(w, 2 * SECOND);
    }
    assert_int_equal(w->tasks.count, 6);
    assert_has(run_at(w, "a", 0).reason, "no such volume");
}

static void nothing_is_launched_if_offer_or_run_end_during_the_commit(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    w->holds_commits = true;
    (void)offer(w, 1);
    struct mu_offer_id id = {"o1"};
    const struct mu_msg rescind = {
        .type = MU_MSG_RESCIND, .offer_ids = &id, .offer_id_count = 1};
    w->holds_commits = false;
    step(w, (struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = &rescind});
    assert_int_equal(w->sent[MU_MSG_ACCEPT], 0);
    assert_int_equal(run_at(w, "a", 0).attempts, 0);

    w->holds_commits = true;
    (void)offer(w, 1);
    w->holds_commits = false;
    assert_int_equal(stop(w, "a", run_at(w, "a", 0).id, false), 0);
    assert_int_equal(w->sent[MU_MSG_ACCEPT], 1); /* which gives the offer back */
    assert_int_equal(w->tasks.count + w->sent[MU_MSG_KILL], 0);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_FAILED);
}

static void a_run_on_an_unreachable_host_stays_active(void **state)
{
    struct world *w = *state;
    start_new(w, job_with_retries(3));
    const struct mu_task_info *t = launch(w);
    master_says(w, t, MU_TASK_UNREACHABLE);
    fail_over(w, 100 * MINUTE);
    master_says(w, t, MU_TASK_UNREACHABLE);
    pass_time(w, 100 * MINUTE);
    assert_int_equal(offer(w, 1), 0);
    assert_has(run_at(w, "a", 0).waits_for, "a1, which is unreachable");
    master_says(w, t, MU_TASK_GONE_BY_OPERATOR);
    pass_time(w, SECOND);
    assert_int_equal(offer(w, 1), 1);
}

static void the_time_limit_ends_an_unreachable_run_without_a_retry(void **state)
{
    struct world *w = *state;
    struct job *job = job_with_retries(3);
    job->time_limit_ms = MINUTE;
    start_new(w, job);
    const struct mu_task_info *t = launch(w);
    pass_time(w, 20 * SECOND);
    master_says(w, t, MU_TASK_UNREACHABLE);
    w->now.wall_ms += 100 * MINUTE;
    pass_time(w, 44 * SECOND);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_ACTIVE);
    pass_time(w, 7 * SECOND);
    assert_has(run_at(w, "a", 0).reason, "time limit");
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_FAILED);
}

static void the_time_limit_ends_no_run_whose_task_may_still_run(void **state)
{
    enum { DOWNLOADS, IS_DOCKER, IS_LIKE_AN_APP, CASES };
    struct world *w = *state;
    for (int which = 0; which < CASES; which++) {
        struct job *job = job_named("a");
        struct mu_app *task = (struct mu_app *)(uintptr_t)job->task;
        job->time_limit_ms = MINUTE;
        job->like = mu_xstrdup(which == IS_LIKE_AN_APP ? "/web" : NULL);
        if (which == IS_DOCKER) {
            task->has_container = true;
            task->container_type = MU_CONTAINER_DOCKER;
            mu_text_set(&task->image, "tool");
        }
        start_new(w, job);
        assert_int_equal(offer(w, 1), 1);
        agent_says(w, last_task(w),
                   which == DOWNLOADS ? MU_TASK_STAGING : MU_TASK_RUNNING, "");
        /* Only the first leader knows the container of the app. */
        for (int leader = which == IS_LIKE_AN_APP; leader < 2; leader++) {
            if (leader > 0) {
                fail_over(w, 0);
            }
            master_says(w, last_task(w), MU_TASK_UNREACHABLE);
            pass_time(w, 10 * MINUTE);
            assert_has(run_at(w, "a", 0).waits_for, "'muster job stop --force'");
        }
        agent_says(w, last_task(w), MU_TASK_FAILED, "");
    }
}

static void a_stop_is_repeated_until_the_task_has_ended(void **state)
{
    struct world *w = *state;
    start_new(w, job_with_retries(3));
    const struct mu_task_info *t = launch(w);
    assert_int_equal(stop(w, "a", run_at(w, "a", 0).id, false), 0);
    pass_time(w, 10 * SECOND);
    assert_int_equal(w->sent[MU_MSG_KILL], 2);
    fail_over(w, 0);
    assert_int_equal(w->sent[MU_MSG_KILL], 3);
    agent_says(w, t, MU_TASK_KILLED, "");
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_FAILED);
    assert_int_equal(stop(w, "a", run_at(w, "a", 0).id, false), 0);
    assert_int_equal(stop(w, "a", "nothing", false), MU_E_NOT_FOUND);
}

static void a_run_that_succeeds_was_not_stopped(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    for (int is_too_late = 0; is_too_late < 2; is_too_late++) {
        assert_int_equal(start(w, "a"), 0);
        const struct mu_task_info *t = launch(w);
        assert_int_equal(stop(w, "a", run_at(w, "a", 0).id, false), 0);
        agent_says(w, t, is_too_late ? MU_TASK_FINISHED : MU_TASK_KILLED, "");
        fail_over(w, 0);
        assert_int_equal(run_at(w, "a", 0).is_stopped_by_user, !is_too_late);
    }
}

static void the_task_of_a_forced_stop_or_deletion_is_killed_when_it_returns(void **state)
{
    struct world *w = *state;
    for (int deletes = 0; deletes < 2; deletes++) {
        start_new(w, job_named("a"));
        const struct mu_task_info *t = launch(w);
        master_says(w, t, MU_TASK_UNREACHABLE);
        assert_int_equal(delete_job(w, "a", false), MU_E_CONFLICT);
        assert_int_equal(deletes ? delete_job(w, "a", true)
                                 : stop(w, "a", run_at(w, "a", 0).id, true),
                         0);
        fail_over(w, 0);
        size_t kills = w->sent[MU_MSG_KILL];
        master_says(w, t, MU_TASK_RUNNING);
        assert_int_equal(w->sent[MU_MSG_KILL], kills + 1);
    }
    assert_int_equal(w->store.count, 1);
}

static void a_removed_framework_ends_its_runs_and_is_made_anew(void **state)
{
    struct world *w = *state;
    char text[] = "Framework has been removed";
    const struct mu_msg error = {.type = MU_MSG_ERROR, .text = text};
    start_new(w, job_with_retries(3));
    (void)launch(w);
    step(w, (struct jobs_event){.type = JOBS_EV_CONNECTED});
    step(w, (struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = &error});
    assert_has(run_at(w, "a", 0).reason, "removed");
    step(w, (struct jobs_event){.type = JOBS_EV_CONNECTED});
    assert_string_equal(w->last[MU_MSG_SUBSCRIBE].framework->id.s, "");
}

static void a_waiting_run_says_why_and_offers_are_wanted_only_then(void **state)
{
    struct world *w = *state;
    w->waits_for = "The run waits for the app /db.";
    start_new(w, job_named("a"));
    assert_string_equal(run_at(w, "a", 0).waits_for, w->waits_for);
    assert_int_equal(w->sent[MU_MSG_REVIVE], 0);
    w->waits_for = NULL;
    pass_time(w, SECOND);
    assert_int_equal(w->sent[MU_MSG_REVIVE], 1);
    assert_int_equal(offer(w, 0), 0);
    assert_has(run_at(w, "a", 0).waits_for, "cpus");
    assert_int_equal(w->sent[MU_MSG_DECLINE], 1);
    assert_int_equal(w->sent[MU_MSG_SUPPRESS], 0);
    assert_int_equal(offer(w, 1), 1);
    assert_int_equal(w->sent[MU_MSG_SUPPRESS], 1);
}

static void a_run_takes_only_offers_of_its_role_and_of_its_volumes_host(void **state)
{
    struct world *w = *state;
    char role[] = "shop";
    struct mu_offer right = {.agent_id = {"a2"}, .abilities = MU_ABILITIES, .role = role};
    struct mu_offer wrong[] = {right, right, right};
    wrong[0].role = NULL;
    wrong[1].agent_id.s[1] = '1';
    wrong[2].unavailable.is_set = true;
    assert_int_equal(put(w, job_named("a")), 0);
    w->role = role;
    w->home = "a2";
    assert_int_equal(start(w, "a"), 0);
    assert_string_equal(w->last[MU_MSG_UPDATE_FRAMEWORK].framework->roles.v[1], role);
    for (size_t i = 0; i < MU_COUNT_OF(wrong); i++) {
        assert_int_equal(offer_as(w, 1, wrong[i]), 0);
    }
    assert_has(run_at(w, "a", 0).waits_for, "is in maintenance");
    assert_int_equal(offer_as(w, 1, right), 1);
    assert_string_equal(mu_pairs_get(&last_task(w)->borrowed_volumes, "data"),
                        "volume-1");
}

static void a_waiting_run_notices_that_its_secret_is_stored_now(void **state)
{
    struct world *w = *state;
    struct job *job = job_named("a");
    struct mu_app *task = (struct mu_app *)(uintptr_t)job->task;
    const struct mu_offer without_folder = {.agent_id = {"a1"},
                                            .abilities = MU_GETS_SECRETS};
    mu_pairs_add(&task->secrets, "p", "password");
    mu_pairs_add(&task->secret_env, "PASSWORD", "p");
    start_new(w, job);
    assert_int_equal(offer_as(w, 1, without_folder), 0);
    w->secret_version = "1";
    pass_time(w, 5 * SECOND);
    assert_int_equal(offer_as(w, 1, without_folder), 1);
}

static void release_secrets_and_version_of_a_run_survive_a_failover(void **state)
{
    struct world *w = *state;
    struct job *web = job_named("web"), *changed = job_with_retries(1);
    mu_text_set(&((struct mu_app *)(uintptr_t)web->task)->cmd, "migrate");
    assert_int_equal(put(w, job_named("a")), 0);
    w->secret_version = "1";
    assert_int_equal(command(w, (struct job_command){.type = JOB_CMD_START,
                                                     .job_id = "a",
                                                     .release = web->task}),
                     0);
    job_unref(web);
    assert_int_equal(put(w, changed), 0);
    fail_over(w, 0);
    w->secret_version = "2";
    const struct mu_task_info *t = launch(w);
    assert_string_equal(t->command.value, "migrate");
    assert_string_equal(plug_like_of_task(t), "/web");
    w->secret_version = "3";
    fail_over(w, 0);
    const struct mu_app *def = jobs_view_task_definition(w->m, t->id.s, "a1");
    assert_string_equal(mu_pairs_get(&def->secret_versions, "password"), "2");
    assert_null(jobs_view_task_definition(w->m, t->id.s, "a2"));
    agent_says(w, t, MU_TASK_FAILED, "");
    assert_int_equal(run_at(w, "a", 0).state,
                     JOB_RUN_FAILED); /* it began without retries */
    assert_null(jobs_view_task_definition(w->m, t->id.s, "a1"));
    assert_int_equal(w->store.count, 4); /* framework, job, state, run */
}

static void a_run_for_a_plugin_ends_by_its_limit_and_is_not_repeated(void **state)
{
    struct world *w = *state;
    struct job *job = job_named("a");
    const struct job *jobs[] = {job};
    mu_text_set(&job->agent_id, "a1");
    job->time_limit_ms = MINUTE;
    assert_int_equal(command(w, (struct job_command){.type = JOB_CMD_START,
                                                     .jobs = jobs,
                                                     .job_count = 1,
                                                     .release = job->task}),
                     0);
    fail_over(w, 30 * SECOND);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_STARTING);
    assert_int_equal(run_at(w, "a", 0).cause, JOB_BY_HAND);
    pass_time(w, 31 * SECOND);
    assert_int_equal(run_at(w, "a", 0).state, JOB_RUN_FAILED);
    assert_int_equal(start(w, "a"), MU_E_CONFLICT);
    assert_int_equal(put(w, job), MU_E_CONFLICT);
}

static void history_and_active_runs_are_bounded(void **state)
{
    struct world *w = *state;
    w->cfg.history_max = 3;
    w->cfg.active_max = 2;
    fail_over(w, 0);
    for (int i = 0; i < 9; i++) {
        start_new(w, job_named("a"));
        run_to_end(w, i == 0 ? MU_TASK_FINISHED : MU_TASK_FAILED);
        w->now.wall_ms -= MINUTE;
    }
    struct seen_run newest = run_at(w, "a", 0);
    fail_over(w, 0);
    assert_string_equal(run_at(w, "a", 0).id, newest.id);
    assert_int_equal(count_runs(w, "a"), 4);
    assert_int_equal(run_at(w, "a", 3).state, JOB_RUN_SUCCESS);
    assert_int_equal(job_row_of(w, "a").failure_count, 8);
    assert_int_equal(w->store.count, 3 + 4);
    assert_int_equal(start(w, "a"), 0);
    assert_int_equal(start(w, "a"), 0);
    assert_int_equal(start(w, "a"), MU_E_LIMIT);
}

static void a_release_finds_its_run_behind_many_others(void **state)
{
    struct world *w = *state;
    struct job *web = job_named("web");
    const struct job_command cmd = {.type = JOB_CMD_START,
                                    .job_id = "a",
                                    .run_id = "20260601120000abcde",
                                    .release = web->task};
    w->cfg.history_max = 1;
    fail_over(w, 0);
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(command(w, cmd), 0);
    for (int i = 0; i < 3; i++) {
        run_to_end(w, MU_TASK_FINISHED);
        assert_int_equal(i < 2 ? start(w, "a") : command(w, cmd), 0);
    }
    assert_int_equal(job_row_of(w, "a").active_count, 0);
    job_unref(web);
}

static void a_waiting_run_of_a_release_takes_the_fixed_definition(void **state)
{
    struct world *w = *state;
    struct job *web = job_named("web"), *huge = job_named("a");
    struct mu_app *task = mu_app_clone(huge->task);
    task->cpus_milli = 900 * 1000;
    mu_app_unref(huge->task);
    huge->task = task;
    assert_int_equal(put(w, huge), 0);
    assert_int_equal(command(w, (struct job_command){.type = JOB_CMD_START,
                                                     .job_id = "a",
                                                     .run_id = "20260601120000abcde",
                                                     .release = web->task}),
                     0);
    assert_int_equal(start(w, "a"), 0);
    assert_int_equal(offer(w, 8), 0);
    assert_int_equal(put(w, job_named("a")), 0);
    fail_over(w, 0);
    assert_int_equal(offer(w, 8), 1); /* the manual run keeps its definition */
    assert_int_equal(job_row_of(w, "a").active_count, 2);
    job_unref(web);
}

static void jobs_for_one_run_start_once_and_go_away(void **state)
{
    struct world *w = *state;
    w->cfg.once_max = 2;
    w->cfg.once_keep_ms = 10 * MINUTE;
    fail_over(w, 0);
    assert_int_equal(put(w, job_named("stored")), 0);
    assert_int_equal(start_once(w, "stored", NULL), MU_E_EXISTS);
    assert_int_equal(start_once(w, "a", "20260601120100sched"), MU_E_INVALID);
    assert_int_equal(start_once(w, "a", "20260601120100abcde"), 0);
    run_to_end(w, MU_TASK_FINISHED);
    fail_over(w, 0);
    assert_int_equal(start_once(w, "a", "20260601120100abcde"), 0);
    assert_int_equal(count_runs(w, "a"), 1);
    assert_int_equal(start_once(w, "b", NULL), 0);
    assert_int_equal(start_once(w, "c", NULL), 0); /* takes the place of "a" */
    assert_int_equal(start(w, "a"), MU_E_NOT_FOUND);
    assert_int_equal(start_once(w, "d", NULL), MU_E_LIMIT);
    assert_int_equal(stop(w, "b", run_at(w, "b", 0).id, false), 0);
    pass_time(w, 10 * MINUTE);
    assert_int_equal(start(w, "b"), MU_E_NOT_FOUND);
    assert_int_equal(count_runs(w, "c"), 1);
}

static void a_put_checks_versions_and_sizes(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    int64_t first_ms = w->version_ms;
    size_t commits = w->commits;
    assert_int_equal(put(w, job_named("a")), 0);
    assert_int_equal(w->version_ms, first_ms);

    struct job *job = job_with_retries(1);
    const struct job *jobs[] = {job};
    struct mu_pairs expected = {0};
    struct job_command cmd = {
        .type = JOB_CMD_PUT, .jobs = jobs, .job_count = 1, .dry_run = true};
    assert_int_equal(command(w, cmd), 0);
    cmd.dry_run = false;
    cmd.expected = &expected;
    mu_pairs_add(&expected, "a", "0");
    assert_int_equal(command(w, cmd), MU_E_CONFLICT);
    mu_pairs_release(&expected);
    job->description = mu_xcalloc(1000001, 1);
    memset(job->description, 'x', 1000000);
    assert_int_equal(put(w, job), MU_E_INVALID);
    assert_int_equal(w->commits, commits);
    w->now.wall_ms -= MINUTE;
    assert_int_equal(put(w, job_with_retries(1)), 0);
    assert_true(w->version_ms > first_ms);
}

static void a_refused_or_slow_commit_holds_all_back_until_it_succeeds(void **state)
{
    struct world *w = *state;
    assert_int_equal(put(w, job_named("a")), 0);
    for (int is_slow = 0; is_slow < 2; is_slow++) {
        w->holds_commits = true;
        assert_int_equal(start(w, "a"), NO_REPLY);
        if (is_slow) {
            pass_time(w, 10 * SECOND);
        } else {
            answer_commit(w, -ENOSPC);
        }
        assert_int_equal(w->status, MU_E_UNKNOWN_OUTCOME);
        assert_int_equal(start(w, "a"), MU_E_UNAVAILABLE);
        assert_int_equal(offer(w, 1), 0);
        assert_int_equal(w->sent[MU_MSG_DECLINE], is_slow + 1);
        assert_has(run_at(w, "a", 0).waits_for, "registry");
        size_t revives = w->sent[MU_MSG_REVIVE];
        w->holds_commits = false;
        pass_time(w, SECOND);
        assert_int_equal(w->sent[MU_MSG_REVIVE], revives + 1);
        assert_int_equal(offer(w, 1), 1);
    }
    assert_false(w->has_abdicated);
}

static void a_store_that_fails_keeps_no_offer_from_the_apps(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    w->holds_commits = true;
    assert_int_equal(offer(w, 1), 0);
    answer_commit(w, -ENOSPC);
    pass_time(w, 5 * SECOND);
    assert_int_equal(w->sent[MU_MSG_DECLINE], 1);
    w->holds_commits = false;
    pass_time(w, SECOND);
    assert_int_equal(w->sent[MU_MSG_ACCEPT], 0);
    assert_int_equal(offer(w, 1), 1);
    assert_int_equal(run_at(w, "a", 0).attempts, 1);
}

static void a_commit_with_an_unknown_outcome_ends_the_leadership(void **state)
{
    struct world *w = *state;
    w->holds_commits = true;
    assert_int_equal(put(w, job_named("a")), NO_REPLY);
    answer_commit(w, MU_E_UNKNOWN_OUTCOME);
    assert_true(w->has_abdicated);
    assert_int_equal(w->status, MU_E_UNKNOWN_OUTCOME);
    assert_int_equal(start(w, "a"), MU_E_NOT_LEADER);
    assert_int_equal(jobs_machine_deadline_ms(w->m), MU_NEVER_MS);
}

static void a_deletion_that_is_cut_short_leaves_nothing(void **state)
{
    struct world *w = *state;
    start_new(w, job_named("a"));
    free(mu_omap_remove(&w->store, "states/a"));
    fail_over(w, 0);
    assert_int_equal(w->store.count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(without_jobs_it_costs_nothing),
        WORLD_TEST(nothing_leaves_before_it_is_stored),
        WORLD_TEST(a_task_knows_its_run),
        WORLD_TEST(a_task_has_the_id_of_its_run),
        WORLD_TEST(the_end_of_a_task_gives_status_and_reason),
        WORLD_TEST(a_run_waits_for_an_agent_that_the_master_does_not_know),
        WORLD_TEST(retries_have_a_growing_delay_and_an_end),
        WORLD_TEST(the_active_deadline_ends_retries_and_kills_nothing),
        WORLD_TEST(a_launch_that_has_not_arrived_is_repeated_and_is_no_retry),
        WORLD_TEST(an_agent_that_keeps_refusing_fails_the_run),
        WORLD_TEST(nothing_is_launched_if_offer_or_run_end_during_the_commit),
        WORLD_TEST(a_run_on_an_unreachable_host_stays_active),
        WORLD_TEST(the_time_limit_ends_an_unreachable_run_without_a_retry),
        WORLD_TEST(the_time_limit_ends_no_run_whose_task_may_still_run),
        WORLD_TEST(a_stop_is_repeated_until_the_task_has_ended),
        WORLD_TEST(a_run_that_succeeds_was_not_stopped),
        WORLD_TEST(the_task_of_a_forced_stop_or_deletion_is_killed_when_it_returns),
        WORLD_TEST(a_removed_framework_ends_its_runs_and_is_made_anew),
        WORLD_TEST(a_waiting_run_says_why_and_offers_are_wanted_only_then),
        WORLD_TEST(a_run_takes_only_offers_of_its_role_and_of_its_volumes_host),
        WORLD_TEST(a_waiting_run_notices_that_its_secret_is_stored_now),
        WORLD_TEST(release_secrets_and_version_of_a_run_survive_a_failover),
        WORLD_TEST(a_private_run_waits_for_a_host_with_the_network),
        WORLD_TEST(a_run_for_a_plugin_ends_by_its_limit_and_is_not_repeated),
        WORLD_TEST(history_and_active_runs_are_bounded),
        WORLD_TEST(a_release_finds_its_run_behind_many_others),
        WORLD_TEST(a_waiting_run_of_a_release_takes_the_fixed_definition),
        WORLD_TEST(jobs_for_one_run_start_once_and_go_away),
        WORLD_TEST(a_put_checks_versions_and_sizes),
        WORLD_TEST(a_refused_or_slow_commit_holds_all_back_until_it_succeeds),
        WORLD_TEST(a_store_that_fails_keeps_no_offer_from_the_apps),
        WORLD_TEST(a_commit_with_an_unknown_outcome_ends_the_leadership),
        WORLD_TEST(a_deletion_that_is_cut_short_leaves_nothing),
    };
    int failed = cmocka_run_group_tests_name("runs", tests, NULL, NULL);
    return failed + run_schedule_tests();
}
