/* See drains.h. */
#include "master/machine/orders/drains.h"

#include <muster/access.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/drain.h"
#include "master/machine/orders/answer.h"

/* Return the agent if its record can change now. If not, refuse the order and return
 * NULL. `unknown` is the error text if the master does not know the agent. */
static struct master_agent *
find(struct master *m, uint64_t token, const struct mu_order *o, const char *unknown)
{
    struct master_agent *a = master_agent_find(m, &o->agent_id);
    if (a == NULL || a->is_being_forgotten) {
        master_order_answer(m, token, MU_E_INVALID, "%s", unknown);
        return NULL;
    }
    switch ((enum master_agent_state)a->state) {
    case AGENT_ACTIVE:
    case AGENT_DISCONNECTED:
    case AGENT_RECOVERED:
    case AGENT_UNREACHABLE:
        return a;
    case AGENT_MARKING_GONE:
        master_order_answer(m, token, MU_E_CONFLICT,
                            "Agent is currently being marked gone");
        return NULL;
    case AGENT_READMITTING:
    case AGENT_MARKING:
    case AGENT_REMOVING:
        master_order_answer(m, token, MU_E_UNAVAILABLE,
                            "The registry is storing another change of the agent. Try "
                            "again");
        return NULL;
    case AGENT_ADMITTING:
    case AGENT_GONE:
    case AGENT_STATES:
        break;
    }
    master_order_answer(m, token, MU_E_INVALID, "%s", unknown);
    return NULL;
}

static int64_t deadline_of(const struct master *m,
                           const struct master_agent *a,
                           const struct mu_order *o)
{
    /* A script that repeats its call while it waits must not postpone the deadline. */
    const struct master_drain *running = &a->drain_written;
    if (!o->has_deadline && running->state == MU_DRAINING && running->deadline_ms != 0) {
        return running->deadline_ms;
    }
    if (!o->has_deadline && m->cfg.drain_deadline_ms == 0) {
        return 0;
    }
    return m->now.wall_ms +
           (int64_t)(o->has_deadline ? o->deadline_ms : m->cfg.drain_deadline_ms);
}

void master_order_drain(struct master *m, uint64_t token, const struct mu_order *o)
{
    if (!master_order_may(m, token, o, MU_ACTION_DRAIN_AGENTS, NULL)) {
        return;
    }
    struct master_agent *a = find(m, token, o, "Unknown agent");
    if (a != NULL && a->unavailable.is_set) {
        master_order_answer(m, token, MU_E_INVALID,
                            "Agent is part of a maintenance schedule, so it cannot be "
                            "drained on its own");
    } else if (a != NULL) {
        const struct master_drain drain = {.deactivated = true,
                                           .state = MU_DRAINING,
                                           .has_grace = o->has_grace,
                                           .grace_ms = o->grace_ms,
                                           .mark_gone = o->mark_gone,
                                           .began_ms = m->now.wall_ms,
                                           .deadline_ms = deadline_of(m, a, o)};
        master_drain_store(m, a, &drain, token);
    }
}

void master_order_deactivate(struct master *m, uint64_t token, const struct mu_order *o)
{
    if (!master_order_may(m, token, o, MU_ACTION_DEACTIVATE_AGENTS, NULL)) {
        return;
    }
    struct master_agent *a = find(m, token, o, "Unknown agent");
    if (a != NULL) {
        struct master_drain drain = a->drain_written;
        drain.deactivated = true;
        master_drain_store(m, a, &drain, token);
    }
}

void master_order_reactivate(struct master *m, uint64_t token, const struct mu_order *o)
{
    static const struct master_drain none;
    if (!master_order_may(m, token, o, MU_ACTION_REACTIVATE_AGENTS, NULL)) {
        return;
    }
    struct master_agent *a = find(m, token, o, "Agent is not deactivated");
    if (a == NULL) {
        return;
    }
    if (!a->drain_written.deactivated) {
        master_order_answer(m, token, MU_E_INVALID, "Agent is not deactivated");
    } else if (a->drain_written.state == MU_DRAINING && !o->force) {
        /* Mesos also refuses to reactivate a draining agent. But a framework that moves
         * its tasks may never find space for them, so `force` lets the operator cancel
         * the drain. */
        master_order_answer(m, token, MU_E_INVALID,
                            "Agent is still in the DRAINING state");
    } else {
        master_drain_store(m, a, &none, token);
    }
}
