/* See kill.h. */
#include "master/machine/tasks/kill.h"

#include <string.h>

#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/reconcile.h"
#include "master/machine/tasks/tasks.h"

void master_kill_send(struct master *m, struct master_task *t)
{
    if (t->agent->state != AGENT_ACTIVE) {
        return; /* master_agent_resend_kills() sends it when the agent is back */
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_KILL_TASK);
    msg.framework_id = t->framework->info.id;
    msg.task_id = master_task_id(t);
    msg.has_grace = t->has_grace;
    msg.grace_ms = t->grace_ms;
    master_send(m, t->agent->peer.link, &msg);
}

bool master_kill_limit_grace(struct master_task *t)
{
    const struct master_drain *d = &t->agent->drain;
    const struct mu_task_info *info = t->model->info;
    const uint64_t *own = t->has_grace           ? &t->grace_ms
                          : info->has_kill_grace ? &info->kill_grace_ms
                                                 : NULL;
    bool is_shorter =
        d->state == MU_DRAINING && d->has_grace && (own == NULL || d->grace_ms < *own);
    if (is_shorter) {
        t->has_grace = true;
        t->grace_ms = d->grace_ms;
    }
    return is_shorter;
}

void master_on_kill(struct master *m,
                    struct master_framework *f,
                    const struct mu_msg *msg)
{
    struct master_task *t = master_task_find(f, &msg->task_id);
    if (t == NULL) {
        master_answer_about(m, f, &msg->task_id, &msg->agent_id);
        return;
    }
    bool other_agent =
        !MU_ID_EMPTY(msg->agent_id) && strcmp(msg->agent_id.s, t->agent->info.id.s) != 0;
    if (other_agent) {
        master_count(m, COUNT_DROPPED_MESSAGES);
        return;
    }
    /* Remember the kill, so that master_agent_resend_kills() can repeat it. */
    t->kill_asked = true;
    t->has_grace = msg->has_grace;
    t->grace_ms = msg->grace_ms;
    (void)master_kill_limit_grace(t);
    if (t->is_unreachable) {
        master_answer_about(m, f, &msg->task_id, &msg->agent_id);
    } else if (!mu_task_state_is_terminal(t->state)) {
        master_kill_send(m, t);
    }
}

void master_agent_resend_kills(struct master *m, struct master_agent *a)
{
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        /* The framework may have been removed while the agent was away. */
        bool doomed = t->framework->state == FRAMEWORK_TERMINATING;
        if ((t->kill_asked || doomed) && !mu_task_state_is_terminal(t->state)) {
            master_kill_send(m, t);
        }
    }
}
