/* See byte_dial.h.
 *
 * A dial is the process of connecting one stream. The stream waits without a socket
 * meanwhile. When the connection is established, the dial gives the socket to the stream
 * and ends. If the stream ends first, the dial cancels its work. The dial holds a
 * reference to the stream, so that the stream's set (struct byte_streams) is not freed
 * before the dial.
 *
 * If the name has several addresses, one address must not block the others, because it
 * may belong to a dead host or to a network that drops packets. So each address gets only
 * a short time to accept the connection. After all addresses were tried, the next round
 * allows twice the time.
 *
 * With TLS, the dial also performs the handshake, so the stream never gets a connection
 * to a server whose certificate was refused. */
#include "http/byte_dial.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <netdb.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "system/local_user.h"
#include "system/socket_owner.h"
#include "tls/tls_context.h"

enum {
    /* The size of the read buffer, which is enough for the messages of a handshake. */
    READ_MAX = 16 * 1024,
    /* The time for one address in the first round. Each round doubles this time. */
    ATTEMPT_MS = 300,
};

struct dial {
    uv_loop_t *loop;
    struct mu_stream *stream;
    bool is_over; /* the stream has a socket, or has ended */
    uv_getaddrinfo_t request;
    struct addrinfo *found;
    const struct addrinfo *current;
    const struct addrinfo *next; /* the address to try next */
    uv_tcp_t tcp;
    uv_connect_t connect_req;
    uv_timer_t timer; /* limits an attempt if there are several addresses */
    uint64_t attempt_ms;
    bool has_slow; /* an attempt of this round has timed out */
    int status;    /* why the last address has failed */
    char why[200]; /* the error text; if empty, mu_strerror(status) is used */
    char *address, *host;

    const struct tls_context *tls; /* NULL: plain connections */
    bool checks_server;
    struct tls_session *session;
    char *read_buf;
    struct mu_buf early; /* decrypted bytes that came with the handshake */
    bool is_heard;       /* the server has sent something */
    /* The server does not speak TLS, and the TLS settings allow that. repeats_plain means
     * that the next attempt uses the same address without TLS. is_plain is true during
     * that attempt. */
    bool is_plain, repeats_plain;
};

static void on_timer_closed(uv_handle_t *handle)
{
    struct dial *d = handle->data;
    struct mu_stream *stream = d->stream;
    uv_freeaddrinfo(d->found);
    tls_session_destroy(d->session);
    mu_buf_release(&d->early);
    free(d->read_buf);
    free(d->address);
    free(d->host);
    free(d);
    byte_stream_let_go(stream);
}

static void dial_end(struct dial *d)
{
    uv_close((uv_handle_t *)&d->timer, on_timer_closed);
}

static void try_next(struct dial *d);

/* The attempt is over. Go on with the next address, unless the stream has got its socket
 * or has ended. */
static void on_tcp_closed(uv_handle_t *handle)
{
    struct dial *d = handle->data;
    if (d->is_over) {
        dial_end(d);
    } else {
        try_next(d);
    }
}

/* End this attempt, whether it has succeeded or failed. */
static void end_attempt(struct dial *d, int status)
{
    d->status = status;
    (void)uv_timer_stop(&d->timer); /* always 0 */
    uv_close((uv_handle_t *)&d->tcp, on_tcp_closed);
}

/* The connection is ready for the stream. */
static void deliver(struct dial *d)
{
    int fd = -1;
    int status = uv_fileno((uv_handle_t *)&d->tcp, &fd);
    if (status == 0) {
        /* libuv always closes its descriptor, so the stream gets a duplicate. */
        fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
        status = fd < 0 ? -errno : 0;
    }
    if (status == 0) {
        struct byte_socket k;
        byte_socket_init(&k, fd);
        k.tls = mu_steal(&d->session);
        (void)mu_buf_append(&k.early, d->early.data, d->early.len); /* it has no limit */
        d->is_over = true;
        byte_stream_attach(d->stream, &k);
    }
    /* Close the handle in any case. After a success, the stream has a descriptor of its
     * own and does not need the handle. */
    end_attempt(d, status);
}

/* ---- the handshake ---- */

/* Send handshake bytes. The send buffer of a new socket is large enough for a whole
 * handshake, so a partial write is treated as an error. */
static int send_wire(struct dial *d, const struct mu_buf *wire)
{
    uv_buf_t buf = {.base = wire->data, .len = wire->len};
    int n = wire->len > 0 ? uv_try_write((uv_stream_t *)&d->tcp, &buf, 1) : 0;
    return n < 0 ? n : (size_t)n < wire->len ? -ENOBUFS : 0;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct dial *d = handle->data;
    (void)suggested;
    if (d->read_buf == NULL) {
        d->read_buf = mu_xalloc(READ_MAX);
    }
    *out = uv_buf_init(d->read_buf, READ_MAX);
}

static void on_handshake_end(struct dial *d, int status)
{
    (void)snprintf(d->why, sizeof(d->why), "the TLS handshake fails: %s",
                   status == UV_EOF ? "the other side has closed the connection"
                                    : mu_strerror(status));
    end_attempt(d, status == UV_EOF ? -ECONNRESET : status);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct dial *d = stream->data;
    if (n <= 0) {
        if (n < 0) {
            on_handshake_end(d, (int)n);
        }
        return;
    }
    if (!d->is_heard && !tls_is_first_byte(buf->base[0]) &&
        tls_context_allows_plain(d->tls)) {
        d->repeats_plain = true;
        end_attempt(d, MU_E_PROTOCOL);
        return;
    }
    d->is_heard = true;
    MU_AUTO_BUF(wire, SIZE_MAX / 4);
    int status = tls_session_receive(d->session, buf->base, (size_t)n, &d->early, &wire);
    int sent = send_wire(d, &wire);
    if (status < 0) {
        (void)snprintf(d->why, sizeof(d->why), "%s", tls_session_error(d->session));
        end_attempt(d, status);
    } else if (sent < 0) {
        on_handshake_end(d, sent);
    } else if (tls_session_state(d->session) != TLS_SHAKING) {
        (void)uv_read_stop(stream); /* always 0 */
        deliver(d);
    }
}

static void shake_hands(struct dial *d)
{
    /* The server has accepted the connection, so stop the timer of the attempt. A busy
     * server may need a long time for the handshake, and new attempts would make it
     * busier. */
    (void)uv_timer_stop(&d->timer); /* always 0 */
    MU_AUTO_BUF(wire, SIZE_MAX / 4);
    mu_buf_release(&d->early);
    mu_buf_init(&d->early, SIZE_MAX / 4); /* reading stops after the handshake */
    d->is_heard = false;
    d->session = tls_context_connect(d->tls, d->host, &wire);
    int status = send_wire(d, &wire);
    if (status == 0) {
        status = uv_read_start((uv_stream_t *)&d->tcp, on_alloc, on_read);
    }
    if (status < 0) {
        on_handshake_end(d, status);
    }
}

/* While a master is down, any user can listen at its port, and would then command the
 * agents. A server on another machine has no owner, and is refused too. */
static int check_server(struct dial *d)
{
    int fd = -1;
    uid_t uid = 0;
    int status = uv_fileno((uv_handle_t *)&d->tcp, &fd);
    if (status == 0) {
        status = socket_owner_of_server(fd, &uid);
    }
    if (status == 0 && local_user_is_trusted(uid)) {
        return 0;
    }
    const struct local_user user = local_user_of(uid);
    (void)snprintf(d->why, sizeof(d->why),
                   "without passwords, the server must run on this machine as root or as "
                   "a member of " LOCAL_USER_GROUPS ", but its user is %.40s",
                   status == 0 ? user.name : "unknown");
    return -EACCES;
}

static void on_connected(uv_connect_t *req, int status)
{
    struct dial *d = req->data;
    if (status == UV_ECANCELED) {
        return; /* end_attempt() has closed the handle */
    }
    if (status == 0 && d->checks_server) {
        status = check_server(d);
    }
    if (status < 0) {
        end_attempt(d, status);
    } else if (d->tls == NULL || d->is_plain) {
        deliver(d);
    } else {
        shake_hands(d);
    }
}

/* ---- the addresses ---- */

static void fail(struct dial *d)
{
    char why[400];
    (void)snprintf(why, sizeof(why), "connect to %.180s: %s", d->address,
                   d->why[0] != '\0' ? d->why : mu_strerror(d->status));
    byte_stream_fail(d->stream, d->status, why);
    dial_end(d);
}

static void on_slow(uv_timer_t *timer)
{
    struct dial *d = timer->data;
    struct sockaddr_storage peer;
    int len = sizeof(peer);
    /* After a slow loop iteration, the socket may be connected although on_connected()
     * has not run yet. So give up only if the socket has no peer. */
    if (uv_tcp_getpeername(&d->tcp, (struct sockaddr *)&peer, &len) < 0) {
        d->has_slow = true;
        end_attempt(d, -ETIMEDOUT);
    }
}

static void try_next(struct dial *d)
{
    tls_session_destroy(mu_steal(&d->session)); /* of the last attempt */
    d->is_plain = d->repeats_plain;
    d->repeats_plain = false;
    if (!d->is_plain) {
        d->current = d->next;
    }
    if (d->current == NULL && d->has_slow) { /* the next round */
        d->has_slow = false;
        d->attempt_ms *= 2;
        d->current = d->found;
    }
    const struct addrinfo *at = d->current;
    if (at == NULL) {
        fail(d);
        return;
    }
    d->next = at->ai_next;
    d->why[0] = '\0';
    (void)uv_tcp_init(d->loop, &d->tcp); /* cannot fail: it creates no socket yet */
    d->tcp.data = d;
    d->connect_req.data = d;
    int status = uv_tcp_connect(&d->connect_req, &d->tcp, at->ai_addr, on_connected);
    if (status < 0) {
        end_attempt(d, status); /* libuv does not call on_connected() for this error */
    } else if (d->found->ai_next != NULL) {
        (void)uv_timer_start(&d->timer, on_slow, d->attempt_ms, 0); /* always 0 */
    }
}

static void on_looked_up(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct dial *d = request->data;
    d->found = found;
    d->next = found;
    /* If the list of addresses is empty, try_next() reports this status. */
    d->status = status == 0 ? -EADDRNOTAVAIL : -EHOSTUNREACH;
    if (d->is_over) {
        dial_end(d);
    } else if (status < 0) {
        char why[400];
        (void)snprintf(why, sizeof(why), "the name in %.255s has no address: %s",
                       d->address, uv_strerror(status));
        byte_stream_fail(d->stream, -EHOSTUNREACH, why);
        dial_end(d);
    } else {
        try_next(d);
    }
}

/* The user has closed the stream, or the stream's timeout has expired. */
static void on_stream_gone(void *arg)
{
    struct dial *d = arg;
    d->is_over = true;
    /* If the handle is closing, an attempt has just failed. on_tcp_closed() will run soon
     * and end the dial. */
    if (d->found != NULL && uv_is_closing((uv_handle_t *)&d->tcp) == 0) {
        end_attempt(d, -ECANCELED);
    } else if (d->found == NULL) {
        /* A look-up that is already running cannot be cancelled. It ends later. */
        (void)uv_cancel((uv_req_t *)&d->request);
    }
}

/* Split "host:port" or "[::1]:port". Returns the host, which the caller frees, or NULL.
 * *out_port points into address. */
static char *split(const char *address, const char **out_port)
{
    const char *colon = strrchr(address, ':');
    uint64_t port = 0;
    /* RFC 1035, section 2.3.4: a name has at most 255 bytes. */
    if (colon == NULL || colon == address || colon - address > 255 ||
        mu_parse_u64(colon + 1, &port, NULL) < 0 || port == 0 || port > UINT16_MAX) {
        return NULL;
    }
    *out_port = colon + 1;
    if (address[0] == '[' && colon[-1] == ']') {
        return mu_xstrndup(address + 1, (size_t)(colon - address) - 2);
    }
    return mu_xstrndup(address, (size_t)(colon - address));
}

int byte_dial(struct byte_streams *set,
              const struct byte_dial_target *target,
              const struct mu_stream_events *events,
              void *arg,
              struct mu_stream **out,
              struct mu_error *err)
{
    const char *address = target->address, *port = NULL;
    mu_auto_free char *host = split(address, &port);
    if (host == NULL || host[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "'%.255s' is not an address such as host:5050",
                       address);
    }
    if (set->is_stopping) {
        return mu_fail(err, -ECANCELED, "connect to %s: this process is stopping",
                       address);
    }
    struct dial *d = MU_NEW(struct dial);
    d->loop = set->loop;
    d->request.data = d;
    struct addrinfo hints = {
        .ai_family = AF_UNSPEC,
        .ai_socktype = SOCK_STREAM,
        .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
    };
    /* Most addresses are numbers. They need no look-up, and so no worker thread. */
    if (getaddrinfo(host, port, &hints, &d->found) != 0) {
        d->found = NULL;
        hints.ai_flags = AI_NUMERICSERV;
        int status =
            uv_getaddrinfo(set->loop, &d->request, on_looked_up, host, port, &hints);
        if (status < 0) {
            free(d);
            return mu_fail(err, status, "connect to %s: %s", address,
                           uv_strerror(status));
        }
    }
    (void)uv_timer_init(set->loop, &d->timer); /* always 0 */
    d->timer.data = d;
    d->attempt_ms = ATTEMPT_MS;
    d->address = mu_xstrdup(address);
    d->host = mu_steal(&host);
    d->tls = set->tls;
    d->checks_server = target->checks_server;
    d->stream = byte_stream_wait(set, target->timeout_ms, events, arg, on_stream_gone, d);
    /* Hold the stream, because the user may close it during a look-up that cannot be
     * cancelled. */
    byte_stream_hold(d->stream);
    *out = d->stream;
    if (d->found != NULL) {
        d->next = d->found;
        try_next(d);
    }
    return 0;
}
