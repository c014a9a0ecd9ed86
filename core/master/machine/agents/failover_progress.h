/* Counts the agents that come back after a failover of the master.
 *
 * All agents in the registry have agent_reregister_timeout to come back. timeouts.h
 * decides what happens to agents that miss this deadline. */
#ifndef MU_MASTER_MACHINE_AGENTS_FAILOVER_PROGRESS_H
#define MU_MASTER_MACHINE_AGENTS_FAILOVER_PROGRESS_H

#include "master/machine/structs.h"

/* The registry is recovered, so the time to come back begins. */
void master_failover_begin(struct master *m);
/* An agent has re-registered. `from` is its state before that. */
void master_failover_count_return(struct master *m, uint32_t from);
/* An agent that the registry named was removed, so the master does not wait for it. */
void master_failover_count_removal(struct master *m);
/* The log level for a line about one returning agent. It is MU_DEBUG when many agents
 * return after a failover. */
int master_failover_log_level(const struct master *m);
/* Write to out which agents the master waits for. An empty text means none. */
void master_failover_text(const struct master *m, char *out, size_t size);

#endif
