/* The extension `forward`. See README.md.
 *
 * A session joins a client's stream to one port of one container. It ends with the
 * stream, with the plugin, or a while after the task. */
#include <errno.h>
#include <string.h>
#include <strings.h>

#include <uv.h>

#include <muster/kind/extension.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "kit/route_table.h"
#include "network.h"
#include "peers/tunnel.h"
#include "rights/viewer.h"

enum {
    /* Each takes one of the agent's channels, which output and backups need too. */
    SESSIONS_MAX = 32,
    CONNECTIONS_MAX = 1000,
    LOOK_MS = 5000,
};

struct forward {
    const struct mu_host *host;
    const struct mu_core *core;
    struct plug_routes routes;
    struct plug_jobs jobs; /* one for each session */
    struct session *sessions;
    bool is_stopping;
};

struct target {
    struct mu_task_id task;
    struct mu_container_id container;
    struct fwd_network network;
    uint16_t port;
};

struct session {
    struct session *next;
    struct forward *f;
    struct target target;
    bool task_runs; /* at the last look */
    bool is_draining;
    struct mu_stream *stream; /* NULL: it has ended */
    struct mu_timer *timer;
    struct plug_tunnel tunnel;
    uv_poll_t poll;
};

static bool is_running(const struct mu_local_task_row *t)
{
    return !t->completed && (t->state == MU_TASK_RUNNING || t->state == MU_TASK_KILLING);
}

/* ---- sessions ---- */

static void on_poll_closed(uv_handle_t *handle)
{
    struct session *s = handle->data;
    plug_jobs_end(&s->f->jobs);
    free(s);
}

static void end_session(struct session *s)
{
    const struct mu_host *host = s->f->host;
    PLUG_UNLINK(&s->f->sessions, s);
    host->timer_cancel(host, s->timer);
    if (s->stream != NULL) {
        host->stream_close(s->stream);
    }
    uv_close((uv_handle_t *)&s->poll, on_poll_closed);
    plug_tunnel_close(&s->tunnel);
    fwd_network_close(&s->target.network);
}

static void on_sockets_ready(uv_poll_t *poll, int status, int events);

static void send_frames(void *arg)
{
    struct session *s = arg;
    struct mu_buf *out = &s->tunnel.out;
    if (out->len > 0 && s->f->host->stream_write(s->stream, out->data, out->len) < 0) {
        (void)uv_poll_stop(&s->poll); /* room() or closed() follows */
        return;
    }
    mu_buf_clear(out);
    if (!uv_is_active((uv_handle_t *)&s->poll) &&
        uv_poll_start(&s->poll, UV_READABLE, on_sockets_ready) < 0) {
        end_session(s);
    }
}

static void on_sockets_ready(uv_poll_t *poll, int status, int events)
{
    struct session *s = poll->data;
    (void)status;
    (void)events;
    s->f->host->begin_work(s->f->host, "forwarding a port");
    plug_tunnel_serve(&s->tunnel);
    send_frames(s);
}

static void on_frames(void *arg, const char *data, size_t len)
{
    struct session *s = arg;
    if (plug_tunnel_take(&s->tunnel, data, len) < 0) {
        end_session(s);
    } else {
        send_frames(s);
    }
}

static void on_stream_closed(void *arg, int status, const char *why)
{
    struct session *s = arg;
    (void)status;
    (void)why;
    s->stream = NULL;
    end_session(s);
}

static void on_own_task(void *arg, const void *row)
{
    struct session *s = arg;
    const struct mu_local_task_row *t = row;
    if (is_running(t) && strcmp(t->container->s, s->target.container.s) == 0) {
        s->task_runs = true;
    }
}

static bool look_for_task(struct session *s)
{
    s->task_runs = false;
    (void)s->f->core->query(s->f->core, MU_Q_LOCAL_TASKS, s->target.task.s, on_own_task,
                            s);
    return s->task_runs;
}

/* The last bytes of an ended task get one more period to reach the client. */
static void on_look_due(void *arg)
{
    struct session *s = arg;
    s->timer = NULL;
    if (s->is_draining) {
        end_session(s);
        return;
    }
    s->is_draining = !look_for_task(s);
    s->timer = s->f->host->timer_start(s->f->host, LOOK_MS, on_look_due, s);
}

static int on_dial(void *arg, unsigned attempt)
{
    struct session *s = arg;
    size_t count = 0;
    for (const struct session *other = s->f->sessions; other != NULL;
         other = other->next) {
        count += other->tunnel.lane_count;
    }
    if (count > CONNECTIONS_MAX) {
        return -EMFILE;
    }
    /* In the host's network, another task may have the port by now. */
    return look_for_task(s)
               ? fwd_network_dial(&s->target.network, attempt, s->target.port)
               : -ESRCH;
}

/* Takes over the target's network. */
static void
begin_session(struct forward *f, struct mu_http_exchange *x, const struct target *target)
{
    static const struct mu_stream_events events = {.struct_size = sizeof(events),
                                                   .data = on_frames,
                                                   .room = send_frames,
                                                   .closed = on_stream_closed};
    struct session *s = MU_NEW(struct session);
    s->f = f;
    s->target = *target;
    const struct plug_tunnel_owner owner = {
        .dial = on_dial, .attempts = FWD_ADDRESSES, .arg = s};
    int rc = plug_tunnel_open(&s->tunnel, &owner);
    if (rc == 0) {
        rc = uv_poll_init(f->host->loop(f->host), &s->poll, s->tunnel.fd);
    }
    if (rc < 0) {
        plug_refuse(f->host, x, 503, "The agent cannot forward: %s.", mu_strerror(rc));
        plug_tunnel_close(&s->tunnel);
        fwd_network_close(&s->target.network);
        free(s);
        return;
    }
    s->poll.data = s;
    s->next = f->sessions;
    f->sessions = s;
    plug_jobs_begin(&f->jobs);
    s->timer = f->host->timer_start(f->host, LOOK_MS, on_look_due, s);
    s->stream = f->host->http_take(x, &events, s);
    (void)mu_buf_puts(&s->tunnel.out, "HTTP/1.1 101 Switching Protocols\r\n"
                                      "Connection: Upgrade\r\n"
                                      "Upgrade: " PLUG_TUNNEL_PROTOCOL "\r\n\r\n");
    send_frames(s);
}

/* ---- the request ---- */

struct search {
    struct plug_viewer viewer;
    bool is_found, is_allowed;
    int status; /* of opening the network */
    struct mu_error err;
    struct target target;
};

static void on_wanted_task(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_local_task_row *t = row;
    if (s->is_found || !is_running(t)) {
        return;
    }
    s->is_found = true;
    s->is_allowed = plug_may_with_local_task(&s->viewer, MU_ACTION_RUN_IN_CONTAINERS, t);
    if (s->is_allowed) {
        s->target.task = t->info->id;
        s->target.container = *t->container;
        s->status = fwd_network_open(t, &s->target.network, &s->err);
    }
}

static void forward_to_task(struct forward *f, struct mu_http_exchange *x, uint16_t port)
{
    const struct mu_http_request *req = f->host->http_request_of(x);
    struct search s = {.target.port = port};
    plug_viewer_init(&s.viewer, f->host, f->core, req);
    (void)plug_view(&s.viewer, MU_Q_LOCAL_TASKS, req->params[0], on_wanted_task, &s);
    if (!s.is_found) {
        plug_refuse(f->host, x, 404, "The task '%.256s' does not run.", req->params[0]);
    } else if (!s.is_allowed) {
        plug_refuse(f->host, x, 403,
                    "You may not do this with the task: --acls does not allow it.");
    } else if (s.status < 0) {
        plug_refuse(f->host, x, s.status == MU_E_UNSUPPORTED ? 501 : 500,
                    "The agent cannot enter the task's network: %s.", s.err.text);
    } else {
        begin_session(f, x, &s.target);
    }
}

static void
on_forward(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct forward *f = arg;
    const char *upgrade = mu_http_header_get(req->headers, req->header_count, "Upgrade");
    uint64_t port = 0;
    if (upgrade == NULL || strcasecmp(upgrade, PLUG_TUNNEL_PROTOCOL) != 0) {
        plug_refuse(f->host, x, 426,
                    "This endpoint needs the headers 'Connection: Upgrade' and "
                    "'Upgrade: " PLUG_TUNNEL_PROTOCOL "'.");
    } else if (strlen(req->params[1]) > strlen("65535") ||
               mu_parse_u64(req->params[1], &port, NULL) < 0 || port == 0 ||
               port > UINT16_MAX || req->query[0] != '\0') {
        plug_refuse(
            f->host, x, 400,
            "The path must end with a port from 1 to 65535, and takes no parameters.");
    } else if (f->is_stopping) {
        plug_refuse(f->host, x, 503, "The agent stops.");
    } else if (f->jobs.count >= SESSIONS_MAX) {
        plug_refuse(f->host, x, 503,
                    "The agent forwards %d ports already. Stop one 'muster forward'.",
                    SESSIONS_MAX);
    } else {
        forward_to_task(f, x, (uint16_t)port);
    }
}

/* ---- the plugin ---- */

static int forward_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    struct forward *f = MU_NEW(struct forward);
    (void)values;
    (void)err;
    f->host = host;
    f->jobs.host = host;
    *out_instance = f;
    return 0;
}

static void forward_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct forward *f = instance;
    f->core = core;
    plug_routes_init(&f->routes, f->host, core, roles);
}

static int forward_start(void *instance, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/tasks/{task}/forward/{port}", MU_ACTION_RUN_IN_CONTAINERS,
         PLUG_AT_AGENT, on_forward},
    };
    struct forward *f = instance;
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = f};
    return plug_routes_add(&f->routes, &table, err);
}

static void forward_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct forward *f = instance;
    f->is_stopping = true;
    plug_routes_stop(&f->routes);
    while (f->sessions != NULL) {
        end_session(f->sessions);
    }
    plug_jobs_wait(&f->jobs, stopped_cb, arg);
}

static void forward_destroy(void *instance)
{
    struct forward *f = instance;
    plug_routes_release(&f->routes);
    free(f);
}

static const struct mu_api_ops forward_ops = {sizeof(forward_ops), forward_attach};

MU_PLUGIN_DEFINE(extension_forward) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "forward",
    .version = MU_PLUGIN_VERSION,
    .summary = "connects 'muster forward' to the ports of tasks",
    .ops = &forward_ops,
    .create = forward_create,
    .start = forward_start,
    .stop = forward_stop,
    .destroy = forward_destroy,
    .roles = MU_ROLE_AGENT,
};
