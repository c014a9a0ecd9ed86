/* See protocol.h. */
#include "services/traffic/protocol.h"

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "services/traffic/labels.h"
#include "services/traffic/public_ports.h"

struct plug_exposure plug_exposure_of(const struct mu_app *app, size_t index)
{
    struct plug_exposure all = {0};
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        if (plug_exposed_port(app, e) == (int)index && !plug_exposes_udp(e)) {
            bool is_http = e->protocol != NULL && strncmp(e->protocol, "http", 4) == 0;
            all.says_tcp |= e->protocol != NULL && strcmp(e->protocol, "tcp") == 0;
            all.says_http |= is_http;
            all.says_http_without_host |= is_http && e->host == NULL;
            all.has_host |= e->host != NULL;
            all.has_public |= e->public_port != 0;
        }
    }
    return all;
}

/* `first` is the index of the port that the checks call 0. */
static bool checks_speak_http(const struct mu_checks *checks,
                              size_t first,
                              size_t index,
                              const struct plug_port *p)
{
    for (size_t i = 0; i < checks->count; i++) {
        const struct mu_check *c = &checks->v[i];
        bool is_meant = first + c->port_index == index;
        if (c->has_port) {
            is_meant = c->port != 0 && c->port == p->container_port;
        } else if (c->port_name != NULL) {
            is_meant = p->name != NULL && strcmp(c->port_name, p->name) == 0;
        }
        if (is_meant && c->protocol == MU_CHECK_HTTP) {
            return true;
        }
    }
    return false;
}

static bool looks_like_http(const struct mu_app *app, size_t index)
{
    struct plug_port p = plug_port_at(app, index);
    const char *protocols =
        p.name != NULL ? mu_pairs_get(&app->endpoint_protocols, p.name) : NULL;
    if ((p.name != NULL && strcmp(p.name, "http") == 0) ||
        (protocols != NULL && strcmp(protocols, "http") == 0)) {
        return true;
    }
    if (app->pod == NULL) {
        return checks_speak_http(&app->checks, 0, index, &p);
    }
    size_t first = 0;
    for (size_t i = 0; i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        if (index < first + c->endpoint_count) {
            return checks_speak_http(&c->checks, first, index, &p);
        }
        first += c->endpoint_count;
    }
    return false;
}

enum plug_protocol plug_port_protocol(const struct mu_app *app, size_t index)
{
    struct plug_exposure e = plug_exposure_of(app, index);
    if (e.says_http || e.says_tcp) {
        return e.says_http ? PLUG_HTTP : PLUG_TCP;
    }
    struct plug_lb_port lb;
    (void)plug_lb_read(app, index, &lb, NULL); /* then it has no mode and no hosts */
    bool has_mode = lb.has_mode, is_http = lb.is_http;
    plug_lb_release(&lb);
    if (has_mode && (is_http || !e.has_host)) {
        return is_http ? PLUG_HTTP : PLUG_TCP;
    }
    return looks_like_http(app, index) ? PLUG_HTTP
           : e.has_host                ? PLUG_HTTP_FOR_HOST
           : is_http                   ? PLUG_HTTP_FOR_VHOST
                                       : PLUG_TCP;
}

bool plug_port_is_http_inside(const struct mu_app *app, size_t index)
{
    enum plug_protocol protocol = plug_port_protocol(app, index);
    if (protocol == PLUG_TCP || !plug_is_compose_service(app)) {
        return protocol != PLUG_TCP;
    }
    /* An entry with a domain says only how the gateways reach the port. */
    struct plug_exposure e = plug_exposure_of(app, index);
    return e.says_http ? e.says_http_without_host || looks_like_http(app, index)
                       : protocol == PLUG_HTTP;
}
