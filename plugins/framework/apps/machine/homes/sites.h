/* Chooses the agent for a home that replaces another one (MU_CMD_HOME_PLACE), and finds
 * the homes that should move. This changes nothing and reserves nothing, so the switch
 * asks again (commands/restore_volumes.h). */
#ifndef MU_APPS_MACHINE_HOMES_SITES_H
#define MU_APPS_MACHINE_HOMES_SITES_H

#include <muster/buf.h>

#include "machine/homes/homes.h"

struct site_request {
    const char *app_id, *agent_id, *replaced; /* the last two may be "" */
    const struct mu_pairs *roots;             /* as in struct home_owner */
    bool must_leave, force;
};
/* Set agent_id and disk_roots of `out`, or append sentences to `why`. Errors:
 * MU_E_NOT_FOUND and MU_E_CONFLICT. */
MU_NODISCARD int sites_choose(const struct scheduler *s,
                              const struct site_request *in,
                              struct scheduler_reply *out,
                              struct mu_buf *why);
/* Does h have data on a host that a constraint of its app rules out? */
bool sites_is_misplaced(const struct scheduler *s, const struct sched_home *h);

#endif
