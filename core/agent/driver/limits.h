/* Changes the limits of running containers. Use this module only on the event loop's
 * thread. */
#ifndef MU_AGENT_DRIVER_LIMITS_H
#define MU_AGENT_DRIVER_LIMITS_H

#include <muster/host.h>

#include "agent/driver/agent_containerizer.h"
#include "agent/machine/agent.h"

/* Carry out AGENT_FX_LIMIT. If the containerizer has no update() function, the container
 * keeps the limits that it got at its launch. */
void limits_change(const struct mu_host *host,
                   const struct agent_containerizer *by,
                   const struct agent_effect *fx);

#endif
