/* Marks agents whose tasks may have to leave, because of a drain or of maintenance. At
 * the end of the step, master_drains_settle() checks each marked agent: drain.h. */
#ifndef MU_MASTER_MACHINE_AGENTS_LEAVING_H
#define MU_MASTER_MACHINE_AGENTS_LEAVING_H

#include "master/machine/structs.h"

/* Mark agent a, whatever its state is. */
static inline void master_leaving_mark(struct master *m, struct master_agent *a)
{
    if (!mu_list_linked(&a->leaving)) {
        mu_list_append(&m->leadership->leaving.agents, &a->leaving);
    }
}
/* Call this when a task, executor or operation on agent a has begun or ended. The agent
 * is marked only if it has a drain, planned maintenance or inverse offers. */
static inline void master_leaving_mark_if_affected(struct master *m,
                                                   struct master_agent *a)
{
    if (a->drain.state != MU_DRAIN_NONE || a->is_shutting_down || a->has_lease ||
        a->unavailable.is_set || !mu_list_empty(&a->inverse)) {
        master_leaving_mark(m, a);
    }
}

#endif
