/* gzip for HTTP bodies: decides when to use it, compresses, and decompresses up to a
 * limit.
 *
 * All functions work synchronously. A deflater takes about 270 KB. So the server shares
 * one deflater among all answers that it sends in one piece. Only a compressed stream
 * gets a deflater of its own. Loop thread only. */
#ifndef MU_GZIP_HTTP_GZIP_H
#define MU_GZIP_HTTP_GZIP_H

#include <muster/buf.h>
#include <muster/error.h>

enum {
    /* Smaller bodies are not compressed, because the additional headers cost more than
     * gzip saves. */
    HTTP_GZIP_MIN = 1024,
    /* Larger bodies are not compressed, because that would block the loop for too
     * long. */
    HTTP_GZIP_MAX = 4 * 1024 * 1024,
};

struct http_deflater;

/* Returns whether the value of Accept-Encoding allows gzip. NULL: there is no such
 * header. */
bool http_gzip_accepted(const char *accept_encoding);
/* Returns whether this Content-Type is a text format, which gzip makes much smaller.
 * NULL: there is no such header. */
bool http_gzip_is_textual(const char *content_type);

struct http_deflater *http_deflater_create(void);
void http_deflater_destroy(struct http_deflater *d);
/* Discard the state of the previous gzip stream, and begin a new stream. */
void http_deflater_reset(struct http_deflater *d);
/* Compress data and append the result to out. zlib may keep some output back until finish
 * is true. Errors: -E2BIG (out is full). */
int http_deflater_run(struct http_deflater *d,
                      const void *data,
                      size_t len,
                      bool finish,
                      struct mu_buf *out);

/* Decompress data into out. The maximum size of out limits the result. Errors: -E2BIG
 * (the result is larger), MU_E_INVALID (data is damaged, truncated, or followed by
 * something else). */
MU_NODISCARD int http_gzip_inflate(const void *data, size_t len, struct mu_buf *out);

#endif
