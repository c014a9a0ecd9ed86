/* Only the leading master knows the cluster, so the other masters pass requests on to the
 * leader. */
#ifndef MST_LEADER_H
#define MST_LEADER_H

#include "instance.h"

/* Return true if this master leads and has loaded its state. Otherwise pass the request
 * on to the leader and return false. If this master becomes the leader while the request
 * waits for an election, the handler `again` is called with the request. */
bool mst_lead(struct mst *m, struct mu_http_exchange *x, mu_http_handler_cb again);
/* Prepare m for passing requests on to the leader. */
void mst_leader_init(struct mst *m);
/* The same, but without a leader the request is refused at once. */
bool mst_lead_now(struct mst *m, struct mu_http_exchange *x, mu_http_handler_cb again);

#endif
