/* The machines in the maintenance schedule, and the agents on them.
 *
 * An agent is on a machine if both its host name and its address are those of the
 * machine. The schedule can be long, so the machines are kept in hash maps. */
#ifndef MU_MASTER_MACHINE_MAINTENANCE_MACHINES_H
#define MU_MASTER_MACHINE_MAINTENANCE_MACHINES_H

#include "master/machine/structs.h"

/* Return the key of a machine in the maps: host name and IP address, in lower case. A
 * space separates them, because host names contain no spaces. The caller frees the
 * key. */
char *master_machine_key(const char *hostname, const char *ip);
/* Put a schedule into force. If the maintenance window of an agent changes, its offers
 * are rescinded, so that new offers carry the new window. */
void master_machines_take(struct master *m, const struct maintenance *schedule);
void master_machines_release(struct leadership *l);
/* When the machine of this agent will not be available. */
struct mu_unavailability master_machine_when(const struct leadership *l,
                                             const struct mu_agent_info *info);
bool master_machine_is_down(const struct leadership *l, const struct mu_agent_info *info);

#endif
