/* The HTTP client. It runs libcurl's multi interface in the process's libuv loop.
 *
 * <muster/http.h> describes requests and answers. Connections are kept open and reused,
 * including connections to unix sockets. The client follows redirects only if the request
 * has MU_HTTP_FOLLOW, and uses the proxies from the environment only if the request has
 * MU_HTTP_PROXY. The client never waits for "100 Continue". Loop thread only. All
 * callbacks come from the loop, never inside a call to one of these functions. */
#ifndef MU_HTTP_HTTP_CLIENT_H
#define MU_HTTP_HTTP_CLIENT_H

#include <muster/host.h>
#include <muster/http.h>

struct http_client;
struct tls_context;
struct uv_loop_s;

/* A further bit for mu_http_ask.bits that only the core uses. With this bit, the status
 * is -EPIPE if the other side closes the connection before the answer is complete.
 * -ECONNRESET then always means a TCP reset, which may also come from a firewall. */
#define HTTP_ASK_TELLS_CLOSED (UINT64_C(1) << 63)

/* tls is for requests with MU_HTTP_TO_MEMBER, and must stay valid as long as the client
 * exists. NULL: these requests use no TLS. Errors: those of curl_loop_create(). */
MU_NODISCARD int http_client_create(struct uv_loop_s *loop,
                                    const struct tls_context *tls,
                                    struct http_client **out,
                                    struct mu_error *err);
/* Like http_request of struct mu_host. out_call may be NULL. Do not use the call any more
 * once on_done runs. Errors: MU_E_INVALID (url, method or header), -ECANCELED (the client
 * is closing). After an error, on_done never runs. */
MU_NODISCARD int http_client_request(struct http_client *c,
                                     const struct mu_http_ask *ask,
                                     struct mu_http_call **out_call,
                                     struct mu_error *err);
/* Cancel a call. The only callback that still runs is on_done, with -ECANCELED. call may
 * be NULL, and cancelling twice is allowed. */
void http_client_cancel(struct mu_http_call *call);
/* Cancel all calls. The on_done of each call still runs. Then close all connections, free
 * c and call cb. */
void http_client_close(struct http_client *c, mu_cb cb, void *arg);

#endif
