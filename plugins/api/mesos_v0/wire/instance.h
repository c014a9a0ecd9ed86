/* The plugin's instance, which both transports get. */
#ifndef MU_MESOS_V0_WIRE_INSTANCE_H
#define MU_MESOS_V0_WIRE_INSTANCE_H

#include <muster/locked/api.h>

struct v0_instance {
    /* Connections to drivers use this host. That of the core may refuse their users. */
    const struct mu_host *host;
    const struct mu_locked_core *core;
    struct v0_agent *agent; /* NULL: this process runs no agent */
};

#endif
