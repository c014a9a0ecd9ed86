/* Deactivates and drains agents for operators. It also handles agents whose machine is in
 * the maintenance schedule.
 *
 * The master does not offer the resources of a deactivated agent. While an agent is
 * draining, the master also kills its tasks. A framework with MU_CAP_MOVES first starts
 * replacements elsewhere and then ends its tasks itself, so the master only asks it to
 * leave (offers/inverse.h). When the drain's deadline has passed, the master kills the
 * tasks of such a framework too. The agent is drained when all its tasks, executors and
 * operations have ended and been acknowledged.
 *
 * The registry keeps the drain settings in the record of the agent. So a drain continues
 * after a failover, and when an unreachable agent comes back.
 *
 * Two kinds of drain are not stored, leave the stored settings alone, and end by
 * themselves. An agent whose host shuts down is drained as after a deadline, until it
 * registers again. A drain with a lease has no deadline, and ends unless its client
 * renews the lease. */
#ifndef MU_MASTER_MACHINE_AGENTS_DRAIN_H
#define MU_MASTER_MACHINE_AGENTS_DRAIN_H

#include "master/machine/structs.h"

/* Write these drain settings of agent a to the registry. They take effect when the
 * registry has answered. `order` is the token of the operator's request that waits for
 * this write, or 0. */
void master_drain_store(struct master *m,
                        struct master_agent *a,
                        const struct master_drain *drain,
                        uint64_t order);
/* The registry has stored the record of agent a with these drain settings. */
void master_drain_on_stored(struct master *m,
                            struct master_agent *a,
                            const struct master_drain *drain);
/* The registry could not store the drain settings of agent a. */
void master_drain_on_failed(struct master *m, struct master_agent *a);
/* The agent has registered, so its process does not know yet whether it is draining. Call
 * this before you send the agent other messages about its tasks. */
void master_drain_on_return(struct master *m, struct master_agent *a);
/* The agent says that its host shuts down. */
void master_drain_on_shutdown(struct master *m, struct master_agent *a);
/* Begin a drain that ends after lease_ms, or set a new end. 0 ends it now. */
void master_drain_lease(struct master *m, struct master_agent *a, uint64_t lease_ms);
/* Part of each step: continue the drain or the maintenance of each agent that leaving.h
 * has marked. */
void master_drains_settle(struct master *m);
/* The registry was restored from a backup. End the drains that are past their deadline,
 * because their hosts may have been in use again for a long time. Also end those that
 * mark their agent as gone, which would give up the volumes there. */
void master_drains_on_restored(struct master *m);

#endif
