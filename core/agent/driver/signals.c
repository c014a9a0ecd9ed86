/* See signals.h. */
#include "agent/driver/signals.h"

void signals_send(const struct mu_host *host,
                  const struct agent_containerizer *by,
                  const struct agent_effect *fx)
{
    struct mu_error err;
    /* If the signal gets lost, the machine destroys the container when the grace period
     * is over. */
    if (by != NULL &&
        by->ops->kill(by->instance, &fx->container_id, fx->signal, &err) < 0) {
        /* Not an error: the container may have ended in the meantime. */
        host->log(host, MU_DEBUG, "container not signalled", "container=%s error=%s",
                  fx->container_id.s, err.text);
    }
}
