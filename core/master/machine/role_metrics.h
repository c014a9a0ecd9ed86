/* The allocator's metrics of each role, under the names of Mesos:
 * "allocator/mesos/roles/ROLE/shares/dominant". The metrics of a role disappear when the
 * role has no frameworks, child roles, weight, quota or reservations. */
#ifndef MU_MASTER_MACHINE_ROLE_METRICS_H
#define MU_MASTER_MACHINE_ROLE_METRICS_H

#include "master/machine/structs.h"

/* At most this many roles are reported, the oldest first. */
#define ROLE_METRICS_MAX 10000u

/* Call cb for each metric. This iterates once over all roles. */
void master_role_metrics(const struct master *m,
                         void (*cb)(void *arg, const char *name, double value),
                         void *arg);

#endif
