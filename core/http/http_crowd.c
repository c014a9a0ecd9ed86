/* See http_crowd.h. */
#include "http/http_crowd.h"

#include <stdio.h>

#include "base/alloc.h"
#include "http/http_share.h"

#define RESERVE 8u /* an eighth of all connections is reserved */
/* At most this many descriptors are kept free, because journals and child processes need
 * descriptors too. */
#define FILES_RESERVE 64u
#define LOOKED_AT_MAX 64u
#define TOLD_MS 60000u

static size_t files_for_clients(const struct http_server *s)
{
    size_t all = s->cfg.max_files;
    return all - (all / RESERVE < FILES_RESERVE ? all / RESERVE : FILES_RESERVE);
}

/* The system assigns the lowest free descriptor. So a high number means that many files
 * are open. */
static bool is_short_of_files(const struct http_conn *c)
{
    int fd = -1;
    return c->server->cfg.max_files != 0 && uv_fileno(&c->io.handle, &fd) == 0 &&
           (size_t)fd >= files_for_clients(c->server);
}

static size_t count_connections(const struct http_server *s)
{
    return s->stats.connections_open + s->streams.count;
}

static bool is_short_of_connections(const struct http_server *s)
{
    size_t max = s->cfg.max_connections;
    return count_connections(s) > max - max / RESERVE;
}

void http_crowd_warn(struct http_server *s)
{
    uint64_t now = uv_now(s->loop);
    if (now < s->crowd_told_until) {
        return;
    }
    s->crowd_told_until = now + TOLD_MS;
    http_log(s, MU_WARN,
             "running out of connections: idle ones are closed, and then new clients get "
             "503. Raise the limit of open files (LimitNOFILE= of the unit, ulimit -n)",
             "connections=%zu max=%zu open_files_limit=%zu", count_connections(s),
             s->cfg.max_connections, s->cfg.max_files);
}

/* Close a connection that waits for a request. A connection with an incomplete request
 * head is also treated as waiting, because slow clients could otherwise use up the
 * reserve. Prefer a client that has at least as many connections as the client of
 * `newest`. Each examined connection moves to the end of the list, so that the next call
 * examines other connections. */
static bool close_an_idle_one(struct http_conn *newest)
{
    struct http_server *s = newest->server;
    struct http_conn *spare = NULL;
    for (unsigned i = 0; i < LOOKED_AT_MAX; i++) {
        struct mu_list *node = mu_list_first(&s->conns);
        if (node == NULL) {
            break;
        }
        mu_list_remove(node);
        struct http_conn *c = mu_list_entry(node, struct http_conn, link);
        mu_list_append(&s->conns, node);
        bool is_waiting = c->state == CONN_IDLE || c->state == CONN_HEAD;
        if (!is_waiting || c == newest || c->keeper != 0 || http_conn_unsent(c) > 0) {
            continue;
        }
        spare = spare != NULL ? spare : c;
        if (http_share_held(c->address, HTTP_RESOURCE_CONNECTIONS) >=
            http_share_held(newest->address, HTTP_RESOURCE_CONNECTIONS)) {
            spare = c;
            break;
        }
    }
    if (spare != NULL) {
        http_conn_close(spare);
    }
    return spare != NULL;
}

/* Return the kept connection of this keeper, or NULL if there is none or if it is c. */
static struct http_conn *find_kept(const struct http_conn *c, uint64_t keeper)
{
    /* Most requests use the same connection as the keeper's previous request, and need no
     * search. */
    if (c->keeper == keeper) {
        return NULL;
    }
    mu_list_each (struct http_conn, other, &c->server->conns, link) {
        if (other->keeper == keeper) {
            return other;
        }
    }
    return NULL;
}

void http_crowd_keep(struct mu_http_exchange *x, uint64_t keeper)
{
    struct http_conn *c = mu_container_of(x, struct http_conn, x);
    struct http_conn *other = find_kept(c, keeper);
    if (other != NULL) {
        http_conn_set_keeper(other, 0);
    }
    http_conn_set_keeper(c, keeper);
}

void http_crowd_watch(struct mu_http_exchange *x,
                      void (*lost)(void *arg, uint64_t keeper),
                      void *arg)
{
    struct http_conn *c = mu_container_of(x, struct http_conn, x);
    c->keeper_lost = lost;
    c->keeper_arg = arg;
}

bool http_crowd_keeps_another(struct mu_http_exchange *x, uint64_t keeper)
{
    const struct http_conn *other =
        find_kept(mu_container_of(x, struct http_conn, x), keeper);
    return other != NULL && !other->eof && other->state != CONN_FLUSH &&
           other->state != CONN_LINGER && other->state != CONN_CLOSED;
}

void http_crowd_on_accept(struct http_conn *c)
{
    bool is_short = is_short_of_files(c) || is_short_of_connections(c->server);
    if (is_short) {
        http_crowd_warn(c->server);
        /* If an idle connection was closed, c takes its place and does not use the
         * reserve. */
        c->in_reserve = !close_an_idle_one(c);
    }
}

const char *http_crowd_refuse(struct http_conn *c)
{
    struct http_server *s = c->server;
    size_t max = s->cfg.max_connections;
    bool is_short = is_short_of_files(c);
    /* Other connections may have ended since this one was accepted. */
    if (c->in_reserve && !is_short && !is_short_of_connections(s)) {
        c->in_reserve = false;
    }
    if (!c->in_reserve || c->is_vital) {
        return NULL;
    }
    /* A shortage of files is not charged to any client. While files run short, only the
     * vital requests above are served. */
    return http_share_refuse(c, is_short ? NULL : c->address, HTTP_RESOURCE_CONNECTIONS,
                             count_connections(s), 0,
                             is_short ? 0 : max - max / RESERVE / 2);
}

void http_crowd_attribute(struct http_conn *c, const char *principal)
{
    struct http_share *old = c->client;
    char name[1100];
    if (principal == NULL) {
        c->client = c->is_vital ? NULL : http_share_hold(c->address);
    } else if (old != NULL) {
        /* The prefix keeps the name distinct from all addresses. */
        (void)snprintf(name, sizeof(name), "principal:%s", principal);
        c->client = http_share_get(c->server, name);
    }
    http_share_drop(old);
}

/* ---- streams ---- */

/* Count one more connection that may stay open for days. Returns NULL, or the error
 * message if there are too many such connections. */
static const char *enter(struct http_conn *c)
{
    struct http_listener *l = c->listener;
    size_t max = c->server->cfg.max_event_streams;
    const char *why =
        http_share_refuse(c, c->client, HTTP_RESOURCE_STREAMS, l->event_streams, 1, max);
    if (why == NULL) {
        l->event_streams++;
        http_share_add(c->client, HTTP_RESOURCE_STREAMS, 1);
    } else if (l->event_streams >= max &&
               uv_now(c->server->loop) >= l->events_told_until) {
        l->events_told_until = uv_now(c->server->loop) + TOLD_MS;
        http_log(c->server, MU_WARN,
                 "too many open streams on one port: new ones get 503",
                 "listener=%s max=%zu peer=%s", l->name, max, c->peer);
    }
    return why;
}

const char *http_crowd_enter(struct http_conn *c)
{
    /* The links of agents and of other masters are endless, too. The cluster needs these
     * links, so they are exempt from this limit. */
    if (c->is_vital) {
        return NULL;
    }
    const char *why = enter(c);
    c->is_event_stream = why == NULL;
    return why;
}

void http_crowd_leave(struct http_conn *c)
{
    if (c->is_event_stream) {
        c->listener->event_streams--;
        http_share_sub(c->client, HTTP_RESOURCE_STREAMS, 1);
        c->is_event_stream = false;
    }
}

/* ---- connections that a handler has taken over ---- */

struct http_taken {
    struct http_listener *listener;
    struct http_share *address, *client;
};

const char *http_crowd_take(struct http_conn *c, struct http_taken **out_taken)
{
    *out_taken = NULL;
    /* Channels of agents have a limit of their own (core/master/driver/channels.h).
     */
    if (c->is_vital) {
        return NULL;
    }
    const char *why = enter(c);
    if (why != NULL) {
        return why;
    }
    struct http_taken *t = MU_NEW(struct http_taken);
    *t = (struct http_taken){.listener = c->listener,
                             .address = http_share_hold(c->address),
                             .client = http_share_hold(c->client)};
    /* After the takeover, the stream still counts as a connection of the client's
     * address. */
    http_share_add(t->address, HTTP_RESOURCE_CONNECTIONS, 1);
    *out_taken = t;
    return NULL;
}

void http_crowd_give_back(struct http_taken *t)
{
    t->listener->event_streams--;
    http_share_sub(t->address, HTTP_RESOURCE_CONNECTIONS, 1);
    http_share_sub(t->client, HTTP_RESOURCE_STREAMS, 1);
    http_share_drop(t->address);
    http_share_drop(t->client);
    free(t);
}
