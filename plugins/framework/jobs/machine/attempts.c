/* See attempts.h.
 *
 * An attempt is repeated without counting only if its task has provably never run. That
 * proof rests on one rule: an update is acknowledged after it is stored, and an agent
 * keeps a task until its end is acknowledged. So if no update is stored and the agent is
 * registered without the task, the launch has not arrived. */
#include "machine/attempts.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/wait.h>

#include <muster/log.h>

#include "apps/app_of_task.h"
#include "machine/effects.h"
#include "machine/queue.h"
#include "machine/records.h"
#include "machine/runs.h"
#include "machine/store.h"
#include "peers/older/words.h"

/* The master reports all changes of a running task. The question is a safety net. */
#define ASK_RUNNING_MS 600000u
/* After this many refusals of agents in a row, the attempt counts as failed. */
#define REFUSALS_MAX 5u
#define REFUSAL_PAUSE_MS 50u
/* Without its agent, the supervisor of a native task kills it this much later. */
#define SUPERVISOR_DELAY_MS 2000u

void jobs_attempt_begin(struct jobs_machine *m,
                        struct jobs_run *r,
                        const struct mu_task_id *task_id,
                        const struct mu_offer *o)
{
    struct jobs_run_record *rec = &r->rec;
    struct jobs_live *l = r->live;
    if (rec->task_count == JOBS_ATTEMPTS_KEPT) {
        jobs_attempt_release(&rec->tasks[0]);
        memmove(rec->tasks, rec->tasks + 1, --rec->task_count * sizeof(*rec->tasks));
    }
    rec->tasks = mu_xrealloc_array(rec->tasks, rec->task_count + 1, sizeof(*rec->tasks));
    rec->tasks[rec->task_count++] = (struct jobs_attempt){
        .task_id = mu_xstrdup(task_id->s),
        .agent_id = mu_xstrdup(o->agent_id.s),
        .host = mu_xstrdup(o->hostname != NULL ? o->hostname : o->agent_id.s),
        .state = MU_TASK_STAGING,
        .launched_ms = m->now.wall_ms,
    };
    rec->attempts++;
    rec->state = JOB_RUN_ACTIVE;
    jobs_queue_leave(m, l);
    jobs_heap_set(&m->timers, &l->timer, MU_NEVER_MS);
    l->phase = JOBS_STORING;
    mu_map_put(&m->tasks, task_id->s, r);
    /* The next leader must know which values of secrets the task may get. */
    if (l->launch.app->secret_versions.count > 0) {
        jobs_store_app(m, r, JOBS_REC_LAUNCH, l->launch.app);
        l->has_launch_record = true;
    }
    jobs_store_run(m, r);
}

/* The run has no task afterwards. The caller stores it. */
static void let_go(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_live *l = r->live;
    (void)mu_map_remove(&m->tasks, jobs_last_attempt(r)->task_id);
    if (l->has_launch_record) {
        jobs_store_drop_of_run(m, r, JOBS_REC_LAUNCH);
    }
    l->has_launch_record = false;
    l->is_confirmed = false;
    l->over_ms = MU_NEVER_MS;
    l->phase = JOBS_NEW;
    r->rec.state = JOB_RUN_STARTING;
}

static void forget_attempt(struct jobs_machine *m, struct jobs_run *r)
{
    let_go(m, r);
    jobs_attempt_release(jobs_last_attempt(r));
    r->rec.task_count--;
    r->rec.attempts--;
}

void jobs_attempt_take_back(struct jobs_machine *m, struct jobs_run *r)
{
    forget_attempt(m, r);
    if (r->rec.reason != NULL) {
        jobs_run_end(m, r, JOB_RUN_FAILED, r->rec.reason);
        return;
    }
    jobs_store_run(m, r);
    jobs_run_wait(m, r);
}

/* ---- messages to the master ---- */

static void send_kill(struct jobs_machine *m, const char *task_id, const char *agent_id)
{
    if (m->link == JOBS_SUBSCRIBED) {
        struct mu_msg *msg = &jobs_store_hold(m, JOBS_FX_SEND)->msg;
        mu_msg_init(msg, MU_MSG_KILL);
        msg->framework_id = m->framework_id;
        /* Both ids come from structs of these types. */
        (void)snprintf(msg->task_id.s, sizeof(msg->task_id.s), "%s", task_id);
        (void)snprintf(msg->agent_id.s, sizeof(msg->agent_id.s), "%s", agent_id);
    }
}

static void send_acknowledgement(struct jobs_machine *m, const struct mu_task_status *s)
{
    if (!MU_ID_EMPTY(s->uuid)) {
        struct mu_msg *msg = &jobs_store_hold(m, JOBS_FX_SEND)->msg;
        mu_msg_init(msg, MU_MSG_ACKNOWLEDGE);
        msg->framework_id = m->framework_id;
        msg->task_id = s->task_id;
        msg->agent_id = s->agent_id;
        msg->uuid = s->uuid;
    }
}

static void ask_about(struct jobs_machine *m, const struct jobs_attempt *a)
{
    struct mu_task_status s = {.state = a->state};
    (void)snprintf(s.task_id.s, sizeof(s.task_id.s), "%s", a->task_id);
    (void)snprintf(s.agent_id.s, sizeof(s.agent_id.s), "%s", a->agent_id);
    mu_msg_add_status(&m->question, &s);
}

void jobs_attempt_kill_stray(struct jobs_machine *m,
                             const char *task_id,
                             const char *agent_id)
{
    send_kill(m, task_id, agent_id);
    m->sweep_pause_ms = m->cfg.repeat_ms;
    m->sweep_at_ms =
        jobs_earlier_of(m->sweep_at_ms, jobs_later(m->now.mono_ms, m->cfg.repeat_ms));
}

/* ---- timers ---- */

static void set_attempt_timer(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_live *l = r->live;
    uint32_t state = jobs_last_attempt(r)->state;
    bool is_calm = l->is_confirmed && state == MU_TASK_RUNNING && r->rec.reason == NULL;
    uint64_t at_ms =
        jobs_later(m->now.mono_ms, is_calm ? ASK_RUNNING_MS : m->cfg.repeat_ms);
    if (state == MU_TASK_UNREACHABLE && l->is_confirmed) {
        at_ms = jobs_earlier_of(at_ms, l->over_ms);
    }
    jobs_heap_set(&m->timers, &l->timer, at_ms);
}

/* Only the supervisor of a native task enforces the limit while the agent is down. The
 * task of an adopted run may have another definition than its job. */
static bool has_certain_limit(const struct jobs_live *l)
{
    const struct mu_app *app = l->launch.app;
    if (app == NULL && l->def->like == NULL && l->release == NULL) {
        app = l->def->task;
    }
    return l->def->time_limit_ms > 0 && !l->run->rec.is_adopted && app != NULL &&
           app->container_type != MU_CONTAINER_DOCKER;
}

/* The agent counts the time limit from the task's start, so the task must have started by
 * now. A new leader counts anew: a wall clock that has jumped must not end a run
 * early. */
static void count_time_limit(struct jobs_machine *m, struct jobs_live *l)
{
    const struct mu_app *task = l->def->task;
    if (has_certain_limit(l)) {
        uint64_t grace_ms =
            task->has_kill_grace ? task->kill_grace_ms : PLUG_LIMIT_GRACE_MS;
        l->over_ms = jobs_later(jobs_later(m->now.mono_ms, l->def->time_limit_ms),
                                jobs_later(grace_ms, SUPERVISOR_DELAY_MS));
    }
}

void jobs_attempt_launched(struct jobs_machine *m, struct jobs_run *r)
{
    const struct jobs_attempt *a = jobs_last_attempt(r);
    r->live->phase = JOBS_LAUNCHED;
    mu_map_put(&m->tasks, a->task_id, r);
    if (a->started_ms != 0) {
        count_time_limit(m, r->live);
    }
    set_attempt_timer(m, r);
}

/* End the run, although its task may still exist. No retry follows, because two tasks of
 * the run must never run together. */
static void abandon(struct jobs_machine *m, struct jobs_run *r, const char *reason)
{
    struct jobs_attempt *a = jobs_last_attempt(r);
    a->finished_ms = m->now.wall_ms;
    if (m->spares_strays || r->rec.is_adopted) {
        mu_map_put(&m->abandoned, a->task_id, m);
    }
    let_go(m, r);
    jobs_run_end(m, r, JOB_RUN_FAILED, reason);
    jobs_attempt_kill_stray(m, a->task_id, a->agent_id);
}

void jobs_attempt_on_timer(struct jobs_machine *m, struct jobs_run *r)
{
    const struct jobs_attempt *a = jobs_last_attempt(r);
    if (a->state == MU_TASK_UNREACHABLE && r->live->is_confirmed &&
        r->live->over_ms <= m->now.mono_ms) {
        mu_auto_free char *reason = mu_xasprintf(
            "The run's time limit has passed while %s was unreachable.", a->host);
        abandon(m, r, reason);
        return;
    }
    if (m->link == JOBS_SUBSCRIBED) {
        ask_about(m, a);
    }
    if (r->rec.reason != NULL) {
        send_kill(m, a->task_id, a->agent_id);
    }
    set_attempt_timer(m, r);
}

/* ---- the end of a task ---- */

static void read_exit_status(const struct mu_task_status *s, struct jobs_attempt *a)
{
    enum { SIGNAL_BASE = 128, KILL_SIGNAL = 9 };
    uint16_t status = s->wait_status;
    /* A launch that has failed may quote the exit status of a helper, such as the
     * fetcher. */
    if (strstr(s->reason, "LAUNCH_FAILED") != NULL) {
        return;
    }
    a->has_exited = s->end != MU_END_UNKNOWN || s->state == MU_TASK_FINISHED ||
                    plug_older_wait_status(s->message, &status);
    if (status == 0 && strcmp(s->reason, "REASON_CONTAINER_LIMITATION_MEMORY") == 0) {
        a->has_exited = true;
        status = KILL_SIGNAL;
    }
    a->exit_status =
        WIFSIGNALED(status) ? SIGNAL_BASE + WTERMSIG(status) : WEXITSTATUS(status);
}

static bool may_retry(const struct jobs_run *r)
{
    const struct job_restart *p = &r->live->def->restart;
    return p->is_on_failure && !r->live->is_from_backup &&
           (!p->has_retries || r->rec.attempts <= p->retries);
}

/* The task has ended, and the attempt says how. */
static void conclude(struct jobs_machine *m, struct jobs_run *r)
{
    struct jobs_live *l = r->live;
    struct jobs_attempt *a = jobs_last_attempt(r);
    a->finished_ms = m->now.wall_ms;
    let_go(m, r);
    l->refusals = 0;
    mu_text_set(&l->refusal, NULL);
    l->ready_ms = jobs_later(m->now.mono_ms, jobs_run_retry_delay_ms(r));
    if (a->state == MU_TASK_FINISHED) {
        r->rec.is_stopped_by_user = false;
        jobs_run_end(m, r, JOB_RUN_SUCCESS, NULL); /* also if a stop came too late */
    } else if (r->rec.reason != NULL) {
        jobs_run_end(m, r, JOB_RUN_FAILED, r->rec.reason);
    } else if (!may_retry(r) || l->ready_ms >= l->retry_by_ms) {
        mu_auto_free char *reason = jobs_run_failure(
            r, may_retry(r) ? " No retry could start within activeDeadlineSeconds." : "");
        jobs_run_end(m, r, JOB_RUN_FAILED, reason);
    } else {
        jobs_emit_log(m, MU_INFO, "attempt failed: job=%s run=%s attempt=%" PRIu32,
                      r->entry->id, r->id, r->rec.attempts);
        jobs_store_run(m, r);
        jobs_run_wait(m, r);
    }
}

static bool is_drained(const struct mu_task_status *s)
{
    return strcmp(s->reason, "REASON_AGENT_DRAINING") == 0;
}

static bool has_never_run(const struct jobs_attempt *a, const struct mu_task_status *s)
{
    return !a->has_arrived && (s->state == MU_TASK_DROPPED ||
                               (s->state == MU_TASK_GONE &&
                                strcmp(s->reason, "REASON_RECONCILIATION") == 0));
}

/* Returns false if agents have refused the run too often. */
static bool
launch_again(struct jobs_machine *m, struct jobs_run *r, const struct mu_task_status *s)
{
    struct jobs_live *l = r->live;
    if (s->state == MU_TASK_DROPPED) {
        if (l->refusals == REFUSALS_MAX && s->source != MU_SOURCE_MASTER &&
            !is_drained(s)) {
            return false;
        }
        l->ready_ms =
            jobs_later(m->now.mono_ms, (uint64_t)REFUSAL_PAUSE_MS << l->refusals);
        l->refusals += l->refusals < REFUSALS_MAX;
        mu_text_set(&l->refusal, s->message);
    }
    jobs_emit_log(m, MU_INFO, "a launch has not arrived: job=%s run=%s reason=%s",
                  r->entry->id, r->id, s->message);
    jobs_attempt_take_back(m, r);
    return true;
}

static void
on_task_end(struct jobs_machine *m, struct jobs_run *r, const struct mu_task_status *s)
{
    struct jobs_attempt *a = jobs_last_attempt(r);
    if (has_never_run(a, s) && launch_again(m, r, s)) {
        return;
    }
    a->state = s->state;
    mu_text_set(&a->message, s->message[0] != '\0' ? s->message : NULL);
    if (strcmp(s->reason, "REASON_MAX_COMPLETION_TIME_REACHED") == 0) {
        free(a->message);
        a->message = mu_xasprintf("stopped at its time limit of %" PRIu64 " s",
                                  r->live->def->time_limit_ms / 1000);
    } else if (is_drained(s) && s->state != MU_TASK_FINISHED) {
        mu_text_set(&a->message, "the host was drained, and the task had not ended at "
                                 "the drain's deadline");
    }
    read_exit_status(s, a);
    conclude(m, r);
}

/* ---- updates ---- */

/* Updates come at least once, and answers to questions may overtake them. */
static uint32_t state_after(const struct jobs_attempt *a, uint32_t reported)
{
    bool is_early = reported == MU_TASK_STAGING || reported == MU_TASK_STARTING;
    return is_early && a->started_ms != 0 ? (uint32_t)MU_TASK_RUNNING : reported;
}

static void
on_task_news(struct jobs_machine *m, struct jobs_run *r, const struct mu_task_status *s)
{
    struct jobs_live *l = r->live;
    struct jobs_attempt *a = jobs_last_attempt(r);
    uint32_t state = state_after(a, s->state);
    bool is_away = state == MU_TASK_UNREACHABLE, is_agent = s->source != MU_SOURCE_MASTER;
    bool has_arrived =
        a->has_arrived || is_agent || (!is_away && state != MU_TASK_STAGING);
    bool is_change = state != a->state || has_arrived != a->has_arrived;
    bool is_back = a->state == MU_TASK_UNREACHABLE && !is_away;
    if (a->started_ms == 0 && is_change && state == MU_TASK_RUNNING) {
        count_time_limit(m, l);
        a->started_ms = m->now.wall_ms;
    }
    /* The progress of a download is shown, but is not worth a commit. */
    if (is_change || (is_agent && state == s->state)) {
        mu_text_set(&a->message, is_agent && s->message[0] != '\0' ? s->message : NULL);
    }
    a->state = state;
    a->has_arrived = has_arrived;
    if (is_change) {
        jobs_store_run(m, r);
    }
    if (r->rec.reason != NULL && is_back) {
        send_kill(m, a->task_id, a->agent_id);
    }
    /* Updates that keep coming must not postpone the next KILL for ever. */
    if (is_change || !l->is_confirmed) {
        l->is_confirmed = true;
        set_attempt_timer(m, r);
    }
}

void jobs_attempt_on_update(struct jobs_machine *m, const struct mu_task_status *s)
{
    struct jobs_run *r = mu_map_get(&m->tasks, s->task_id.s);
    if (r == NULL) {
        send_acknowledgement(m, s);
        return;
    }
    if (r->live->phase != JOBS_LAUNCHED) {
        return; /* nobody can know this task yet */
    }
    if (s->state == MU_TASK_UNKNOWN) {
        /* With the registry `in_memory`, or with a backup, a new leader may not know an
         * agent that is cut off. The task may still run there. */
        struct mu_task_status away = *s;
        away.state = MU_TASK_UNREACHABLE;
        on_task_news(m, r, &away);
    } else if (mu_task_state_is_terminal(s->state)) {
        on_task_end(m, r, s);
    } else {
        on_task_news(m, r, s);
    }
    send_acknowledgement(m, s);
}

/* The master may not have reached the task's agent, so the task may still run. */
void jobs_attempt_on_removal(struct jobs_machine *m, struct jobs_run *r)
{
    jobs_last_attempt(r)->state = MU_TASK_KILLED;
    abandon(m, r, "The master has removed the job scheduler's framework with its tasks.");
}

void jobs_attempt_stop(struct jobs_machine *m,
                       struct jobs_run *r,
                       enum jobs_stop how,
                       const char *reason)
{
    if (r->live->phase == JOBS_STORING) {
        forget_attempt(m, r); /* offers.c leaves its task out */
    }
    if (r->live->phase != JOBS_LAUNCHED) {
        bool is_missed = how == JOBS_STOP_REPLACED && r->rec.attempts == 0 &&
                         r->rec.cause == JOB_BY_SCHEDULE;
        jobs_run_end(m, r, is_missed ? JOB_RUN_MISSED : JOB_RUN_FAILED, reason);
    } else if (how == JOBS_STOP_FORCED) {
        abandon(m, r, reason);
    } else if (r->rec.reason == NULL) {
        const struct jobs_attempt *a = jobs_last_attempt(r);
        r->rec.reason = mu_xstrdup(reason);
        jobs_store_run(m, r);
        send_kill(m, a->task_id, a->agent_id);
        set_attempt_timer(m, r);
    }
}
