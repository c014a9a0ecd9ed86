/* Reads how much CPU time and memory a container uses. */
#ifndef NAT_CGROUPS_USAGE_H
#define NAT_CGROUPS_USAGE_H

#include <muster/kind/containerizer.h>

#include "limits.h"

/* Read the usage of a container from its cgroups. Without cgroups, add up the values in
 * /proc for all descendants of the container's supervisor. Returns -ESRCH if there are
 * neither cgroups nor such processes. Call it on a worker thread. */
int nat_usage_read(const struct nat_layout *layout,
                   const char *id,
                   int64_t supervisor_pid,
                   struct mu_container_usage *out);

#endif
