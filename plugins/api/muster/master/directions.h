/* GET /muster/directions tells agents where the masters are (core/link/fixed_masters.h).
 * Every master answers from its own view, with one line of four words:
 *
 *   the leader's id;  "here", or the leader's address;  all addresses, with commas;
 *   the milliseconds until the agent's next turn to ask, which grow with the load
 *
 * A master that knows no leader answers 503. */
#ifndef MST_MASTER_DIRECTIONS_H
#define MST_MASTER_DIRECTIONS_H

#include <muster/host.h>

void mst_on_directions(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req);

#endif
