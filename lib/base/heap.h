/* A binary heap for timers and event queues. The node with the smallest key comes first.
 *
 * Nodes with equal keys are ordered by their tie-breaker, the member `tie`.
 * mu_heap_push() takes it from a counter, so the node that was pushed first comes first.
 * Embed struct mu_heap_node in your own struct. The heap does not own the nodes, and can
 * remove any node, not only the first. A zeroed node is in no heap, and a zeroed struct
 * mu_heap is empty. */
#ifndef MU_BASE_HEAP_H
#define MU_BASE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mu_heap_node {
    uint64_t key, tie;
    size_t place; /* index + 1 in the heap's array; 0: in no heap */
};

struct mu_heap {
    struct mu_heap_node **v;
    size_t count, cap;
    uint64_t next_tie;
};

void mu_heap_init(struct mu_heap *h);
/* Remove all nodes and free the heap's array. The nodes belong to the caller, and must
 * still exist. */
void mu_heap_release(struct mu_heap *h);
/* The node must not be in a heap. */
void mu_heap_push(struct mu_heap *h, struct mu_heap_node *node, uint64_t key);
void mu_heap_push_tie(struct mu_heap *h,
                      struct mu_heap_node *node,
                      uint64_t key,
                      uint64_t tie);
/* Return the smallest node. NULL: the heap is empty. */
struct mu_heap_node *mu_heap_top(const struct mu_heap *h);
/* Remove and return the smallest node. NULL: the heap is empty. */
struct mu_heap_node *mu_heap_pop(struct mu_heap *h);
/* Remove a node, which must be in this heap. */
void mu_heap_remove(struct mu_heap *h, struct mu_heap_node *node);

/* Return true if the node is in a heap. */
static inline bool mu_heap_has(const struct mu_heap_node *node)
{
    return node->place != 0;
}

#endif
