/* An HTTP/1.1 server on libuv and llhttp.
 *
 * One server has several named listeners ("master", "marathon", "agent"), each with its
 * own routes. <muster/http.h> describes what a handler gets. Plugins call the
 * http_exchange_* functions through struct mu_host. Loop thread only.
 *
 * Create the server, then add routes and listen in any order. http_server_stop() is
 * asynchronous. Destroy the server after its callback.
 *
 * A connection serves one request at a time. If a client sends further requests without
 * waiting for the answer (pipelining), they are answered in order. At most
 * HTTP_PENDING_MAX bytes of them are read ahead.
 */
#ifndef MU_HTTP_HTTP_SERVER_H
#define MU_HTTP_HTTP_SERVER_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/http.h>
#include <muster/stream.h>

#include "http/http_limits.h"
#include "http/http_origin.h"

struct byte_streams;
struct http_server;
struct tls_context;
struct uv_loop_s;

/* The limited resources of the server, which clients share: see http_share.h. */
enum http_resource {
    HTTP_RESOURCE_CONNECTIONS,
    HTTP_RESOURCE_STREAMS, /* endless answers, and connections that handlers took over */
    HTTP_RESOURCE_BODIES,  /* bytes of large request bodies */
    HTTP_RESOURCE_ANSWERS, /* bytes of answers that clients have yet to read */
    HTTP_RESOURCE_COUNT,
};

struct http_server_stats {
    uint64_t connections_open, connections_total;
    uint64_t refused[HTTP_RESOURCE_COUNT]; /* answered with 503, or closed */
    uint64_t connections_max;              /* the limit of open connections */
    uint64_t streams_open; /* those open connections that handlers have taken over */
    uint64_t adopted_open; /* open connections from http_server_adopt() */
    uint64_t requests;
    uint64_t responses[6]; /* by status / 100; [0] unused */
    uint64_t bytes_in;
    uint64_t timeouts;     /* connections ended by a time-out (idle ones not counted) */
    uint64_t slow_readers; /* streams cut because the client did not read */
};

/* cfg is copied. If it is NULL, everything has its default. The result is never NULL. */
struct http_server *http_server_create(struct uv_loop_s *loop,
                                       const struct http_server_config *cfg);
/* Start to serve the named listener on ip:port. Port 0 means any free port. One listener
 * may have several addresses. out_port may be NULL. Errors: negative errno codes, and the
 * text names ip and port. tls must stay valid until the server has stopped, and is NULL
 * for plain HTTP. */
MU_NODISCARD int http_server_listen(struct http_server *s,
                                    const char *listener,
                                    const char *ip,
                                    uint16_t port,
                                    const struct tls_context *tls,
                                    uint16_t *out_port,
                                    struct mu_error *err);
/* Add a route. Errors: -EEXIST (another route has this method and an equivalent pattern),
 * MU_E_INVALID (action, method or pattern). */
MU_NODISCARD int http_server_serve(struct http_server *s,
                                   const struct mu_http_route *route,
                                   struct mu_error *err);
/* Serve the listener `guest` on the sockets of `listener` too. It gets the paths that
 * only it has, and all requests of the visitors that a gateway passes on. */
void http_server_share(struct http_server *s, const char *listener, const char *guest);

/* Set a function that runs before each request on that listener is handled, even if the
 * server answers the request without a handler. NULL: none. */
void http_server_set_guard(struct http_server *s,
                           const char *listener,
                           mu_cb cb,
                           void *arg);
/* Allow pages of these origins to send changes, on every listener. An origin is
 * "http://HOST:PORT", or "*" for all. Without this call, only the server's own pages may
 * send changes: see http_origin.h. The strings are copied. */
void http_server_allow_origins(struct http_server *s,
                               const char *const *origins,
                               size_t count);
/* Let pages of every origin load responses as scripts: see http_origin_embeds(). */
void http_server_allow_embedding(struct http_server *s);
/* Set the name of this host. Web pages that were loaded under this name, or under another
 * name in the same registered domain, may send changes: see http_origin.h. The string is
 * copied. */
void http_server_set_hostname(struct http_server *s, const char *hostname);
/* Answer plain HTTP only under safe host names (http_origin.h) and under these, which are
 * copied. "*" allows all. */
void http_server_limit_names(struct http_server *s,
                             enum http_names_scope scope,
                             const char *const *names,
                             size_t count);
/* Set the function that writes the bodies of the server's own error answers. NULL: plain
 * text such as "404 Not Found.". */
void http_server_set_error_body(struct http_server *s,
                                const char *listener,
                                mu_http_error_body_cb cb);
void http_server_stats(const struct http_server *s, struct http_server_stats *out);
/* Serve requests that arrive on a stream, as if its other side had connected to the
 * listener. Handlers see peer as the client's address, for example "channel 10.0.0.1".
 * data holds bytes that the caller has already read from the stream. This function
 * consumes `stream`, even if it fails: the caller must not use the stream any more, and
 * none of the stream's callbacks runs. Errors: -ECANCELED (the server is stopping), or
 * the socket cannot be used. */
MU_NODISCARD int http_server_adopt(struct http_server *s,
                                   const char *listener,
                                   struct mu_stream *stream,
                                   const char *peer,
                                   const char *data,
                                   size_t len);
/* See subrequest() in <muster/locked/api.h>. */
void http_server_subrequest(struct http_server *s,
                            const char *principal,
                            const char *peer,
                            struct mu_slice request,
                            void (*sink)(void *arg, const char *data, size_t len),
                            void *arg);
/* The connections that handlers have taken over. byte_stream.h has functions for streams
 * that wait for such a connection. */
struct byte_streams *http_server_streams(struct http_server *s);
/* Stop the server. It accepts no new connections, closes idle connections, and ends
 * endless streams, whose on_close is called. Connections that handlers have taken over
 * end with closed(), and their unsent bytes are still sent. All other requests have
 * grace_ms to finish. cb runs from the loop when all handles of the server are closed.
 * Call this only once. */
void http_server_stop(struct http_server *s, uint64_t grace_ms, mu_cb cb, void *arg);
/* Call this in or after the callback of http_server_stop(). s may be NULL. */
void http_server_destroy(struct http_server *s);

#endif
