/* The devices of a container with NAT_DOCKER.
 *
 * As under Docker, the container may create any device node, and its cgroup decides which
 * ones it can open: through the controller `devices` with v1, and through a BPF program
 * with v2. A privileged container gets all of the host's devices. */
#ifndef NAT_HELPER_DEVICES_H
#define NAT_HELPER_DEVICES_H

#include "spec.h"

/* Restrict the group with NAT_CGROUP_DEVICES before a process enters it. Fails if there
 * is no such group. */
int nat_devices_restrict(const struct nat_spec *spec, struct nat_fault *fault);
/* Create the nodes beyond the standard ones, after /dev is mounted. */
int nat_devices_add(const struct nat_spec *spec, int root, struct nat_fault *fault);

#endif
