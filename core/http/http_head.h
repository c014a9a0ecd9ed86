/* The head of an answer: status line, date, headers and framing. */
#ifndef MU_HTTP_HTTP_HEAD_H
#define MU_HTTP_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <muster/buf.h>
#include <muster/http.h>

struct http_server;

enum {
    HTTP_LENGTH_NONE = -1,    /* no body by definition: 1xx, 204, 304 */
    HTTP_LENGTH_CHUNKED = -2, /* Transfer-Encoding: chunked */
    HTTP_LENGTH_EOF = -3,     /* the body ends with the connection (HTTP/1.0) */
};
struct http_head {
    int status;
    const struct mu_http_header *headers;
    size_t header_count;
    int64_t body_len; /* or HTTP_LENGTH_* */
    bool gzip;        /* the body is compressed */
    bool vary;        /* other clients may get it compressed: send Vary */
    bool close;       /* Connection: close */
    bool keep_alive;  /* Connection: keep-alive (HTTP/1.0) */
    bool is_secure;   /* the client uses TLS: rewrite our URLs to https:// */
};
/* Write the head to out, with the blank line at its end. The old content of out is
 * replaced. */
void http_head_format(struct http_server *s,
                      const struct http_head *h,
                      struct mu_buf *out);

#endif
