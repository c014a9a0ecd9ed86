/* Shows the plugins that processes have loaded. Each master and agent answers for itself.
 * The leader also asks the standby masters, so that the status can say when they differ
 * from it. A master gets a new id at each start, so one answer for each id is enough. */
#ifndef MST_PLUGINS_H
#define MST_PLUGINS_H

#include "instance.h"

void mst_plugins_start(struct mst *m);
void mst_plugins_stop(struct mst *m);
/* Call this after all jobs of the plugin have ended. */
void mst_plugins_release(struct mst *m);
/* Add a sentence for each standby master whose plugins differ from the leader's. */
void mst_plugins_advise(const struct mst *m, struct mu_strings *out);

void mst_on_own_plugins(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);
void mst_on_plugins(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
