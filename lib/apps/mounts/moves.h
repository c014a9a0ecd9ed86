/* Turns the result of a merge (merge.h) into orders for the volume, with owners and
 * modes. A changed owner or mode is applied only if the service has not changed it, and
 * is never a conflict. Pure. */
#ifndef PLUG_MOUNTS_MOVES_H
#define PLUG_MOUNTS_MOVES_H

#include "apps/mounts/merge.h"

struct moves_rules {
    bool is_read_only; /* no service can have changed an owner or a mode */
    /* Whether the two differ only as two checkouts of one commit do. May be NULL. */
    bool (*is_noise)(const void *arg,
                     const struct vf_entry *wanted,
                     const struct vf_entry *found);
    const void *arg;
};

/* Call this before the first merge_decide(). */
void moves_ask(struct merge *m);
/* After the merge, append one entry for each path that changes, with its present hash as
 * `was`. The entries of m->target get the owners and modes for the manifest. */
void moves_plan(struct merge *m,
                const struct moves_rules *rules,
                struct merge_entries *out);
/* Append the orders that make these moves: the removals, and then the new versions. */
void moves_list_orders(const struct merge_entries *moves, struct merge_entries *out);

#endif
