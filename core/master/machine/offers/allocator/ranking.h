/* A sorted list of the roles or frameworks that compete for the next offer. The first
 * entry is served next.
 *
 * The smallest share comes first. With equal shares, the competitor that has waited
 * longer since its last offer comes first. Mesos prefers the competitor with fewer offers
 * so far. With that rule, a new framework would get every offer until it has had as many
 * as the old frameworks. The name breaks the remaining ties, so the order is
 * deterministic. Embed struct alloc_rank in each competitor. Moving one competitor takes
 * O(log n) comparisons. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_RANKING_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_RANKING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct alloc_rank {
    const char *name; /* borrowed; unique in the ranking */
    uint64_t share;
    uint64_t served; /* the number of its last offer; 0: none */
    bool is_in;      /* in its ranking */
};

struct ranking {
    struct alloc_rank **v;
    size_t count, cap;
};

void ranking_add(struct ranking *g, struct alloc_rank *r);
void ranking_remove(struct ranking *g, struct alloc_rank *r);
/* Give r new values. If r is in the ranking, move it. */
void ranking_change(struct ranking *g,
                    struct alloc_rank *r,
                    uint64_t share,
                    uint64_t served);
/* Sort again, after the caller has changed the shares of many competitors. */
void ranking_sort(struct ranking *g);
/* The index of r, which must be in the ranking. */
size_t ranking_place(const struct ranking *g, const struct alloc_rank *r);

#endif
