/* An order is an operator's request for a change. This module receives the orders, and
 * passes each to the function that carries it out.
 *
 * Some orders change settings of the whole cluster (settings.h). While the registry
 * stores such a change, further orders that change settings wait in a queue. */
#ifndef MU_MASTER_MACHINE_ORDERS_ORDERS_H
#define MU_MASTER_MACHINE_ORDERS_ORDERS_H

#include "master/machine/structs.h"

void master_on_order(struct master *m, uint64_t token, const struct mu_order *order);
/* Part of each step: carry out the queued orders, if the registry has answered. */
void master_orders_settle(struct master *m);
/* The leadership ends. Waiting orders get no answer. */
void master_orders_release(struct leadership *l);

#endif
