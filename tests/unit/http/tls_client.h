/* The clients of the fixture speak TLS if test_tls() is not NULL, which is the case with
 * MUSTER_TEST_TLS=1.
 *
 * fx_recv(), fx_send_some() and fx_shut() work like recv(), send() and shutdown() on a
 * socket that does not block. */
#ifndef TESTS_HTTP_TLS_CLIENT_H
#define TESTS_HTTP_TLS_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Begin TLS on a socket. */
void fx_tls_begin(int fd);
/* Returns whether the handshake is complete. */
bool fx_tls_is_ready(int fd);
void fx_tls_end(int fd);

ssize_t fx_recv(int fd, void *data, size_t max, int flags);
ssize_t fx_send_some(int fd, const void *data, size_t len);
void fx_shut(int fd);

#endif
