/* Writes /etc/hosts and /etc/resolv.conf of a container of the type DOCKER, as Docker
 * does. The functions read the host's files, and the caller frees each result. */
#ifndef NAT_DOCKER_TYPE_NAME_FILES_H
#define NAT_DOCKER_TYPE_NAME_FILES_H

#include <muster/error.h>

#include "containers/docker/description.h"

/* Refuse names and addresses that do not fit into these files. */
MU_NODISCARD int nat_name_files_check(const struct mu_container_description *d,
                                      struct mu_error *err);
/* `address` and `gateway` are the container's, or "". */
char *nat_name_files_hosts(const struct mu_container_description *d,
                           const char *address,
                           const char *gateway);
char *nat_name_files_resolvers(const struct mu_container_description *d, bool is_private);

#endif
