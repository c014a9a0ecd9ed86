/* Listening sockets, and the connections that they accept. */
#include "http/http_listener.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_conn.h"
#include "http/http_crowd.h"
#include "http/http_exchange.h"
#include "http/http_share.h"
#include "system/socket_owner.h"

/* After a failover, all agents connect at the same time. */
enum { BACKLOG = 1024 };

/* How many connections beyond the limit can get a 503 at the same time. Further
 * connections are closed without an answer. */
enum { REFUSED_LINGER_MAX = 64 };

/* A listening socket. */
struct http_socket {
    struct mu_list link;
    struct http_server *server;
    struct http_listener *listener;
    const struct tls_context *tls; /* NULL: plain HTTP */
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
    } io;
};

struct http_listener *http_listener_get(struct http_server *s, const char *name)
{
    mu_list_each (struct http_listener, l, &s->listeners, link) {
        if (strcmp(l->name, name) == 0) {
            return l;
        }
    }
    /* The first route or socket that names a listener creates it. */
    struct http_listener *l = MU_NEW(struct http_listener);
    l->name = mu_xstrdup(name);
    l->router = http_router_create();
    mu_list_append(&s->listeners, &l->link);
    return l;
}

/* ---- accept ---- */

/* Store the client's address as a string, for handlers and log lines. */
static void find_peer(struct http_conn *c)
{
    struct sockaddr_storage addr;
    int len = sizeof(addr);
    char ip[INET6_ADDRSTRLEN];
    /* A client that has disconnected at once has no address. */
    (void)snprintf(c->peer, sizeof(c->peer), "%s", "disconnected");
    if (uv_tcp_getpeername(&c->io.tcp, (struct sockaddr *)&addr, &len) < 0) {
        return;
    }
    if (addr.ss_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)&addr;
        if (uv_ip4_name(in, ip, sizeof(ip)) == 0) {
            (void)snprintf(c->peer, sizeof(c->peer), "%s:%u", ip, ntohs(in->sin_port));
        }
    } else {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&addr;
        if (uv_ip6_name(in6, ip, sizeof(ip)) == 0) {
            (void)snprintf(c->peer, sizeof(c->peer), "[%s]:%u", ip,
                           ntohs(in6->sin6_port));
        }
    }
}

static void find_owner(struct http_conn *c)
{
    int fd = -1;
    if (uv_fileno(&c->io.handle, &fd) == 0) {
        c->owner.status = socket_owner_of_client(fd, &c->owner.uid);
    }
}

void http_listener_welcome(struct http_conn *c)
{
    struct http_server *s = c->server;
    http_conn_update_reading(c);
    if (c->counted) {
        http_crowd_on_accept(c);
    } else if (c->state != CONN_CLOSED) {
        http_crowd_warn(s);
        /* Each 503 answer keeps a connection open for a while, so even the number of
         * these answers needs a limit. */
        if (s->refused_open > REFUSED_LINGER_MAX) {
            http_conn_close(c);
        } else {
            http_exchange_reject(c, 503, "too many connections");
        }
    }
}

static void accept_one(const struct http_socket *sock, uv_stream_t *listening)
{
    struct http_server *s = sock->server;
    struct http_conn *c = http_conn_create(s, sock->listener, &http_exchange_events);
    /* libuv needs an initialized handle before it can accept a connection. */
    int status = uv_tcp_init(s->loop, &c->io.tcp);
    if (status == 0) {
        c->has_io = true;
        c->open_handles++;
        c->io.handle.data = c;
        status = uv_accept(listening, &c->io.stream);
    }
    if (status < 0) {
        http_conn_close(c);
        return;
    }
    /* Otherwise TCP holds a small packet back until the client has acknowledged the
     * previous packet. */
    (void)uv_tcp_nodelay(&c->io.tcp, 1); /* a failure only adds latency */
    /* Find out if the client's host has vanished, even if nothing is sent. */
    (void)uv_tcp_keepalive(&c->io.tcp, 1, 60);
    find_peer(c);
    if (s->gate.needs_owner) {
        find_owner(c);
    }
    char address[sizeof(c->peer)];
    http_share_address(c->peer, address);
    c->address = http_share_get(s, address);
    http_share_add(c->address, HTTP_RESOURCE_CONNECTIONS, 1);
    http_tls_begin(c, sock->tls);
    http_listener_welcome(c);
}

/* ---- listen ---- */

static void on_connection(uv_stream_t *listening, int status)
{
    struct http_socket *sock = listening->data;
    /* The error affects only one connection. libuv goes on listening. */
    if (status < 0) {
        http_log(sock->server, MU_WARN, "http accept failed, continuing",
                 "listener=%s error=%s", sock->listener->name, uv_strerror(status));
        return;
    }
    accept_one(sock, listening);
}

static void on_socket_closed(uv_handle_t *h)
{
    struct http_socket *sock = h->data;
    struct http_server *s = sock->server;
    free(sock);
    s->open_handles--;
    /* The stop of the server also waits for this handle. */
    http_stop_check(s);
}

static void close_socket(struct http_socket *sock)
{
    mu_list_remove(&sock->link);
    uv_close(&sock->io.handle, on_socket_closed);
}

static struct http_socket *socket_create(struct http_server *s, const char *listener)
{
    MU_PRE(!s->stopping);
    struct http_socket *sock = MU_NEW(struct http_socket);
    sock->server = s;
    sock->listener = http_listener_get(s, listener);
    mu_list_append(&s->sockets, &sock->link);
    /* The server cannot stop before libuv has closed the socket. */
    s->open_handles++;
    return sock;
}

static int fail_listen(struct mu_error *err, int status, const char *where)
{
    /* Name the solution for the errors that users can solve. */
    switch (status) {
    case UV_EADDRINUSE:
        return mu_fail(err, status,
                       "listen on %s: address already in use (another muster? choose "
                       "another port)",
                       where);
    case UV_EACCES:
        return mu_fail(err, status,
                       "listen on %s: permission denied (ports below 1024 need root or "
                       "CAP_NET_BIND_SERVICE)",
                       where);
    case UV_EADDRNOTAVAIL:
        return mu_fail(err, status, "listen on %s: no interface has this address", where);
    default:
        return mu_fail(err, status, "listen on %s: %s", where, uv_strerror(status));
    }
}

static int bind_tcp(struct http_socket *sock, const char *ip, uint16_t port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } addr;
    if (uv_ip4_addr(ip, port, &addr.v4) < 0) {
        int status = uv_ip6_addr(ip, port, &addr.v6);
        if (status < 0) {
            return status;
        }
    }
    /* libuv reports a port that is in use only in uv_listen(). */
    int status = uv_tcp_bind(&sock->io.tcp, &addr.any, 0);
    return status < 0 ? status : uv_listen(&sock->io.stream, BACKLOG, on_connection);
}

static uint16_t port_of(const struct http_socket *sock)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } addr;
    int len = sizeof(addr);
    if (uv_tcp_getsockname(&sock->io.tcp, &addr.any, &len) < 0) {
        return 0;
    }
    return ntohs(addr.any.sa_family == AF_INET ? addr.v4.sin_port : addr.v6.sin6_port);
}

int http_server_listen(struct http_server *s,
                       const char *listener,
                       const char *ip,
                       uint16_t port,
                       const struct tls_context *tls,
                       uint16_t *out_port,
                       struct mu_error *err)
{
    char where[80];
    (void)snprintf(where, sizeof(where), strchr(ip, ':') != NULL ? "[%s]:%u" : "%s:%u",
                   ip, (unsigned)port);
    struct http_socket *sock = socket_create(s, listener);
    sock->tls = tls;
    int status = uv_tcp_init(s->loop, &sock->io.tcp);
    MU_ASSERT(status == 0); /* cannot fail: it creates no socket yet */
    sock->io.handle.data = sock;
    status = bind_tcp(sock, ip, port);
    if (status < 0) {
        /* The handle is already registered with the loop, so it must be closed through
         * libuv. */
        close_socket(sock);
        return fail_listen(err, status, where);
    }
    /* For port 0, the system has chosen the port. */
    if (out_port != NULL) {
        *out_port = port_of(sock);
    }
    return 0;
}

void http_listener_close_sockets(struct http_server *s)
{
    struct mu_list *node;
    while ((node = mu_list_first(&s->sockets)) != NULL) {
        close_socket(mu_list_entry(node, struct http_socket, link));
    }
}
