/* Who may put a definition into a shared network. Its tasks then reach all ports of the
 * other members, so that takes the right to change the network's id. Loop thread. */
#ifndef PLUG_SHARED_NETWORKS_H
#define PLUG_SHARED_NETWORKS_H

#include "rights/viewer.h"

/* The id in rules and roles, which have '-' for '_'. The caller frees it. */
char *plug_network_right(const char *network);
bool plug_may_join(const struct plug_viewer *v, const char *network);
/* A definition keeps the networks of `had`, which may be NULL. So an administrator can
 * join it once. Returns 0, or 403 with a text in `out`. */
int plug_networks_refusal(const struct plug_viewer *v,
                          const struct mu_app *app,
                          const struct mu_app *had,
                          struct mu_buf *out);

#endif
