/* See web_ports.h. */
#include "web_ports.h"

#include "doors.h"
#include "kit/json_members.h"
#include "report.h"
#include "rights/viewer.h"

enum { WEB_PORTS_RESPONSE_MAX = 16 * 1024 * 1024 };

struct web_ports_view {
    const struct svl_leader *leader;
    struct plug_viewer viewer;
    struct mu_jw w;
};

static bool may_view(struct web_ports_view *v, const char *app_id)
{
    return v->viewer.sees_apps || plug_may(&v->viewer, MU_ACTION_VIEW_APPS, app_id);
}

/* Returns 0 if the gateways differ. Some gateway then opens the port for an app. */
static uint16_t common_web_port(const struct svl_leader *l, bool is_tls)
{
    uint16_t common = 0;
    mu_map_foreach (e, svl_feed_peers(l->feed)) {
        const struct svl_peer *p = e->value;
        uint16_t port = is_tls ? p->https_port : p->http_port;
        if (!p->is_gateway) {
            continue;
        }
        if (port == 0 || (common != 0 && port != common)) {
            return 0;
        }
        common = port;
    }
    return common;
}

/* A stopped app has no visitors to lose. */
static const char *find_publisher(const struct svl_catalog *c, uint16_t port)
{
    mu_map_foreach (e, &c->table.services) {
        const struct svl_app *a = mu_map_get(&c->apps, e->key);
        if (a != NULL && a->tasks != NULL &&
            (svl_has_door(e->value, SVC_PUBLIC, port) ||
             svl_has_door(e->value, SVC_LOOPBACK, port))) {
            return a->id;
        }
    }
    return NULL;
}

static void write_web_port(struct web_ports_view *v, uint16_t port)
{
    if (port == 0) {
        return;
    }
    const char *publisher = find_publisher(&v->leader->catalog, port);
    mu_jw_object_begin(&v->w);
    plug_kv_uint(&v->w, "port", port);
    mu_jw_kv_bool(&v->w, "published", publisher != NULL);
    if (publisher != NULL && may_view(v, publisher)) {
        mu_jw_kv_string(&v->w, "app", publisher);
    }
    mu_jw_object_end(&v->w);
}

static void write_domain_apps(struct web_ports_view *v, const char *group)
{
    size_t count = 0, len = strlen(group);
    plug_kv_array(&v->w, "domain_apps");
    mu_map_foreach (e, &v->leader->catalog.table.services) {
        const struct svc_service *s = e->value;
        if (!svl_has_door(s, SVC_ROUTE, 0)) {
            continue;
        }
        count++;
        if (strncmp(s->id, group, len) == 0 && s->id[len] == '/' && may_view(v, s->id)) {
            mu_jw_string(&v->w, s->id);
        }
    }
    mu_jw_array_end(&v->w);
    plug_kv_uint(&v->w, "domain_app_count", count);
}

void svl_web_ports_report(const struct svl_leader *l,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    static const struct mu_http_header json = {"Content-Type", "application/json"};
    char group[MU_APP_ID_MAX + 1];
    if (mu_http_query_get(req->query, "app", 0, group, sizeof(group)) <= 0) {
        svl_refuse(l->host, x, 400, "The view web-ports needs a group's id in 'app'.");
        return;
    }
    MU_AUTO_BUF(body, WEB_PORTS_RESPONSE_MAX);
    struct web_ports_view v = {.leader = l};
    plug_viewer_init(&v.viewer, l->host, l->core, req);
    mu_jw_init(&v.w, &body);
    mu_jw_object_begin(&v.w);
    plug_kv_array(&v.w, "web_ports");
    write_web_port(&v, common_web_port(l, false));
    /* Without certificates, domains do not need the HTTPS port. */
    write_web_port(&v, l->catalog.sites.count > 0 ? common_web_port(l, true) : 0);
    mu_jw_array_end(&v.w);
    write_domain_apps(&v, group);
    mu_jw_object_end(&v.w);
    if (body.overflow) {
        svl_refuse(l->host, x, 500, "The response is too long.");
    } else {
        l->host->http_reply(x, 200, &json, 1, body.data, body.len);
    }
}
