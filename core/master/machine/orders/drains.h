/* Checks the operator requests (orders) DRAIN, DEACTIVATE and REACTIVATE, which are about
 * one agent. agents/drain.h carries them out. */
#ifndef MU_MASTER_MACHINE_ORDERS_DRAINS_H
#define MU_MASTER_MACHINE_ORDERS_DRAINS_H

#include "master/machine/structs.h"

void master_order_drain(struct master *m, uint64_t token, const struct mu_order *o);
void master_order_deactivate(struct master *m, uint64_t token, const struct mu_order *o);
void master_order_reactivate(struct master *m, uint64_t token, const struct mu_order *o);

#endif
