/* See removal.h. */
#include "master/machine/agents/removal.h"

#include <stdio.h>

#include <muster/log.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/disconnect.h"
#include "master/machine/agents/failover_progress.h"
#include "master/machine/agents/lost_tasks.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/news.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

void master_agent_remove(struct master *m, struct master_agent *a, const char *cause)
{
    /* If the agent still lives, it connects again. The master then admits it like an
     * agent that it does not know, and takes its tasks back. */
    if (a->state == AGENT_ACTIVE) {
        uint64_t link = a->peer.link;
        master_agent_disconnect(m, a);
        master_close(m, link);
    }
    master_timer_stop(m, &a->timer);
    master_unreachable_queue_cancel(m, a);
    a->came_from = a->state;
    master_agent_move(m, a, AGENT_REMOVING);
    (void)snprintf(a->cause, sizeof(a->cause), "%s", cause);
    master_log(m, MU_WARN, "removing an agent: agent=%s host=%s cause=%s", a->info.id.s,
               a->info.hostname, cause);
    master_commit(m, a, COMMIT_REMOVE, &a->info);
}

void master_agent_remove_replaced(struct master *m, struct master_agent *a)
{
    master_count(m, COUNT_REMOVALS_REGISTERED);
    master_agent_remove(m, a, "a new agent registered at the same address");
}

void master_on_remove_committed(struct master *m, struct master_agent *a)
{
    if (a->state != AGENT_REMOVING) {
        return;
    }
    master_count(m, COUNT_REMOVALS);
    char message[sizeof(a->cause) + 128];
    (void)snprintf(message, sizeof(message), "Agent %.80s removed: %s", a->info.hostname,
                   a->cause);
    mu_list_each_safe (struct master_task, t, &a->tasks, on_agent) {
        /* A task in a terminal state has ended already, so it is not lost. */
        if (!mu_task_state_is_terminal(t->state)) {
            master_lose_task(m, t, MU_TASK_LOST, message);
        }
        master_task_complete(m, t);
    }
    master_agent_end_executors(m, a);
    master_agent_end_inverse(m, a);
    master_feedback_lose(m, a, MU_OPERATION_GONE_BY_OPERATOR, message);
    master_report_failure(m, a);
    if (a->came_from == AGENT_RECOVERED) {
        master_failover_count_removal(m);
    }
    master_tell_agent(m, MASTER_AGENT_REMOVED, a);
    master_agent_destroy(m, a);
}
