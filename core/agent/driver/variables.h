/* Replaces the references to stored variables (apps/project_secrets.h) in the environment
 * and the command of a container of the type DOCKER, so that no containerizer sees one. A
 * value is inserted as text, and is not searched for further references. A reference
 * without a value stays as it is. Pure. */
#ifndef MU_AGENT_DRIVER_VARIABLES_H
#define MU_AGENT_DRIVER_VARIABLES_H

#include <muster/error.h>
#include <muster/task.h>

/* `task` is the caller's own copy, and `env` has its secrets already. Errors quote no
 * value. */
MU_NODISCARD int
variables_fill(struct mu_task_info *task, struct mu_pairs *env, struct mu_error *err);

#endif
