/* Moves sockets between HTTP connections and byte streams (byte_stream.h). In one
 * direction, a handler takes over the connection of its request. In the other direction,
 * the server serves requests on a stream. That is the job of http_server_adopt(), which
 * http_server.h declares and http_handover.c implements. */
#ifndef MU_HTTP_HTTP_HANDOVER_H
#define MU_HTTP_HTTP_HANDOVER_H

#include <muster/http.h>
#include <muster/stream.h>

/* See http_take() of struct mu_host. If the client has disconnected, or if too many
 * connections are taken over already, the only event of the returned stream is
 * closed(). */
struct mu_stream *http_exchange_take(struct mu_http_exchange *x,
                                     const struct mu_stream_events *events,
                                     void *arg);

#endif
