/* See task_end.h. */
#include "agent/machine/task_end.h"

#include <signal.h>
#include <sys/wait.h>

#include "agent/machine/effects.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/executors/guests.h"
#include "agent/machine/gc.h"
#include "agent/machine/journal.h"
#include "agent/machine/probes.h"
#include "agent/machine/progress.h"
#include "agent/machine/task_list.h"
#include "agent/machine/task_start.h"
#include "agent/machine/timers.h"
#include "agent/machine/updates.h"
#include "apps/app_of_task.h"

#define DESTROY_RETRY_MS 10000u

void agent_task_destroy(struct agent *a, struct task *t)
{
    agent_probes_end(a, t);
    agent_progress_end(a, t);
    agent_timer_set(a, t, TIMER_KILL, MU_NEVER_MS);
    agent_timer_set(a, t, TIMER_DESTROY, MU_NEVER_MS);
    agent_timer_set(a, t, TIMER_LATEST, MU_NEVER_MS);
    agent_timer_set(a, t, TIMER_SUBSCRIBE, MU_NEVER_MS);
    agent_task_enter(t, PHASE_DESTROYING);
    agent_emit_container(a, AGENT_FX_DESTROY, t);
}

/* ---- end ---- */

/* Report the end of a task that the agent has killed. */
static void end_killed(struct agent *a, struct task *t, const char *message)
{
    if (t->is_overdue) {
        agent_update_add(a, t, MU_TASK_FAILED, "REASON_MAX_COMPLETION_TIME_REACHED",
                         "The task ran for longer than its max_completion_time");
    } else {
        agent_update_add(a, t, MU_TASK_KILLED, NULL,
                         a->shutdown.phase != SHUTDOWN_NONE ? "The host was shut down"
                                                            : message);
    }
}

/* Report how the task ended. The states and reasons are those of Mesos. */
static void
end_by_status(struct agent *a, struct task *t, const struct mu_container_exit *how)
{
    const char *message = how->message == NULL ? "" : how->message;
    if (!how->has_status && !t->kill_asked) { /* the exit status is lost */
        agent_update_add(a, t, agent_update_state_for(&t->framework, MU_TASK_GONE),
                         "REASON_EXECUTOR_TERMINATED", message);
    } else if (how->oom) {
        agent_update_add(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LIMITATION_MEMORY",
                         message);
    } else if (t->kill_asked) {
        end_killed(a, t, message);
    } else if (WIFEXITED(how->wait_status) && WEXITSTATUS(how->wait_status) == 0) {
        agent_update_add(a, t, MU_TASK_FINISHED, NULL, message);
    } else {
        agent_update_add(a, t, MU_TASK_FAILED, "REASON_COMMAND_EXECUTOR_FAILED", message);
    }
}

void agent_task_on_exited(struct agent *a,
                          struct task *t,
                          const struct mu_container_exit *how)
{
    bool was_launched = t->phase == PHASE_LAUNCHING || t->phase == PHASE_RECOVERING ||
                        t->phase == PHASE_RUNNING || t->phase == PHASE_DESTROYING;
    if (!was_launched) {
        return;
    }
    if (t->kind == KIND_EXECUTOR && how->has_status) {
        t->executor->exit_status = how->wait_status;
    }
    if (how->has_status) {
        /* The message of an overdue task is the agent's own. */
        bool is_plain = !t->is_overdue && how->plain_end > MU_END_KNOWN;
        t->end = is_plain ? (uint8_t)how->plain_end : MU_END_KNOWN;
        t->wait_status = (uint16_t)how->wait_status;
    }
    if (!t->terminal && t->kind == KIND_NESTED && how->has_status && !how->oom) {
        mu_auto_free char *number = mu_xasprintf("%d", (int)how->wait_status);
        agent_update_add(a, t, MU_TASK_FINISHED, NULL, number);
    } else if (!t->terminal) {
        end_by_status(a, t, how);
    }
    /* The containerizer keeps the state of an ended container until it is destroyed, so
     * that a restarted agent can still ask for the exit status. */
    if (t->phase != PHASE_DESTROYING) {
        agent_task_destroy(a, t);
    }
}

void agent_task_on_destroyed(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    if (t == NULL || t->phase != PHASE_DESTROYING) {
        return;
    }
    if (ev->status < 0) {
        agent_log(a, MU_WARN,
                  "container not removed, trying again: container=%s task=%s error=%s",
                  t->container_id.s, t->info->id.s, ev->text);
        agent_timer_set(a, t, TIMER_DESTROY, a->now.mono_ms + DESTROY_RETRY_MS);
        return;
    }
    agent_task_enter(t, PHASE_GONE);
    if (!t->terminal) { /* the container was removed before it reported its end */
        end_killed(a, t, "Container killed");
    }
    if (t->kind == KIND_EXECUTOR) {
        /* The tasks of the executor must end before the agent forgets its container. */
        agent_executor_mark(a, t->executor);
    } else {
        agent_task_maybe_forget(a, t);
    }
}

/* ---- kill ---- */

void agent_task_terminate(struct agent *a, struct task *t)
{
    t->is_signal_delayed = a->shutdown.phase == SHUTDOWN_WARNING;
    if (t->is_signal_delayed) {
        agent_probes_end(a, t);
        return;
    }
    uint64_t at = a->now.mono_ms + t->grace_ms;
    if (at < t->at_ms[TIMER_KILL]) { /* a second kill can only shorten the time */
        agent_timer_set(a, t, TIMER_KILL, at);
    }
    agent_probes_end(a, t); /* checks may fail from here on, because the task stops */
    if (t->kind == KIND_EXECUTOR && t->executor->is_connected) {
        (void)agent_emit_tell(a, t->executor, MU_MSG_SHUTDOWN_EXECUTOR);
    } else {
        agent_emit_container(a, AGENT_FX_SIGNAL, t)->signal = SIGTERM;
    }
}

void agent_task_kill(struct agent *a, struct task *t, const uint64_t *grace_ms)
{
    if (t->terminal) {
        return; /* the agent repeats the terminal update until it is acknowledged */
    }
    if (t->kind == KIND_GUEST) {
        agent_guest_kill(a, t, grace_ms);
        return;
    }
    uint64_t grace = grace_ms != NULL          ? *grace_ms
                     : t->info->has_kill_grace ? t->info->kill_grace_ms
                                               : a->cfg.default_kill_grace_ms;
    bool first = !t->kill_asked;
    if (!first && grace >= t->grace_ms) {
        return; /* the kill is repeated: only a shorter grace period changes something */
    }
    t->kill_asked = true;
    t->grace_ms = grace;
    if (t->phase == PHASE_CHOOSING) {
        return; /* agent_task_on_chosen() journals the task, then ends it */
    }
    struct agent_record *r = agent_journal_add(a, AGENT_REC_KILL, t);
    r->has_grace = true;
    r->grace_ms = grace;
    r->is_overdue = t->is_overdue;
    if (t->phase == PHASE_RUNNING) {
        if (first && !t->is_overdue && !agent_task_is_hidden(t) &&
            (t->framework.capabilities & MU_CAP_TASK_KILLING_STATE) != 0) {
            agent_update_add(a, t, MU_TASK_KILLING, NULL, NULL);
        }
        agent_task_terminate(a, t);
    } else if (t->phase == PHASE_LAUNCHING) {
        agent_task_destroy(a, t); /* the containerizer stops the pull or the start */
    } else if (t->phase == PHASE_PREPARING) {
        agent_emit(a, AGENT_FX_UNPREPARE)->container_id = t->container_id;
        (void)agent_task_end_killed_start(a, t); /* do not wait for PREPARED */
    }
}

void agent_task_on_kill(struct agent *a, const struct mu_msg *m)
{
    struct task *t = agent_task_find(a, &m->framework_id, &m->task_id);
    if (t != NULL) {
        agent_task_kill(a, t, m->has_grace ? &m->grace_ms : NULL);
    } else if (!agent_task_is_completed(a, &m->framework_id, &m->task_id)) {
        agent_update_unkept(a, &m->framework_id, &m->task_id, MU_TASK_GONE,
                            "REASON_RECONCILIATION", "Task is unknown to the agent");
    }
}

void agent_task_on_end_timer(struct agent *a, struct task *t)
{
    if (t->phase == PHASE_RUNNING || t->phase == PHASE_DESTROYING) {
        agent_task_destroy(a, t);
    }
}

void agent_task_on_overdue(struct agent *a, struct task *t)
{
    const uint64_t grace_ms = plug_limit_grace_ms(t->info);
    if (!t->terminal && !t->kill_asked) {
        t->is_overdue = true;
        agent_task_kill(a, t, &grace_ms);
    }
}

/* ---- forgetting ---- */

void agent_task_maybe_forget(struct agent *a, struct task *t)
{
    if (t->phase != PHASE_GONE || !t->terminal_acknowledged ||
        (t->kind == KIND_NESTED && !t->kill_asked)) {
        return;
    }
    /* During the recovery, the agent has not yet ended the tasks of an executor whose
     * container is gone. Keep the container until then. Otherwise these tasks would look
     * as if they had never had a container, and would start a second time. */
    if (t->kind == KIND_EXECUTOR && t->executor->state != EXECUTOR_TERMINATED) {
        return;
    }
    struct agent_record *r = agent_journal_add(a, AGENT_REC_FORGET, t);
    /* A guest (a task in a custom executor) uses the sandbox of its executor, and the
     * executor may still run. */
    if (t->kind != KIND_GUEST) {
        /* The record also keeps the path of the sandbox so that a restarted agent still
         * removes it. */
        r->sandbox = mu_xstrdup(t->sandbox);
        agent_garbage_add(a, t->sandbox, a->now.wall_ms);
    }
    if (agent_task_is_hidden(t)) {
        agent_task_remove(a, t);
    } else {
        agent_task_complete(a, t);
    }
}
