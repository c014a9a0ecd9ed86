/* Finds agents by the address that they advertise, and decides what it means when a
 * second agent registers with the same address.
 *
 * Two processes cannot listen at one address. So a new agent has usually replaced the old
 * agent: the host was installed again, or its work_dir was emptied. The master then
 * removes the old agent 5 s after its link has closed, and its tasks start elsewhere. An
 * agent that has only lost its connection comes back within that time.
 *
 * But agents behind NAT, in containers or with a wrong --ip can advertise the same
 * address while both run. If the old agent still sends messages, both agents stay. From
 * then on, the master ignores that they share the address. If the old agent is only
 * silent, that proves nothing, because the network may be down. */
#ifndef MU_MASTER_MACHINE_AGENTS_ADDRESSES_H
#define MU_MASTER_MACHINE_AGENTS_ADDRESSES_H

#include "master/machine/structs.h"

/* How long a disconnected agent may stay away if another process has its address. */
#define MASTER_REPLACED_WAIT_MS 5000u

void master_address_enter(struct master *m, struct master_agent *a);
void master_address_leave(struct master *m, struct master_agent *a);
/* Find the newest agent with this host name, IP address and port. NULL: none. */
struct master_agent *master_address_find(const struct master *m,
                                         const struct mu_agent_info *info);
/* A new agent registers, and no known agent has both the same host name and the same
 * address. If an agent with another host name has the address, the new agent may have
 * replaced it. */
void master_address_on_newcomer(struct master *m, const struct mu_agent_info *newcomer);
/* A new process has registered with the address of the connected agent a. Ping agent a to
 * find out whether it still exists. */
void master_address_doubt(struct master *m, struct master_agent *a);
/* A message has arrived from agent a, so the agent exists. */
void master_address_confirm(struct master *m, struct master_agent *a);

#endif
