/* Lets the containers of one task group, such as a pod, share /dev/shm. This is needed
 * only for containers with an image, because each of them has its own /dev. Other kinds
 * of shared memory work anyway, because native containers are in the host's IPC
 * namespace.
 *
 * No separate process holds the shared mount for the group. The first container creates
 * the mount, and each later container copies it from a running container. A lock on the
 * group's directory makes the supervisors do this one at a time. */
#ifndef NAT_HELPER_SIBLINGS_H
#define NAT_HELPER_SIBLINGS_H

#include "spec.h"

/* Lock the group until the caller closes the descriptor. Returns -1 if the container is
 * in no group, if it has no image, or if the lock is not free within 10 s. */
int nat_siblings_lock(const struct nat_spec *spec);
/* Mount the group's /dev/shm over this container's own /dev/shm. root is the container's
 * root directory. Nothing happens if no other container of the group runs. Returns 0 or a
 * negative errno. */
int nat_siblings_share(const struct nat_spec *spec, int root);

#endif
