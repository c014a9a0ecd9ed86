/* An exchange is a request and its answer. Handlers answer with these functions. Plugins
 * call them through struct mu_host, which also describes the rules. Loop thread only.
 *
 * If the client disconnects, the exchange stays valid until the handler answers it. So a
 * handler may ignore disconnects. But if the handler has set on_close, the exchange ends
 * with that callback. */
#ifndef MU_HTTP_HTTP_EXCHANGE_H
#define MU_HTTP_HTTP_EXCHANGE_H

#include <muster/host.h>
#include <muster/http.h>

struct http_conn;
struct http_conn_events;

void http_exchange_reply(struct mu_http_exchange *x,
                         int status,
                         const struct mu_http_header *headers,
                         size_t header_count,
                         const void *body,
                         size_t len);
void http_exchange_stream_begin(struct mu_http_exchange *x,
                                int status,
                                const struct mu_http_header *headers,
                                size_t header_count,
                                bool bounded);
/* If nothing is unsent, a piece of any length is accepted. Small pieces are collected and
 * sent together at the end of the loop iteration. */
int http_exchange_stream_write(struct mu_http_exchange *x, const void *data, size_t len);
void http_exchange_stream_drain(struct mu_http_exchange *x,
                                size_t low_bytes,
                                mu_cb cb,
                                void *arg);
void http_exchange_stream_end(struct mu_http_exchange *x);
void http_exchange_stream_abort(struct mu_http_exchange *x);
void http_exchange_on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg);
const struct mu_http_request *http_exchange_request(const struct mu_http_exchange *x);

/* ---- for the server itself ---- */

/* Connections report to the exchanges through this table. */
extern const struct http_conn_events http_exchange_events;
/* Refuse a request that cannot go to a handler, then close the connection. */
void http_exchange_reject(struct http_conn *c, int status, const char *text);
/* Notify the gate (http_gate.h) that the request was answered with this status. */
void http_exchange_tell_gate(const struct http_conn *c, int status);
/* End the exchange. Unless the connection is closed, it continues with the next
 * request. */
void http_exchange_finish(struct mu_http_exchange *x);
/* End an endless stream properly, because the server stops. */
void http_exchange_terminate(struct http_conn *c);

/* Return the key that was removed from the path of this request, or "". See
 * http_router_take_key(). */
const char *http_exchange_path_key(struct mu_http_exchange *x);
const struct http_owner *http_exchange_owner(struct mu_http_exchange *x);

#endif
