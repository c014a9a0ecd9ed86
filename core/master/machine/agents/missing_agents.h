/* Decides what happens to agents that do not come back after a failover of the master.
 *
 * When agent_reregister_timeout has expired, these agents are marked unreachable, at the
 * rate that unreachable_queue.h allows. If more agents are missing than
 * --recovery_agent_removal_limit allows, this master has probably lost its network, and
 * the agents are alive. So the master marks no agent unreachable until enough have come
 * back, or until an operator restarts the masters with a higher limit. */
#ifndef MU_MASTER_MACHINE_AGENTS_MISSING_AGENTS_H
#define MU_MASTER_MACHINE_AGENTS_MISSING_AGENTS_H

#include "master/machine/structs.h"

/* TIMER_MISSING_AGENTS: the time to come back is over. */
void master_missing_agents_decide(struct master *m);
/* Part of each step: if the master has held back because too many agents were missing,
 * and enough have come back since, mark the rest unreachable. */
void master_missing_agents_settle(struct master *m);

#endif
