/* Queues agents for the next run of the allocator. Unlike allocator_touch(), these
 * functions do not imply that the agent's free resources have changed. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_TURNS_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_TURNS_H

#include "master/machine/offers/allocator/allocator.h"

/* Queue agent a, unless it is inactive. */
void turns_add(struct allocator *al, struct alloc_agent *a);
/* Queue all agents with free resources that no framework has wanted so far. */
void turns_add_open(struct allocator *al);

#endif
