/* See gone.h. */
#include "master/machine/agents/gone.h"

#include <stdio.h>

#include <muster/log.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/failover_progress.h"
#include "master/machine/agents/lost_tasks.h"
#include "master/machine/agents/old_records.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/link_table.h"
#include "master/machine/news.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/offers/offers.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

/* The agent's link stays open, because master_on_gone_committed() uses it to shut the
 * agent down when the registry has written the change. */
void master_agent_mark_gone(struct master *m, struct master_agent *a, uint64_t order)
{
    switch ((enum master_agent_state)a->state) {
    case AGENT_ACTIVE:
        master_agent_move(m, a, AGENT_DISCONNECTED);
        allocator_activate_agent(&m->leadership->allocator, &a->alloc, false);
        master_agent_rescind_offers(m, a);
        break;
    case AGENT_DISCONNECTED:
    case AGENT_RECOVERED:
    case AGENT_UNREACHABLE:
        break;
    case AGENT_GONE:
    case AGENT_MARKING_GONE:
        return;
    case AGENT_ADMITTING:
    case AGENT_READMITTING:
    case AGENT_MARKING:
    case AGENT_REMOVING:
    case AGENT_STATES:
        a->gone_asked = true; /* master_on_committed() tries again */
        return;
    }
    a->gone_asked = false;
    master_timer_stop(m, &a->timer);
    master_unreachable_queue_cancel(m, a);
    a->came_from = a->state;
    master_agent_move(m, a, AGENT_MARKING_GONE);
    (void)snprintf(a->cause, sizeof(a->cause), "Agent has been marked gone");
    master_log(m, MU_WARN, "marking an agent gone: agent=%s host=%s", a->info.id.s,
               a->info.hostname);
    master_commit_gone(m, a, order);
}

void master_on_gone_committed(struct master *m, struct master_agent *a)
{
    if (a->state != AGENT_MARKING_GONE) {
        return;
    }
    master_agent_move(m, a, AGENT_GONE);
    master_tell_agent(m, MASTER_AGENT_REMOVED, a);
    a->since_ms = m->now.wall_ms;
    master_old_records_add(m, a);
    master_count(m, COUNT_REMOVALS);
    master_count(m, COUNT_REMOVALS_GONE);
    mu_list_each_safe (struct master_task, t, &a->tasks, on_agent) {
        /* The framework still expects that an unreachable task may come back. Tell it
         * that the task is gone. */
        if (t->is_unreachable || !mu_task_state_is_terminal(t->state)) {
            master_lose_task(m, t, MU_TASK_GONE_BY_OPERATOR, a->cause);
        }
        master_task_complete(m, t);
    }
    master_agent_end_executors(m, a);
    master_agent_leave_allocator(m, a);
    master_agent_end_inverse(m, a);
    master_feedback_lose(m, a, MU_OPERATION_GONE_BY_OPERATOR, a->cause);
    master_report_failure(m, a);
    if (a->came_from == AGENT_RECOVERED) {
        master_failover_count_removal(m);
    }
    /* An operator can mark a connected agent as gone. The agent must end its tasks,
     * because their frameworks replace them. */
    uint64_t link = a->peer.link;
    master_link_forget(m, &a->peer);
    master_agent_shut_down(m, link, a->cause);
}

/* The registry could not mark the agent gone. The operator has to ask again. Close the
 * agent's link, so that it registers again. */
void master_on_gone_failed(struct master *m, struct master_agent *a)
{
    uint64_t link = a->peer.link;
    master_link_forget(m, &a->peer);
    master_close(m, link);
    master_agent_move(m, a, a->came_from);
    if (a->state != AGENT_UNREACHABLE) {
        master_timer_set(m, &a->timer, TIMER_AGENT_GRACE,
                         a->state == AGENT_RECOVERED ? m->cfg.agent_reregister_timeout_ms
                                                     : master_agent_timeout_ms(m));
    }
}
