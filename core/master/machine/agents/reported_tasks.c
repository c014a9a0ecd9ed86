/* See reported_tasks.h. */
#include "master/machine/agents/reported_tasks.h"

#include <string.h>

#include <muster/log.h>

#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/news.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/tasks/watchers.h"

/* ---- frameworks ---- */

/* The frameworks of tasks and executors that a returning agent reports. After a failover
 * the master learns of frameworks from the agents, because the registry does not store
 * them. */

/* The description of the framework in msg, or NULL. */
static const struct mu_framework_info *master_info_in(const struct mu_msg *msg,
                                                      const struct mu_framework_id *id)
{
    for (size_t i = 0; i < msg->framework_count; i++) {
        if (strcmp(msg->frameworks[i].id.s, id->s) == 0) {
            return &msg->frameworks[i];
        }
    }
    return NULL;
}

/* Find the framework, or create it as msg describes it. Returns NULL if the master does
 * not know the framework and msg has no valid description of it. */
static struct master_framework *master_reported_framework(
    struct master *m, const struct mu_msg *msg, const struct mu_framework_id *id)
{
    struct master_framework *f = master_framework_find(m, id);
    if (f == NULL) {
        f = master_framework_reopen(m, id);
    }
    const struct mu_framework_info *info = master_info_in(msg, id);
    return f == NULL && info != NULL ? master_framework_recover(m, info) : f;
}

/* ---- executors ---- */

/* Compares the executors that a returning agent reports with those that the master
 * knows. The master trusts the agent, so an executor that the agent does not report has
 * ended. */

/* Return the role that the executor's resources are charged to, which is the role of its
 * tasks. Returns NULL if no task names a role. */
static const char *role_of(const struct mu_msg *msg, const struct mu_executor_info *info)
{
    for (size_t i = 0; i < msg->record_count; i++) {
        const struct mu_task_info *t = msg->records[i].info;
        if (t != NULL && t->role != NULL && t->executor != NULL &&
            strcmp(t->executor->id.s, info->id.s) == 0 &&
            strcmp(t->framework_id.s, info->framework_id.s) == 0) {
            return t->role;
        }
    }
    return NULL;
}

/* Part of master_take_reported_tasks(), which then counts the resources again. */
static void master_take_reported_executors(struct master *m,
                                           struct master_agent *a,
                                           const struct mu_msg *msg)
{
    uint64_t number = m->leadership->reregistrations;
    for (size_t i = 0; i < msg->executor_count; i++) {
        const struct mu_executor_info *info = msg->executors[i];
        struct master_framework *f =
            master_reported_framework(m, msg, &info->framework_id);
        if (f == NULL) {
            master_log(m, MU_WARN,
                       "ignoring an executor of an unknown framework: executor=%s "
                       "framework=%s agent=%s",
                       info->id.s, info->framework_id.s, a->info.id.s);
            continue;
        }
        struct master_executor *e = master_executor_find(a, f, &info->id);
        if (e == NULL) {
            e = master_executor_create(m, f, a, info, role_of(msg, info));
        }
        e->seen = number;
        e->has_exited = false;
    }
    mu_list_each_safe (struct master_executor, e, &a->executors, on_agent) {
        if (e->seen != number) {
            master_executor_destroy(m, e);
        }
    }
}

/* ---- tasks ---- */

/* Use STAGING for a state that this master does not know. This is only a safeguard,
 * because message_decode() refuses a message with such a state. */
static uint32_t reported_state(const struct mu_task_record *r)
{
    return r->state < MU_TASK_STATE_COUNT ? r->state : (uint32_t)MU_TASK_STAGING;
}

/* The record contains the last update that the agent has sent for the task, if any. */
static void
take_status(struct master *m, struct master_task *t, const struct mu_task_record *r)
{
    if (!MU_ID_EMPTY(r->status.uuid) && r->status.state < MU_TASK_STATE_COUNT) {
        t->sent_state = (uint8_t)r->status.state;
        t->was_sent = true;
        master_note_add(m, t, &r->status);
    }
}

/* The agent reports a task that is not among the live tasks of f. Create the task.
 * Returns NULL if the report is outdated. */
static struct master_task *take_new(struct master *m,
                                    struct master_framework *f,
                                    struct master_agent *a,
                                    const struct mu_task_record *r,
                                    uint32_t came_from)
{
    struct master_task *done = mu_map_get(&f->completed_by_id, r->info->id.s);
    if (done != NULL && came_from == AGENT_ACTIVE) {
        return NULL; /* the framework has acknowledged the end, so the report is old */
    }
    if (done != NULL) {
        /* The agent was away, so the master only guessed that the task had ended. */
        master_task_destroy(m, done);
    }
    struct master_task *t = master_task_create(m, f, a, r->info);
    master_task_set_state(m, t, reported_state(r));
    take_status(m, t, r);
    master_task_take_results(t, &r->results);
    master_tell_task(m, t);
    return t;
}

/* Create or update the task that the agent reports in r. NULL: ignore the report. */
static struct master_task *take(struct master *m,
                                struct master_framework *f,
                                struct master_agent *a,
                                const struct mu_task_record *r,
                                uint32_t came_from)
{
    struct master_task *t = master_task_find(f, &r->info->id);
    if (t == NULL) {
        return take_new(m, f, a, r, came_from);
    }
    if (t->agent != a) {
        master_log(m, MU_ERROR,
                   "two agents run the same task: task=%s agent=%s other_agent=%s",
                   r->info->id.s, a->info.id.s, t->agent->info.id.s);
        return NULL;
    }
    bool guessed = t->is_unreachable;
    master_task_take_state(m, t, reported_state(r));
    if (guessed || !t->was_sent) {
        take_status(m, t, r);
    }
    /* Copy the results even if they are empty. Empty results mean that the agent runs no
     * checks for the task, so master_agent_resend_checks() sends the checks. */
    mu_check_results_copy(&t->results, &r->results);
    return t;
}

/* Tell the framework that the task is still there. The framework may believe that the
 * task is lost, or it may be waiting for news since the failover. Without this message it
 * would have to ask for the task again and again. If the task has ended, say nothing: the
 * agent sends its own update, which also says how the task ended. */
static void announce(struct master *m, const struct master_task *t, uint32_t came_from)
{
    if (came_from == AGENT_ACTIVE || mu_task_state_is_terminal(t->state)) {
        return;
    }
    const struct mu_task_id id = master_task_id(t);
    const struct master_status_about about = {&id, &t->agent->info.id, t->state,
                                              "REASON_AGENT_REREGISTERED"};
    struct mu_task_status s;
    master_status_make(m, t->framework, &about, &s,
                       came_from == AGENT_UNREACHABLE
                           ? "Unreachable agent re-reregistered"
                       : came_from == AGENT_RECOVERED ? "Recovered agent reregistered"
                                                      : "Unknown agent reregistered");
    master_status_add_health(t, &s);
    master_send_among_many(m, t, &s);
}

/* Add to reply the tasks that the master has on this agent and the agent did not report.
 * The agent reports TASK_GONE for each task that it does not know. */
static void list_missing(struct master *m, struct master_agent *a, struct mu_msg *reply)
{
    uint64_t number = m->leadership->reregistrations;
    mu_list_each_safe (struct master_task, t, &a->tasks, on_agent) {
        if (t->seen == number) {
            continue;
        }
        if (!t->is_unreachable && mu_task_state_is_terminal(t->state)) {
            master_task_complete(m, t); /* the agent has forgotten the ended task */
            continue;
        }
        struct mu_task_status s;
        const struct mu_task_id id = master_task_id(t);
        const struct master_status_about about = {&id, &a->info.id, t->state, ""};
        master_status_make(m, t->framework, &about, &s, "%s", "");
        mu_msg_add_status(reply, &s);
        if (master_info_in(reply, &t->framework->info.id) == NULL) {
            mu_msg_add_framework(reply, &t->framework->info);
        }
    }
}

void master_take_reported_tasks(struct master *m,
                                struct master_agent *a,
                                const struct mu_msg *msg,
                                uint32_t came_from,
                                struct mu_msg *reply)
{
    uint64_t number = ++m->leadership->reregistrations;
    a->is_taking_tasks = true;
    master_take_reported_executors(m, a, msg);
    for (size_t i = 0; i < msg->record_count; i++) {
        const struct mu_task_record *r = &msg->records[i];
        /* If the framework has acknowledged the end, nothing is left to do. */
        if (r->info == NULL || r->terminal_acknowledged) {
            continue;
        }
        struct master_framework *f =
            master_reported_framework(m, msg, &r->info->framework_id);
        if (f == NULL) {
            master_log(
                m, MU_WARN,
                "ignoring a task of an unknown framework: task=%s framework=%s agent=%s",
                r->info->id.s, r->info->framework_id.s, a->info.id.s);
            continue;
        }
        struct master_task *t = take(m, f, a, r, came_from);
        if (t != NULL) {
            t->seen = number;
            master_task_take_context(t, &r->context);
            master_watch_task(m, t);
            announce(m, t, came_from);
        }
    }
    a->is_taking_tasks = false;
    master_agent_recount(a);
    list_missing(m, a, reply);
}
