/* GET /muster/history: the last deployments that have ended, and the last events. The
 * leader keeps both in its memory, and copies them to <muster/store.h> for the next
 * leader. */
#ifndef MST_HISTORY_H
#define MST_HISTORY_H

#include "instance.h"

void mst_history_start(struct mst *m);
/* Does this leader remember the end of the deployment, and may the person see one of its
 * apps? */
bool mst_history_find(const struct mst *m,
                      const struct plug_viewer *v,
                      const char *id,
                      bool *out_was_cancelled);
/* Call cb for each remembered task that has failed, the oldest first. Returns false, and
 * calls nothing, until the entries of earlier leaders are loaded. */
bool mst_history_each_failure(
    const struct mst *m,
    void (*cb)(void *arg, const char *app_id, int64_t at_ms, bool lacked_memory),
    void *arg);
void mst_history_stop(struct mst *m);
void mst_on_history(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);

#endif
