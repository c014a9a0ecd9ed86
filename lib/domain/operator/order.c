/* See order.h. */
#include "domain/operator/order.h"

#include <stdlib.h>

#include "base/alloc.h"

void mu_order_release(struct mu_order *o)
{
    free(o->principal);
    role_weights_release(&o->weights);
    role_quotas_release(&o->quotas);
    mu_operation_release(&o->operation);
    maintenance_release(&o->maintenance);
    machines_release(&o->machines);
    *o = (struct mu_order){0};
}

void mu_order_copy(struct mu_order *dst, const struct mu_order *src)
{
    *dst = (struct mu_order){.type = src->type,
                             .principal = mu_xstrdup(src->principal),
                             .framework_id = src->framework_id,
                             .agent_id = src->agent_id,
                             .force = src->force,
                             .mark_gone = src->mark_gone,
                             .has_grace = src->has_grace,
                             .grace_ms = src->grace_ms,
                             .has_deadline = src->has_deadline,
                             .has_lease = src->has_lease,
                             .lease_ms = src->lease_ms,
                             .deadline_ms = src->deadline_ms};
    role_weights_copy(&dst->weights, &src->weights);
    role_quotas_copy(&dst->quotas, &src->quotas);
    mu_operation_copy(&dst->operation, &src->operation);
    maintenance_copy(&dst->maintenance, &src->maintenance);
    machines_copy(&dst->machines, &src->machines);
}
