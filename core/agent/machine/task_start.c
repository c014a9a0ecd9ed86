/* See task_start.h. */
#include "agent/machine/task_start.h"

#include <stdio.h>
#include <string.h>

#include "agent/machine/attachments.h"
#include "agent/machine/effects.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/executors/guests.h"
#include "agent/machine/gc.h"
#include "agent/machine/journal.h"
#include "agent/machine/offers.h"
#include "agent/machine/probes.h"
#include "agent/machine/progress.h"
#include "agent/machine/task_list.h"
#include "agent/machine/timers.h"
#include "agent/machine/updates.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "domain/resource_forms.h"

/* Check that the agent has enough free resources for the tasks of m, and for `extra`,
 * which may be NULL. */
static int resources_fit(const struct agent *a,
                         const struct mu_msg *m,
                         const struct mu_resources *extra,
                         struct mu_error *err)
{
    struct mu_resources free_now = {0}, used = {0}, needed = {0};
    mu_resources_copy(&free_now, &a->info.resources);
    agent_used_resources(a, &used);
    int rc = resources_occupy(&free_now, &used, err);
    if (rc == 0 && extra != NULL) {
        rc = mu_resources_add(&needed, extra, err);
    }
    for (size_t i = 0; i < m->task_count && rc == 0; i++) {
        rc = mu_resources_add(&needed, &m->tasks[i]->resources, err);
    }
    if (rc == 0 && !mu_resources_contains(&free_now, &needed)) {
        MU_AUTO_BUF(wanted, 4096);
        MU_AUTO_BUF(left, 4096);
        mu_resources_format(&needed, &wanted);
        mu_resources_format(&free_now, &left);
        rc = mu_fail(err, MU_E_LIMIT,
                     "the task wants '%.100s', the agent has '%.100s' left",
                     mu_buf_str(&wanted), mu_buf_str(&left));
    }
    mu_resources_release(&free_now);
    mu_resources_release(&used);
    mu_resources_release(&needed);
    return rc;
}

/* Return the reason why the agent cannot accept the tasks, or NULL if it can. */
static const char *refusal(const struct agent *a,
                           const struct mu_msg *m,
                           const struct mu_resources *extra,
                           struct mu_error *err)
{
    for (size_t i = 0; i < m->task_count; i++) {
        if (strcmp(m->tasks[i]->agent_id.s, a->info.id.s) != 0) {
            return "the task is meant for another agent";
        }
        if (agent_task_find(a, &m->frameworks[0].id, &m->tasks[i]->id) != NULL) {
            return "the task that had this id before has ended, and its container is "
                   "still being removed";
        }
        if (m->tasks[i]->externals.count > 0 &&
            (a->info.abilities & MU_CAN_ATTACH) == 0) {
            return "the task has external volumes, and the agent has no --volume_program";
        }
    }
    if (a->retirement != RETIREMENT_NONE) {
        return "the agent is retiring";
    }
    const char *unwell = agent_unwell(a);
    return unwell != NULL                        ? unwell
           : resources_fit(a, m, extra, err) < 0 ? err->text
                                                 : NULL;
}

void agent_task_refuse(struct agent *a,
                       const struct mu_msg *m,
                       const char *reason,
                       const char *why)
{
    const struct mu_framework_info *f = &m->frameworks[0];
    for (size_t i = 0; i < m->task_count; i++) {
        agent_log(a, MU_WARN, "task refused: task=%s reason=%s", m->tasks[i]->id.s, why);
        agent_update_unkept(a, &f->id, &m->tasks[i]->id,
                            agent_update_state_for(f, MU_TASK_DROPPED), reason, why);
    }
}

bool agent_task_can_take(struct agent *a,
                         const struct mu_msg *m,
                         const struct mu_resources *extra)
{
    if (a->drain.is_on) {
        agent_task_refuse(a, m, "REASON_AGENT_DRAINING",
                          "Task was received while agent was already draining");
        return false;
    }
    struct mu_error err;
    agent_sum_used(a);
    const char *why = refusal(a, m, extra, &err);
    if (why != NULL) {
        /* After REASON_INVALID_OFFERS, schedulers try again at once. So use this reason
         * only if the agent retires or shuts down. Then the master rescinds the agent's
         * offers, and the next try goes to another agent. */
        agent_task_refuse(a, m,
                          a->retirement != RETIREMENT_NONE ||
                                  a->shutdown.phase != SHUTDOWN_NONE
                              ? "REASON_INVALID_OFFERS"
                          : agent_unwell(a) != NULL ? "REASON_CONTAINER_LAUNCH_FAILED"
                                                    : "REASON_TASK_INVALID",
                          why);
    }
    return why == NULL;
}

bool agent_task_has_come(const struct agent *a, const struct mu_msg *m)
{
    const struct task *t = agent_task_find(a, &m->frameworks[0].id, &m->tasks[0]->id);
    return t != NULL && !t->terminal_acknowledged;
}

void agent_task_on_run(struct agent *a, const struct mu_msg *m)
{
    const struct mu_task_info *info = m->tasks[0];
    const struct mu_framework_info *f = &m->frameworks[0];
    if (agent_task_has_come(a, m) || !agent_task_can_take(a, m, NULL)) {
        return;
    }
    struct task_place place = {.kind = KIND_COMMAND};
    agent_container_id_draw(a, &place.container_id);
    mu_auto_free char *sandbox =
        agent_sandbox_path(a, &f->id, info->id.s, &place.container_id);
    place.sandbox = sandbox;
    struct task *t = agent_task_add(a, info, f, &place, PHASE_CHOOSING);
    struct mu_resources borrowed = {0};
    struct mu_error err;
    int rc = resources_borrowed(info, agent_reserved(a), &borrowed, &err);
    mu_resources_release(&borrowed);
    if (rc == 0) {
        agent_task_choose(a, t);
        return;
    }
    /* A refusal would make the scheduler repeat the launch, so the task fails. */
    agent_task_on_chosen(a, &(struct agent_event){.container_id = &t->container_id,
                                                  .status = rc,
                                                  .text = err.text});
}

/* The task ends before its container runs, so there is no container to remove. */
static void end_unstarted(struct agent *a,
                          struct task *t,
                          enum mu_task_state state,
                          const char *reason,
                          const char *message)
{
    agent_task_enter(t, PHASE_GONE);
    agent_progress_end(a, t);
    agent_update_add(a, t, state, reason, message);
}

bool agent_task_end_killed_start(struct agent *a, struct task *t)
{
    if (!t->kill_asked) {
        return false;
    }
    end_unstarted(a, t, MU_TASK_KILLED, "REASON_TASK_KILLED_DURING_LAUNCH",
                  "Killed before the container was started");
    return true;
}

/* Find the containerizer before the task is journalled, so that one record contains
 * everything that the agent must know after a restart. */
void agent_task_choose(struct agent *a, struct task *t)
{
    MU_PRE(t->phase == PHASE_CHOOSING);
    agent_emit_container(a, AGENT_FX_CHOOSE, t);
}

/* Journal the task even if no containerizer accepts it. The agent then repeats the
 * terminal update until it is acknowledged, as for any other task. */
void agent_task_on_chosen(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    if (t == NULL || t->phase != PHASE_CHOOSING) {
        return;
    }
    agent_task_enter(t, PHASE_ACCEPTED);
    if (ev->status >= 0) {
        (void)snprintf(t->containerizer, sizeof(t->containerizer), "%s", ev->text);
    }
    agent_journal_add_task(a, t);
    if (!agent_task_end_killed_start(a, t) && ev->status < 0) {
        a->launch_errors++;
        end_unstarted(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LAUNCH_FAILED", ev->text);
    }
}

void agent_task_prepare(struct agent *a, struct task *t)
{
    if (t->kind == KIND_GUEST) {
        agent_guest_queue(a, t);
        return;
    }
    if (agent_task_end_killed_start(a, t)) {
        return;
    }
    if (a->journal.has_failed) { /* a restarted agent would not know the container */
        end_unstarted(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LAUNCH_FAILED",
                      a->journal.text);
        return;
    }
    agent_task_enter(t, PHASE_PREPARING);
    agent_progress_begin(a, t);
    agent_emit_container(a, AGENT_FX_PREPARE, t);
}

/* The sandbox and the volumes of t are ready. Launch it, unless it is in a group. */
static void go_on_prepared(struct agent *a, struct task *t)
{
    t->is_prepared = true;
    if (t->kind == KIND_MEMBER) {
        agent_executor_mark(a, t->executor); /* it waits for the whole group */
    } else {
        agent_task_launch(a, t);
    }
}

void agent_task_on_prepared(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    if (t == NULL || t->phase != PHASE_PREPARING || agent_task_end_killed_start(a, t)) {
        return;
    }
    if (ev->status < 0) {
        a->launch_errors++;
        agent_disk_blame(a, ev->status);
        end_unstarted(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LAUNCH_FAILED", ev->text);
        return;
    }
    if (t->info->externals.count > 0) {
        attachments_want(a, t); /* continued in agent_task_on_volumes() */
    } else {
        go_on_prepared(a, t);
    }
}

void agent_task_on_volumes(struct agent *a, struct task *t, const char *why)
{
    if (t->phase != PHASE_PREPARING) {
        return; /* it was killed in the meantime */
    }
    if (why != NULL) {
        a->launch_errors++;
        end_unstarted(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LAUNCH_FAILED", why);
    } else {
        go_on_prepared(a, t);
    }
}

void agent_task_launch(struct agent *a, struct task *t)
{
    agent_task_enter(t, PHASE_LAUNCHING);
    agent_emit_container(a, AGENT_FX_LAUNCH, t);
}

void agent_task_started(struct task *t, const struct mu_container_status *container)
{
    agent_task_enter(t, PHASE_RUNNING);
    t->launched = true;
    if (container != NULL) {
        /* Checks that connect from inside the container need the pid to find its
         * network. */
        t->context.pid = container->pid > 0 ? (uint32_t)container->pid : 0;
        (void)snprintf(t->ip, sizeof(t->ip), "%s",
                       container->ip == NULL ? "" : container->ip);
    }
}

void agent_task_on_launched(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->container_id->s);
    if (t == NULL || t->phase != PHASE_LAUNCHING) {
        return; /* the task was killed: DESTROYED will report its end */
    }
    if (ev->status < 0) {
        a->launch_errors++;
        agent_disk_blame(a, ev->status);
        mu_auto_free char *text =
            mu_xasprintf("Failed to launch container: %s",
                         ev->text == NULL ? mu_strerror(ev->status) : ev->text);
        end_unstarted(a, t, MU_TASK_FAILED, "REASON_CONTAINER_LAUNCH_FAILED", text);
        return;
    }
    agent_task_started(t, ev->container);
    agent_progress_end(a, t);
    /* Mesos' executors always report TASK_STARTING before TASK_RUNNING. */
    if ((t->framework.capabilities & MU_CAP_MESOS) != 0 && t->state == MU_TASK_STAGING) {
        agent_update_add(a, t, MU_TASK_STARTING, NULL, NULL);
    }
    agent_update_add(a, t, MU_TASK_RUNNING, NULL, t->info->warnings);
    agent_task_watch(a, t);
}

void agent_task_watch(struct agent *a, struct task *t)
{
    agent_probes_begin(a, t);
    if (t->info->max_completion_ms != 0) {
        /* The task may have started before this process, so compute its age from wall
         * time. */
        int64_t age_ms = a->now.wall_ms - t->running_wall_ms;
        uint64_t past = age_ms > 0 ? (uint64_t)age_ms : 0;
        uint64_t max = t->info->max_completion_ms;
        agent_timer_set(a, t, TIMER_LATEST,
                        a->now.mono_ms + (past < max ? max - past : 0));
    }
}
