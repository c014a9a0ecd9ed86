/* Handles the status updates of tasks.
 *
 * TASK_UNKNOWN: the master does not know the task. An agent that has not registered yet
 * may still run it. So the scheduler asks again, and gives the task up after
 * TASK_UNKNOWN_TIMEOUT_MS.
 *
 * TASK_UNREACHABLE: the master has lost contact with the agent. The task counts as an
 * instance for inactiveAfterSeconds. Then the task is replaced, and after
 * expungeAfterSeconds the scheduler forgets it. If the task comes back between these two
 * times, the app has one instance too many. If the task comes back later, the scheduler
 * kills it.
 *
 * If an update is about a task that the scheduler does not know, the scheduler
 * acknowledges the update, and orphans/reports.h decides what becomes of the task. */
#include "machine/tasks/updates.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/health/replacements.h"
#include "machine/health/results.h"
#include "machine/homes/missing.h"
#include "machine/homes/restore.h"
#include "machine/homes/settle.h"
#include "machine/homes/single.h"
#include "machine/homes/way_back.h"
#include "machine/launch/bad_host.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/orphans/delete.h"
#include "machine/orphans/ended.h"
#include "machine/orphans/reports.h"
#include "machine/orphans/wait.h"
#include "machine/releases/crashes.h"
#include "machine/releases/migration.h"
#include "machine/releases/probation.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/launch_time.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tasks.h"

void task_send_acknowledge(struct scheduler *s,
                           const struct mu_agent_id *agent_id,
                           const struct mu_task_id *task_id,
                           const struct mu_uuid *uuid)
{
    if (s->link != LINK_SUBSCRIBED) {
        return; /* the agent will send the update again */
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACKNOWLEDGE);
    m.agent_id = *agent_id;
    m.task_id = *task_id;
    m.uuid = *uuid;
    emit_send(s, &m);
}

static void acknowledge(struct scheduler *s, const struct mu_task_status *st)
{
    if (!MU_ID_EMPTY(st->uuid)) {
        task_send_acknowledge(s, &st->agent_id, &st->task_id, &st->uuid);
    }
}

/* The state that an update reports. Some masters send TASK_LOST where others send a more
 * precise state. For TASK_LOST, the `reason` of the update shows which state is meant. */
static uint32_t meaning_of(const struct mu_task_status *st)
{
    static const char *const away[] = {
        "REASON_RECONCILIATION", "REASON_AGENT_DISCONNECTED", "REASON_AGENT_REMOVED",
        "REASON_SLAVE_DISCONNECTED", "REASON_SLAVE_REMOVED"};
    if (st->state != MU_TASK_LOST) {
        return st->state < MU_TASK_STATE_COUNT ? st->state : MU_TASK_UNKNOWN;
    }
    for (size_t i = 0; i < sizeof(away) / sizeof(away[0]); i++) {
        if (strcmp(st->reason, away[i]) == 0) {
            return MU_TASK_UNREACHABLE;
        }
    }
    return strcmp(st->reason, "REASON_TASK_UNKNOWN") == 0 ? MU_TASK_UNKNOWN
                                                          : MU_TASK_GONE;
}

/* An update about a task that the scheduler does not know. */
static void on_foreign_task(struct scheduler *s, const struct mu_task_status *st)
{
    uint32_t state = meaning_of(st);
    bool is_ended = orphans_on_update(s, st, state);
    /* This may be the answer to ask_about_homes() in reconcile.c: the agent is gone, and
     * its volumes are lost. */
    if (state == MU_TASK_GONE_BY_OPERATOR) {
        missing_lose_agent(s, &st->agent_id);
        homes_lose_agent(s, &st->agent_id);
    } else if (state == MU_TASK_UNKNOWN) {
        missing_lose_agent(s, &st->agent_id);
        homes_note_unknown_agent(s, &st->agent_id);
    }
    if (mu_task_state_is_terminal(state)) {
        /* An update without a uuid is only the master's answer about a task that ended
         * earlier, so emit no event for it. */
        if (!MU_ID_EMPTY(st->uuid)) {
            emit_event(s, MU_EV_UNKNOWN_TERMINATED)->text =
                mu_arena_strdup(&s->arena, st->task_id.s);
        }
        acknowledge(s, st);
        return;
    }
    acknowledge(s, st);
    homes_suspect_tasks(s, &st->agent_id);
    /* A KILL could not reach the task's agent now. */
    if (is_ended && state != MU_TASK_UNREACHABLE && state != MU_TASK_UNKNOWN) {
        orphan_send_kill(s, &st->task_id, &st->agent_id);
    }
}

static bool is_failure(uint32_t state)
{
    return state == MU_TASK_FAILED || state == MU_TASK_ERROR ||
           state == MU_TASK_DROPPED || state == MU_TASK_GONE ||
           state == MU_TASK_GONE_BY_OPERATOR || state == MU_TASK_LOST ||
           state == MU_TASK_UNKNOWN;
}

/* Return true if t is being killed on purpose, by this scheduler or by another party. */
static bool is_asked_for(const struct sched_task *t)
{
    return t->kill != KILL_NONE || t->state == MU_TASK_KILLING;
}

/* t, or one of its containers, has ended. Was that its own fault? */
static void
note_crash(struct sched_task *t, uint32_t state, const struct mu_task_status *st)
{
    /* A host that shuts down may stop a server before its agent does. */
    bool has_quit = state == MU_TASK_FINISHED && !t->def->may_finish && !t->is_leaving;
    if (!is_asked_for(t) &&
        (state == MU_TASK_FAILED || state == MU_TASK_ERROR || has_quit) &&
        strcmp(st->reason, "REASON_INVALID_OFFERS") != 0) {
        t->has_crashed = true;
    }
    if (strcmp(st->reason, "REASON_CONTAINER_LIMITATION_MEMORY") == 0) {
        t->lacked_memory = true;
    }
}

/* Record that t has ended with this state although no kill was requested. */
static void count_end(struct scheduler *s,
                      struct sched_task *t,
                      uint32_t state,
                      const struct mu_task_status *st)
{
    /* The master rescinded the offer before it received ACCEPT. The app is not to blame,
     * so this does not delay its next launch. */
    if (strcmp(st->reason, "REASON_INVALID_OFFERS") == 0) {
        return;
    }
    /* The record is older than this leader, and the agent has long forgotten the task. So
     * its end was acknowledged by a registry that a backup has replaced, or it never
     * arrived. */
    if (!t->confirmed && !t->is_of_this_leader && state == MU_TASK_GONE &&
        strcmp(st->reason, "REASON_RECONCILIATION") == 0) {
        emit_log(s, MU_INFO, "a stored task does not run: task=%s", st->task_id.s);
        return;
    }
    if (state == MU_TASK_FINISHED && failure_take_finish(s, t, st->message)) {
        emit_log(s, MU_INFO, "task has finished: task=%s", st->task_id.s);
        if (crashes_must_keep_running(t->app, t->def)) {
            probation_note_crash(s, t);
        } else {
            probation_note_completion(t);
        }
        return;
    }
    /* As in Marathon, TASK_FINISHED also delays the next launch, because a service should
     * not end by itself. But it is not shown as the app's last failure. */
    if (state != MU_TASK_KILLED) {
        s->stats.failures++;
        queue_failed(s, t->app, t);
        emit_log(s, MU_WARN, "task ended by itself: task=%s state=%s cause=%s",
                 st->task_id.s, mu_task_state_name(state), st->message);
    }
    bool is_failed_launch =
        t->started_ms == 0 && (state == MU_TASK_ERROR ||
                               strcmp(st->reason, "REASON_CONTAINER_LAUNCH_FAILED") == 0);
    if (is_failed_launch && bad_host_moves_launch(s, t, st->message)) {
        return;
    }
    /* Without a wait status, the launch has failed, or the host has ended the task. */
    if (state == MU_TASK_FAILED && st->end != MU_END_UNKNOWN && !t->never_ran) {
        failure_take_crash(s, t, st->message);
    } else if (is_failure(state)) {
        failure_remember(s, t, state, st->message);
    }
    /* In the other states, the task has ended because of its host or a kill. */
    if (state == MU_TASK_FAILED || state == MU_TASK_ERROR || state == MU_TASK_FINISHED) {
        crashes_note_exit(s, t, state, st);
    }
}

/* Does the status say that no agent has started the task? */
static bool is_unstarted(uint32_t state, const char *reason)
{
    return state == MU_TASK_DROPPED || state == MU_TASK_ERROR || state == MU_TASK_GONE ||
           strcmp(reason, "REASON_CONTAINER_LAUNCH_FAILED") == 0 ||
           strcmp(reason, "REASON_TASK_KILLED_DURING_LAUNCH") == 0;
}

/* Has somebody only concluded that the task has ended, because its agent is lost? A
 * master answers RECONCILE with TASK_GONE only if the agent is there. */
static bool is_guess(uint32_t state, const struct mu_task_status *st)
{
    bool is_lost =
        state == MU_TASK_GONE_BY_OPERATOR ||
        (state == MU_TASK_GONE && strcmp(st->reason, "REASON_RECONCILIATION") != 0);
    return is_lost && st->source == MU_SOURCE_MASTER && MU_ID_EMPTY(st->uuid);
}

/* Did the process exit by itself, without having done its work? */
static bool is_own_failure(const struct sched_task *t,
                           uint32_t state,
                           const struct mu_task_status *st)
{
    if (state == MU_TASK_FINISHED) {
        return crashes_must_keep_running(t->app, t->def);
    }
    return state == MU_TASK_FAILED && st->end != MU_END_UNKNOWN;
}

static void on_terminal(struct scheduler *s,
                        struct sched_task *t,
                        uint32_t state,
                        const struct mu_task_status *st)
{
    bool asked_for = is_asked_for(t);
    struct sched_home *home = t->home;
    t->never_ran = t->started_ms == 0 && is_unstarted(state, st->reason);
    if (is_guess(state, st)) {
        ended_add(s, t->id);
    }
    if (!asked_for) {
        way_back_note_failure(home, st->message);
    }
    note_crash(t, state, st);
    migration_note_end(t, st, !asked_for && is_own_failure(t, state, st));
    replacements_take_end(s, t, st);
    /* Agents of Mesos and of older versions let an executor outlive its task. */
    task_end_executor(s, t);
    task_end(s, t, state);
    if (home != NULL && state == MU_TASK_GONE_BY_OPERATOR) {
        const struct mu_agent_id gone = home->agent_id; /* the home may be freed */
        missing_lose_agent(s, &gone);
        homes_lose_agent(s, &gone);
    } else if (home != NULL && state == MU_TASK_GONE) {
        reconcile_guarded(s, &home->agent_id);
    }
    emit_task_event(s, t, st->message);
    if (!asked_for) {
        count_end(s, t, state, st);
    }
    store_task_update(s, t, st);
}

static void on_unknown(struct scheduler *s, struct sched_task *t)
{
    if (task_rare(t)->unknown_ms == 0) {
        task_edit_rare(t)->unknown_ms = s->now.mono_ms != 0 ? s->now.mono_ms : 1;
        t->confirmed = false;
    }
    task_touch(s, t);
}

/* Return the wall time of the state change. Only an update from the agent has the real
 * time. The master stamps a repeated status with the time of the repetition, so use the
 * current time for updates from the master. */
static int64_t time_of(const struct scheduler *s, const struct mu_task_status *st)
{
    bool first_hand = st->source != MU_SOURCE_MASTER && st->wall_ms > 0;
    return first_hand ? st->wall_ms : s->now.wall_ms;
}

static void on_move(struct scheduler *s,
                    struct sched_task *t,
                    uint32_t state,
                    const struct mu_task_status *st)
{
    t->state = (uint8_t)state;
    t->inactive = false;
    if (state == MU_TASK_UNREACHABLE) {
        task_edit_rare(t)->unreachable_ms = s->now.mono_ms;
    } else if (t->rare != NULL) {
        t->rare->unreachable_ms = 0;
    }
    /* A task that was unreachable keeps the time of its first start. */
    if (state == MU_TASK_RUNNING && t->started_ms == 0) {
        t->started_ms = time_of(s, st);
        bad_host_on_started(s, t);
    }
    if (state == MU_TASK_RUNNING && t->running_ms == 0) {
        t->running_ms = s->now.mono_ms;
    }
    if (state == MU_TASK_RUNNING) {
        task_uses_home(s, t);
        restore_end(s, t->home);
        single_confirm(s, t->home, t->def);
    }
    if (state == MU_TASK_RUNNING && t->rare != NULL) {
        mu_text_set(&t->rare->doing, NULL);
    }
    if (state == MU_TASK_STAGING || state == MU_TASK_STARTING ||
        state == MU_TASK_RUNNING) {
        queue_alive(s, t->app);
    }
}

/* Returns true if the address has changed. */
static bool take_address(struct sched_task *t, const struct mu_task_status *st)
{
    if (st->ip[0] == '\0' || texts_equal(task_ip(t), st->ip)) {
        return false;
    }
    free(t->ip);
    t->ip = mu_xstrdup(st->ip);
    return true;
}

/* Return true if the registry is already storing this update, which means that the agent
 * has repeated the update. */
static bool is_being_stored(struct sched_task *t, const struct mu_task_status *st)
{
    return *task_storing(t, &st->task_id) == task_update_digest(&st->uuid);
}

/* Handle an update that does not end t. `stores` is true if the caller has already
 * changed data that must be stored. */
static void on_alive(struct scheduler *s,
                     struct sched_task *t,
                     uint32_t state,
                     const struct mu_task_status *st,
                     const struct mu_check_results *results,
                     bool stores)
{
    bool moved = state != t->state && mu_task_state_can_move(t->state, state);
    bool is_news = !t->confirmed, was_failing = t->verdict.is_failing;
    if (is_news || t->state == MU_TASK_UNREACHABLE) {
        launch_time_begin_anew(s, t);
    }
    if (is_news) {
        reconcile_on_news(s, st);
    }
    t->confirmed = true;
    if (t->rare != NULL) {
        t->rare->unknown_ms = 0;
    }
    stores = take_address(t, st) || stores;
    if (moved) {
        on_move(s, t, state, st);
        emit_task_event(s, t, st->message);
    }
    stores = results_take(s, t, st, results, is_news) || stores;
    if (moved || stores) {
        store_task_update(s, t, st);
    } else if (!is_being_stored(t, st)) {
        acknowledge(s, st);
    } /* else: a repeated update. It is acknowledged when its record is stored. */
    if (state == MU_TASK_UNREACHABLE && t->kill != KILL_NONE &&
        !task_must_be_awaited(t)) {
        task_forget(s, t);
        return;
    }
    if (is_news && t->kill == KILL_STORED) {
        /* A KILL that was sent while the agent was disconnected is lost, so send it
         * again. */
        task_send_kill(s, t);
    }
    results_ask(s, t, st);
    /* Most updates are failures of a health check that change nothing but a counter.
     * There may be thousands of these updates per second. Skip task_touch() for them,
     * because it makes the scheduler examine the whole app. */
    if (moved || stores || is_news || was_failing != t->verdict.is_failing) {
        task_touch(s, t);
    }
}

/* ---- containers of pods ---- */

/* Move c to the reported state. Returns true if the state has changed. */
static bool move_container(const struct scheduler *s,
                           struct scheduler_container *c,
                           uint32_t state,
                           const struct mu_task_status *st)
{
    if (state == c->state || !mu_task_state_can_move(c->state, state)) {
        return false;
    }
    c->state = state;
    c->since_ms = time_of(s, st);
    c->has_wait_status = st->end != MU_END_UNKNOWN;
    c->wait_status = st->wait_status;
    free(c->message);
    c->message = st->message[0] != '\0' ? mu_xstrdup(st->message) : NULL;
    return true;
}

/* Users see this message as the reason why the whole instance ended, so add the
 * container's name to the message. */
static struct mu_task_status name_cause(const struct scheduler_container *c,
                                        const struct mu_task_status *st)
{
    mu_auto_free char *text = mu_xasprintf("container '%s': %s", c->name, st->message);
    struct mu_task_status named = *st;
    task_status_set_message(&named, text);
    return named;
}

/* One container has failed or was killed, so the other containers of the instance must
 * end too. The agent kills them if it has noticed the failure. The scheduler does not
 * rely on that: it sends its own KILL, and repeats it until the whole instance has
 * ended. */
static void end_rest(struct scheduler *s,
                     struct sched_task *t,
                     uint32_t state,
                     const struct mu_task_status *st)
{
    note_crash(t, state, st);
    if (!is_asked_for(t)) {
        count_end(s, t, state, st);
    }
    store_task_update(s, t, st);
    task_kill(s, t, false);
}

static void on_container(struct scheduler *s,
                         struct sched_task *t,
                         struct scheduler_container *c,
                         const struct mu_task_status *st,
                         const struct mu_check_results *results)
{
    uint32_t state = meaning_of(st);
    if (state == MU_TASK_UNKNOWN && !mu_task_state_is_terminal(c->state)) {
        acknowledge(s, st);
        on_unknown(s, t);
        return;
    }
    bool moved = move_container(s, c, state, st);
    uint32_t whole = containers_state(&t->containers);
    bool is_over = mu_task_state_is_terminal(whole);
    bool is_lost = moved && mu_task_state_is_terminal(state) && state != MU_TASK_FINISHED;
    if (is_over || is_lost) {
        struct mu_task_status named = name_cause(c, st);
        if (is_over) {
            on_terminal(s, t, whole, &named);
        } else {
            end_rest(s, t, state, &named);
        }
        return;
    }
    struct mu_check_results all = {0};
    containers_merge_results(t->def, c, results, &t->results, &all);
    if (whole != MU_TASK_RUNNING) {
        /* The agent reports the success of a check only once. So keep the results until
         * the other containers run too. */
        mu_check_results_copy(&t->results, &all);
    }
    on_alive(s, t, whole, st, &all, moved);
    mu_check_results_release(&all);
}

/* ---- all updates ---- */

/* An agent keeps a task until the registry has stored its end. So if the agent does not
 * know a task that has run, the registry is an older copy. It may also lack the task's
 * successor on another agent. */
static bool shows_older_registry(const struct sched_task *t,
                                 const struct scheduler_container *c,
                                 const struct mu_task_status *st)
{
    return st->state == MU_TASK_GONE &&
           strcmp(st->reason, "REASON_RECONCILIATION") == 0 && !t->confirmed &&
           (c != NULL ? c->state : t->state) == MU_TASK_RUNNING;
}

void task_on_update(struct scheduler *s,
                    const struct mu_task_status *st,
                    const struct mu_check_results *results)
{
    struct scheduler_container *c;
    struct sched_task *t = task_of_update(s, &st->task_id, &c);
    s->stats.updates++;
    if (t == NULL) {
        on_foreign_task(s, st);
        return;
    }
    if (t->phase == TASK_ENDED) {
        /* The registry is removing the record. Acknowledge the update when the removal is
         * durable. If the update is a repetition, do nothing, because its first copy is
         * already waiting to be acknowledged. */
        if (!MU_ID_EMPTY(st->uuid) && !is_being_stored(t, st)) {
            store_task_update(s, t, st);
        }
        return;
    }
    if (shows_older_registry(t, c, st)) {
        orphans_note_return(s);
    }
    if (c != NULL) {
        on_container(s, t, c, st, results);
        return;
    }
    uint32_t state = meaning_of(st);
    if (state == MU_TASK_UNKNOWN) {
        acknowledge(s, st);
        on_unknown(s, t);
    } else if (mu_task_state_is_terminal(state)) {
        on_terminal(s, t, state, st);
    } else {
        on_alive(s, t, state, st, results, false);
    }
}
