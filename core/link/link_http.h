/* The HTTP client of a link. It sends the few kinds of requests that a link needs, over
 * the byte streams of struct mu_host. With this client, an agent that only talks to its
 * master need not load libcurl, which takes 8 MB of memory with its dependencies.
 *
 * One connection stays open between two calls. Loop thread only. All callbacks come from
 * the loop, never inside a call to one of these functions.
 */
#ifndef MU_LINK_LINK_HTTP_H
#define MU_LINK_LINK_HTTP_H

#include <muster/host.h>
#include <muster/http.h>

struct link_http;
struct link_call;

struct link_http *link_http_create(const struct mu_host *host);
/* Send a POST request. The server is a member of the cluster, so the request uses TLS if
 * the cluster does. Only these members of `ask` are used: url, headers, body, timeout_ms,
 * at_most_once, the bit MU_HTTP_AS_MEMBER, and the callbacks. The body of the answer only
 * goes to on_data. Errors: those of stream_connect() in struct mu_host. After an error,
 * on_done never runs. */
MU_NODISCARD int link_http_post(struct link_http *http,
                                const struct mu_http_ask *ask,
                                struct link_call **out_call,
                                struct mu_error *err);
/* Cancel a call. on_done runs later with -ECANCELED, and no other callback runs. Cancel a
 * call only once. */
void link_http_cancel(struct link_call *call);
/* All calls must have ended. http may be NULL. */
void link_http_destroy(struct link_http *http);

#endif
