/* The master's end of the link between agent and master: POST /api/v1/agent-link.
 *
 * A call without the header `Mesos-Stream-Id` opens a link. Its body is in RecordIO
 * format, and the first message registers the agent. The answer is a stream of messages
 * in the same format. Later calls carry the stream's id and any number of messages. They
 * are answered with 202. Each link is named by a number that this process never uses
 * twice.
 *
 * An agent with many tasks knocks first: it sends an empty body, and the number of its
 * tasks in the header `Muster-Tasks`. The answer 204 comes when this master has room for
 * the report, which carries the same header. So a report is rarely refused and built
 * again. The answer promises nothing, and a report needs no knock. Loop thread. */
#ifndef MU_LINK_LINK_SERVER_H
#define MU_LINK_LINK_SERVER_H

#include <muster/host.h>

#include "base/list.h"
#include "domain/message.h"

struct link_guard;
struct link_server;

struct link_server_events {
    /* True if this process may serve links at the moment. If not, gate answers the
     * exchange itself and returns false. */
    bool (*gate)(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
    /* A message has arrived. msg is valid only during the call. */
    void (*message)(void *arg, uint64_t link, const struct mu_msg *msg);
    /* The agent has disconnected. Not called after link_server_close. */
    void (*closed)(void *arg, uint64_t link);
    /* Do agents wait with a knock or a report, or does the server expect a report? The
     * call comes every 250 ms while that is so, and once afterwards. */
    void (*queue)(void *arg, bool has_queue);
};

struct link_server *link_server_create(const struct mu_host *host,
                                       const struct link_server_events *events,
                                       void *arg);
/* The guard is copied. */
void link_server_set_guard(struct link_server *s, const struct link_guard *guard);
/* Register the HTTP route. */
int link_server_start(struct link_server *s, struct mu_error *err);
/* Call this after the HTTP server has stopped or all links are closed. */
void link_server_destroy(struct link_server *s);
/* Does nothing if the link is unknown. A message over MU_MESSAGE_MAX is logged and
 * dropped, and the link stays open. */
void link_server_send(struct link_server *s, uint64_t link, const struct mu_msg *msg);
/* Answer no knocks for a moment, or answer them again. */
void link_server_pause(struct link_server *s, bool is_paused);
void link_server_close(struct link_server *s, uint64_t link);
void link_server_close_all(struct link_server *s);
/* Return an unused number for a link that is not an HTTP stream. */
uint64_t link_server_new_number(struct link_server *s);
/* How long the oldest call on an open link has been waiting. 0: no call waits. */
uint64_t link_server_lag_ms(const struct link_server *s);

/* ---- the queues of requests ---- */

/* Spreads the requests of agents over several turns (iterations) of the event loop.
 *
 * After a failover all agents connect at once, and each request contains all tasks of its
 * agent. If one turn handled all these requests, the leader would be busy for seconds.
 * The leader would then answer neither clients nor standbys, and would lose its
 * leadership. So a turn handles only LINK_QUEUE_TURN_BYTES of requests as they arrive.
 * The other requests wait in the order of their arrival, and are handled in slices
 * (system/turns.h). Loop thread only. */

enum link_queue_limits {
    /* The master needs about 15 ms for one MiB. */
    LINK_QUEUE_TURN_BYTES = 128 * 1024,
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
/* The same for a request whose refusal would break a link. If half of
 * LINK_QUEUE_MAX_BYTES is waiting, the oldest requests are handled at once. */
void link_queue_push(struct link_queue *q,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);
/* Refuse all requests that wait, and stop the timer. q can be used again. */
void link_queue_clear(struct link_queue *q);

#endif
