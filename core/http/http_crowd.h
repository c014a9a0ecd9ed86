/* Decides which clients are served when connections or open files run short. Only the
 * last three functions are for use outside the HTTP server.
 *
 * The last eighth of all connections is a reserve. When a new connection would use the
 * reserve, the server closes an old connection that waits for a request. If there is no
 * such connection, the new connection is served only if its request is a health check or
 * comes from an agent or another master. Clients that hold few connections may also use
 * half of the reserve (http_share.h). All other clients get 503. While connections run
 * short, the log names the limit at most once a minute. Endless answers, such as events
 * and the output of tasks, stay open for days, so each port limits the number of such
 * answers. */
#ifndef MU_HTTP_HTTP_CROWD_H
#define MU_HTTP_HTTP_CROWD_H

#include "http/http_conn.h"

/* Call this for each accepted connection that is within the limit. */
void http_crowd_on_accept(struct http_conn *c);
/* Log that connections run short, at most once a minute. */
void http_crowd_warn(struct http_server *s);
/* Returns NULL, or why the request must be answered with 503. */
const char *http_crowd_refuse(struct http_conn *c);
/* Determine which client the current request is charged to (http_share.h). principal is
 * NULL if the sender has not been authenticated. */
void http_crowd_attribute(struct http_conn *c, const char *principal);
/* Call this when an endless answer begins. Returns NULL, or the error message if there
 * are too many endless answers. */
const char *http_crowd_enter(struct http_conn *c);
/* Call this when a handler takes over the connection. Returns NULL, or the error message
 * if too many connections were taken over. If *out_taken is not NULL, pass it to
 * http_crowd_give_back() when the connection ends. */
struct http_taken;
const char *http_crowd_take(struct http_conn *c, struct http_taken **out_taken);
void http_crowd_give_back(struct http_taken *t);
/* Call this when the exchange ends. */
void http_crowd_leave(struct http_conn *c);
/* Keep the connection of this exchange open while it is idle. Some clients need this,
 * because they assume that the server has died when their connection closes. Such a
 * client does not wait for answers, and may disconnect right after its last request. So
 * the server also serves the requests that are pending when a kept connection ends. Call
 * this before the answer. keeper identifies the client, and is not 0. Each keeper has
 * only one kept connection, so its previous kept connection becomes an ordinary
 * connection again. */
void http_crowd_keep(struct mu_http_exchange *x, uint64_t keeper);
/* Call `lost` when this connection has ended while it had a keeper. By that time, all
 * requests of the connection have reached their handlers. arg must outlive the server's
 * connections. */
void http_crowd_watch(struct mu_http_exchange *x,
                      void (*lost)(void *arg, uint64_t keeper),
                      void *arg);
/* Return true if the keeper has an open connection other than the connection of x. */
bool http_crowd_keeps_another(struct mu_http_exchange *x, uint64_t keeper);

#endif
