/* An API plugin for tests: GET /echo answers with the address of the master that leads.
 * If the client asks for an upgrade, all that it sends afterwards comes back. Standbys
 * pass both kinds of request on to the leader. */
#include <stdlib.h>
#include <string.h>

#include <muster/plugin.h>

#include "kit/alloc.h"
#include "kit/to_leader.h"

struct api {
    const struct mu_host *host;
    struct plug_to_leader to_leader;
};

struct echo {
    const struct mu_host *host;
    struct mu_stream *stream;
};

static void on_data(void *arg, const char *data, size_t len)
{
    struct echo *e = arg;
    (void)e->host->stream_write(e->stream, data, len);
    if (e->host->stream_unsent(e->stream) > MU_STREAM_LOW_BYTES) {
        e->host->stream_pause(e->stream, true);
    }
}

static void on_room(void *arg)
{
    struct echo *e = arg;
    e->host->stream_pause(e->stream, false);
}

/* The server ends the streams that are left when the process stops. */
static void on_closed(void *arg, int status, const char *why)
{
    (void)status;
    (void)why;
    free(arg);
}

static const struct mu_stream_events events = {
    .struct_size = sizeof(events),
    .data = on_data,
    .room = on_room,
    .closed = on_closed,
};

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const char switching[] = "HTTP/1.1 101 Switching Protocols\r\n"
                                    "Connection: Upgrade\r\nUpgrade: echo\r\n\r\n";
    struct api *a = arg;
    if (!plug_to_leader(&a->to_leader, x, on_request, a)) {
        return;
    }
    if (mu_http_header_get(req->headers, req->header_count, "Upgrade") == NULL) {
        const char *address = a->host->master_address(a->host);
        a->host->http_reply(x, 200, NULL, 0, address, strlen(address));
        return;
    }
    struct echo *e = PLUG_NEW(struct echo);
    e->host = a->host;
    e->stream = a->host->http_take(x, &events, e);
    (void)a->host->stream_write(e->stream, switching, sizeof(switching) - 1);
}

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    const struct api *a = arg;
    a->host->http_reply(x, status, NULL, 0, text, strlen(text));
}

static int api_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out,
                      struct mu_error *err)
{
    (void)values;
    (void)err;
    struct api *a = PLUG_NEW(struct api);
    a->host = host;
    *out = a;
    return 0;
}

static void api_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct api *a = instance;
    (void)roles;
    a->to_leader = (struct plug_to_leader){
        .host = a->host, .core = core, .wait_ms = 20000, .refuse = on_refused, .arg = a};
}

static int api_start(void *instance, struct mu_error *err)
{
    struct api *a = instance;
    return a->host->http_route(a->host, "master", "GET", "/echo", on_request, a, err);
}

static void api_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct api *a = instance;
    plug_to_leader_stop(&a->to_leader);
    (void)a->host->timer_start(a->host, 0, stopped_cb, arg);
}

static void api_destroy(void *instance)
{
    free(instance);
}

static const struct mu_api_ops ops = {.struct_size = sizeof(ops), .attach = api_attach};

MU_PLUGIN_DEFINE(api_echo) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "echo",
    .version = "0",
    .summary = "sends back what it gets, for tests",
    .ops = &ops,
    .create = api_create,
    .start = api_start,
    .stop = api_stop,
    .destroy = api_destroy,
};
