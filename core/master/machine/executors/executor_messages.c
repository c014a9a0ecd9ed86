/* See executor_messages.h. */
#include "master/machine/executors/executor_messages.h"

#include <inttypes.h>
#include <string.h>

#include <muster/log.h>

#include "master/machine/agents/agents.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/kill.h"
#include "master/machine/tasks/tasks.h"

/* The size is limited, because a message stays in the master's memory until the receiver
 * has read it. */
#define DATA_MAX (1024u * 1024u)

static bool can_execute(const struct master_agent *a)
{
    return a != NULL && a->state == AGENT_ACTIVE;
}

static void send_shutdown(struct master *m, const struct master_executor *e)
{
    if (!can_execute(e->agent)) {
        return; /* master_agent_resend_shutdowns() sends it when the agent is back */
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SHUTDOWN_EXECUTOR);
    msg.framework_id = e->framework->info.id;
    msg.executor_id = e->info->id;
    master_send(m, e->agent->peer.link, &msg);
}

void master_executor_shut_down(struct master *m, struct master_executor *e)
{
    e->is_doomed = true;
    mu_list_each (struct master_task, t, &e->agent->tasks, on_agent) {
        const struct mu_executor_info *its = t->model->info->executor;
        if (t->framework == e->framework && its != NULL &&
            strcmp(its->id.s, e->info->id.s) == 0) {
            master_task_doom(m, t, false);
        }
    }
    send_shutdown(m, e);
}

void master_on_shutdown_executor(struct master *m,
                                 struct master_framework *f,
                                 const struct mu_msg *msg)
{
    const struct master_agent *a = master_agent_find(m, &msg->agent_id);
    struct master_executor *e =
        a != NULL ? master_executor_find(a, f, &msg->executor_id) : NULL;
    /* As in Mesos, the executor of a command has the id of the task. */
    struct mu_msg kill = {.type = MU_MSG_KILL};
    memcpy(kill.task_id.s, msg->executor_id.s, sizeof(kill.task_id.s));
    const struct master_task *t = master_task_find(f, &kill.task_id);
    if (e != NULL) {
        master_executor_shut_down(m, e);
    } else if (t != NULL && t->agent == a && t->model->info->executor == NULL) {
        kill.has_grace = t->has_grace; /* of an earlier KILL */
        kill.grace_ms = master_task_rare(t)->grace_ms;
        master_on_kill(m, f, &kill);
    } else {
        master_count(m, COUNT_DROPPED_MESSAGES); /* it has ended */
    }
}

void master_on_data_for_executor(struct master *m,
                                 struct master_framework *f,
                                 const struct mu_msg *msg)
{
    const struct master_agent *a = master_agent_find(m, &msg->agent_id);
    if (!can_execute(a) || msg->data_len > DATA_MAX ||
        master_executor_find(a, f, &msg->executor_id) == NULL) {
        master_count(m, COUNT_INVALID_DATA_DOWN);
        return;
    }
    master_count(m, COUNT_VALID_DATA_DOWN);
    struct mu_msg sent;
    mu_msg_init(&sent, MU_MSG_EXECUTOR_DATA);
    sent.framework_id = f->info.id;
    sent.executor_id = msg->executor_id;
    mu_msg_set_data(&sent, msg->data, msg->data_len);
    master_send(m, a->peer.link, &sent);
}

void master_on_data_from_executor(struct master *m,
                                  const struct master_agent *a,
                                  const struct mu_msg *msg)
{
    const struct master_framework *f = master_framework_find(m, &msg->framework_id);
    if (f == NULL || f->peer.link == 0 || msg->data_len > DATA_MAX) {
        master_count(m, COUNT_INVALID_DATA_UP);
        return;
    }
    master_count(m, COUNT_VALID_DATA_UP);
    struct mu_msg sent;
    mu_msg_init(&sent, MU_MSG_EXECUTOR_DATA);
    sent.agent_id = a->info.id;
    sent.executor_id = msg->executor_id;
    mu_msg_set_data(&sent, msg->data, msg->data_len);
    master_send(m, f->peer.link, &sent);
}

void master_on_executor_exited(struct master *m,
                               struct master_agent *a,
                               const struct mu_msg *msg)
{
    const struct master_framework *f = master_framework_find(m, &msg->framework_id);
    struct master_executor *e =
        f != NULL ? master_executor_find(a, f, &msg->executor_id) : NULL;
    if (e == NULL) {
        master_count(m, COUNT_DROPPED_MESSAGES);
        return;
    }
    master_log(m, MU_INFO,
               "executor ended: executor=%s framework=%s agent=%s status=%" PRId32,
               e->info->id.s, f->info.id.s, a->info.id.s, msg->exit_status);
    struct mu_msg failure;
    mu_msg_init(&failure, MU_MSG_FAILURE);
    failure.agent_id = a->info.id;
    failure.executor_id = e->info->id;
    failure.exit_status = msg->exit_status;
    master_send(m, f->peer.link, &failure);
    master_executor_exited(m, e);
}

void master_framework_end_executors(struct master *m, struct master_framework *f)
{
    mu_list_foreach (node, &f->executors) {
        send_shutdown(m, mu_list_entry(node, struct master_executor, of_framework));
    }
}

void master_agent_resend_shutdowns(struct master *m, struct master_agent *a)
{
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        /* The framework may have been removed while the agent was away. */
        if (e->is_doomed || e->framework->state == FRAMEWORK_TERMINATING) {
            send_shutdown(m, e);
        }
    }
}
