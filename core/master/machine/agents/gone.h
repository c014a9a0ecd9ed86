/* Marks an agent as gone. With this mark, an operator declares that the agent will never
 * come back. The master reports the agent's tasks as gone. If the agent does come back,
 * it must shut down. */
#ifndef MU_MASTER_MACHINE_AGENTS_GONE_H
#define MU_MASTER_MACHINE_AGENTS_GONE_H

#include "master/machine/structs.h"

/* Mark agent a as gone, now or when the registry has answered earlier writes. `order` is
 * the token of the operator's request that waits for the result, or 0. `order` must be 0
 * while another state change of the agent is being written to the registry.
 * orders/orders.c refuses an operator's request during that time. */
void master_agent_mark_gone(struct master *m, struct master_agent *a, uint64_t order);
/* The registry has stored that agent a is gone. */
void master_on_gone_committed(struct master *m, struct master_agent *a);
/* The registry could not store that agent a is gone. */
void master_on_gone_failed(struct master *m, struct master_agent *a);

#endif
