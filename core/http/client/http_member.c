/* See http_member.h. */
#include "http/client/http_member.h"

#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "tls/tls_context.h"

#define PLAIN "http://"

static bool is_secured(const struct mu_http_ask *ask, const struct tls_context *tls)
{
    return tls != NULL && (ask->bits & MU_HTTP_TO_MEMBER) != 0 &&
           ask->unix_socket == NULL;
}

char *http_member_url(const struct mu_http_ask *ask, const struct tls_context *tls)
{
    const size_t len = sizeof(PLAIN) - 1;
    bool is_changed = is_secured(ask, tls) && strncasecmp(ask->url, PLAIN, len) == 0;
    return is_changed ? mu_xasprintf("https://%s", ask->url + len) : mu_xstrdup(ask->url);
}

/* libcurl calls this before each new connection. */
static CURLcode on_context(CURL *easy, void *ssl_ctx, void *arg)
{
    const struct tls_context *tls = arg;
    (void)easy;
    return tls_context_apply(tls, ssl_ctx) == 0 ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

void http_member_secure(struct mu_http_call *call, const struct tls_context *tls)
{
    if (!is_secured(&call->ask, tls)) {
        return;
    }
    union {
        const struct tls_context *in;
        void *out;
    } arg = {.in = tls}; /* on_context() only reads it */
    long verifies = tls_context_verifies_server(tls) ? 1 : 0;
    CURL *easy = call->easy;
    /* The context brings its own CA, so libcurl need not read the system's list. */
    CURLcode status = curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    status = status != 0 ? status : curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    status =
        status != 0 ? status : curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, verifies);
    /* The value 2 makes libcurl check the host name or address in the certificate. */
    status = status != 0 ? status
                         : curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 2 * verifies);
    status = status != 0 ? status
                         : curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_context);
    status = status != 0 ? status : curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, arg.out);
    MU_ASSERT(status == CURLE_OK); /* the build requires a libcurl with OpenSSL */
#if LIBCURL_VERSION_NUM >= 0x075700
    /* libcurl would remember the CA of the first connection for a day, and put it in the
     * place of the CA that on_context() has set. An older libcurl refuses the option, and
     * has no such cache. */
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
#endif
    call->may_be_plain = tls_context_allows_plain(tls);
}

bool http_member_tries_plain(struct mu_http_call *call, CURLcode result)
{
    /* OpenSSL reports "wrong version number" if the server's first message is not TLS.
     * Only this error leads to a retry without TLS, because other errors may come from an
     * attacker or from a wrong certificate. */
    if (!call->may_be_plain || call->cancelled || result != CURLE_SSL_CONNECT_ERROR ||
        strstr(call->curl_error, "wrong version number") == NULL) {
        return false;
    }
    char *url = NULL;
    call->may_be_plain = false;
    call->curl_error[0] = '\0';
    CURLcode status = curl_easy_getinfo(call->easy, CURLINFO_EFFECTIVE_URL, &url);
    MU_ASSERT(status == CURLE_OK && strncasecmp(url, "https://", 8) == 0);
    mu_auto_free char *plain = mu_xasprintf(PLAIN "%s", url + 8);
    return curl_easy_setopt(call->easy, CURLOPT_URL, plain) == CURLE_OK;
}
