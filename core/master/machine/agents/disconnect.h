/* The link of an agent has closed, or the master closes it.
 *
 * The agent is then DISCONNECTED. The master rescinds its offers, and its tasks stay as
 * they are. The agent has as much time to come back as an agent that stops answering
 * pings (timeouts.h), because either sign can mean that the host has failed. A host that
 * shuts down closes its connections, but a host that loses its power only falls
 * silent. */
#ifndef MU_MASTER_MACHINE_AGENTS_DISCONNECT_H
#define MU_MASTER_MACHINE_AGENTS_DISCONNECT_H

#include "master/machine/structs.h"

void master_agent_disconnect(struct master *m, struct master_agent *a);

#endif
