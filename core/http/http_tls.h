/* The TLS side of one connection of the HTTP server. http_conn.c moves the bytes.
 *
 * The connection gets a TLS session as soon as it is accepted. The first byte from the
 * client shows whether the client speaks TLS at all. If the server answers before this
 * byte arrives (a 503, for example), the answer waits in the session. */
#ifndef MU_HTTP_HTTP_TLS_H
#define MU_HTTP_HTTP_TLS_H

#include "http/http_conn.h"

struct tls_context;

/* tls is NULL for a plain port. It must stay valid until the first byte has arrived. */
void http_tls_begin(struct http_conn *c, const struct tls_context *tls);

enum http_tls_news {
    HTTP_TLS_DATA,   /* server->decrypted has bytes for the parser, perhaps none */
    HTTP_TLS_PLAIN,  /* plain HTTP: the port allows it, or an early answer is waiting */
    HTTP_TLS_WRONG,  /* plain HTTP, which this port refuses */
    HTTP_TLS_FAILED, /* TLS has failed; the reason is logged */
};
/* Pass received bytes to c->tls. Afterwards, server->decrypted holds the decrypted input,
 * and server->encrypted holds the bytes that the caller must send. */
enum http_tls_news http_tls_receive(struct http_conn *c, const char *data, size_t len);
/* Encrypt the parts. The result is server->encrypted. Returns 0 or a negative code. */
int http_tls_encrypt(struct http_conn *c, const uv_buf_t *parts, size_t count);
/* End the TLS session. Returns server->encrypted, with the last bytes to send. */
const struct mu_buf *http_tls_finish(struct http_conn *c);

#endif
