/* Keeps the space that an agent needs to remove a volume from its full disk.
 *
 * Such an agent offers nothing, and only an offer lets the scheduler remove a volume. The
 * removal also writes the journal. So an agent with volumes puts the file `reserve` into
 * its --work_dir when the disk begins to fill, and deletes it when the leader waits to
 * remove a volume there. At any earlier moment, the volume's task would take that space.
 * Loop thread only. */
#ifndef SUP_RESERVE_H
#define SUP_RESERVE_H

#include <muster/kind/api.h>

#include "kit/jobs.h"

/* The leader's questions carry these numbers. */
enum sup_reserve_order {
    SUP_RESERVE_LEAVE = 0,
    SUP_RESERVE_KEEP = 1,
    SUP_RESERVE_RELEASE = 2,
};

/* The owner sets `core` and `jobs` in a zeroed struct. */
struct sup_reserve {
    const struct mu_core *core;
    struct plug_jobs *jobs;
    /* These belong to the worker while work_dir is not NULL. */
    char *work_dir;
    enum sup_reserve_order order;
    bool is_released;
};

/* For the leader: the order for this agent. */
enum sup_reserve_order sup_reserve_choose(const struct mu_core *core,
                                          const char *agent_id);
/* For an agent. Does nothing while the last order is under way. With SUP_RESERVE_LEAVE, r
 * may be NULL. */
void sup_reserve_obey(struct sup_reserve *r, enum sup_reserve_order order);

#endif
