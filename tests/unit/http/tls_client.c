/* See tls_client.h. */
#include "tls_client.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "lib/test_tls.h"
#include "tls/tls_context.h"

enum { FD_MAX = 4096 };

struct client {
    struct tls_session *session; /* NULL: a plain socket */
    struct mu_buf plain, wire;
    bool is_over;
};

static struct client clients[FD_MAX];

/* Send as much as the socket accepts. Returns true if everything is sent. */
static bool flush(int fd, struct client *c)
{
    ssize_t n = 0;
    while (c->wire.len > 0 && n >= 0) {
        n = send(fd, c->wire.data, c->wire.len, MSG_DONTWAIT | MSG_NOSIGNAL);
        mu_buf_consume(&c->wire, n > 0 ? (size_t)n : 0);
    }
    return c->wire.len == 0;
}

void fx_tls_begin(int fd)
{
    assert_in_range(fd, 0, FD_MAX - 1);
    struct client *c = &clients[fd];
    *c = (struct client){0};
    mu_buf_init(&c->plain, 1 << 30);
    mu_buf_init(&c->wire, 1 << 30);
    c->session = tls_context_connect(test_tls(), "127.0.0.1", &c->wire);
    flush(fd, c);
}

void fx_tls_end(int fd)
{
    struct client *c = &clients[fd];
    struct linger linger = {0};
    socklen_t len = sizeof(linger);
    /* If the test has set SO_LINGER to cause a reset, do not send TLS's close_notify. */
    (void)getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, &len);
    if (c->session != NULL && linger.l_onoff == 0) {
        tls_session_finish(c->session, &c->wire);
        flush(fd, c);
    }
    tls_session_destroy(c->session);
    mu_buf_release(&c->plain);
    mu_buf_release(&c->wire);
    *c = (struct client){0};
}

/* Receive bytes and decrypt them into c->plain. Returns the result of recv(). */
static ssize_t pull(int fd, struct client *c)
{
    static char data[256 * 1024];
    ssize_t n = recv(fd, data, sizeof(data), MSG_DONTWAIT);
    if (n > 0) {
        if (tls_session_receive(c->session, data, (size_t)n, &c->plain, &c->wire) < 0) {
            fail_msg("%s", tls_session_error(c->session));
        }
        c->is_over = tls_session_state(c->session) == TLS_ENDED;
    }
    flush(fd, c);
    return n;
}

bool fx_tls_is_ready(int fd)
{
    struct client *c = &clients[fd];
    /* After the handshake, the server sends a session ticket. Wait for that ticket too,
     * because closing a socket with unread input would make the kernel send a reset, and
     * the server could lose the last bytes. */
    bool was_open = tls_session_state(c->session) == TLS_OPEN;
    return pull(fd, c) >= 0 && was_open;
}

ssize_t fx_recv(int fd, void *data, size_t max, int flags)
{
    struct client *c = &clients[fd];
    if (c->session == NULL) {
        return recv(fd, data, max, flags | MSG_DONTWAIT);
    }
    while (c->plain.len == 0 && !c->is_over) {
        ssize_t n = pull(fd, c);
        if (n <= 0) {
            return n;
        }
    }
    size_t n = c->plain.len < max ? c->plain.len : max;
    memcpy(data, mu_buf_str(&c->plain), n);
    if ((flags & MSG_PEEK) == 0) {
        mu_buf_consume(&c->plain, n);
    }
    return (ssize_t)n;
}

ssize_t fx_send_some(int fd, const void *data, size_t len)
{
    struct client *c = &clients[fd];
    if (c->session == NULL) {
        return send(fd, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    if (!flush(fd, c)) {
        errno = EAGAIN;
        return -1;
    }
    assert_int_equal(tls_session_send(c->session, data, len, &c->wire), 0);
    flush(fd, c);
    return (ssize_t)len;
}

void fx_shut(int fd)
{
    struct client *c = &clients[fd];
    if (c->session != NULL) {
        tls_session_finish(c->session, &c->wire);
        flush(fd, c);
    }
    shutdown(fd, SHUT_WR);
}
