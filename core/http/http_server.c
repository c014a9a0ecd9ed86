/* The server: its settings, its routes, and how it stops.
 *
 * http_server_stop() closes the listening sockets at once. When the last connection is
 * gone, http_stop_check() completes the stop.
 */
#include "http/http_server.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_conn.h"
#include "http/http_exchange.h"
#include "http/http_listener.h"

/* ---- create, destroy ---- */

#define DEFAULT(cfg, member, value)                                                      \
    ((cfg)->member = (cfg)->member != 0 ? (cfg)->member : (value))

static void fill_limits(struct http_server_config *cfg)
{
    DEFAULT(cfg, idle_timeout_ms, 60000);
    DEFAULT(cfg, header_timeout_ms, 10000);
    DEFAULT(cfg, body_timeout_ms, 30000);
    DEFAULT(cfg, send_timeout_ms, 60000);
    DEFAULT(cfg, max_connections, 1024);
    /* This depends on max_connections, which must have its value already. */
    DEFAULT(cfg, max_event_streams, cfg->max_connections / 3 + 1);
    DEFAULT(cfg, max_header_bytes, 64 * 1024);
    DEFAULT(cfg, max_headers, 128);
    DEFAULT(cfg, max_url, 16 * 1024);
    DEFAULT(cfg, max_body, MU_HTTP_BODY_MAX);
    DEFAULT(cfg, max_agent_body, 64 * 1024 * 1024);
    DEFAULT(cfg, max_bodies, 128 * 1024 * 1024);
    DEFAULT(cfg, max_unsent, 256 * 1024 * 1024);
    DEFAULT(cfg, stream_bound_bytes, 4 * 1024 * 1024);
}

static void on_stream_gone(void *arg)
{
    http_stop_check(arg);
}

struct http_server *http_server_create(uv_loop_t *loop,
                                       const struct http_server_config *cfg)
{
    struct http_server *s = MU_NEW(struct http_server);
    s->loop = loop;
    if (cfg != NULL) {
        s->cfg = *cfg;
    }
    fill_limits(&s->cfg);
    mu_list_init(&s->listeners);
    mu_list_init(&s->sockets);
    mu_list_init(&s->conns);
    mu_list_init(&s->orphans);
    mu_list_init(&s->deferred[0]);
    mu_list_init(&s->deferred[1]);
    mu_list_init(&s->handed);
    byte_streams_init(&s->streams, loop, s->cfg.send_timeout_ms, on_stream_gone, s);
    mu_buf_init(&s->scratch, 1024 * 1024);
    mu_buf_init(&s->packed, 256 * 1024 * 1024);
    /* These buffers need no limit, because the sizes of reads and writes are limited
     * elsewhere. */
    mu_buf_init(&s->decrypted, SIZE_MAX / 4);
    mu_buf_init(&s->encrypted, SIZE_MAX / 4);
    mu_buf_init(&s->record, SIZE_MAX / 4);
    s->date_second = -1;
    (void)snprintf(s->body_limit_text, sizeof(s->body_limit_text),
                   "the body is larger than %zu bytes", s->cfg.max_body);
    (void)uv_idle_init(loop, &s->idle); /* these two cannot fail */
    (void)uv_timer_init(loop, &s->stop_timer);
    s->idle.data = s;
    s->stop_timer.data = s;
    s->open_handles = 2;
    return s;
}

void http_server_destroy(struct http_server *s)
{
    if (s == NULL) {
        return;
    }
    MU_PRE(s->stopped);
    struct mu_list *node;
    /* Orphans are closed connections whose handlers never answered. These handlers cannot
     * answer any more. */
    while ((node = mu_list_first(&s->orphans)) != NULL) {
        http_conn_destroy_orphan(mu_list_entry(node, struct http_conn, link));
    }
    while ((node = mu_list_pop(&s->listeners)) != NULL) {
        struct http_listener *l = mu_list_entry(node, struct http_listener, link);
        http_router_destroy(l->router);
        free(l->name);
        free(l);
    }
    byte_streams_release(&s->streams);
    http_deflater_destroy(s->deflater);
    mu_map_release(&s->shares);
    mu_strings_release(&s->origins);
    mu_strings_release(&s->names.added);
    free(s->hostname);
    mu_buf_release(&s->scratch);
    mu_buf_release(&s->packed);
    mu_buf_release(&s->decrypted);
    mu_buf_release(&s->encrypted);
    mu_buf_release(&s->record);
    free(s);
}

void http_server_stats(const struct http_server *s, struct http_server_stats *out)
{
    *out = s->stats;
    out->connections_max = s->cfg.max_connections;
    out->streams_open = s->streams.count;
    /* For an operator, a connection that a handler has taken over is a connection like
     * any other. */
    out->connections_open += s->streams.count;
    out->bytes_in += s->streams.bytes_in;
    out->timeouts += s->streams.stalled;
}

struct byte_streams *http_server_streams(struct http_server *s)
{
    return &s->streams;
}

/* ---- listeners and routes ---- */

int http_server_serve(struct http_server *s,
                      const struct mu_http_route *route,
                      struct mu_error *err)
{
    struct http_listener *l = http_listener_get(s, route->listener);
    int status = http_router_add(l->router, route, err);
    if (status < 0) {
        return mu_wrap(err, status, "listener '%s'", route->listener);
    }
    /* The test of the access rules reads all routes from the log. */
    http_log(s, MU_TRACE, "route", "listener=%s method=%s pattern=%s action=%d",
             route->listener, route->method, route->pattern, (int)route->action);
    return 0;
}

void http_server_share(struct http_server *s, const char *listener, const char *guest)
{
    http_listener_get(s, listener)->guest = http_listener_get(s, guest);
}

void http_server_set_guard(struct http_server *s,
                           const char *listener,
                           mu_cb cb,
                           void *arg)
{
    struct http_listener *l = http_listener_get(s, listener);
    l->guard = cb;
    l->guard_arg = arg;
}

void http_server_allow_origins(struct http_server *s,
                               const char *const *origins,
                               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mu_strings_add(&s->origins, origins[i]);
    }
}

void http_server_set_hostname(struct http_server *s, const char *hostname)
{
    mu_text_set(&s->hostname, hostname);
}

void http_server_allow_embedding(struct http_server *s)
{
    s->allows_embedding = true;
}

void http_server_limit_names(struct http_server *s,
                             enum http_names_scope scope,
                             const char *const *names,
                             size_t count)
{
    s->names.scope = scope;
    for (size_t i = 0; i < count; i++) {
        /* Pages of the added names may send changes, which "*" must not allow. */
        if (strcmp(names[i], "*") == 0) {
            s->names.scope = HTTP_NAMES_NOWHERE;
        } else {
            mu_strings_add(&s->names.added, names[i]);
        }
    }
}

void http_server_end_admitted(struct http_server *s,
                              bool (*must_end)(void *arg, const struct http_admission *a),
                              void *arg)
{
    /* Both ways to end a connection call the handler later, so the lists do not change
     * during the loops. */
    mu_list_each (struct http_conn, c, &s->conns, link) {
        const struct http_admission a = {c->x.request.principal, c->x.action,
                                         c->x.ticket};
        /* A subrequest has no ticket, and is over in a moment. */
        if (c->state == CONN_EXCHANGE && c->x.state != EXCHANGE_NONE &&
            !c->is_subrequest && must_end(arg, &a)) {
            http_conn_close(c);
        }
    }
    mu_list_each (const struct http_handed, h, &s->handed, link) {
        if (must_end(arg, &h->admission)) {
            byte_stream_fail(h->stream, -EACCES,
                             "the user's password or rights have changed");
        }
    }
}

void http_server_subrequest(struct http_server *s,
                            const char *principal,
                            const char *peer,
                            struct mu_slice request,
                            http_sink_cb sink,
                            void *arg)
{
    MU_PRE(!s->stopping);
    struct http_conn *c =
        http_conn_create(s, http_listener_get(s, "master"), &http_exchange_events);
    c->is_subrequest = true;
    c->sink = sink;
    c->sink_arg = arg;
    (void)snprintf(c->peer, sizeof(c->peer), "%s", peer);
    (void)mu_buf_puts(&c->principal, principal != NULL ? principal : "");
    http_conn_feed(c, request.data, request.len);
}

void http_server_set_gate(struct http_server *s, const struct http_gate *gate)
{
    s->gate = gate != NULL ? *gate : (struct http_gate){0};
}

void http_server_set_error_body(struct http_server *s,
                                const char *listener,
                                mu_http_error_body_cb cb)
{
    http_listener_get(s, listener)->error_body = cb;
}

/* ---- stop ---- */

/* Cut off the requests that still run. */
static void on_grace_over(uv_timer_t *t)
{
    struct http_server *s = t->data;
    mu_list_foreach_safe (node, &s->conns) {
        http_conn_close(mu_list_entry(node, struct http_conn, link));
    }
    /* These streams may still be sending their last bytes. */
    byte_streams_cut(&s->streams);
}

/* Close the connection if it is idle, and end an endless stream. */
static void stop_conn(struct http_conn *c)
{
    /* Requests in other states may finish within the grace time. */
    if (c->state == CONN_IDLE && http_conn_unsent(c) == 0) {
        http_conn_close(c);
    } else if (c->state == CONN_IDLE) {
        /* The client has not got its last answer yet. */
        http_conn_finish(c);
    } else if (c->state == CONN_EXCHANGE) {
        http_exchange_terminate(c);
    }
}

void http_server_stop(struct http_server *s, uint64_t grace_ms, mu_cb cb, void *arg)
{
    MU_PRE(!s->stopping && cb != NULL);
    s->stopping = true;
    s->stop_cb = cb;
    s->stop_arg = arg;
    /* First close the listening sockets, so that disconnected clients cannot connect
     * again. */
    http_listener_close_sockets(s);
    mu_list_foreach_safe (conn_node, &s->conns) {
        stop_conn(mu_list_entry(conn_node, struct http_conn, link));
    }
    byte_streams_stop(&s->streams);
    (void)uv_timer_start(&s->stop_timer, on_grace_over, grace_ms, 0);
    /* If no connection is open, no later callback completes the stop. */
    http_stop_check(s);
}
