/* Sends signals to containers. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_SIGNALS_H
#define MU_AGENT_DRIVER_SIGNALS_H

#include <muster/host.h>

#include "agent/driver/agent_containerizer.h"
#include "agent/machine/agent.h"

/* Carry out AGENT_FX_SIGNAL. `by` may be NULL. */
void signals_send(const struct mu_host *host,
                  const struct agent_containerizer *by,
                  const struct agent_effect *fx);

#endif
