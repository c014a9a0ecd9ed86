#include "server.h"

#include <arpa/inet.h>
#include <unistd.h>

/* The agent sends the table at once if it has one. Later, a query gets SERVFAIL without
 * delay: it may be for "example.org.shop.muster", and the client then goes on to the next
 * name of its search list. */
#define HOLD_MS 2000
#define PREDECESSOR_MS 10000
/* A new task waits this long until it is known. musl asks again after 2.5 seconds. */
#define EARLY_MS 2000
#define EARLY_TICK_MS 100
#define HELD_MAX 4096
#define IDLE_MS 10000
#define DATAGRAMS_AT_ONCE 64

struct client {
    struct mu_list link; /* the one that was answered longest ago comes first */
    struct server *server;
    struct peer *peer;
    struct sockaddr_storage from;
    uint64_t idle_since_ms;
    bool is_waiting; /* a request points to it */
};

struct request {
    struct mu_list link; /* while it is held */
    struct server *server;
    struct client *client; /* NULL: UDP */
    struct sockaddr_storage from;
    socklen_t from_len;
    uint64_t wait_until_ms; /* 0: it has not been early */
    struct query q;
    size_t len;
    uint8_t message[];
};

/* Send the reply of another server, or with NULL our own answer. Frees the request. */
static void respond(struct request *r, const uint8_t *reply, size_t len)
{
    struct server *s = r->server;
    mu_buf_clear(&s->answer);
    if (reply != NULL) {
        answers_relay(&r->q, reply, len, &s->answer);
    } else {
        answers_write(s->zone, &r->q, &s->answer);
    }
    struct client *c = r->client;
    if (c == NULL) {
        /* If the datagram is lost, the client asks again. */
        (void)sendto(s->udp->fd, s->answer.data, s->answer.len, 0,
                     (struct sockaddr *)&r->from, r->from_len);
    } else {
        peer_write_message(c->peer, s->answer.data, s->answer.len);
        c->is_waiting = false;
        c->idle_since_ms = uv_now(s->timer.loop);
        mu_list_remove(&c->link);
        mu_list_append(&s->clients, &c->link);
    }
    free(r);
}

static void serve_client(struct client *c);

static void on_forwarded(void *arg, const uint8_t *reply, size_t len)
{
    struct client *c = ((struct request *)arg)->client;
    respond(arg, reply, len);
    if (c != NULL) {
        serve_client(c);
    }
}

static void on_early_timer(uv_timer_t *timer)
{
    server_release_early(timer->data);
}

static bool defer(struct request *r);

static bool hold_early(struct request *r)
{
    struct server *s = r->server;
    uint64_t now_ms = uv_now(s->timer.loop);
    if (r->wait_until_ms == 0) {
        r->wait_until_ms = now_ms + EARLY_MS;
    }
    if (now_ms >= r->wait_until_ms || s->early_count >= HELD_MAX || s->is_closing) {
        askers_give_up(&s->zone->askers, r->q.from);
        r->q.has_waited = true;
        return defer(r);
    }
    if (s->early_count++ == 0) {
        uv_timer_start(&s->early_timer, on_early_timer, EARLY_TICK_MS, 0);
    }
    mu_list_append(&s->early, &r->link);
    return true;
}

/* Returns false if the request is the caller's to answer. */
static bool defer(struct request *r)
{
    struct server *s = r->server;
    struct upstreams own;
    switch (answers_choose_way(s->zone, &r->q)) {
    case QUERY_OURS:
        break;
    case QUERY_TOO_SOON:
        if (s->hold_until_ms == 0 || s->held_count >= HELD_MAX) {
            break;
        }
        mu_list_append(&s->held, &r->link);
        s->held_count++;
        return true;
    case QUERY_EARLY:
        return hold_early(r);
    case QUERY_FOREIGN:
    case QUERY_SHARED:
        answers_own_servers(s->zone, &r->q, &own);
        return forward_start(
            s->forwarder, &own, &r->q,
            &(struct forward_message){r->message, r->len, r->client != NULL},
            on_forwarded, r);
    }
    return false;
}

/* NULL: the message gets no answer. */
static struct request *read_request(struct server *s,
                                    struct client *c,
                                    const struct sockaddr_storage *from,
                                    const uint8_t *message,
                                    size_t len)
{
    struct query q;
    if (!answers_read_query(message, len, c != NULL, &q)) {
        return NULL;
    }
    const struct in_addr *ip = &((const struct sockaddr_in *)from)->sin_addr;
    if (from->ss_family != AF_INET || ip->s_addr == htonl(INADDR_LOOPBACK) ||
        strcmp(inet_ntop(AF_INET, ip, q.from, sizeof(q.from)), s->address) == 0) {
        q.from[0] = '\0';
    }
    struct request *r = mu_xalloc(sizeof(*r) + len);
    *r = (struct request){.server = s, .client = c, .q = q, .len = len};
    memcpy(r->message, message, len);
    return r;
}

static void on_datagram(void *arg, struct peer *p)
{
    uint8_t message[NAMES_QUERY_MAX + 1];
    for (int k = 0; k < DATAGRAMS_AT_ONCE; k++) {
        struct sockaddr_storage from;
        socklen_t from_len = sizeof(from);
        ssize_t n = recvfrom(p->fd, message, sizeof(message), 0, (struct sockaddr *)&from,
                             &from_len);
        if (n < 0) {
            return;
        }
        struct request *r = read_request(arg, NULL, &from, message, (size_t)n);
        if (r != NULL) {
            r->from = from;
            r->from_len = from_len;
            if (!defer(r)) {
                respond(r, NULL, 0);
            }
        }
    }
}

static void close_client(struct client *c)
{
    c->server->client_count--;
    mu_list_remove(&c->link);
    peer_close(c->peer);
    free(c);
}

static bool is_busy(const struct client *c)
{
    return c->is_waiting || c->peer->out.len > 0;
}

static void serve_client(struct client *c)
{
    const uint8_t *message;
    size_t len = 0;
    while (!is_busy(c) && !c->peer->is_broken &&
           (message = peer_get_message(c->peer, &len)) != NULL) {
        struct request *r = read_request(c->server, c, &c->from, message, len);
        mu_buf_consume(&c->peer->in, len + 2);
        c->is_waiting = r != NULL;
        if (r == NULL) {
            c->peer->is_broken = true;
        } else if (!defer(r)) {
            respond(r, NULL, 0);
        }
    }
    if (c->peer->is_broken && !c->is_waiting) {
        close_client(c);
    } else {
        peer_pause(c->peer, is_busy(c));
    }
}

static void on_client(void *arg, struct peer *p)
{
    /* A paused client has queries left in the buffer, which come before its end. */
    if (!p->is_paused && !peer_read(p)) {
        p->is_broken = true;
    }
    serve_client(arg);
}

static void on_connection(void *arg, struct peer *p)
{
    struct server *s = arg;
    struct sockaddr_storage from = {0};
    socklen_t from_len = sizeof(from);
    int fd =
        accept4(p->fd, (struct sockaddr *)&from, &from_len, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
        return;
    }
    /* Idle connections must not lock other clients out. */
    mu_list_each_safe (struct client, old, &s->clients, link) {
        if (s->client_count < CLIENTS_MAX) {
            break;
        }
        if (!old->is_waiting) {
            close_client(old);
        }
    }
    if (s->client_count >= CLIENTS_MAX) {
        (void)close(fd); /* nothing was written */
        return;
    }
    struct client *c = MU_NEW(struct client);
    c->server = s;
    c->from = from;
    c->peer = peer_open(s->timer.loop, fd, on_client, c);
    c->idle_since_ms = uv_now(s->timer.loop);
    mu_list_append(&s->clients, &c->link);
    s->client_count++;
}

void server_release_held(struct server *s)
{
    if (s->predecessor >= 0) {
        (void)close(s->predecessor); /* this tells it to retire */
        s->predecessor = -1;
        if (s->tcp != NULL) {
            peer_pause(s->udp, false);
            peer_pause(s->tcp, false);
        }
    }
    s->hold_until_ms = 0;
    s->held_count = 0;
    for (struct mu_list *node; (node = mu_list_pop(&s->held)) != NULL;) {
        struct request *r = mu_list_entry(node, struct request, link);
        if (!defer(r)) {
            on_forwarded(r, NULL, 0);
        }
    }
}

void server_release_early(struct server *s)
{
    struct mu_list waiting;
    mu_list_init(&waiting);
    for (struct mu_list *node; (node = mu_list_pop(&s->early)) != NULL;) {
        mu_list_append(&waiting, node);
    }
    s->early_count = 0;
    for (struct mu_list *node; (node = mu_list_pop(&waiting)) != NULL;) {
        struct request *r = mu_list_entry(node, struct request, link);
        if (!defer(r)) {
            on_forwarded(r, NULL, 0);
        }
    }
}

static void on_server_tick(uv_timer_t *timer)
{
    struct server *s = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    if (now_ms >= s->hold_until_ms) {
        server_release_held(s);
    }
    mu_list_each_safe (struct client, c, &s->clients, link) {
        if (!c->is_waiting && now_ms - c->idle_since_ms >= IDLE_MS) {
            close_client(c);
        }
    }
}

void server_open(struct server *s, uv_loop_t *loop, int udp_fd, int tcp_fd)
{
    mu_list_init(&s->held);
    mu_list_init(&s->early);
    mu_list_init(&s->clients);
    mu_buf_init(&s->answer, NAMES_MESSAGE_MAX + 1);
    s->udp = peer_open(loop, udp_fd, on_datagram, s);
    s->tcp = peer_open(loop, tcp_fd, on_connection, s);
    peer_pause(s->udp, s->predecessor >= 0);
    peer_pause(s->tcp, s->predecessor >= 0);
    s->hold_until_ms = uv_now(loop) + (s->predecessor >= 0 ? PREDECESSOR_MS : HOLD_MS);
    uv_timer_init(loop, &s->timer);
    uv_timer_init(loop, &s->early_timer);
    s->timer.data = s->early_timer.data = s;
    uv_timer_start(&s->timer, on_server_tick, HOLD_MS, HOLD_MS);
}

void server_retire(struct server *s)
{
    peer_pause(s->udp, true); /* pending answers still leave through it */
    peer_close(s->tcp);
    s->tcp = NULL;
}

bool server_is_idle(const struct server *s)
{
    return s->held_count + s->early_count + s->client_count + s->forwarder->count == 0;
}

void server_close(struct server *s)
{
    s->is_closing = true;
    server_release_held(s);
    server_release_early(s);
    mu_list_each_safe (struct client, c, &s->clients, link) {
        close_client(c);
    }
    peer_close(s->udp);
    peer_close(s->tcp);
    uv_close((uv_handle_t *)&s->timer, NULL);
    uv_close((uv_handle_t *)&s->early_timer, NULL);
    mu_buf_release(&s->answer);
}
