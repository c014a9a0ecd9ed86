/* See prepare.h. */
#include "master/machine/tasks/prepare.h"

#include "domain/task.h"
#include "master/machine/agents/agents.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/launch/task_rules.h"

static void answer_for_agent(struct master *m,
                             const struct master_agent *a,
                             const struct mu_msg *question,
                             uint32_t state,
                             const char *text)
{
    struct mu_task_status status = {.task_id = question->task_id, .state = state};
    task_status_set_message(&status, text);
    const struct mu_msg answer = {.type = MU_MSG_PREPARED,
                                  .task_id = question->task_id,
                                  .statuses = &status,
                                  .status_count = 1};
    master_on_prepared(m, a, &answer);
}

void master_on_prepare(struct master *m,
                       const struct master_framework *f,
                       const struct mu_msg *msg)
{
    const struct master_agent *a = master_agent_find(m, &msg->agent_id);
    /* An agent that is not connected gets the repeated message when it is back. */
    if (f != m->leadership->own || a == NULL || a->state != AGENT_ACTIVE) {
        master_count(m, COUNT_DROPPED_MESSAGES);
        return;
    }
    if ((a->info.abilities & MU_CAN_PREPARE) == 0) {
        answer_for_agent(m, a, msg, MU_TASK_DROPPED, "the agent cannot fetch ahead");
        return;
    }
    /* The fetcher runs as the task's user, so the rules for a launch apply. */
    for (size_t i = 0; i < msg->task_count; i++) {
        struct mu_error err;
        if (master_user_check(m, f, msg->tasks[i], &err) < 0) {
            answer_for_agent(m, a, msg, MU_TASK_FAILED, err.text);
            return;
        }
    }
    struct mu_msg sent;
    mu_msg_copy(&sent, msg);
    mu_msg_add_framework(&sent, &f->info);
    master_send(m, a->peer.link, &sent);
}

void master_on_prepared(struct master *m,
                        const struct master_agent *a,
                        const struct mu_msg *msg)
{
    const struct master_framework *f = m->leadership->own;
    if (f != NULL) {
        struct mu_msg sent;
        mu_msg_copy(&sent, msg);
        sent.agent_id = a->info.id;
        master_send(m, f->peer.link, &sent);
    }
}
