/* An API plugin for tests. On an agent, it gives all tasks a name server, except those
 * whose id begins with "plain". On a master, GET /routing answers with one letter for
 * each agent: "y" if it routes traffic, and "n" if not. */
#include <muster/kind/api.h>
#include <muster/plugin.h>
#include <muster/traffic.h>

#include "kit/alloc.h"

struct api {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    bool has_right_results;
};

static void on_launch(void *arg,
                      const struct mu_task_info *task,
                      struct mu_buf *out_server,
                      struct mu_buf *out_search)
{
    (void)arg;
    if (strncmp(task->id.s, "plain", strlen("plain")) != 0) {
        (void)mu_buf_puts(out_server, "198.18.0.1");
        (void)mu_buf_puts(out_search, "shop.muster muster");
    }
}

static const struct mu_traffic_host traffic = {.struct_size = sizeof(traffic),
                                               .resolver = on_launch};

static void on_agent(void *arg, const void *row)
{
    const struct mu_agent_row *agent = row;
    (void)mu_buf_putc(arg, agent->routes_traffic ? 'y' : 'n');
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct api *a = arg;
    struct mu_buf letters;
    (void)req;
    mu_buf_init(&letters, 64);
    int rc = a->core->query(a->core, MU_Q_AGENTS, NULL, on_agent, &letters);
    a->host->http_reply(x, rc < 0 ? 503 : 200, NULL, 0, mu_buf_str(&letters),
                        letters.len);
    mu_buf_release(&letters);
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
    a->core = core;
    a->roles = roles;
    int first = core->route_traffic(core, &traffic);
    int second = core->route_traffic(core, &traffic);
    a->has_right_results = (roles & MU_ROLE_AGENT) != 0
                               ? first == 0 && second == MU_E_EXISTS
                               : first == MU_E_UNSUPPORTED;
}

static int api_start(void *instance, struct mu_error *err)
{
    struct api *a = instance;
    if (!a->has_right_results) {
        return mu_fail(err, MU_E_INVALID, "route_traffic() has a wrong result");
    }
    return (a->roles & MU_ROLE_MASTER) == 0
               ? 0
               : a->host->http_route(a->host, "master", "GET", "/routing", on_request, a,
                                     err);
}

static void api_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct api *a = instance;
    (void)a->host->timer_start(a->host, 0, stopped_cb, arg);
}

static void api_destroy(void *instance)
{
    free(instance);
}

static const struct mu_api_ops ops = {.struct_size = sizeof(ops), .attach = api_attach};

MU_PLUGIN_DEFINE(api_resolver) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "resolver",
    .version = "0",
    .summary = "gives tasks a name server, for tests",
    .ops = &ops,
    .create = api_create,
    .start = api_start,
    .stop = api_stop,
    .destroy = api_destroy,
};
