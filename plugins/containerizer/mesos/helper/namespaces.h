/* The namespaces that a container with NAT_DOCKER has beyond those of other containers,
 * and their settings: the host name, a network with only the loopback, the container's
 * own terminals, and sysctls. */
#ifndef NAT_HELPER_NAMESPACES_H
#define NAT_HELPER_NAMESPACES_H

#include "spec.h"

/* Call this function in the supervisor, after it has its mount, network and IPC
 * namespaces. */
int nat_namespaces_finish(const struct nat_spec *spec, struct nat_fault *fault);

#endif
