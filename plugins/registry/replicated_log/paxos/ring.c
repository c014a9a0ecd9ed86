/* See ring.h. */
#include "ring.h"

#include <stdlib.h>

#include "kit/alloc.h"

void *paxos_ring_get(const struct paxos_ring *r, uint64_t position)
{
    if (position < r->first || position - r->first >= r->count) {
        return NULL;
    }
    return r->v[(r->head + (size_t)(position - r->first)) & (r->cap - 1)];
}

static void grow(struct paxos_ring *r, size_t need)
{
    /* The capacity is always a power of two, so a bit mask can wrap the index around. */
    size_t cap = r->cap == 0 ? 16 : r->cap;
    while (cap < need) {
        cap *= 2;
    }
    if (cap == r->cap) {
        return;
    }
    void **v = plug_alloc(cap * sizeof(*v));
    for (size_t i = 0; i < r->count; i++) {
        v[i] = r->v[(r->head + i) & (r->cap - 1)];
    }
    free(r->v);
    r->v = v;
    r->cap = cap;
    r->head = 0;
}

void *paxos_ring_put(struct paxos_ring *r, uint64_t position, void *item)
{
    size_t at = (size_t)(position - r->first);
    grow(r, at + 1);
    while (r->count <= at) {
        r->v[(r->head + r->count) & (r->cap - 1)] = NULL;
        r->count++;
    }
    /* Positions may arrive out of order. The loop above has filled the gap with NULL. */
    void **place = &r->v[(r->head + at) & (r->cap - 1)];
    void *old = *place;
    *place = item;
    return old;
}

void *paxos_ring_shift(struct paxos_ring *r)
{
    /* An empty ring moves forward, too: the position is committed, even if this replica
     * has no item for it. */
    r->first++;
    if (r->count == 0) {
        return NULL;
    }
    void *item = r->v[r->head];
    r->head = (r->head + 1) & (r->cap - 1);
    r->count--;
    return item;
}

void paxos_ring_release(struct paxos_ring *r)
{
    free(r->v);
    *r = (struct paxos_ring){.first = r->first};
}
