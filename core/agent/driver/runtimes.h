/* What an agent reports about its containerizers, and which of them gets the type DOCKER.
 *
 * A containerizer with MU_TRAIT_DOCKER_FALLBACK gets that type only if no other one
 * handles it. This is settled once, and does not depend on the state of an engine.
 * Otherwise an outage of the engine would start a second container on a volume. Loop
 * thread only. */
#ifndef MU_AGENT_DRIVER_RUNTIMES_H
#define MU_AGENT_DRIVER_RUNTIMES_H

#include <muster/locked/agent_parts.h>

struct runtimes_report {
    uint32_t lacks;    /* the bits MU_LACKS_... of the kinds that cannot start now */
    uint32_t runtimes; /* enum mu_runtimes */
};

/* Set `has_engine` and `skips_docker` in all elements. */
void runtimes_assign(struct agent_containerizer *list,
                     size_t count,
                     const char *work_dir);
struct runtimes_report runtimes_report(const struct agent_containerizer *list,
                                       size_t count);

#endif
