/* See doors.h. */
#include "doors.h"

#include "apps/app_network.h"
#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "interfaces/role_check.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "services/codec.h"
#include "services/traffic/basic_auth.h"
#include "services/traffic/headers.h"
#include "services/traffic/labels.h"
#include "services/traffic/protocol.h"
#include "services/traffic/public_ports.h"
#include "services/traffic/site.h"

enum { PROBLEMS_MAX = 32 };

void svl_problem(struct mu_strings *problems, const char *fmt, ...)
{
    char text[SVC_TEXT_MAX];
    if (problems == NULL || problems->count >= PROBLEMS_MAX) {
        return;
    }
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    for (size_t i = 0; i < problems->count; i++) {
        if (strcmp(problems->v[i], text) == 0) {
            return;
        }
    }
    mu_strings_add(problems, text);
}

/* ---- the name ---- */

char *svl_dotted_name(const char *id)
{
    char *name = plug_alloc(strlen(id) + 1), *at = name;
    for (size_t end = strlen(id); end > 0;) {
        size_t begin = end;
        while (begin > 0 && id[begin - 1] != '/') {
            begin--;
        }
        if (at > name) {
            *at++ = '.';
        }
        memcpy(at, id + begin, end - begin);
        at += end - begin;
        end = begin > 0 ? begin - 1 : 0;
    }
    return name;
}

/* /shop/db is db.shop.muster. */
static char *name_of_app(const char *id, struct mu_strings *problems)
{
    /* The records below "tasks." must have a valid name too. */
    mu_auto_free char *dotted = svl_dotted_name(id);
    mu_auto_free char *longest = plug_format("tasks.%s." SVC_DOMAIN, dotted);
    if (svc_is_name(longest)) {
        return plug_strdup(longest + strlen("tasks."));
    }
    svl_problem(problems, "The id gives no valid DNS name. Choose an id of at most 240 "
                          "characters, with at most 63 between slashes and dots.");
    return NULL;
}

/* ---- ports ---- */

bool svl_port_id(const struct mu_app *app, size_t index, struct svl_port_id *out)
{
    struct plug_port p = plug_port_at(app, index);
    if (p.name != NULL && svc_is_id(p.name) && strlen(p.name) < sizeof(out->s)) {
        (void)snprintf(out->s, sizeof(out->s), "%s", p.name);
    } else {
        (void)snprintf(out->s, sizeof(out->s), "%zu", index);
        if (plug_port_find(app, out->s) >= 0) { /* a name may consist of digits */
            (void)snprintf(out->s, sizeof(out->s), "%zu_", index);
        }
    }
    return p.has_tcp && index < SVL_PORTS_MAX;
}

bool svl_port_has_udp(const struct mu_app *app, size_t index)
{
    const char *protocol = app->network_mode == MU_APP_NET_HOST
                               ? app->ports[index].protocol
                               : app->mappings[index].protocol;
    return protocol != NULL && strstr(protocol, "udp") != NULL && index < SVL_PORTS_MAX;
}

struct svc_port *svl_port_get(const struct svc_service *s, const char *id)
{
    for (size_t i = 0; i < s->port_count; i++) {
        if (strcmp(s->ports[i].id, id) == 0) {
            return &s->ports[i];
        }
    }
    return NULL;
}

/* ---- doors ---- */

struct draft {
    const struct mu_app *app;
    struct mu_strings *problems;
    /* By the app's index. NULL: the service lacks the port. */
    struct svc_port *ports[SVL_PORTS_MAX];
    bool has_inner[SVL_PORTS_MAX]; /* `expose` has given it an inner port */
    struct mu_map taken;           /* svl_door_text() -> struct svc_port */
};

char *svl_door_text(const struct svc_door *d)
{
    if (d->kind == SVC_ROUTE) {
        return plug_format("the route %s%s", d->host, d->path != NULL ? d->path : "");
    }
    return plug_format("the %s port %u", d->kind == SVC_INNER ? "inner" : "public",
                       d->port);
}

bool svl_has_door(const struct svc_service *s, uint32_t kind, uint16_t port)
{
    for (size_t i = 0; s != NULL && i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            if (d->kind == kind && d->port == port) {
                return true;
            }
        }
    }
    return false;
}

void svl_door_remove(struct svc_port *p, size_t index)
{
    struct svc_door *d = &p->doors[index];
    svc_door_release(d);
    memmove(d, d + 1, (--p->door_count - index) * sizeof(*d));
}

/* `wish` is copied. Of two wishes for the same door, the first wins. */
static void add_door(struct draft *d, struct svc_port *p, const struct svc_door *wish)
{
    char *text = svl_door_text(wish);
    const struct svc_port *owner = mu_map_get(&d->taken, text);
    if (owner == NULL && d->taken.count >= SVL_DOORS_MAX) {
        svl_problem(d->problems, "Only the first %d addresses are served.",
                    SVL_DOORS_MAX);
    } else if (owner == NULL) {
        (void)mu_map_add(&d->taken, text, p);
        p->doors = mu_xrealloc_array(p->doors, p->door_count + 1, sizeof(*p->doors));
        p->doors[p->door_count++] = svc_door_copy(wish);
    } else if (owner != p) {
        svl_problem(d->problems,
                    "Port %s does not get %s, because port %s has it. Choose another "
                    "one in expose.",
                    p->id, text, owner->id);
    }
    free(text);
}

static void add_outer_doors(struct draft *d, struct svc_port *p, size_t entry)
{
    const struct mu_exposed *e = &d->app->exposed[entry];
    const char *seconds = plug_site_get(d->app, entry, "timeoutSeconds");
    const char *allowed = plug_site_get(d->app, entry, "allowFrom");
    struct svc_door wish = {.timeout_s =
                                seconds != NULL ? (uint32_t)plug_scan_u64(&seconds) : 0};
    char network[PLUG_HOST_MAX + 1];
    for (size_t n = 0; plug_site_item(allowed, n, network); n++) {
        mu_strings_add(&wish.allowed, network);
    }
    if (e->public_port != 0) {
        wish.kind = plug_is_on_loopback(d->app, e) ? SVC_LOOPBACK : SVC_PUBLIC;
        wish.port = e->public_port;
        add_door(d, p, &wish);
    }
    if (e->host != NULL) {
        wish.kind = SVC_ROUTE;
        wish.port = 0;
        wish.host = e->host;
        wish.path = e->path;
        wish.credentials = plug_auth_credentials(d->app, entry);
        /* A browser must not send the password in clear text if HTTPS works. */
        enum plug_https https = plug_site_https(d->app, entry);
        wish.prefers_https = https == PLUG_HTTPS_REDIRECT ||
                             (https == PLUG_HTTPS_AUTO && wish.credentials != NULL);
        wish.wants_https = plug_auth_http_of(d->app, entry) == PLUG_AUTH_NEVER_HTTP;
        wish.strips_path = plug_site_get(d->app, entry, "stripPath") != NULL;
        const char *limit = plug_site_get(d->app, entry, "requestsPerMinute");
        wish.requests_per_minute = limit != NULL ? (uint32_t)plug_scan_u64(&limit) : 0;
        wish.headers = plug_site_headers(d->app, entry);
        add_door(d, p, &wish);
    }
    free(wish.headers);
    free(wish.credentials);
    mu_strings_release(&wish.allowed);
}

static void add_redirects(struct draft *d, size_t entry)
{
    const struct mu_exposed *e = &d->app->exposed[entry];
    int index = plug_exposed_port(d->app, e);
    struct svc_port *p = index >= 0 && index < SVL_PORTS_MAX ? d->ports[index] : NULL;
    char name[PLUG_HOST_MAX + 1];
    const struct svc_door wish = {
        .kind = SVC_ROUTE, .host = name, .path = e->path, .redirect_to = e->host};
    for (size_t n = 1; p != NULL && plug_site_name(d->app, entry, n, name); n++) {
        add_door(d, p, &wish);
    }
}

static void add_exposed(struct draft *d, size_t entry)
{
    const struct mu_exposed *e = &d->app->exposed[entry];
    int index = plug_exposed_port(d->app, e);
    struct svc_port *p = index >= 0 && index < SVL_PORTS_MAX ? d->ports[index] : NULL;
    if (p == NULL) {
        svl_problem(d->problems, "An entry of expose names no TCP port that is served.");
        return;
    }
    if (e->host != NULL && !p->is_http) {
        p->is_http = p->is_tcp_inside = true;
    }
    if (e->as != 0) {
        d->has_inner[index] = true;
        add_door(d, p, &(struct svc_door){.kind = SVC_INNER, .port = e->as});
    }
    if (e->protocol != NULL && strcmp(e->protocol, "http2") == 0) {
        p->is_http2 = p->is_tcp_inside = true;
    }
    p->sends_proxy |= plug_site_get(d->app, entry, "proxyProtocol") != NULL;
    add_outer_doors(d, p, entry);
}

/* 0: the port has no fixed number. */
static uint16_t default_number(const struct mu_app *app, size_t index)
{
    struct plug_port own = plug_port_at(app, index);
    uint16_t port = own.container_port != 0 ? own.container_port : own.service_port;
    /* A pod has no service ports, but it may ask for a fixed port of the host. */
    if (port == 0 && app->pod != NULL && app->network_mode == MU_APP_NET_HOST) {
        port = app->ports[index].port;
    }
    return port;
}

static void add_udp_port(struct draft *d, struct svc_service *s, size_t index)
{
    struct svl_port_id id;
    (void)svl_port_id(d->app, index, &id); /* a UDP port has an id too */
    uint16_t port = default_number(d->app, index);
    for (size_t i = 0; i < s->udp_port_count; i++) {
        if (s->udp_ports[i].port == port) {
            return;
        }
    }
    if (port != 0) {
        struct svc_udp_port added = {.id = plug_format(SVC_UDP_PREFIX "%s", id.s),
                                     .port = port};
        for (size_t i = 0; i < d->app->exposed_count; i++) {
            const struct mu_exposed *e = &d->app->exposed[i];
            if (plug_exposes_udp(e) && plug_exposed_port(d->app, e) == (int)index) {
                added.public_port = e->public_port;
                added.is_loopback = plug_is_on_loopback(d->app, e);
            }
        }
        s->udp_ports =
            mu_xrealloc_array(s->udp_ports, s->udp_port_count + 1, sizeof(*s->udp_ports));
        s->udp_ports[s->udp_port_count++] = added;
    }
}

static void add_default_door(struct draft *d, size_t index)
{
    uint16_t port = default_number(d->app, index);
    struct svc_port *p = d->ports[index];
    if (port != 0) {
        add_door(d, p, &(struct svc_door){.kind = SVC_INNER, .port = port});
    } else if (p->door_count == 0) {
        svl_problem(d->problems,
                    "Port %s has no fixed number, so only SRV records lead to it. Give "
                    "it one with \"as\" in expose.",
                    p->id);
    }
}

static void add_role_check(struct draft *d, size_t index)
{
    struct svc_port *p = d->ports[index];
    struct plug_role_check check;
    struct svl_port_id id;
    if (p == NULL || !plug_role_check_of(d->app, (int)index, &check) || check.port < 0) {
        return;
    }
    (void)svl_port_id(d->app, (size_t)check.port, &id); /* or else no instance passes */
    p->role_path = plug_strdup(check.path);
    p->role_port_id = plug_strdup(id.s);
    if (p->is_sticky) {
        p->is_sticky = false;
        svl_problem(d->problems,
                    "HAPROXY_%zu_STICKY has no effect, because port %s has a roleCheck.",
                    index, p->id);
    }
    /* The private network leads a number that it does not know to any instance. */
    const struct svc_door own = {.kind = SVC_INNER,
                                 .port = default_number(d->app, index)};
    mu_auto_free char *text = svl_door_text(&own);
    if (d->app->is_private && own.port != 0 && mu_map_get(&d->taken, text) == NULL) {
        add_door(d, p, &own);
    }
    for (size_t k = 0; d->app->direct_peers && k < d->app->aliases.count; k++) {
        if (svc_is_ip(d->app->aliases.v[k])) {
            svl_problem(d->problems,
                        "The address %s stays closed, because it would be a way around "
                        "the roleCheck. Use the app's name.",
                        d->app->aliases.v[k]);
        }
    }
}

#define NEEDS_HTTP                                                                       \
    "HAPROXY_%zu_%s has no effect, because port %s does not have the protocol http."

static void add_labelled(struct draft *d, size_t index, const struct plug_lb_port *lb)
{
    struct svc_port *p = d->ports[index];
    for (size_t k = 0; k < p->door_count; k++) {
        if (svc_door_is_guarded(&p->doors[k])) {
            svl_problem(d->problems,
                        "The HAPROXY labels give port %s no address, because that would "
                        "be a way around allowFrom or basicAuth. Remove them.",
                        p->id);
            return;
        }
    }
    if (lb->has_mode && lb->is_http != p->is_http) {
        svl_problem(d->problems,
                    "HAPROXY_%zu_MODE has no effect, because expose gives port %s "
                    "another protocol.",
                    index, p->id);
    }
    if (lb->public_port != 0) {
        add_door(d, p,
                 &(struct svc_door){
                     .kind = SVC_PUBLIC, .port = lb->public_port, .groups = lb->groups});
    }
    if (!p->is_http) {
        if (lb->hosts.count > 0) {
            svl_problem(d->problems, NEEDS_HTTP, index, "VHOST", p->id);
        }
        return;
    }
    for (size_t h = 0; h < lb->hosts.count; h++) {
        for (size_t i = 0; i == 0 || i < lb->paths.count; i++) {
            add_door(
                d, p,
                &(struct svc_door){.kind = SVC_ROUTE,
                                   .host = lb->hosts.v[h],
                                   .path = i < lb->paths.count ? lb->paths.v[i] : NULL,
                                   .groups = lb->groups});
        }
    }
}

/* These labels apply to all doors of the port, also to those of `expose`. */
static void apply_switches(struct draft *d, size_t index, const struct plug_lb_port *lb)
{
    struct svc_port *p = d->ports[index];
    bool has_route = false;
    for (size_t k = 0; p != NULL && k < p->door_count; k++) {
        if (p->doors[k].kind == SVC_ROUTE) {
            p->doors[k].wants_https |= lb->wants_https;
            has_route = true;
        }
    }
    if (lb->wants_https && !has_route) {
        svl_problem(d->problems,
                    "HAPROXY_%zu_REDIRECT_TO_HTTPS has no effect, because that port has "
                    "no host name.",
                    index);
    }
    if (p != NULL && p->is_http && !p->is_http2) {
        p->is_sticky = lb->is_sticky;
    } else if (lb->is_sticky) {
        struct svl_port_id id;
        (void)svl_port_id(d->app, index, &id); /* a UDP port has an id too */
        svl_problem(d->problems, NEEDS_HTTP, index, "STICKY", id.s);
    }
}

static void read_labels(struct draft *d, size_t port_count)
{
    struct mu_strings found = {0};
    for (size_t i = 0; i < port_count; i++) {
        struct plug_lb_port lb;
        if (plug_lb_read(d->app, i, &lb, &found) && d->ports[i] != NULL) {
            add_labelled(d, i, &lb);
        }
        apply_switches(d, i, &lb);
        plug_lb_release(&lb);
    }
    plug_lb_find_strays(d->app, &found);
    for (size_t i = 0; i < found.count; i++) {
        svl_problem(d->problems, "%s", found.v[i]);
    }
    mu_strings_release(&found);
}

static void add_membership(const struct mu_app *app, struct svc_service *s)
{
    mu_strings_copy(&s->aliases, &app->aliases);
    if (app->is_private) {
        MU_AUTO_BUF(member, SVC_MEMBER_MAX);
        plug_member_format(app->id, app, &member);
        s->member = mu_buf_take(&member);
        s->is_closed = app->has_reachable_from;
        s->is_of_project = plug_is_compose_service(app);
        s->direct_peers = app->direct_peers;
        s->direct_clients = app->direct_clients;
        s->prefers_own_host = app->direct_clients && app->every_host;
        mu_strings_copy(&s->reachable_from, &app->reachable_from);
    }
}

struct svc_service *svl_service_of(const struct mu_app *app, struct mu_strings *problems)
{
    struct svc_service *s = PLUG_NEW(struct svc_service);
    struct draft d = {.app = app, .problems = problems};
    size_t count = plug_port_count(app);
    if (count > SVL_PORTS_MAX) {
        svl_problem(problems, "Only the first %d ports are served.", SVL_PORTS_MAX);
        count = SVL_PORTS_MAX;
    }
    s->id = plug_strdup(app->id);
    s->slow_ms = app->traffic_slow_ms;
    s->name = name_of_app(app->id, problems);
    s->ports = plug_alloc_array(count + 1, sizeof(*s->ports));
    for (size_t i = 0; i < count; i++) {
        struct svl_port_id id;
        if (svl_port_id(app, i, &id) && svl_port_get(s, id.s) == NULL) {
            d.ports[i] = &s->ports[s->port_count++];
            d.ports[i]->id = plug_strdup(id.s);
            d.ports[i]->is_http = plug_port_protocol(app, i) != PLUG_TCP;
            d.ports[i]->is_tcp_inside =
                d.ports[i]->is_http && !plug_port_is_http_inside(app, i);
        }
    }
    /* The order is the precedence: expose, the defaults, the labels. */
    for (size_t i = 0; i < app->exposed_count; i++) {
        if (!plug_exposes_udp(&app->exposed[i])) {
            add_exposed(&d, i);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (d.ports[i] != NULL && !d.has_inner[i]) {
            add_default_door(&d, i);
        }
        if (svl_port_has_udp(app, i)) {
            add_udp_port(&d, s, i);
        }
    }
    /* These come late, so that SVL_DOORS_MAX never drops a route with `allowFrom`. */
    for (size_t i = 0; i < app->exposed_count; i++) {
        add_redirects(&d, i);
    }
    add_membership(app, s);
    read_labels(&d, count);
    for (size_t i = 0; i < count; i++) {
        add_role_check(&d, i);
    }
    mu_map_release(&d.taken);
    return s;
}
