/* Reads what a nested container should run, and refuses what a nested container cannot
 * have. These functions do no I/O. */
#ifndef MU_OPERATOR_AGENT_LAUNCH_READ_H
#define MU_OPERATOR_AGENT_LAUNCH_READ_H

#include <muster/task.h>

#include "mesos/agent.pb-c.h"

/* The parameters that all launch calls have in common. */
struct launch_parameters {
    const Mesos__V1__ContainerID *container_id;
    const Mesos__V1__CommandInfo *command;
    const Mesos__V1__ContainerInfo *container;
    size_t resource_count, limit_count;
};

struct launch {
    struct mu_strings argv;
    struct mu_pairs env;
    bool has_terminal;
    uint16_t rows, columns; /* 0: not given */
};

/* The call must be LAUNCH_CONTAINER, LAUNCH_NESTED_CONTAINER or
 * LAUNCH_NESTED_CONTAINER_SESSION. */
struct launch_parameters launch_parameters_of(const Mesos__V1__Agent__Call *call);
/* `user` is the user of the root container, or NULL if it is not known. MU_E_INVALID:
 * something is missing or malformed. MU_E_UNSUPPORTED: the call asks for something that a
 * nested container cannot have. The caller releases *out in any case. */
MU_NODISCARD int launch_read(const struct launch_parameters *parameters,
                             const char *user,
                             struct launch *out,
                             struct mu_error *err);
void launch_release(struct launch *l);

#endif
