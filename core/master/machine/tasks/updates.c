/* See updates.h. */
#include "master/machine/tasks/updates.h"

#include <string.h>

#include "master/machine/agents/agents.h"
#include "master/machine/effects.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/news.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/history.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/tasks/watchers.h"

/* The longest TaskStatus of an executor that the master passes on. */
#define DATA_MAX (10u * 1024u * 1024u)
/* The shortest pause before the master repeats an update that the agent does not repeat.
 */
#define REPEAT_MS 10000u

void master_acknowledge_update(struct master *m,
                               const struct master_agent *a,
                               const struct mu_framework_id *framework_id,
                               const struct mu_task_id *task_id,
                               const struct mu_uuid *uuid)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACK_UPDATE);
    msg.framework_id = *framework_id;
    msg.task_id = *task_id;
    msg.uuid = *uuid;
    master_send(m, a->peer.link, &msg);
}

/* ---- updates from agents ---- */

static bool is_valid(const struct master_agent *a, const struct mu_msg *msg)
{
    if (msg->status_count == 0) {
        return false;
    }
    const struct mu_task_status *s = &msg->statuses[0];
    bool ours = MU_ID_EMPTY(s->agent_id) || strcmp(s->agent_id.s, a->info.id.s) == 0;
    return ours && !MU_ID_EMPTY(s->task_id) && s->state < MU_TASK_STATE_COUNT;
}

/* Return the latest state that the agent knows. If msg->latest_state is 0, it is either
 * TASK_STARTING or not set. In both cases, use the state of the update itself. That is
 * also right for TASK_STARTING, because an agent reports no earlier state. */
static uint32_t latest_of(const struct mu_msg *msg)
{
    uint32_t said = msg->statuses[0].state;
    bool usable = msg->latest_state != 0 && msg->latest_state < MU_TASK_STATE_COUNT;
    return usable ? msg->latest_state : said;
}

/* The update in msg. Its data belongs to msg. */
static struct master_update update_of(const struct master_agent *a,
                                      const struct mu_msg *msg)
{
    struct master_update u = {.status = msg->statuses[0],
                              .executor_id = msg->executor_id};
    u.status.agent_id = a->info.id;
    /* The master keeps the update in memory until it is acknowledged, so drop data that
     * is too long. The framework still gets the status. */
    if (msg->data_len > 0 && msg->data_len <= DATA_MAX) {
        u.data = msg->data;
        u.data_len = msg->data_len;
    }
    return u;
}

static void take_update(struct master *m,
                        struct master_task *t,
                        const struct mu_msg *msg,
                        const struct master_update *u)
{
    const struct mu_task_status *s = &msg->statuses[0];
    master_task_take_state(m, t, latest_of(msg));
    master_note_add(m, t, s);
    master_tell_status(m, t, s);
    master_task_take_results(t, &msg->results);
    master_watch_task(m, t);
    t->sent_state = (uint8_t)s->state;
    t->was_sent = true;
    master_task_set_unacknowledged(t, u);
}

/* The framework is removed or being removed. The master acknowledges the update itself,
 * or the agent would send it forever. */
static void settle_update(struct master *m,
                          struct master_agent *a,
                          struct master_task *t,
                          const struct mu_msg *msg)
{
    const struct mu_task_status *s = &msg->statuses[0];
    master_acknowledge_update(m, a, &s->framework_id, &s->task_id, &s->uuid);
    if (t == NULL) {
        return;
    }
    master_task_take_state(m, t, latest_of(msg));
    master_note_add(m, t, s);
    master_tell_status(m, t, s);
    master_watch_task(m, t);
    if (mu_task_state_is_terminal(s->state)) {
        master_tell_heir(m, t->framework, s);
        master_task_complete(m, t);
    }
}

/* Handle a terminal update without a uuid: the agent has refused the task or does not
 * know it. The agent does not store this update, so nothing is acknowledged, and the task
 * is complete at once. (If such an update has a uuid, the master waits for its
 * acknowledgement instead: see master_repeat_unkept_updates().) A lost update does no
 * harm: when the agent re-registers, the master asks for the task, and the agent reports
 * the end again. */
static void end_without_acknowledgement(struct master *m,
                                        struct master_task *t,
                                        const struct mu_msg *msg)
{
    struct mu_task_status s = msg->statuses[0];
    if (t == NULL || !mu_task_state_is_terminal(s.state)) {
        master_count(m, COUNT_INVALID_UPDATES);
        return;
    }
    bool was_over = mu_task_state_is_terminal(t->state) && !t->is_unreachable;
    if (was_over) {
        return; /* the agent's terminal update is still to be acknowledged */
    }
    s.agent_id = t->agent->info.id;
    s.state = master_state_for(t->framework, s.state);
    master_count(m, COUNT_VALID_UPDATES);
    master_task_take_state(m, t, s.state);
    master_note_add(m, t, &s);
    master_tell_status(m, t, &s);
    master_send_update(m, t->framework, &s);
    master_task_complete(m, t);
}

/* A STATUS_UPDATE without a uuid about a task that has not ended. It reports check
 * results or the progress of the launch. The agent does not store such an update, and the
 * framework does not acknowledge it. */
static void
pass_on_progress(struct master *m, struct master_task *t, const struct mu_msg *msg)
{
    const struct mu_task_status *s = &msg->statuses[0];
    bool is_progress = s->state == MU_TASK_STARTING && msg->heartbeat_ms > 0;
    /* Ignore the message if it has neither results nor progress. Also ignore it if the
     * task is in another state: then a newer update has overtaken it. */
    if ((msg->results.count == 0 && !is_progress) || t->state != s->state) {
        master_count(m, COUNT_INVALID_UPDATES);
        return;
    }
    master_count(m, COUNT_VALID_UPDATES);
    struct mu_task_status sent = *s;
    sent.agent_id = t->agent->info.id;
    if (is_progress) {
        master_send_progress(m, t, &sent, msg->heartbeat_ms);
    } else {
        master_task_take_results(t, &msg->results);
        master_watch_task(m, t);
        master_send_task_update(m, t, &sent);
    }
}

void master_on_status_update(struct master *m,
                             struct master_agent *a,
                             const struct mu_msg *msg)
{
    if (!is_valid(a, msg)) {
        master_count(m, COUNT_INVALID_UPDATES);
        return;
    }
    const struct mu_task_status *s = &msg->statuses[0];
    struct master_framework *f = master_framework_find(m, &s->framework_id);
    struct master_task *t = f != NULL ? master_task_find(f, &s->task_id) : NULL;
    if (t != NULL && t->agent != a) {
        t = NULL; /* a task with the same id runs on another agent */
    }
    if (t != NULL) {
        master_task_take_context(t, &msg->context);
    }
    if (MU_ID_EMPTY(s->uuid) && t != NULL && !mu_task_state_is_terminal(s->state)) {
        pass_on_progress(m, t, msg);
        return;
    }
    if (MU_ID_EMPTY(s->uuid)) {
        end_without_acknowledgement(m, t, msg);
        return;
    }
    if (f == NULL || f->state == FRAMEWORK_TERMINATING) {
        settle_update(m, a, t, msg);
        return;
    }
    struct master_update u = update_of(a, msg);
    u.passed_ms = m->now.mono_ms;
    if (t != NULL) {
        take_update(m, t, msg, &u);
    }
    bool sound = t != NULL && master_scheduler_of(f)->peer.link != 0;
    master_count(m, sound ? COUNT_VALID_UPDATES : COUNT_INVALID_UPDATES);
    master_pass_update(m, f, t, &u);
}

/* ---- acknowledgements ---- */

void master_on_acknowledge(struct master *m,
                           struct master_framework *f,
                           const struct mu_msg *msg)
{
    struct master_task *t = master_task_find(f, &msg->task_id);
    struct master_agent *a = MU_ID_EMPTY(msg->agent_id) && t != NULL
                                 ? t->agent
                                 : master_agent_find(m, &msg->agent_id);
    if (a == NULL || a->state != AGENT_ACTIVE || MU_ID_EMPTY(msg->uuid)) {
        master_count(m, COUNT_INVALID_ACKS);
        return; /* the agent sends the update again, and it is acknowledged then */
    }
    if (t != NULL && t->agent == a) {
        if (!t->was_sent) { /* the agent has sent no update yet */
            master_count(m, COUNT_INVALID_ACKS);
            return;
        }
        const struct master_update *u = t->unacknowledged;
        if (u != NULL && strcmp(u->status.uuid.s, msg->uuid.s) == 0) {
            bool over = mu_task_state_is_terminal(u->status.state);
            master_task_set_unacknowledged(t, NULL);
            if (over) {
                master_task_complete(m, t);
            }
        }
    }
    master_count(m, COUNT_VALID_ACKS);
    master_acknowledge_update(m, a, &f->info.id, &msg->task_id, &msg->uuid);
}

void master_resend_updates(struct master *m, struct master_framework *f)
{
    mu_map_foreach (e, &f->tasks) {
        const struct master_task *t = e->value;
        const struct master_update *u = t->unacknowledged;
        bool is_whole = u != NULL && (u->data != NULL || u->data_len == 0);
        if (is_whole && t->agent->state == AGENT_ACTIVE) {
            master_pass_update(m, f, t, u);
        }
    }
}

/* Does u report the end of a task that the agent has refused or never knew? Such a task
 * has no container. */
static bool is_unkept(const struct master_update *u)
{
    return mu_task_state_is_terminal(u->status.state) &&
           u->status.source == MU_SOURCE_AGENT && MU_ID_EMPTY(u->status.container_id) &&
           u->data_len == 0;
}

void master_repeat_unkept_updates(struct master *m, struct master_agent *a)
{
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        struct master_update *u = t->unacknowledged;
        if (u != NULL && is_unkept(u) && m->now.mono_ms - u->passed_ms >= REPEAT_MS) {
            u->passed_ms = m->now.mono_ms;
            master_pass_update(m, t->framework, t, u);
        }
    }
}
