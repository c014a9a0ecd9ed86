/* What the schedulers know about the private network (<muster/network.h>): whether a
 * definition belongs into it, and which hosts can run its tasks. A driver fills the
 * struct, and its machine only reads it. */
#ifndef MU_LAUNCH_NETWORK_H
#define MU_LAUNCH_NETWORK_H

#include <muster/app.h>
#include <muster/kind/api.h>
#include <muster/network.h>

struct launch_network {
    /* The cluster has no private network, for this reason. NULL: it has one. */
    const char *why_off;
    const struct mu_network_host_calls *hosts;        /* NULL: no plugin offers them */
    const struct mu_network_host_calls *engine_hosts; /* for Docker's tasks, or NULL */
    void *instance;
};

/* For a scheduler inside a master, after all plugins were created. */
void launch_network_find(struct launch_network *out,
                         const struct mu_host *host,
                         const struct mu_core *core);

/* In the following functions, n may be NULL, which is like a zeroed struct. */

/* Return true if no task of the app may go to this agent now, and append the reason
 * without a final dot. */
bool launch_network_bars(const struct launch_network *n,
                         const struct mu_app *app,
                         const char *agent_id,
                         struct mu_buf *out);
/* Decide is_private for `given`, which replaces `old` (NULL: nothing). */
bool launch_network_admits(const struct launch_network *n,
                           const struct mu_app *old,
                           const struct mu_app *given);
/* Refuse what `given` cannot have with that decision, and set the member's path. */
int launch_network_check(const struct launch_network *n,
                         const struct mu_app *old,
                         const struct mu_app *given,
                         const char **out_path,
                         struct mu_error *err);

#endif
