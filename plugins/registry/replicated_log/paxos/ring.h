/* A ring buffer of pointers that is indexed by position. A position without an item holds
 * NULL. The code does no I/O. */
#ifndef PAXOS_RING_H
#define PAXOS_RING_H

#include <stddef.h>
#include <stdint.h>

/* A zeroed struct is an empty ring. The owner must set the member `first`. */
struct paxos_ring {
    void **v;
    size_t cap, head, count;
    uint64_t first; /* the lowest position in the ring */
};

void *paxos_ring_get(const struct paxos_ring *r, uint64_t position);
/* Store item at position, which must be at least r->first. Return the item that was
 * there, or NULL. */
void *paxos_ring_put(struct paxos_ring *r, uint64_t position, void *item);
/* Remove the first position and return its item, which may be NULL. The ring then starts
 * at the next position, even if it was empty. */
void *paxos_ring_shift(struct paxos_ring *r);
/* Free the ring. The items belong to the caller, which must free them before this
 * call. */
void paxos_ring_release(struct paxos_ring *r);
/* The position after the last one in the ring. */
static inline uint64_t paxos_ring_end(const struct paxos_ring *r)
{
    return r->first + r->count;
}

#endif
