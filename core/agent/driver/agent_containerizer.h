/* A containerizer as the agent's driver uses it. */
#ifndef MU_AGENT_DRIVER_AGENT_CONTAINERIZER_H
#define MU_AGENT_DRIVER_AGENT_CONTAINERIZER_H

#include <muster/locked/agent_parts.h>
#include <muster/network.h>

/* Choose the first containerizer that can run the container. Returns NULL if none can,
 * and err contains the reason. */
static inline const struct agent_containerizer *
agent_containerizer_choose(const struct agent_containerizer *list,
                           size_t count,
                           const struct mu_container_spec *spec,
                           struct mu_error *err)
{
    /* This error text remains in err if no containerizer runs this kind of container. */
    (void)mu_fail(err, MU_E_UNSUPPORTED,
                  "none of the agent's containerizers runs this kind of container");
    for (size_t i = 0; i < count; i++) {
        if (list[i].skips_docker && spec->task->container.type == MU_CONTAINER_DOCKER) {
            continue;
        }
        int can = list[i].ops->can_run(list[i].instance, spec, err);
        /* The first match wins, because operators list their preferred containerizer
         * first. */
        if (can > 0) {
            return &list[i];
        }
        if (can < 0) {
            break; /* it supports this kind, but refuses this container: see err */
        }
    }
    return NULL;
}

#endif
