/* Bytes that the socket of a connection could not take at once. libuv sends them when the
 * socket is writable. http_conn.c decides what happens after a write. */
#ifndef MU_HTTP_HTTP_WRITES_H
#define MU_HTTP_HTTP_WRITES_H

#include "http/http_conn.h"

typedef void (*http_written_cb)(struct http_conn *c, int status);

/* Skip the first `skip` bytes of bufs, copy the next `rest` bytes, and let libuv send the
 * copy. cb runs later, even after http_conn_close(). If this function returns an error,
 * cb never runs. */
int http_writes_add(struct http_conn *c,
                    const uv_buf_t *bufs,
                    size_t count,
                    size_t skip,
                    size_t rest,
                    http_written_cb cb);
/* Append all bytes that the socket has not taken. */
void http_writes_copy(const struct http_conn *c, struct mu_buf *to);

#endif
