/* See checks.h. */
#include "master/machine/tasks/checks.h"

#include "base/alloc.h"
#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/tasks.h"

static void send_checks(struct master *m, const struct master_task *t)
{
    const struct master_agent *a = t->agent;
    if (a->state != AGENT_ACTIVE) {
        return; /* master_agent_resend_checks() sends them when the agent is back */
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SET_CHECKS);
    msg.framework_id = t->framework->info.id;
    const struct mu_task_info *info = master_task_describe(t);
    msg.task_id = info->id;
    mu_checks_copy(&msg.checks, master_task_checks(t, info));
    mu_task_info_unref(info);
    master_send(m, a->peer.link, &msg);
}

void master_on_set_checks(struct master *m,
                          struct master_framework *f,
                          const struct mu_msg *msg)
{
    struct master_task *t = master_task_find(f, &msg->task_id);
    if (t == NULL || mu_task_state_is_terminal(t->state)) {
        master_count(m, COUNT_DROPPED_MESSAGES); /* the task has ended */
        return;
    }
    if (master_task_edit_rare(t)->checks == NULL) {
        t->rare->checks = MU_NEW(struct mu_checks);
    }
    mu_checks_copy(t->rare->checks, &msg->checks);
    send_checks(m, t);
}

void master_agent_resend_checks(struct master *m, struct master_agent *a)
{
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (t->state == MU_TASK_RUNNING && t->results.count == 0 &&
            master_task_checks(t, t->model->info)->count > 0) {
            send_checks(m, t);
        }
    }
}
