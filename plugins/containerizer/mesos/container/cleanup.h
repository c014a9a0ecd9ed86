/* Removes the remains of a container: processes, cgroups and the state directory.
 *
 * `muster-container clean` does this (helper/clean.c). If only the state directory is
 * left, a worker thread removes it. Call these functions on the loop thread only. */
#ifndef NAT_CONTAINER_CLEANUP_H
#define NAT_CONTAINER_CLEANUP_H

#include "container.h"

/* Carry out the effect NAT_FX_CLEAN (machine.h). NAT_EV_CLEANED follows, unless the agent
 * stops. */
void nat_cleanup_start(struct nat_container *c, const struct nat_effect *fx);

#endif
