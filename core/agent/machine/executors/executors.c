/* See executors.h. */
#include "agent/machine/executors/executors.h"

#include <string.h>

#include "agent/machine/effects.h"
#include "agent/machine/executors/addresses.h"
#include "agent/machine/executors/executor_list.h"
#include "agent/machine/executors/guests.h"
#include "agent/machine/gc.h"
#include "agent/machine/journal.h"
#include "agent/machine/structs.h"
#include "agent/machine/task_end.h"
#include "agent/machine/task_list.h"
#include "agent/machine/task_start.h"
#include "agent/machine/timers.h"
#include "agent/machine/updates.h"
#include "apps/app_executor.h"
#include "containers/nest.h"
#include "domain/task.h"
#include "domain/texts.h"

/* ---- groups of tasks ---- */

/* Groups of tasks that the agent runs itself (LAUNCH_GROUP with the executor type
 * DEFAULT). Each task has a container of its own, and its sandbox is inside the sandbox
 * of the group's executor.
 *
 * The rules are those of Mesos' default executor: the tasks of a group start together. If
 * a task fails or is killed, the agent kills the other tasks of its group. If a task
 * finishes successfully, the others keep running. Several groups can share one
 * executor. */

/* Accept a task of a group. */
static void agent_group_add(struct agent *a,
                            struct executor *e,
                            const struct mu_task_info *info,
                            const struct mu_framework_info *f)
{
    mu_auto_free char *sandbox = mu_xasprintf("%s/tasks/%s", e->sandbox, info->id.s);
    struct task_place place = {.kind = KIND_MEMBER, .executor = e, .sandbox = sandbox};
    agent_container_id_draw(a, &place.container_id);
    agent_task_choose(a, agent_task_add(a, info, f, &place, PHASE_CHOOSING));
}

struct group {
    bool is_ready; /* all sandboxes are prepared */
    bool is_lost;  /* a task has failed or was killed */
};

static bool is_same_group(const struct task *x, const struct task *y)
{
    return strcmp(x->info->group.s, y->info->group.s) == 0;
}

static struct group look_at(const struct executor *e, const struct task *of)
{
    struct group g = {.is_ready = true};
    for (size_t i = 0; i < e->tasks.count; i++) {
        const struct task *t = e->tasks.v[i];
        if (!is_same_group(t, of)) {
            continue;
        }
        bool has_started = t->phase == PHASE_LAUNCHING || t->phase == PHASE_RUNNING;
        g.is_ready = g.is_ready && (t->is_prepared || has_started);
        g.is_lost = g.is_lost || (t->terminal && t->state != MU_TASK_FINISHED);
    }
    return g;
}

/* Something has changed for a task of e. Start the groups that are ready, and kill the
 * remaining tasks of each group in which a task has failed or was killed. */
static void agent_groups_settle(struct agent *a, struct executor *e)
{
    for (size_t i = 0; i < e->tasks.count; i++) {
        struct task *t = e->tasks.v[i];
        /* An ended task only waits for the acknowledgement of its end. */
        if (t->terminal) {
            continue;
        }
        struct group g = look_at(e, t);
        if (g.is_lost && !t->kill_asked) {
            agent_task_kill(a, t, NULL);
        } else if (!g.is_lost && g.is_ready && t->phase == PHASE_PREPARING) {
            agent_task_launch(a, t);
        }
    }
}

/* ---- executors ---- */

static bool is_custom(const struct executor *e)
{
    return e->info->type == MU_EXECUTOR_CUSTOM;
}

/* ---- start ---- */

/* Describe the container of a custom executor as a task, because the containerizers run
 * tasks. */
static struct mu_task_info *
describe_container(const struct agent *a, const struct executor *e, const char *role)
{
    struct mu_task_info *t = mu_task_info_create();
    /* This id is unique, so it cannot collide with the id of one of the framework's
     * tasks. */
    memcpy(t->id.s, e->container_id.s, sizeof(e->container_id.s));
    t->framework_id = e->framework.id;
    t->agent_id = a->info.id;
    mu_text_set(&t->name, e->info->name != NULL ? e->info->name : e->info->id.s);
    mu_resources_copy(&t->resources, &e->info->resources);
    task_command_copy(&t->command, &e->info->command);
    task_container_copy(&t->container, &e->info->container);
    mu_pairs_copy(&t->labels, &e->info->labels);
    t->has_kill_grace = true;
    t->kill_grace_ms = e->info->has_shutdown_grace ? e->info->shutdown_grace_ms
                                                   : a->cfg.executor_shutdown_ms;
    t->executor = mu_executor_info_ref(e->info);
    mu_text_set(&t->role, role);
    return t;
}

/* The executor's resources are from the offer of its first task, so the container gets
 * the role of that task. */
static void start_container(struct agent *a, struct executor *e, const char *role)
{
    struct mu_task_info *info = describe_container(a, e, role);
    const struct task_place place = {.kind = KIND_EXECUTOR,
                                     .executor = e,
                                     .container_id = e->container_id,
                                     .sandbox = e->sandbox};
    struct task *t = agent_task_add(a, info, &e->framework, &place, PHASE_CHOOSING);
    mu_task_info_unref(info);
    agent_task_choose(a, t);
}

static struct executor *start_executor(struct agent *a,
                                       const struct mu_task_info *first,
                                       const struct mu_framework_info *f)
{
    const struct mu_executor_info *info = first->executor;
    struct mu_container_id id;
    agent_container_id_draw(a, &id);
    mu_auto_free char *sandbox = agent_sandbox_path(a, &f->id, info->id.s, &id);
    struct executor *e = agent_executor_add(a, info, f, &id, sandbox);
    if (is_custom(e)) {
        start_container(a, e, first->role);
    } else {
        agent_executor_enter(e, EXECUTOR_RUNNING); /* the agent itself is the executor */
    }
    return e;
}

/* Tell the master that the executor does not run. The master can then offer the
 * executor's resources again. Returns false if the report must wait for a
 * registration. */
static bool report_exit(struct agent *a,
                        const struct mu_framework_id *f,
                        const struct mu_executor_id *id,
                        int32_t exit_status)
{
    if (!a->master.is_registered) {
        return false; /* REREGISTER lists the executors that run */
    }
    struct mu_msg *m = agent_emit_send(a, MU_MSG_EXECUTOR_EXITED);
    m->framework_id = *f;
    m->executor_id = *id;
    m->exit_status = exit_status;
    return true;
}

/* Return the reason why this executor cannot accept the tasks of m, or NULL if it can. */
static const char *
refusal(const struct agent *a, const struct executor *e, const struct mu_msg *m)
{
    const struct mu_executor_info *info = m->tasks[0]->executor;
    /* The master checks this too, but the agent may have restarted since. */
    if (info->type == MU_EXECUTOR_CUSTOM && (a->info.abilities & MU_CAN_EXECUTE) == 0) {
        return "the task has a custom executor, and the agent has no plugin for "
               "executors, such as mesos_v1";
    }
    for (size_t i = 0; i < m->task_count; i++) {
        if (info->type == MU_EXECUTOR_GROUP &&
            m->tasks[i]->container.type == MU_CONTAINER_DOCKER) {
            return "tasks of a group cannot run in Docker containers";
        }
    }
    if (e == NULL) {
        return NULL;
    }
    return e->state == EXECUTOR_TERMINATING ? "Executor terminating"
           : e->info->type != info->type    ? "an executor of another type has this id"
                                            : NULL;
}

void agent_executor_on_run(struct agent *a, const struct mu_msg *m)
{
    const struct mu_executor_info *info = m->tasks[0]->executor;
    const struct mu_framework_info *f = &m->frameworks[0];
    if (info == NULL || agent_task_has_come(a, m)) {
        /* A group without an executor is invalid, and a repeated launch is ignored. */
        return;
    }
    struct executor *e = agent_executor_find(a, &f->id, &info->id);
    const char *why = refusal(a, e, m);
    if (why != NULL) {
        bool is_late = e != NULL && e->state == EXECUTOR_TERMINATING;
        agent_task_refuse(
            a, m, is_late ? "REASON_EXECUTOR_TERMINATED" : "REASON_TASK_INVALID", why);
    }
    if (why != NULL || !agent_task_can_take(a, m, e == NULL ? &info->resources : NULL)) {
        if (e == NULL) { /* the master has booked the executor's resources */
            (void)report_exit(a, &f->id, &info->id, 0);
        }
        return;
    }
    agent_address_on_framework(a, f);
    e = e == NULL ? start_executor(a, m->tasks[0], f) : e;
    for (size_t i = 0; i < m->task_count; i++) {
        if (is_custom(e)) {
            agent_guest_add(a, e, m->tasks[i], f);
        } else {
            agent_group_add(a, e, m->tasks[i], f);
        }
    }
}

/* ---- nested containers ---- */

/* The agent runs them for a custom executor, which reports the states of its tasks
 * itself. So the master never hears of them. They have the phases and journal records of
 * all containers, and so survive a restart of the agent. */

static void add_nested(struct agent *a, struct executor *e, const struct mu_task_info *of)
{
    struct task_place place = {.kind = KIND_NESTED, .executor = e};
    agent_container_id_draw(a, &place.container_id);
    struct mu_task_info *info = task_info_copy(of);
    memcpy(info->id.s, place.container_id.s, sizeof(place.container_id.s));
    mu_auto_free char *sandbox = mu_xasprintf("%s/tasks/%s", e->sandbox, info->id.s);
    (void)plug_nest_swap(sandbox, strlen(e->sandbox), true); /* the agent made the path */
    place.sandbox = sandbox;
    agent_task_choose(a, agent_task_add(a, info, &e->framework, &place, PHASE_CHOOSING));
    mu_task_info_unref(info);
}

static void drop_nested(struct agent *a, struct task *t)
{
    static const uint64_t at_once = 0;
    agent_task_kill(a, t, &at_once);
    t->kill_asked = true; /* also if it has ended */
    agent_task_maybe_forget(a, t);
}

/* <muster/locked/agent.h> describes the calls. */
static void on_nested_call(struct agent *a, struct executor *e, const struct mu_msg *m)
{
    struct task *t = agent_task_find(a, &e->framework.id, &m->task_id);
    if (m->type == MU_MSG_RUN_TASK && e->state == EXECUTOR_RUNNING) {
        add_nested(a, e, m->tasks[0]);
    } else if (t != NULL && t->kind == KIND_NESTED) {
        drop_nested(a, t);
    }
}

/* Return true if the executor has reported the end of a task, but has left its container
 * t running. The master offers the task's resources and volumes again. The agent cannot
 * tell equal tasks apart, so this is certain only if no such task is left. */
static bool is_left_over(const struct executor *e, const struct task *t)
{
    size_t tasks = 0, containers = 0;
    for (size_t i = 0; i < e->tasks.count; i++) {
        const struct task *x = e->tasks.v[i];
        if (!x->terminal &&
            mu_resources_equal(&x->info->resources, &t->info->resources)) {
            return false;
        }
        tasks += !x->terminal;
    }
    for (size_t i = 0; i < e->nested.count; i++) {
        containers += !e->nested.v[i]->terminal && !e->nested.v[i]->kill_asked;
    }
    return containers > tasks;
}

/* End and forget the containers that are not wanted. Returns whether any are left. */
static bool settle_nested(struct agent *a, struct executor *e)
{
    bool has_ended = e->container == NULL || e->container->terminal;
    /* Go backwards, because a forgotten container leaves the list. */
    for (size_t i = e->nested.count; i-- > 0;) {
        struct task *t = e->nested.v[i];
        if (has_ended || t->kill_asked || (!t->terminal && is_left_over(e, t))) {
            drop_nested(a, t);
        }
    }
    return e->nested.count > 0;
}

/* ---- calls of custom executors ---- */

static bool is_listed(const struct mu_msg *m, const struct task *t)
{
    for (size_t i = 0; i < m->status_count; i++) {
        if (strcmp(m->statuses[i].task_id.s, t->info->id.s) == 0) {
            return true;
        }
    }
    return false;
}

/* Compare the agent's tasks with the tasks that the subscribing executor lists. Repeat
 * the kills, which the executor may have missed. */
static void reconcile(struct agent *a, struct executor *e, const struct mu_msg *m)
{
    for (size_t i = 0; i < e->tasks.count; i++) {
        struct task *t = e->tasks.v[i];
        if (t->terminal || t->phase != PHASE_RUNNING) {
            continue;
        }
        if (t->state == MU_TASK_STAGING && !is_listed(m, t)) {
            /* The event LAUNCH got lost. Mesos reports such a task as dropped. */
            agent_guest_end(a, t, agent_update_state_for(&t->framework, MU_TASK_DROPPED),
                            "REASON_AGENT_RESTARTED",
                            "Task launched during agent restart");
        } else if (t->kill_asked) {
            agent_guest_kill(a, t, t->grace_ms != 0 ? &t->grace_ms : NULL);
        }
    }
}

static bool has_live_tasks(const struct executor *e)
{
    for (size_t i = 0; i < e->tasks.count; i++) {
        if (!e->tasks.v[i]->terminal) {
            return true;
        }
    }
    return false;
}

static void
on_subscribed(struct agent *a, struct executor *e, const struct agent_event *ev)
{
    if (e->container == NULL || e->state >= EXECUTOR_TERMINATING) {
        return; /* the driver sees this state in struct agent_executor_view */
    }
    e->is_connected = true;
    agent_address_set(a, e, ev->text);
    agent_timer_set(a, e->container, TIMER_SUBSCRIBE, MU_NEVER_MS);
    if (e->state == EXECUTOR_REGISTERING) {
        agent_executor_enter(e, EXECUTOR_RUNNING);
    }
    reconcile(a, e, ev->msg);
    agent_guests_deliver(a, e);
    agent_executor_mark(a, e);
}

void agent_executor_on_address_durable(struct agent *a, struct executor *e)
{
    e->awaits_journal = false;
    agent_guests_deliver(a, e);
}

/* An executor of the v0 protocol reads its connections independently of each other. So it
 * can read a task from an old connection after it has subscribed again without listing
 * that task. By then the agent has reported the task as dropped, and the framework may
 * run it elsewhere. Tell the executor to kill such a stray task. */
static void stop_if_stray(struct agent *a,
                          const struct executor *e,
                          const struct task *t,
                          const struct mu_task_status *s)
{
    bool is_stray =
        t == NULL || t->executor != e ||
        (t->terminal && t->history.v[t->history.count - 1].source != MU_SOURCE_EXECUTOR);
    if (e->address != NULL && is_stray &&
        (s->state == MU_TASK_STARTING || s->state == MU_TASK_RUNNING)) {
        agent_emit_tell(a, e, MU_MSG_KILL_TASK)->task_id = s->task_id;
    }
}

static void on_update(struct agent *a, struct executor *e, const struct mu_msg *m)
{
    struct task *t = agent_task_find(a, &e->framework.id, &m->statuses[0].task_id);
    stop_if_stray(a, e, t, &m->statuses[0]);
    if (t != NULL && t->executor == e && t->phase != PHASE_ACCEPTED &&
        t->phase != PHASE_PREPARING) {
        agent_guest_on_update(a, t, m);
        return;
    }
    /* The framework has acknowledged the end of the task, or the task never existed.
     * Acknowledge the update anyway, so that the executor stops repeating it. */
    a->invalid_updates++;
    agent_log(a, MU_INFO,
              "update ignored, because the executor has no such task: task=%s",
              m->statuses[0].task_id.s);
    agent_update_confirm(a, e, &m->statuses[0]);
}

/* Forward a message from the executor to its framework. Delivery is not guaranteed, so
 * the message is dropped if there is no route. */
static void on_message(struct agent *a, const struct executor *e, const struct mu_msg *m)
{
    const char *scheduler = agent_address_of_scheduler(a, e);
    struct mu_msg *out = NULL;
    if (scheduler != NULL) {
        struct agent_effect *fx = agent_emit(a, AGENT_FX_FORWARD);
        fx->text = mu_xstrdup(scheduler);
        out = &fx->msg;
        mu_msg_init(out, MU_MSG_EXECUTOR_DATA);
        out->agent_id = a->info.id;
    } else if (a->master.is_registered) {
        out = agent_emit_send(a, MU_MSG_EXECUTOR_DATA);
    } else {
        return;
    }
    out->framework_id = e->framework.id;
    out->executor_id = e->info->id;
    mu_msg_set_data(out, m->data, m->data_len);
}

void agent_executor_on_event(struct agent *a, const struct agent_event *ev)
{
    struct executor *e = mu_omap_get(&a->executors, ev->container_id->s);
    if (e == NULL) {
        return; /* the executor has ended since the driver looked it up */
    }
    if (ev->type == AGENT_EV_SUBSCRIBED) {
        on_subscribed(a, e, ev);
    } else if (ev->type == AGENT_EV_UNSUBSCRIBED) {
        e->is_connected = false; /* it subscribes again, or its container ends */
    } else if (ev->type == AGENT_EV_SCHEDULER_DATA) {
        agent_executor_on_data(a, ev->msg);
    } else if (ev->msg->type == MU_MSG_STATUS_UPDATE) {
        on_update(a, e, ev->msg);
    } else if (ev->msg->type != MU_MSG_EXECUTOR_DATA) {
        on_nested_call(a, e, ev->msg);
    } else {
        on_message(a, e, ev->msg);
    }
}

void agent_executor_on_data(struct agent *a, const struct mu_msg *m)
{
    const struct executor *e = agent_executor_find(a, &m->framework_id, &m->executor_id);
    if (e != NULL && e->is_connected) {
        a->valid_messages++;
        mu_msg_set_data(agent_emit_tell(a, e, MU_MSG_EXECUTOR_DATA), m->data,
                        m->data_len);
    } else {
        a->invalid_messages++;
        agent_log(a, MU_INFO,
                  "message for an executor that is not connected: executor=%s",
                  m->executor_id.s);
    }
}

/* ---- end ---- */

/* Store the state, reason and message that the tasks of e get when its container has
 * ended. e takes ownership of message. */
static void
set_end(struct executor *e, enum mu_task_state state, const char *reason, char *message)
{
    free(e->end_message);
    e->end_state = state;
    e->end_reason = reason;
    e->end_message = message;
}

static void shut_down(struct agent *a, struct executor *e)
{
    if (is_custom(e) && e->state < EXECUTOR_TERMINATING && e->container != NULL) {
        agent_executor_enter(e, EXECUTOR_TERMINATING);
        agent_task_kill(a, e->container, NULL);
    }
    for (size_t i = 0; i < e->tasks.count && !is_custom(e); i++) {
        agent_task_kill(a, e->tasks.v[i], NULL);
    }
}

void agent_executor_on_shutdown(struct agent *a, const struct mu_msg *m)
{
    struct executor *e = agent_executor_find(a, &m->framework_id, &m->executor_id);
    if (e != NULL) {
        shut_down(a, e);
    }
}

void agent_executors_shut_down(struct agent *a)
{
    mu_omap_foreach (entry, &a->executors) {
        shut_down(a, entry->value);
    }
}

/* A sentence for the message of an executor that has not subscribed, or "". */
static const char *missing_protocol(const struct agent *a, const struct executor *e)
{
    if (e->address != NULL) {
        return (a->info.abilities & MU_CAN_V0) == 0
                   ? ". It needs the plugin mesos_v0, which the agent has not loaded"
                   : "";
    }
    return a->cfg.lacks_executor_api
               ? ". The agent serves no /api/v1/executor without the plugin mesos_v1"
               : "";
}

void agent_executor_on_silence(struct agent *a, struct task *container)
{
    struct executor *e = container->executor;
    if (e->state != EXECUTOR_REGISTERING || container->phase != PHASE_RUNNING) {
        return;
    }
    uint64_t limit_ms = e->was_running ? a->cfg.executor_reregistration_ms
                                       : a->cfg.executor_registration_ms;
    char *message = mu_xasprintf("Executor did not %s within %llu ms%s",
                                 e->was_running ? "reregister" : "register",
                                 (unsigned long long)limit_ms, missing_protocol(a, e));
    agent_log(a, MU_WARN, "executor ended, because it has not subscribed: executor=%s",
              e->info->id.s);
    if (e->was_running) {
        set_end(e, agent_update_state_for(&e->framework, MU_TASK_GONE),
                "REASON_EXECUTOR_REREGISTRATION_TIMEOUT", message);
    } else {
        set_end(e, MU_TASK_FAILED, "REASON_EXECUTOR_REGISTRATION_TIMEOUT", message);
    }
    agent_executor_enter(e, EXECUTOR_TERMINATING);
    agent_task_destroy(a, container);
}

/* Choose the terminal state for the tasks of an executor whose container has ended. As in
 * Mesos, the agent's own reason for ending the executor has priority. The next choice is
 * an exceeded memory limit or a failed launch. */
static void explain_end(struct executor *e)
{
    static const char *const passed_on[] = {"REASON_CONTAINER_LIMITATION_MEMORY",
                                            "REASON_CONTAINER_LAUNCH_FAILED"};
    const struct task *c = e->container;
    const struct mu_task_status *last = &c->history.v[c->history.count - 1];
    if (e->end_reason != NULL) {
        return;
    }
    for (size_t i = 0; i < MU_COUNT_OF(passed_on); i++) {
        if (strcmp(last->reason, passed_on[i]) == 0) {
            set_end(e, MU_TASK_FAILED, passed_on[i], mu_xstrdup(last->message));
            return;
        }
    }
    set_end(e, MU_TASK_FAILED, "REASON_EXECUTOR_TERMINATED",
            mu_xstrdup("Executor terminated"));
}

static void end_guests(struct agent *a, struct executor *e)
{
    explain_end(e);
    agent_executor_enter(e, EXECUTOR_TERMINATED);
    a->ended_executors++;
    e->is_connected = false;
    agent_address_dismiss(a, e);
    for (size_t i = 0; i < e->tasks.count; i++) {
        if (!e->tasks.v[i]->terminal) {
            agent_guest_end(a, e->tasks.v[i], (enum mu_task_state)e->end_state,
                            e->end_reason, e->end_message);
        }
    }
}

static void settle_custom(struct agent *a, struct executor *e)
{
    struct task *c = e->container;
    bool has_nested = settle_nested(a, e);
    /* The tasks of an ended executor may start again elsewhere as soon as the agent
     * reports their end. So their containers must be gone before that. */
    if (c == NULL || (c->terminal && has_nested)) {
        return;
    }
    bool is_of_app = texts_equal(e->info->source, PLUG_EXECUTOR_OF_APP);
    if (c->terminal) {
        if (e->state != EXECUTOR_TERMINATED) {
            end_guests(a, e);
        }
        /* The terminal updates of all tasks are appended to the journal now, so the agent
         * may forget the container. */
        agent_task_maybe_forget(a, c);
    } else if ((is_of_app || !e->was_used) && !has_live_tasks(e)) {
        shut_down(a, e); /* its only task has ended, or it never received one */
    } else if (c->phase == PHASE_RUNNING && e->state == EXECUTOR_REGISTERING &&
               c->at_ms[TIMER_SUBSCRIBE] == MU_NEVER_MS) {
        if (is_of_app) { /* the program may need the app's memory to start at all */
            agent_guests_limit(a, e);
        }
        agent_timer_set(a, c, TIMER_SUBSCRIBE,
                        a->now.mono_ms + (e->was_running
                                              ? a->cfg.executor_reregistration_ms
                                              : a->cfg.executor_registration_ms));
    }
}

static void settle_group(struct agent *a, struct executor *e)
{
    agent_groups_settle(a, e);
    if (e->state != EXECUTOR_TERMINATED && !has_live_tasks(e)) {
        agent_executor_enter(e, EXECUTOR_TERMINATED);
        a->ended_executors++;
    }
}

/* The master must learn that the tasks have ended before it learns that their executor
 * has ended. It is enough that the oldest update of each task can be sent, because every
 * update also carries the task's newest state. Return false while such an update still
 * waits for the journal. */
static bool has_told_tasks(const struct executor *e)
{
    for (size_t i = 0; i < e->tasks.count; i++) {
        const struct task *t = e->tasks.v[i];
        if (t->updates.count > 0 && !t->updates.v[0].durable) {
            return false;
        }
    }
    return true;
}

static void forget(struct agent *a, struct executor *e)
{
    /* The sandbox of a custom executor is handled when the agent forgets the executor's
     * container. An executor of groups has no container, so it needs its own FORGET
     * record. */
    if (!is_custom(e)) {
        agent_journal_add(a, AGENT_REC_FORGET, NULL)->sandbox = mu_xstrdup(e->sandbox);
        agent_garbage_add(a, e->sandbox, a->now.wall_ms);
    }
    agent_executor_remove(a, e);
}

void agent_executors_settle(struct agent *a)
{
    for (struct executor *e = agent_executor_take_marked(a); e != NULL;
         e = agent_executor_take_marked(a)) {
        if (is_custom(e)) {
            settle_custom(a, e);
        } else {
            settle_group(a, e);
        }
        if (e->state != EXECUTOR_TERMINATED) {
            continue;
        }
        if (!e->is_reported && has_told_tasks(e)) {
            e->is_reported =
                report_exit(a, &e->framework.id, &e->info->id, e->exit_status);
        }
        if (e->is_reported && e->tasks.count + e->nested.count == 0 &&
            e->container == NULL) {
            forget(a, e);
        }
    }
}

/* ---- recovery ---- */

/* The containerizer has reported what became of the container of e. */
static void recover_guests(struct agent *a, struct executor *e)
{
    bool is_running = e->container->phase == PHASE_RUNNING;
    e->was_used = e->was_running = is_running;
    if (is_running) {
        agent_address_recall(a, e);
    }
    for (size_t i = 0; i < e->tasks.count; i++) {
        struct task *t = e->tasks.v[i];
        if (t->phase != PHASE_RECOVERING) {
            continue;
        }
        /* If the container runs, the executor may have the task. The executor lists its
         * tasks when it subscribes. */
        if (is_running) {
            agent_task_enter(t, PHASE_RUNNING);
        } else {
            agent_task_enter(t, PHASE_PREPARING);
            if (t->kill_asked) {
                agent_guest_kill(a, t, NULL);
            }
        }
    }
}

void agent_executors_recover(struct agent *a)
{
    mu_omap_foreach (entry, &a->executors) {
        struct executor *e = entry->value;
        agent_executor_mark(a, e);
        if (!is_custom(e)) {
            /* REREGISTER leaves out an executor that has ended. The master learns of the
             * end from that omission. */
            e->is_reported = !has_live_tasks(e);
            agent_executor_enter(e,
                                 e->is_reported ? EXECUTOR_TERMINATED : EXECUTOR_RUNNING);
            continue;
        }
        if (e->container == NULL && has_live_tasks(e)) {
            /* The journal has a task, but no container for it. */
            start_container(a, e, e->tasks.v[0]->info->role);
        }
        if (e->container == NULL) {
            /* The ended tasks only wait for their acknowledgements. */
            agent_executor_enter(e, EXECUTOR_TERMINATED);
            e->is_reported = true;
        } else if (e->container->terminal) {
            set_end(e, agent_update_state_for(&e->framework, MU_TASK_GONE),
                    "REASON_EXECUTOR_REREGISTRATION_TIMEOUT",
                    mu_xstrdup("Executor ended while the agent was away"));
        } else {
            if (e->container->kill_asked) {
                agent_executor_enter(e, EXECUTOR_TERMINATING);
            }
            recover_guests(a, e);
        }
    }
}

void agent_executors_confirm_all(struct agent *a)
{
    mu_omap_foreach (entry, &a->executors) {
        const struct executor *e = entry->value;
        for (size_t i = 0; i < e->tasks.count; i++) {
            agent_update_confirm_all(a, e->tasks.v[i]);
        }
    }
}
