/* Translates `linux_info` and `rlimit_info` of a ContainerInfo to the parameters of a
 * container, and back.
 *
 * A container of the type MESOS gets the keys of containers/linux_info.h. A container of
 * the type DOCKER gets options of `docker run`, which agents of every version understand.
 */
#ifndef MU_MESOS_LINUX_INFO_H
#define MU_MESOS_LINUX_INFO_H

#include <muster/error.h>
#include <muster/task.h>

#include "mesos/containers.pb-c.h"

/* Append to out->parameters. The type and `privileged` must be set. MU_E_INVALID: the
 * settings contradict each other, or Docker cannot enforce them. */
MU_NODISCARD int mesos_linux_info_read(const Mesos__V1__ContainerInfo *m,
                                       struct mu_container_info *out,
                                       struct mu_error *err);
/* Set the two members of m, for a container of the type MESOS. */
void mesos_linux_info_write(const struct mu_pairs *parameters,
                            Mesos__V1__ContainerInfo *m);

#endif
