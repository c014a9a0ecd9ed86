/* See http_origin.h. */
#include "http/http_origin.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "http/http_names.h"

/* A master sets this header when it forwards a request to the leader. That master has
 * already checked the origin. A page of another site cannot set the header, because the
 * browser would first ask this server for permission. A page that uses DNS rebinding
 * (http_names.h) could set the header, so the name of the page is checked first. */
#define PASSED_BY "X-Muster-Passed-By"

static const char *header(const struct mu_http_request *req, const char *name)
{
    return mu_http_header_get(req->headers, req->header_count, name);
}

/* Returns whether the request only reads. A request for an upgrade is not a read, because
 * an upgraded connection can do anything, for example open a terminal. Browsers hide the
 * answer to a GET from pages of other sites, but every page may open a WebSocket to any
 * site and read from it. */
static bool is_read(const struct mu_http_request *req)
{
    return (strcmp(req->method, "GET") == 0 || strcmp(req->method, "HEAD") == 0 ||
            strcmp(req->method, "OPTIONS") == 0) &&
           header(req, "Upgrade") == NULL;
}

/* HOST or HOST:PORT, as a part of a longer string. */
struct authority {
    const char *at;
    size_t len;
};

/* Remove the default port of the scheme. Browsers leave it out, but proxies may not. */
static struct authority without_port(struct authority a, const char *port)
{
    size_t n = strlen(port);
    if (a.len > n && strncmp(a.at + a.len - n, port, n) == 0) {
        a.len -= n;
    }
    return a;
}

/* Returns whether a page from `site` ("https://HOST:PORT...") belongs to `host`, the
 * value of a Host header. */
static bool is_from(const char *site, struct authority host)
{
    const char *rest = strstr(site, "://");
    if (rest == NULL) {
        return false; /* "null": the browser hides the site */
    }
    const char *port = strncasecmp(site, "https:", 6) == 0 ? ":443" : ":80";
    struct authority a = {rest + 3, strcspn(rest + 3, "/?#")};
    a = without_port(a, port);
    host = without_port(host, port);
    return a.len > 0 && a.len == host.len && strncasecmp(a.at, host.at, a.len) == 0;
}

/* Returns whether the page is from this server. The browser knows the server by the name
 * in Host. If a proxy has changed Host, the original name is in X-Forwarded-Host, which a
 * page of another site cannot set. */
static bool is_own_page(const struct mu_http_request *req, const char *site)
{
    const char *host = header(req, "Host");
    if (host != NULL && is_from(site, (struct authority){host, strlen(host)})) {
        return true;
    }
    const char *at = header(req, "X-Forwarded-Host");
    while (at != NULL && *at != '\0') {
        at += strspn(at, ", ");
        size_t len = strcspn(at, ", ");
        if (is_from(site, (struct authority){at, len})) {
            return true;
        }
        at += len;
    }
    return false;
}

static bool is_allowed(const struct mu_strings *allowed, const char *site)
{
    for (size_t i = 0; i < allowed->count; i++) {
        if (strcmp(allowed->v[i], "*") == 0 || strcasecmp(allowed->v[i], site) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether an attacker may have pointed the host name of this page at this server.
 * This attack does not work with https, because this server has no certificate for that
 * name. */
static bool has_unknown_name(const char *site, const char *hostname)
{
    static const char http[] = "http://";
    size_t n = sizeof(http) - 1;
    return strncasecmp(site, http, n) == 0 &&
           !http_name_is_ours(site + n, strcspn(site + n, "/?#"), hostname);
}

enum http_origin_verdict http_origin_judge(const struct mu_http_request *req,
                                           const struct mu_strings *allowed,
                                           const char *hostname,
                                           const char **out_site)
{
    const char *site = header(req, "Origin");
    const char *relation = header(req, "Sec-Fetch-Site");
    if (is_read(req)) {
        return HTTP_ORIGIN_OK;
    }
    if (site == NULL) { /* old browsers do not send Origin with every form */
        site = header(req, "Referer");
    }
    if (site != NULL && is_allowed(allowed, site)) {
        return HTTP_ORIGIN_OK;
    }
    *out_site = site != NULL ? site : "another site";
    bool is_own = site != NULL && is_own_page(req, site);
    bool is_passed = header(req, PASSED_BY) != NULL;
    if ((is_own || is_passed) && site != NULL && has_unknown_name(site, hostname)) {
        return HTTP_ORIGIN_UNKNOWN_NAME;
    }
    /* The browser says that the request is from our own page, or directly from the user.
     * This also works if a proxy has changed the Host header. */
    bool is_near = relation != NULL && (strcmp(relation, "same-origin") == 0 ||
                                        strcmp(relation, "none") == 0);
    bool is_browser = site != NULL || relation != NULL;
    return is_own || is_passed || is_near || !is_browser ? HTTP_ORIGIN_OK
                                                         : HTTP_ORIGIN_FOREIGN;
}
