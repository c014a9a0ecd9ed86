/* GET /muster/apps?since=VERSION: only the apps that have changed.
 *
 * Open web pages poll often, and most of the time nothing has changed. So all pages share
 * one snapshot of the cluster (a "look" in the code). The master renews the snapshot
 * after an event of the app scheduler, and from time to time. The snapshot is dropped
 * when no page polls any more, or when the master loses the leadership. */
#ifndef MST_CHANGES_H
#define MST_CHANGES_H

#include "instance.h"

/* Answer a request that has the parameter `since`. Call this only on the leading
 * master. `handler` gets the request again if the leadership changes. */
void mst_on_changed_apps(struct mst *m,
                         struct mu_http_exchange *x,
                         mu_http_handler_cb handler);
/* Free the snapshot. Call this when the plugin stops. */
void mst_changes_stop(struct mst *m);

#endif
