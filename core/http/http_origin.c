/* See http_origin.h. */
#include "http/http_origin.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"

/* A master sets this header when it forwards a request to the leader. That master has
 * already checked the origin. A page of another site cannot set the header, because the
 * browser would first ask this server for permission. A page that uses DNS rebinding
 * (see http_name_is_ours()) could set the header, so the name of the page is checked
 * first. */
#define PASSED_BY "X-Muster-Passed-By"

static const char *header(const struct mu_http_request *req, const char *name)
{
    return mu_http_header_get(req->headers, req->header_count, name);
}

/* Returns whether the request only reads. A request for an upgrade is not a read, because
 * an upgraded connection can do anything, for example open a terminal. Browsers hide the
 * answer to a GET from pages of other sites, but every page may open a WebSocket to any
 * site and read from it. */
bool http_only_reads(const struct mu_http_request *req)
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
    if (http_only_reads(req)) {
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

/* Whether the page at this URL has an allowed origin. The URL may be NULL. */
static bool is_allowed_page(const struct mu_strings *allowed, const char *url)
{
    char origin[300] = "";
    const char *rest = url != NULL ? strstr(url, "://") : NULL;
    if (rest != NULL) {
        int len = (int)(rest + 3 - url) + (int)strcspn(rest + 3, "/?#");
        (void)snprintf(origin, sizeof(origin), "%.*s", len, url);
    }
    return is_allowed(allowed, origin);
}

/* Mesos' endpoints also accept a semicolon between parameters. */
static bool asks_for_jsonp(const char *query)
{
    char name[8];
    mu_auto_free char *copy = mu_xstrdup(query != NULL ? query : "");
    for (char *at = strchr(copy, ';'); at != NULL; at = strchr(at, ';')) {
        *at = '&';
    }
    return mu_http_query_get(copy, "jsonp", 0, name, sizeof(name)) != MU_E_NOT_FOUND;
}

bool http_origin_embeds(const struct mu_http_request *req,
                        const struct mu_strings *allowed)
{
    const char *page = header(req, "Referer");
    const char *mode = header(req, "Sec-Fetch-Mode");
    const char *relation = header(req, "Sec-Fetch-Site");
    bool is_embedded = mode != NULL && strcmp(mode, "no-cors") == 0 && relation != NULL &&
                       strcmp(relation, "same-origin") != 0 &&
                       strcmp(relation, "none") != 0;
    /* Over plain HTTP, browsers send these two headers only to loopback, and a page can
     * hide its Referer. So JSONP needs a Referer that is known to be good. */
    bool is_jsonp =
        asks_for_jsonp(req->query) && (page == NULL || !is_own_page(req, page));
    return (is_embedded || is_jsonp) && !is_allowed_page(allowed, page);
}

/* ---- names of hosts ---- */

enum { NAME_MAX_LEN = 253 }; /* RFC 1035, section 2.3.4, without the final dot */

/* Nobody can register names below these domains in the public DNS. See RFC 2606, 6761,
 * 6762 and 8375, and ICANN's decisions about .internal, .corp and .home. */
static const char *const private_domains[] = {
    "localhost",
    "local",
    "internal",
    "home.arpa",
    "test",
    "corp",
    "home",
    "lan",
    "intranet",
    /* The domains of the cluster's own name server. */
    "mesos", /* NOLINT(back-end): a domain */
    "muster",
};

static bool is_address(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 ||
           inet_pton(AF_INET6, name, &address) == 1;
}

static bool is_below(const char *name, const char *domain)
{
    size_t n = strlen(name);
    size_t d = strlen(domain);
    return n > d && name[n - d - 1] == '.' && strcasecmp(name + n - d, domain) == 0;
}

/* Return the registered domain of the name, or NULL. libpsl has the list of domains below
 * which the public can register names (co.uk, dyndns.org). libcurl depends on libpsl, so
 * the library is always installed. It is loaded on first use, because most processes
 * never need it. */
static const char *registered_domain(const char *name)
{
    static const void *(*builtin)(void);
    static const char *(*registrable)(const void *psl, const char *domain);
    static bool is_tried;
    if (!is_tried) {
        is_tried = true;
        void *library = dlopen("libpsl.so.5", RTLD_NOW | RTLD_LOCAL);
        void *f = library != NULL ? dlsym(library, "psl_builtin") : NULL;
        void *g = library != NULL ? dlsym(library, "psl_registrable_domain") : NULL;
        if (f != NULL && g != NULL) {
            /* ISO C has no conversion between these two kinds of pointers. */
            memcpy(&builtin, &f, sizeof(builtin));
            memcpy(&registrable, &g, sizeof(registrable));
        }
    }
    return builtin != NULL ? registrable(builtin(), name) : NULL;
}

static void to_lower(char *text)
{
    for (; *text != '\0'; text++) {
        *text = (char)(*text >= 'A' && *text <= 'Z' ? *text + ('a' - 'A') : *text);
    }
}

static bool is_registered_with(const char *name, const char *hostname)
{
    char a[NAME_MAX_LEN + 1], b[NAME_MAX_LEN + 1];
    /* libpsl is case-sensitive, so pass copies in lower case. */
    (void)snprintf(a, sizeof(a), "%s", name);
    if (snprintf(b, sizeof(b), "%s", hostname) >= (int)sizeof(b)) {
        return false;
    }
    to_lower(a);
    to_lower(b);
    const char *x = registered_domain(a);
    const char *y = registered_domain(b);
    return x != NULL && y != NULL && strcmp(x, y) == 0;
}

bool http_name_is_ours(const char *authority, size_t len, const char *hostname)
{
    char name[NAME_MAX_LEN + 1];
    const char *end = authority + len;
    if (len > 0 && authority[0] == '[') { /* [::1]:8080 */
        authority++;
        const char *bracket = memchr(authority, ']', (size_t)(end - authority));
        end = bracket != NULL ? bracket : end;
    } else {
        const char *colon = memchr(authority, ':', len);
        end = colon != NULL ? colon : end;
    }
    if (end > authority && end[-1] == '.') { /* a full name may end with a dot */
        end--;
    }
    size_t n = (size_t)(end - authority);
    if (n == 0 || n > NAME_MAX_LEN) {
        return false;
    }
    memcpy(name, authority, n);
    name[n] = '\0';
    if (is_address(name) || strchr(name, '.') == NULL) {
        return true;
    }
    for (size_t i = 0; i < sizeof(private_domains) / sizeof(private_domains[0]); i++) {
        if (is_below(name, private_domains[i])) {
            return true;
        }
    }
    return hostname != NULL &&
           (strcasecmp(name, hostname) == 0 || is_registered_with(name, hostname));
}

/* The host of a name, an authority or an origin, without a final dot. */
static struct authority host_part(const char *text)
{
    const char *scheme_end = strstr(text, "://");
    const char *at = scheme_end != NULL ? scheme_end + 3 : text;
    size_t len = strcspn(at, ":/");
    return (struct authority){at, len > 0 && at[len - 1] == '.' ? len - 1 : len};
}

bool http_name_is_listed(const char *authority, const struct mu_strings *list)
{
    const struct authority asked = host_part(authority);
    for (size_t i = 0; i < list->count; i++) {
        const struct authority item = host_part(list->v[i]);
        if (strcmp(list->v[i], "*") == 0 ||
            (item.len == asked.len && strncasecmp(item.at, asked.at, item.len) == 0)) {
            return true;
        }
    }
    return false;
}

bool http_names_apply_to(const struct http_names *names, const char *peer)
{
    static const char *const loopback[] = {"127.", "[::1]", "[::ffff:127."};
    for (size_t i = 0; i < sizeof(loopback) / sizeof(loopback[0]); i++) {
        if (strncmp(peer, loopback[i], strlen(loopback[i])) == 0) {
            return names->scope != HTTP_NAMES_NOWHERE;
        }
    }
    return names->scope == HTTP_NAMES_EVERYWHERE;
}
