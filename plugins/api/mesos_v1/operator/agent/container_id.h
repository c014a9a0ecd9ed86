/* Converts the container ids of the operator API, and checks permissions for containers.
 * As a string, an id begins with the names of the container's ancestors: "root.child". */
#ifndef MU_OPERATOR_AGENT_CONTAINER_ID_H
#define MU_OPERATOR_AGENT_CONTAINER_ID_H

#include <muster/access.h>

#include "mesos/values.pb-c.h"
#include "operator/agent/agent_calls.h"
#include "operator/agent/nested.h"

/* MU_E_INVALID: a name is empty, too long, or could not be the name of a directory. */
MU_NODISCARD int container_id_read(const Mesos__V1__ContainerID *m,
                                   char out[NESTED_ID_MAX],
                                   struct mu_error *err);
/* The caller owns the message. */
Mesos__V1__ContainerID *container_id_create(const char *id);

/* Return true if the principal has the permission for this action on the container. The
 * permission depends on the task or executor that owns the root container. If the root
 * container does not exist, the result is true, because the call then fails anyway. */
bool container_may(const struct agent_calls *a,
                   const char *principal,
                   enum mu_action action,
                   const char *id);

#endif
