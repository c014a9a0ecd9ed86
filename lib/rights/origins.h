/* The headers that let the pages of --access_control_allow_origin use an API (CORS). */
#ifndef PLUG_ORIGINS_H
#define PLUG_ORIGINS_H

#include <string.h>

#include <muster/kind/api.h>

enum { PLUG_ORIGIN_HEADERS_MAX = 4 };

/* Returns the number of headers in `out`. They point into `allowed` and `req`. */
static inline size_t plug_origin_headers(const struct mu_strings *allowed,
                                         const struct mu_http_request *req,
                                         struct mu_http_header *out)
{
    const char *origin = mu_http_header_get(req->headers, req->header_count, "Origin");
    size_t i = 0, n = 0;
    /* A browser accepts only one origin or "*" in the answer, not a list. So choose the
     * origin of this request. */
    while (i < allowed->count && strcmp(allowed->v[i], "*") != 0 &&
           (origin == NULL || strcmp(allowed->v[i], origin) != 0)) {
        i++;
    }
    if (i == allowed->count) {
        return 0;
    }
    /* Before a page of another origin may send a request, its browser asks which headers
     * are allowed. All headers are allowed, so repeat the browser's list. */
    const char *asked = mu_http_header_get(req->headers, req->header_count,
                                           "Access-Control-Request-Headers");
    out[n++] = (struct mu_http_header){"Access-Control-Allow-Origin", allowed->v[i]};
    out[n++] = (struct mu_http_header){"Access-Control-Allow-Methods",
                                       "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS"};
    out[n++] = (struct mu_http_header){"Access-Control-Max-Age", "86400"};
    if (asked != NULL) {
        out[n++] = (struct mu_http_header){"Access-Control-Allow-Headers", asked};
    }
    return n;
}

#endif
