/* The list of containers that a containerizer must take over after a restart of the
 * agent. Each entry has the task's whole environment with its secrets, because programs
 * that are started in the container later need it. Use this module only on the event
 * loop's thread. */
#ifndef MU_AGENT_DRIVER_TAKEOVER_H
#define MU_AGENT_DRIVER_TAKEOVER_H

#include <muster/kind/containerizer.h>

struct takeover { /* zeroed: empty */
    struct mu_container_known *v;
    size_t count, cap;
    struct {
        struct mu_pairs **v;
        size_t count, cap;
    } envs; /* the environments with secrets */
};

/* Add a container. k is copied, but the data that it points to must stay valid. If a
 * secret cannot be read, the function logs the error. */
void takeover_add(struct takeover *t,
                  const struct mu_host *host,
                  const char *secrets_dir,
                  const struct mu_container_known *k);
void takeover_release(struct takeover *t);

#endif
