/* An API plugin for tests: GET /tunnel/{agent} connects its client to the HTTP server of
 * an agent, byte by byte. If there is no connection, the client gets the reason. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/kind/api.h>
#include <muster/plugin.h>

#include "kit/alloc.h"

struct api {
    const struct mu_host *host;
    const struct mu_core *core;
};

struct tunnel;

struct side {
    struct tunnel *tunnel;
    struct mu_stream *stream;
    struct side *other;
};

struct tunnel {
    const struct mu_host *host;
    struct side client, agent;
    bool has_answer; /* the agent has sent something */
};

static void on_data(void *arg, const char *data, size_t len)
{
    struct side *from = arg;
    struct tunnel *t = from->tunnel;
    t->has_answer = t->has_answer || from == &t->agent;
    (void)t->host->stream_write(from->other->stream, data, len);
    if (t->host->stream_unsent(from->other->stream) > MU_STREAM_LOW_BYTES) {
        t->host->stream_pause(from->stream, true);
    }
}

static void on_room(void *arg)
{
    const struct side *to = arg;
    to->tunnel->host->stream_pause(to->other->stream, false);
}

static void on_closed(void *arg, int status, const char *why)
{
    struct side *from = arg;
    struct tunnel *t = from->tunnel;
    if (from == &t->agent && !t->has_answer) {
        struct mu_buf head;
        mu_buf_init(&head, 4096);
        mu_buf_printf(&head, "HTTP/1.1 502 Bad Gateway\r\nContent-Length: %zu\r\n\r\n%s",
                      strlen(why), why);
        (void)t->host->stream_write(t->client.stream, head.data, head.len);
        mu_buf_release(&head);
    }
    t->host->log(t->host, MU_INFO, "tunnel closed", "side=%s status=%d why=%s",
                 from == &t->agent ? "agent" : "client", status, why);
    t->host->stream_close(from->other->stream);
    free(t);
}

static const struct mu_stream_events events = {
    .struct_size = sizeof(events),
    .data = on_data,
    .room = on_room,
    .closed = on_closed,
};

static int status_of(int rc)
{
    switch (rc) {
    case MU_E_NOT_FOUND:
        return 404;
    case MU_E_UNSUPPORTED:
        return 501;
    case MU_E_LIMIT:
        return 429;
    default:
        return 503;
    }
}

static void
on_tunnel(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = arg;
    struct tunnel *t = PLUG_NEW(struct tunnel);
    struct mu_error err;
    t->host = a->host;
    t->client = (struct side){.tunnel = t, .other = &t->agent};
    t->agent = (struct side){.tunnel = t, .other = &t->client};
    int rc = a->core->agent_connect(a->core, req->params[0], &events, &t->agent,
                                    &t->agent.stream, &err);
    if (rc < 0) {
        a->host->http_reply(x, status_of(rc), NULL, 0, err.text, strlen(err.text));
        free(t);
        return;
    }
    t->client.stream = a->host->http_take(x, &events, &t->client);
}

static void api_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct api *a = instance;
    (void)roles;
    a->core = core;
}

static int api_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    struct api *a = PLUG_NEW(struct api);
    (void)values;
    (void)err;
    a->host = host;
    *out_instance = a;
    return 0;
}

static int api_start(void *instance, struct mu_error *err)
{
    struct api *a = instance;
    return a->host->http_route(a->host, "master", "GET", "/tunnel/{agent}", on_tunnel, a,
                               err);
}

static void api_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct api *a = instance;
    (void)a->host->timer_start(a->host, 0, stopped_cb, arg);
}

static const struct mu_api_ops ops = {
    .struct_size = sizeof(struct mu_api_ops),
    .attach = api_attach,
};

MU_PLUGIN_DEFINE(api_tunnel) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "tunnel",
    .version = "1",
    .summary = "connects test clients to agents",
    .ops = &ops,
    .create = api_create,
    .start = api_start,
    .stop = api_stop,
    .destroy = free,
};
