/* See limits.h. */
#include "agent/driver/limits.h"

#include <stdlib.h>

#include "base/alloc.h"

struct change {
    const struct mu_host *host;
    struct mu_container_id id;
};

static void on_changed(void *arg, int status, const char *text)
{
    struct change *c = arg;
    /* The container may have ended, or the host cannot change its limits. */
    if (status < 0) {
        c->host->log(c->host, MU_DEBUG, "limits of a container not changed",
                     "container=%s error=%s", c->id.s, text);
    }
    free(c);
}

void limits_change(const struct mu_host *host,
                   const struct agent_containerizer *by,
                   const struct agent_effect *fx)
{
    if (by == NULL || by->ops->update == NULL) {
        return;
    }
    struct change *c = MU_NEW(struct change);
    *c = (struct change){host, fx->container_id};
    struct mu_error err;
    int rc = by->ops->update(by->instance, &c->id, &fx->resources, on_changed, c, &err);
    if (rc < 0) {
        on_changed(c, rc, err.text);
    }
}
