/* After a restart of the agent, this module asks the containerizers which containers
 * still run, and passes their answers to the agent's machine. Use this module only on the
 * event loop's thread. */
#ifndef MU_AGENT_DRIVER_RECOVERY_H
#define MU_AGENT_DRIVER_RECOVERY_H

#include "agent/driver/agent_containerizer.h"
#include "agent/machine/agent.h"

struct recovery;

struct recovery_config {
    const struct mu_host *host;
    const struct agent *machine;
    const struct agent_containerizer *containerizers; /* borrowed */
    size_t count;
    const char *work_dir, *secrets_dir; /* borrowed; secrets_dir may be NULL */
    const char *declared_ended;         /* as in struct agent_driver_config */
    /* One AGENT_EV_CONTAINER for each container, then AGENT_EV_RECOVERED. */
    void (*event)(void *arg, struct agent_event *ev);
    void *arg;
};

struct recovery *recovery_create(const struct recovery_config *cfg);
/* Call this once, while you handle AGENT_FX_RECOVER. The callback `event` never runs
 * inside this call. */
void recovery_start(struct recovery *r);
/* Call this after the containerizers and the host have stopped. r may be NULL. */
void recovery_destroy(struct recovery *r);

#endif
