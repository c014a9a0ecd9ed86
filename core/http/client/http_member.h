/* Requests to other members of the cluster (MU_HTTP_TO_MEMBER) use TLS if this process
 * does. An internal part of the HTTP client. */
#ifndef MU_HTTP_CLIENT_HTTP_MEMBER_H
#define MU_HTTP_CLIENT_HTTP_MEMBER_H

#include "http/client/http_call.h"

struct tls_context;

/* Return the URL for the request, with https:// if the request goes to a member and this
 * process uses TLS. The caller frees it. tls may be NULL. */
char *http_member_url(const struct mu_http_ask *ask, const struct tls_context *tls);
/* Give libcurl the certificate and the TLS settings of this process, if the request needs
 * them. */
void http_member_secure(struct mu_http_call *call, const struct tls_context *tls);
/* Call this when a transfer has ended with this result. Returns true if the member does
 * not speak TLS and the settings allow plain connections. In that case, the member has
 * not received the request, and the call is prepared for a second transfer without
 * TLS. */
bool http_member_tries_plain(struct mu_http_call *call, CURLcode result);

#endif
