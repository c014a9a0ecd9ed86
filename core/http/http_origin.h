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

#include <muster/http.h>
#include <muster/task.h>

enum http_origin_verdict {
    HTTP_ORIGIN_OK,
    HTTP_ORIGIN_FOREIGN, /* a page of another site */
    /* The page has the same name as this server, but an attacker may control the name:
     * see http_names.h. */
    HTTP_ORIGIN_UNKNOWN_NAME,
};

/* allowed lists the origins whose pages may send changes, and "*" means all origins.
 * hostname is the name of this host, or NULL. If the request is refused, *out_site is the
 * site as the browser names it. The string is borrowed from the request. */
enum http_origin_verdict http_origin_judge(const struct mu_http_request *req,
                                           const struct mu_strings *allowed,
                                           const char *hostname,
                                           const char **out_site);

#endif
