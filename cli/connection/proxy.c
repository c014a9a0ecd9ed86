/* See proxy.h. */
#include "cli/connection/proxy.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "base/alloc.h"

static const char *proxy_advice(long status)
{
    switch (status) {
    case 401:
        return "It needs credentials of its own";
    case 403:
        return "Check its access rules";
    case 407:
        return "It needs a valid user and password in http_proxy or https_proxy";
    case 413:
        return "Raise its limit for request bodies (client_max_body_size in nginx)";
    case 502:
    case 503:
        return "It cannot reach a master";
    case 504:
        return "It has stopped waiting for the master, which may still carry out the "
               "request";
    default:
        return "See its log";
    }
}

/* A master gives the reason for each error, in JSON or plain text. Callers take a 404
 * without JSON for an unknown route, so it must stay as it is. */
static bool is_proxy_error(long status, const char *body)
{
    char first = body[strspn(body, " \t\r\n")];
    if (status < 400 || status == 404) {
        return false;
    }
    return first == '<' || status == 407 ||
           (first == '\0' && (status == 413 || status >= 502));
}

/* The other end of the connection, as "ADDRESS:PORT". */
static char *peer_of_request(CURL *easy)
{
    const char *ip = NULL;
    long port = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_PRIMARY_IP, &ip);
    (void)curl_easy_getinfo(easy, CURLINFO_PRIMARY_PORT, &port);
    if (ip != NULL && strchr(ip, ':') != NULL) {
        return mu_xasprintf("[%s]:%ld", ip, port);
    }
    return mu_xasprintf("%s:%ld", ip != NULL ? ip : "", port);
}

void cli_proxy_error_to_json(CURL *easy, long status, struct mu_buf *body)
{
    if (!is_proxy_error(status, mu_buf_str(body))) {
        return;
    }
    mu_auto_free char *peer = peer_of_request(easy);
    mu_auto_free char *message =
        mu_xasprintf("The proxy or web server at %s returned status %ld. %s.", peer,
                     status, proxy_advice(status));
    struct mu_jw w;
    mu_buf_clear(body);
    mu_jw_init(&w, body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", message);
    mu_jw_kv_bool(&w, "proxy", true);
    mu_jw_object_end(&w);
}

/* The environment variable that gives libcurl a proxy for the request, or NULL. */
static const char *proxy_variable(CURL *easy)
{
    static const char *const with_tls[] = {"https_proxy", "HTTPS_PROXY", "all_proxy",
                                           "ALL_PROXY", NULL};
    static const char *const without_tls[] = {"http_proxy", "all_proxy", "ALL_PROXY",
                                              NULL};
    const char *url = NULL;
    (void)curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url);
    bool has_tls = url != NULL && strncmp(url, "https:", strlen("https:")) == 0;
    for (const char *const *name = has_tls ? with_tls : without_tls; *name != NULL;
         name++) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): only the main thread runs this */
        const char *value = getenv(*name);
        if (value != NULL && value[0] != '\0') {
            return *name;
        }
    }
    return NULL;
}

/* "HOST[:PORT]" of a proxy's URL, which may hold a password. */
static char *proxy_address(const char *url)
{
    const char *at = strrchr(url, '@'), *scheme_end = strstr(url, "://");
    if (at != NULL) {
        url = at + 1;
    } else if (scheme_end != NULL) {
        url = scheme_end + strlen("://");
    }
    return mu_xstrndup(url, strcspn(url, "/"));
}

/* `no_proxy` may have exempted the request. Before version 8.7, libcurl tells that only
 * by the host in its error text. */
static bool names_proxy_host(const char *detail, const char *address)
{
    bool is_ipv6 = address[0] == '[';
    const char *host = address + is_ipv6;
    mu_auto_free char *word =
        mu_xasprintf(" %.*s ", (int)strcspn(host, is_ipv6 ? "]" : ":"), host);
    return strstr(detail, word) != NULL;
}

char *cli_proxy_failure(CURL *easy, CURLcode code, const char *detail)
{
    const char *variable = proxy_variable(easy);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): only the main thread runs this */
    const char *url = variable != NULL ? getenv(variable) : NULL;
    if (url == NULL) {
        return NULL;
    }
    mu_auto_free char *address = proxy_address(url);
    long status = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &status);
    if (status >= 300) {
        return mu_xasprintf("the proxy %s in %s returned status %ld. %s", address,
                            variable, status, proxy_advice(status));
    }
    bool may_be_unconnected =
        code == CURLE_COULDNT_CONNECT || code == CURLE_OPERATION_TIMEDOUT;
    if (code == CURLE_COULDNT_RESOLVE_PROXY ||
        (may_be_unconnected && names_proxy_host(detail, address))) {
        return mu_xasprintf("the proxy %s in %s is unreachable: %s", address, variable,
                            curl_easy_strerror(code));
    }
    return NULL;
}
