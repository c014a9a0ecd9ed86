/* The extension `store`: the interface of <muster/store.h> (parts.h), and the route that
 * wipes the entries of one plugin. */
#include <muster/kind/extension.h>
#include <muster/locked/api.h>
#include <muster/locked/plugin.h>

#include <string.h>

#include "kit/administrator.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "kit/route_table.h"
#include "parts.h"

#include "extension_store_openapi.h" /* NOLINT(include): the build makes it */

struct store {
    struct sto_parts parts; /* first, because it is the instance of the interfaces */
    struct plug_routes routes;
};

struct wipe {
    struct store *store;
    struct mu_http_exchange *x;
};

static void on_wiped(void *arg, int status, const char *text)
{
    mu_auto_free struct wipe *w = arg;
    plug_refuse(w->store->parts.host, w->x,
                status == 0                      ? 200
                : status == MU_E_NOT_FOUND       ? 404
                : status == MU_E_CONFLICT        ? 409
                : status == MU_E_UNKNOWN_OUTCOME ? 504
                                                 : 503,
                "%s", status == 0 ? "the entries are wiped" : text);
}

static void
on_wipe(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct store *s = arg;
    struct mu_error err;
    if (!plug_administers(s->parts.host, req->principal)) {
        plug_refuse(s->parts.host, x, 403,
                    "only administrators may wipe the entries of a plugin");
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
    *out_instance = s;
    return 0;
}

static void store_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct store *s = instance;
    s->parts.plugin_of = mu_locked_core_of(core)->plugin_of;
    plug_routes_init(&s->routes, s->parts.host, core, roles);
    plug_openapi_add(s->parts.host, "store", openapi_part);
    s->routes.to_leader.wait_ms = 5000;
    s->routes.to_leader.refuse = plug_refuse_with_reason;
}

static int store_start(void *instance, struct mu_error *err)
{
    struct store *s = instance;
    static const struct plug_route rows[] = {
        {"POST", "/muster/store/{plugin}/wipe", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_wipe},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = s};
    return plug_routes_add(&s->routes, &table, err);
}

static void store_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct store *s = instance;
    plug_routes_stop(&s->routes);
    sto_stop(&s->parts);
    (void)s->parts.host->timer_start(s->parts.host, 0, stopped_cb, arg);
}

static void store_destroy(void *instance)
{
    plug_routes_release(&((struct store *)instance)->routes);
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
    .summary = "keeps the data of other plugins in the state store",
    .ops = &store_ops,
    .create = store_create,
    .start = store_start,
    .stop = store_stop,
    .destroy = store_destroy,
    .interfaces = store_interfaces,
    .roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER,
};
