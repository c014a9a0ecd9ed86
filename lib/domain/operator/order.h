/* An order is an operator's request to the leading master to change something. These
 * functions do no I/O.
 *
 * The master answers each order once. An answer of 0 means success, and guarantees that
 * the change survives a change of the leader. */
#ifndef MU_DOMAIN_OPERATOR_ORDER_H
#define MU_DOMAIN_OPERATOR_ORDER_H

#include "domain/operation.h"
#include "domain/operator/maintenance.h"
#include "domain/operator/quota.h"

/* Each comment names the members of struct mu_order that are set. */
enum mu_order_type {
    MU_ORDER_TEARDOWN = 1,  /* framework_id */
    MU_ORDER_MARK_GONE,     /* agent_id: the agent will never come back */
    MU_ORDER_SET_WEIGHTS,   /* weights: roles that are not listed keep their weight */
    MU_ORDER_UPDATE_QUOTAS, /* quotas, force: changes all listed quotas, or none */
    /* quotas[0], force: like UPDATE_QUOTAS, but refused if the role already has a
     * quota */
    MU_ORDER_ADD_QUOTA,
    MU_ORDER_REMOVE_QUOTA, /* quotas[0].role */
    /* agent_id, operation: RESERVE, UNRESERVE, CREATE or DESTROY with free resources of
     * the agent */
    MU_ORDER_OPERATION,
    /* agent_id, grace, deadline, mark_gone, or a lease: end the tasks of the agent, and
     * give it no new tasks */
    MU_ORDER_DRAIN,
    MU_ORDER_DEACTIVATE,   /* agent_id: give the agent no more tasks */
    MU_ORDER_REACTIVATE,   /* agent_id: undo DRAIN and DEACTIVATE */
    MU_ORDER_SCHEDULE,     /* maintenance.windows: they replace the whole schedule */
    MU_ORDER_TAKE_DOWN,    /* machines: their maintenance begins */
    MU_ORDER_BRING_UP,     /* machines: their maintenance is over */
    MU_ORDER_CONFIRM_HOST, /* agent_id, machines[0]: that refused host is the agent */
};

struct mu_order {
    uint32_t type;   /* enum mu_order_type */
    char *principal; /* the sender of the order; NULL: unknown */
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    bool force, mark_gone;
    bool has_grace, has_deadline, has_lease;
    uint64_t grace_ms;    /* the longest time between a task's SIGTERM and SIGKILL */
    uint64_t deadline_ms; /* the time that frameworks get to move their tasks */
    uint64_t lease_ms;    /* the drain is not stored, and ends after this time */
    struct role_weights weights;
    struct role_quotas quotas;
    struct mu_operation operation;
    struct maintenance maintenance;
    struct mu_machines machines;
};
/* Free what the order owns. */
void mu_order_release(struct mu_order *o);
/* Make a deep copy. dst is overwritten without freeing its old content. */
void mu_order_copy(struct mu_order *dst, const struct mu_order *src);

#endif
