/* See orders.h. */
#include "master/machine/orders/orders.h"

#include <muster/access.h>

#include "base/vec.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/clones.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/gone.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/frameworks/teardown.h"
#include "master/machine/maintenance/schedule.h"
#include "master/machine/master.h"
#include "master/machine/offers/operations.h"
#include "master/machine/orders/answer.h"
#include "master/machine/orders/quotas.h"
#include "master/machine/orders/settings.h"
#include "master/machine/structs.h"

/* ---- orders about one agent ---- */

/* Checks the operator requests (orders) DRAIN, DEACTIVATE and REACTIVATE, which are about
 * one agent. agents/drain.h carries them out. */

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

static void master_order_drain(struct master *m, uint64_t token, const struct mu_order *o)
{
    if (!master_order_may(m, token, o, MU_ACTION_DRAIN_AGENTS, NULL)) {
        return;
    }
    struct master_agent *a = find(m, token, o, "Unknown agent");
    if (a != NULL && a->unavailable.is_set) {
        master_order_answer(m, token, MU_E_INVALID,
                            "Agent is part of a maintenance schedule, so it cannot be "
                            "drained on its own");
    } else if (a != NULL && o->has_lease) {
        master_drain_lease(m, a, o->lease_ms);
        master_order_answer(m, token, 0, "%s", "");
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

static void
master_order_deactivate(struct master *m, uint64_t token, const struct mu_order *o)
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

static void
master_order_reactivate(struct master *m, uint64_t token, const struct mu_order *o)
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

static void confirm_host(struct master *m, uint64_t token, const struct mu_order *o)
{
    /* Like a removal, a wrong confirmation gives up a host's data. */
    if (!master_order_may(m, token, o, MU_ACTION_MARK_AGENTS_GONE, NULL)) {
        return;
    }
    struct master_agent *a = master_agent_find(m, &o->agent_id);
    if (a == NULL || a->state != AGENT_GONE) {
        a = find(m, token, o, "Unknown agent");
    }
    if (a != NULL) {
        master_clone_confirm(m, a, token, &o->machines.v[0]);
    }
}

/* ---- the queue of orders ---- */

static void tear_down(struct master *m, uint64_t token, const struct mu_order *o)
{
    struct master_framework *f = master_framework_find(m, &o->framework_id);
    if (f == NULL || f->state == FRAMEWORK_TERMINATING) {
        master_order_answer(m, token, MU_E_INVALID,
                            "No framework found with specified ID");
    } else if (master_order_may(m, token, o, MU_ACTION_TEARDOWN_FRAMEWORKS,
                                f->info.principal)) {
        master_framework_remove(m, f, "torn down by an operator");
        master_order_answer(m, token, 0, "%s", "");
    }
}

static void mark_gone(struct master *m, uint64_t token, const struct mu_order *o)
{
    struct master_agent *a = master_agent_find(m, &o->agent_id);
    if (!master_order_may(m, token, o, MU_ACTION_MARK_AGENTS_GONE, NULL)) {
        return;
    }
    if (a == NULL) {
        master_order_answer(m, token, MU_E_NOT_FOUND, "Agent '%s' not found",
                            o->agent_id.s);
    } else if (a->state == AGENT_GONE) {
        master_order_answer(m, token, 0, "%s", "");
    } else if (a->state == AGENT_ACTIVE || a->state == AGENT_DISCONNECTED ||
               a->state == AGENT_RECOVERED || a->state == AGENT_UNREACHABLE) {
        /* The answer follows when the registry has stored that the agent is gone. */
        master_agent_mark_gone(m, a, token);
    } else {
        master_order_answer(m, token, MU_E_UNAVAILABLE,
                            "The registry is storing another change of the agent. Try "
                            "again");
    }
}

static bool is_maintenance(uint32_t type)
{
    return type == MU_ORDER_SCHEDULE || type == MU_ORDER_TAKE_DOWN ||
           type == MU_ORDER_BRING_UP;
}

/* Store the settings that the order leads to, or refuse it. The answer follows when the
 * registry has stored them. */
static void change_settings(struct master *m, uint64_t token, const struct mu_order *o)
{
    struct master_settings wanted = {0};
    struct mu_error err;
    enum master_record_kind record = MASTER_RECORD_QUOTAS;
    int status = 0;
    if (o->type == MU_ORDER_SET_WEIGHTS) {
        record = MASTER_RECORD_WEIGHTS;
        status = master_weights_order(m, o, &wanted.weights, &err);
    } else if (is_maintenance(o->type)) {
        record = MASTER_RECORD_MAINTENANCE;
        status = master_schedule_order(m, o, &wanted.maintenance, &err);
    } else {
        status = master_quotas_order(m, o, &wanted.quotas, &err);
    }
    if (status < 0) {
        master_order_answer(m, token, status, "%s", err.text);
    } else {
        master_settings_store(m, token, record, &wanted);
    }
    master_settings_release(&wanted);
}

static void operate(struct master *m, uint64_t token, const struct mu_order *o)
{
    struct master_agent *a = master_agent_find(m, &o->agent_id);
    struct mu_error err = {0};
    int status = a == NULL || a->state != AGENT_ACTIVE
                     ? mu_fail(&err, MU_E_INVALID, "No agent found with specified ID")
                     : master_operation_order(m, a, o->principal, &o->operation, &err);
    master_order_answer(m, token, status, "%s", err.text);
}

/* True if the order changes the settings of the whole cluster (settings.h). */
static bool changes_settings(uint32_t type)
{
    switch ((enum mu_order_type)type) {
    case MU_ORDER_SET_WEIGHTS:
    case MU_ORDER_UPDATE_QUOTAS:
    case MU_ORDER_ADD_QUOTA:
    case MU_ORDER_REMOVE_QUOTA:
    case MU_ORDER_SCHEDULE:
    case MU_ORDER_TAKE_DOWN:
    case MU_ORDER_BRING_UP:
        return true;
    case MU_ORDER_TEARDOWN:
    case MU_ORDER_MARK_GONE:
    case MU_ORDER_OPERATION:
    case MU_ORDER_DRAIN:
    case MU_ORDER_DEACTIVATE:
    case MU_ORDER_REACTIVATE:
    case MU_ORDER_CONFIRM_HOST:
        break;
    }
    return false;
}

static void carry_out(struct master *m, uint64_t token, const struct mu_order *o)
{
    switch ((enum mu_order_type)o->type) {
    case MU_ORDER_TEARDOWN:
        tear_down(m, token, o);
        return;
    case MU_ORDER_MARK_GONE:
        mark_gone(m, token, o);
        return;
    case MU_ORDER_CONFIRM_HOST:
        confirm_host(m, token, o);
        return;
    case MU_ORDER_DRAIN:
        master_order_drain(m, token, o);
        return;
    case MU_ORDER_DEACTIVATE:
        master_order_deactivate(m, token, o);
        return;
    case MU_ORDER_REACTIVATE:
        master_order_reactivate(m, token, o);
        return;
    case MU_ORDER_SET_WEIGHTS:
    case MU_ORDER_UPDATE_QUOTAS:
    case MU_ORDER_ADD_QUOTA:
    case MU_ORDER_REMOVE_QUOTA:
    case MU_ORDER_SCHEDULE:
    case MU_ORDER_TAKE_DOWN:
    case MU_ORDER_BRING_UP:
        change_settings(m, token, o);
        return;
    case MU_ORDER_OPERATION:
        operate(m, token, o);
        return;
    }
    master_order_answer(m, token, MU_E_UNSUPPORTED,
                        "This version does not support this operation");
}

void master_on_order(struct master *m, uint64_t token, const struct mu_order *order)
{
    if (m->mode != MASTER_LEADING) {
        master_order_answer(m, token, MU_E_UNAVAILABLE,
                            "Master has not finished recovery");
        return;
    }
    struct leadership *l = m->leadership;
    if (changes_settings(order->type) && (l->orders.is_writing || l->orders.count > 0)) {
        MU_VEC_PUSH_ZERO(&l->orders);
        struct master_waiting_order *w = &l->orders.v[l->orders.count - 1];
        w->token = token;
        mu_order_copy(&w->order, order);
        return;
    }
    carry_out(m, token, order);
}

void master_orders_settle(struct master *m)
{
    struct leadership *l = m->leadership;
    while (!l->orders.is_writing && l->orders.count > 0) {
        struct master_waiting_order w = l->orders.v[0];
        MU_VEC_REMOVE(&l->orders, 0);
        carry_out(m, w.token, &w.order);
        mu_order_release(&w.order);
    }
}

void master_orders_release(struct leadership *l)
{
    for (size_t i = 0; i < l->orders.count; i++) {
        mu_order_release(&l->orders.v[i].order);
    }
    MU_VEC_RELEASE(&l->orders);
}
