/* Filters: resources of an agent that a framework has refused in one role for a while. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_FILTERS_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_FILTERS_H

#include "base/heap.h"
#include "base/list.h"
#include "master/machine/offers/allocator/allocator.h"

/* Refused resources. When many frameworks refuse the same offer of an agent one after
 * another, their filters share one struct alloc_refusal. */
struct alloc_refusal {
    struct mu_resources resources;
    size_t users;
    uint64_t tested_version; /* the agent's version for which `hits` was computed */
    bool hits;               /* the resources cover all that is free on the agent */
};

struct alloc_filter {
    struct mu_heap_node expiry;
    struct mu_list of_seat;
    struct alloc_agent *agent;
    size_t place; /* in agent->filters */
};

/* An agent's filters are dropped when its resources have changed. */
void filters_drop_of_agent(struct allocator *al, struct alloc_agent *a);
/* Drop all filters of the seat, because the framework may now want the resources that it
 * has refused. The next run checks the agents of these filters. */
void filters_drop_of_seat(struct allocator *al, struct alloc_seat *s);
/* When the next filter expires; MU_NEVER_MS: none. */
uint64_t filters_deadline_ms(const struct allocator *al);
void filters_expire(struct allocator *al, uint64_t now_ms);
/* Mark the seats that have filters for agent a, whose free resources are `free`. Returns
 * how many seats accept offers but have a filter that covers all of `free`. */
size_t filters_mark(struct allocator *al,
                    struct alloc_agent *a,
                    const struct mu_resources *free);
/* True if a filter of the marked seat s covers r. */
bool filters_cover(const struct alloc_agent *a,
                   const struct alloc_seat *s,
                   const struct mu_resources *r);

#endif
