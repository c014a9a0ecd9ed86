/* The words with which every message about a waiting task names a drained host. Pure. */
#ifndef PLUG_DRAINED_HOST_H
#define PLUG_DRAINED_HOST_H

#include <muster/kind/api.h>

/* Both arguments are the host's name. */
#define PLUG_DRAINED_FORMAT "%s is drained ('muster node undrain %s' ends the drain)"

/* The drain of a reboot or a shutdown ends by itself, and does not deactivate the agent.
 * A host that is away needs more than the command. */
static inline bool plug_awaits_undrain(const struct mu_agent_row *a)
{
    return a->deactivated && a->connected;
}

#endif
