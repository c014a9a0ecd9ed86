/* The extension `store`: the interface of <muster/store.h> (parts.h), and the route that
 * wipes the entries of one plugin. */
#include <muster/kind/extension.h>
#include <muster/locked/api.h>
#include <muster/locked/plugin.h>

#include <string.h>

#include <muster/json_writer.h>

#include "kit/alloc.h"
#include "kit/to_leader.h"
#include "parts.h"
#include "rights/viewer.h"

struct store {
    struct sto_parts parts; /* first, because it is the instance of the interfaces */
    struct plug_to_leader to_leader;
    uint32_t roles;
};

struct wipe {
    struct store *store;
    struct mu_http_exchange *x;
};

static void reply(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    static const struct mu_http_header type = {"Content-Type", "application/json"};
    const struct store *s = arg;
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, 65536);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", text);
    mu_jw_object_end(&w);
    s->parts.host->http_reply(x, status, &type, 1, body.data, body.len);
    mu_buf_release(&body);
}

static void on_wiped(void *arg, int status, const char *text)
{
    mu_auto_free struct wipe *w = arg;
    reply(w->store, w->x,
          status == 0                      ? 200
          : status == MU_E_NOT_FOUND       ? 404
          : status == MU_E_CONFLICT        ? 409
          : status == MU_E_UNKNOWN_OUTCOME ? 504
                                           : 503,
          status == 0 ? "the entries are wiped" : text);
}

static void
on_wipe(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct store *s = arg;
    struct plug_viewer viewer;
    struct mu_error err;
    if (!plug_to_leader(&s->to_leader, x, on_wipe, s)) {
        return;
    }
    plug_viewer_init(&viewer, s->parts.host, s->to_leader.core, req);
    if (!plug_is_administrator(&viewer)) {
        reply(s, x, 403, "only administrators may wipe the entries of a plugin");
        return;
    }
    struct wipe *w = plug_copy(&(struct wipe){s, x}, sizeof(*w));
    int rc = sto_wipe(&s->parts, req->params[0], on_wiped, w, &err);
    if (rc < 0) {
        on_wiped(w, rc, err.text);
    }
}

static int store_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    struct store *s = PLUG_NEW(struct store);
    (void)values;
    (void)err;
    s->parts.host = host;
    mu_list_init(&s->parts.commits);
    s->to_leader =
        (struct plug_to_leader){.host = host, .wait_ms = 5000, .refuse = reply, .arg = s};
    *out_instance = s;
    return 0;
}

static void store_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct store *s = instance;
    s->roles = roles;
    s->parts.plugin_of = mu_locked_core_of(core)->plugin_of;
    s->to_leader.core = core;
}

static int store_start(void *instance, struct mu_error *err)
{
    struct store *s = instance;
    const struct mu_host *host = s->parts.host;
    struct mu_http_route route = {.struct_size = sizeof(route),
                                  .action = MU_ACTION_CHANGE,
                                  .listener = "master",
                                  .method = "POST",
                                  .pattern = "/muster/store/{plugin}/wipe",
                                  .handler = on_wipe,
                                  .arg = s};
    int rc = (s->roles & MU_ROLE_MASTER) != 0 ? host->http_serve(host, &route, err) : 0;
    route.listener = "marathon";
    return rc == 0 && (s->roles & MU_ROLE_SCHEDULER) != 0
               ? host->http_serve(host, &route, err)
               : rc;
}

static void store_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct store *s = instance;
    plug_to_leader_stop(&s->to_leader);
    sto_stop(&s->parts);
    (void)s->parts.host->timer_start(s->parts.host, 0, stopped_cb, arg);
}

static void store_destroy(void *instance)
{
    sto_release(instance);
    free(instance);
}

static const struct mu_api_ops store_ops = {.struct_size = sizeof(store_ops),
                                            .attach = store_attach};

static const struct mu_interface store_interfaces[] = {
    {MU_STORE_INTERFACE, &sto_interface}, {MU_STORE_OWNER, &sto_owner}, {0}};

MU_PLUGIN_DEFINE(extension_store) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "store",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps the keys of other plugins in the registry",
    .ops = &store_ops,
    .create = store_create,
    .start = store_start,
    .stop = store_stop,
    .destroy = store_destroy,
    .interfaces = store_interfaces,
    .roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER,
};
