/* Spreads the requests that open links over several turns (iterations) of the event loop.
 *
 * After a failover all agents connect at once, and each request contains all tasks of its
 * agent. If one turn handled all these requests, the leader would be busy for seconds.
 * The leader would then answer neither clients nor standbys, and would lose its
 * leadership. So a turn handles only LINK_QUEUE_TURN_BYTES of requests, and the other
 * requests wait in the order of their arrival. Loop thread only. */
#ifndef MU_LINK_LINK_QUEUE_H
#define MU_LINK_LINK_QUEUE_H

#include <muster/host.h>

#include "base/list.h"

enum link_queue_limits {
    /* The master needs about 15 ms for one MiB. */
    LINK_QUEUE_TURN_BYTES = 2 * 1024 * 1024,
    /* Added to the size of each request's body, for the work of creating an agent. */
    LINK_QUEUE_REQUEST_BYTES = 4 * 1024,
    /* If this many bytes are waiting, further agents get 503. They try again by
     * themselves. */
    LINK_QUEUE_MAX_BYTES = 32 * 1024 * 1024,
};

struct link_queue {
    const struct mu_host *host;
    mu_http_handler_cb handle; /* must answer the exchange */
    void *arg;
    struct mu_list waiting;
    size_t waiting_bytes, turn_bytes;
    struct mu_timer *next_turn; /* NULL: turn_bytes is 0, and no request waits */
};

void link_queue_init(struct link_queue *q,
                     const struct mu_host *host,
                     mu_http_handler_cb handler,
                     void *arg);
/* Call handle() with the request, now or in a later turn, or refuse the request. */
void link_queue_add(struct link_queue *q,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
/* Refuse all requests that wait, and stop the timer. q can be used again. */
void link_queue_clear(struct link_queue *q);

#endif
