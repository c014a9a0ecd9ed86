/* Decides whether a request from a web page may change anything.
 *
 * A browser lets every page send a POST to any address, even to http://localhost:8080. An
 * app that is posted that way would run commands on the cluster. So the server refuses
 * changes and upgraded connections that a page of another site asks for. Programs other
 * than browsers send neither Origin nor Sec-Fetch-Site, so this check does not affect
 * them. No I/O.
 */
#ifndef MU_HTTP_HTTP_ORIGIN_H
#define MU_HTTP_HTTP_ORIGIN_H

#include <stdbool.h>
#include <stddef.h>

#include <muster/http.h>
#include <muster/task.h>

enum http_origin_verdict {
    HTTP_ORIGIN_OK,
    HTTP_ORIGIN_FOREIGN, /* a page of another site */
    /* The page has the same name as this server, but an attacker may control the name:
     * see http_name_is_ours(). */
    HTTP_ORIGIN_UNKNOWN_NAME,
};

/* Whether the request neither changes anything nor opens a connection. */
bool http_only_reads(const struct mu_http_request *req);

/* allowed lists the origins whose pages may send changes, and "*" means all origins.
 * hostname is the name of this host, or NULL. If the request is refused, *out_site is the
 * site as the browser names it. The string is borrowed from the request. */
enum http_origin_verdict http_origin_judge(const struct mu_http_request *req,
                                           const struct mu_strings *allowed,
                                           const char *hostname,
                                           const char **out_site);

/* Whether a page of another origin than the allowed ones may be loading the response as a
 * script, a style sheet or an image. Browsers apply no CORS check to such loads. */
bool http_origin_embeds(const struct mu_http_request *req,
                        const struct mu_strings *allowed);

/* ---- names of hosts ---- */

/* Decides whether an outside attacker could control a host name.
 *
 * After a browser has loaded a page from a site, the owner of the site can point the
 * site's name at 127.0.0.1 or at a master (DNS rebinding). For the browser, this server
 * is then the same site as the page. Only the host name in the request reveals the
 * attack. So a page may send changes only if no attacker can control the page's host
 * name. */

/* authority is HOST or HOST:PORT, of len bytes. hostname is the name of this process'
 * host, or NULL. These names are ours: IP addresses, names without a dot, names that do
 * not exist in the public DNS (localhost, *.internal ...), the host's own name, and all
 * names in the same registered domain as the host. For example, muster.example.org is
 * ours if the host is m1.example.org. */
bool http_name_is_ours(const char *authority, size_t len, const char *hostname);

/* The host names under which a server answers at all. A page that uses DNS rebinding can
 * otherwise read everything that needs no password. */
enum http_names_scope {
    HTTP_NAMES_NOWHERE,
    HTTP_NAMES_ON_LOOPBACK,
    HTTP_NAMES_EVERYWHERE
};
struct http_names {
    enum http_names_scope scope; /* the connections on which names are checked */
    struct mu_strings added;     /* by the operator */
};

/* Whether an item of the list has the host of this authority. An item is "*", a name, or
 * an origin. Ports do not count. */
bool http_name_is_listed(const char *authority, const struct mu_strings *list);
/* peer is "IP:PORT". */
bool http_names_apply_to(const struct http_names *names, const char *peer);

#endif
