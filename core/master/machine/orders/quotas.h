/* The quotas of roles, as operators set them. docs/mesos/fair-sharing.md says what
 * they mean.
 */
#ifndef MU_MASTER_MACHINE_ORDERS_QUOTAS_H
#define MU_MASTER_MACHINE_ORDERS_QUOTAS_H

#include "master/machine/structs.h"

/* These quotas replace all others. */
void master_quotas_take(struct master *m, const struct role_quotas *quotas);
/* MU_ORDER_UPDATE_QUOTAS, ADD_QUOTA, REMOVE_QUOTA. Return 0 and fill in the settings to
 * store, or a negative code with a text. */
MU_NODISCARD int master_quotas_order(const struct master *m,
                                     const struct mu_order *o,
                                     struct role_quotas *out,
                                     struct mu_error *err);
/* After a failover, most agents are not back yet, so the master does not know which
 * resources the roles use on those agents. Return true if the master must not make offers
 * yet, because a role could get more than its limit. */
bool master_quotas_wait(const struct master *m);

#endif
