/* Writes what a container of the type DOCKER adds to the request for its supervisor
 * (helper/wire.h). Loop thread. */
#ifndef NAT_DOCKER_TYPE_LAUNCH_H
#define NAT_DOCKER_TYPE_LAUNCH_H

#include "container/container.h"

/* The bits of enum nat_spec_flags, without those of nat_docker_namespaces(). */
uint32_t nat_docker_flags(const struct nat_container *c);
/* Append the mounts, devices, names and sysctls. The container has its image and its
 * network. */
void nat_docker_encode(const struct nat_container *c, struct nat_out *out);
/* Append what the command and every further program get. */
void nat_docker_encode_process(const struct nat_container *c, struct nat_out *out);

#endif
