/* Tests whether the standby masters could save to a target that is a directory.
 *
 * The leader asks them after each save, and then regularly, which covers a master that
 * joins or loses its mount. A probe also makes each master share the files that it owns
 * (program/sharing.h). The verdict is `unusable` in the target's state. Loop thread. */
#ifndef BACKUPS_TARGETS_PROBES_H
#define BACKUPS_TARGETS_PROBES_H

#include "parts.h"

/* On the leader. `probes` in the state counts the rounds that are under way. */
void bk_probe_standbys(struct bk_env *env, const char *name, json_t *state);
/* The handler of the standbys' route. */
#define BK_PROBE_PATH BK_PATH "/probe"
void bk_probe_on_request(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void bk_probes_stop(struct bk_env *env);

#endif
