/* See model.h. */
#include "model.h"

#include <arpa/inet.h>
#include <inttypes.h>

#include "base/hash.h"
#include "interfaces/role_check.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "services/traffic/routes.h"
#include "site_value.h"

#define KEY_MAX 8192 /* half of the longest command that HAProxy reads */

const char *const hap_kind_names[HAP_KINDS] = {"",       "tcp",   "http",
                                               "sticky", "http2", "proxied"};

static void enlist(struct mu_list *list, struct mu_list *node)
{
    if (!mu_list_linked(node)) {
        mu_list_append(list, node);
    }
}

void hap_model_init(struct hap_model *m, uint64_t seed)
{
    *m = (struct hap_model){0};
    mu_map_init(&m->services, seed);
    mu_map_init(&m->pools, seed);
    mu_map_init(&m->doors, seed);
    mu_map_init(&m->leavers, seed);
    mu_list_init(&m->changed_services);
    mu_list_init(&m->changed_pools);
    mu_list_init(&m->changed_doors);
    mu_list_init(&m->changed_servers);
    mu_list_init(&m->swept);
    mu_list_init(&m->draining);
    mu_list_init(&m->mute_servers);
    mu_list_init(&m->role_pools);
    mu_list_init(&m->watched_pools);
}

static void free_service(struct hap_service *s)
{
    for (size_t i = 0; i < s->claim_count; i++) {
        free(s->claims[i].site);
    }
    free(s->claims);
    free(s->fault);
    free(s->reported);
    free(s);
}

static void free_server(struct hap_server *s)
{
    free(s->instance_id);
    free(s->agent_id);
    free(s);
}

void hap_drop_pins(struct mu_map *pins)
{
    mu_map_foreach (e, pins) {
        free(e->value);
    }
    mu_map_release(pins);
}

static void free_pool(struct hap_pool *p)
{
    hap_drop_pins(&p->live_pins);
    mu_pairs_release(&p->site_entries);
    mu_list_remove(&p->with_role);
    mu_list_remove(&p->watched);
    mu_map_release(&p->servers);
    free(p->role_path);
    free(p->port_id);
    free(p);
}

void hap_drop_notes(struct hap_model *m)
{
    mu_map_foreach (e, &m->notes) {
        free(e->value);
    }
    mu_map_release(&m->notes);
}

void hap_model_release(struct hap_model *m)
{
    mu_map_foreach (e, &m->services) {
        free_service(e->value);
    }
    mu_map_foreach (e, &m->pools) {
        struct hap_pool *p = e->value;
        mu_map_foreach (s, &p->servers) {
            free_server(s->value);
        }
        free_pool(p);
    }
    mu_map_foreach (e, &m->doors) {
        struct hap_door *d = e->value;
        free(d->live_value);
        free(d->refusal);
        free(d);
    }
    mu_map_foreach (e, &m->leavers) {
        struct hap_leaver *l = e->value;
        free(l->servers);
        free(l);
    }
    mu_map_release(&m->services);
    mu_map_release(&m->pools);
    mu_map_release(&m->doors);
    mu_map_release(&m->leavers);
    mu_map_release(&m->backends);
    for (size_t kind = 0; kind < HAP_KINDS; kind++) {
        mu_map_release(&m->spares[kind]);
    }
    hap_drop_notes(m);
    mu_map_release(&m->poor_paths);
    mu_map_release(&m->reported_ejections);
    free(m->groups);
}

/* ---- the objects ---- */

struct hap_pool *hap_touch_pool(struct hap_model *m, const char *key)
{
    struct hap_pool *p = mu_map_get(&m->pools, key);
    if (p == NULL) {
        p = PLUG_NEW(struct hap_pool);
        p->key = mu_map_add(&m->pools, key, p);
        mu_map_init(&p->servers, m->pools.seed);
        mu_list_init(&p->changed);
        mu_list_init(&p->with_role);
        mu_list_init(&p->watched);
    }
    enlist(&m->changed_pools, &p->changed);
    return p;
}

struct hap_door *hap_touch_door(struct hap_model *m, const char *key)
{
    struct hap_door *d = mu_map_get(&m->doors, key);
    if (d == NULL) {
        d = PLUG_NEW(struct hap_door);
        d->key = mu_map_add(&m->doors, key, d);
        mu_list_init(&d->claims);
        mu_list_init(&d->changed);
    }
    enlist(&m->changed_doors, &d->changed);
    return d;
}

struct hap_server *
hap_touch_server(struct hap_model *m, struct hap_pool *p, const char *name)
{
    struct hap_server *s = mu_map_get(&p->servers, name);
    if (s == NULL) {
        s = PLUG_NEW(struct hap_server);
        s->name = mu_map_add(&p->servers, name, s);
        s->pool = p;
        mu_list_init(&s->mute);
        mu_list_init(&s->changed);
        mu_list_init(&s->swept);
    }
    enlist(&m->changed_servers, &s->changed);
    return s;
}

void hap_drop_unused_door(struct hap_model *m, struct hap_door *d)
{
    if (mu_list_empty(&d->claims) && d->live_value == NULL) {
        mu_list_remove(&d->changed);
        (void)mu_map_remove(&m->doors, d->key);
        free(d->refusal);
        free(d);
    }
}

void hap_drop_unused_server(struct hap_model *m, struct hap_server *s)
{
    struct hap_pool *p = s->pool;
    if (s->up_count == 0 && s->leaving_count == 0 && s->presence == HAP_ABSENT) {
        mu_list_remove(&s->changed);
        mu_list_remove(&s->swept);
        mu_list_remove(&s->mute);
        (void)mu_map_remove(&p->servers, s->name);
        free_server(s);
        if (p->service == NULL) {
            enlist(&m->changed_pools, &p->changed);
        }
    }
}

void hap_drop_pool(struct hap_model *m, struct hap_pool *p)
{
    mu_list_remove(&p->changed);
    (void)mu_map_remove(&m->backends, hap_backend_name(p->number).text);
    (void)mu_map_remove(&m->pools, p->key);
    free_pool(p);
}

static bool has_answering_server(const struct hap_pool *p)
{
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        if (s->up_count > 0 && !mu_list_linked(&s->mute)) {
            return true;
        }
    }
    return false;
}

/* Only the agent brings a mute server back, and it may die. So the last ones stay. */
bool hap_server_is_wanted(const struct hap_server *s)
{
    return s->up_count > 0 && s->pool->service != NULL && !s->is_ejected &&
           !(mu_list_linked(&s->mute) && has_answering_server(s->pool));
}

const struct hap_claim *hap_door_winner(const struct hap_door *d)
{
    return mu_list_item(&d->claims, d->claims.next, offsetof(struct hap_claim, link));
}

struct hap_word hap_backend_name(uint32_t number)
{
    struct hap_word w;
    (void)snprintf(w.text, sizeof(w.text), "b%" PRIu32, number);
    return w;
}

char *hap_door_value(const struct hap_claim *c, uint32_t number, uint32_t kind)
{
    const char *how = c->wants_https     ? ":redirect"
                      : c->prefers_https ? ":secure"
                      : hap_is_tcp(kind) ? ":tcp"
                                         : "";
    /* Until the reload, a client could send a PROXY header of its own. */
    if (c->pool->kind == HAP_PROXIED && kind != HAP_PROXIED) {
        return plug_strdup("-:tcp");
    }
    return plug_format("%sb%" PRIu32 "%s", c->site != NULL ? c->site : "", number, how);
}

/* ---- names from the table's texts ---- */

static bool is_made_of(const char *text, const char *marks)
{
    for (const char *p = text; *p != '\0'; p++) {
        bool is_letter = (*p >= 'a' && *p <= 'z') || (*p >= 'A' && *p <= 'Z');
        if (!is_letter && (*p < '0' || *p > '9') && strchr(marks, *p) == NULL) {
            return false;
        }
    }
    return true;
}

static void put_escaped(struct mu_buf *out, const char *text)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (is_made_of((char[]){*p, '\0'}, "-._/:")) {
            (void)mu_buf_putc(out, *p);
        } else {
            (void)mu_buf_printf(out, "%%%02x", (unsigned char)*p);
        }
    }
}

/* Returns NULL if the ids are missing or too long. */
static struct hap_pool *
pool_of(struct hap_model *m, const char *service, const char *port, const char *role_path)
{
    MU_AUTO_BUF(key, KEY_MAX);
    if (service == NULL || port == NULL ||
        (role_path != NULL && !plug_is_role_path(role_path))) {
        return NULL;
    }
    put_escaped(&key, service);
    (void)mu_buf_putc(&key, ',');
    put_escaped(&key, port);
    if (role_path != NULL) {
        (void)mu_buf_putc(&key, ',');
        put_escaped(&key, role_path);
    }
    struct hap_pool *p = mu_buf_ok(&key) ? hap_touch_pool(m, mu_buf_str(&key)) : NULL;
    if (p != NULL && role_path != NULL && p->role_path == NULL) {
        p->role_path = plug_strdup(role_path);
        p->port_id = plug_strdup(port);
        mu_list_append(&m->role_pools, &p->with_role);
    }
    return p;
}

/* HAProxy reads an address of zeros as "where the client wanted to go", which is HAProxy
 * itself. */
static bool put_address(struct mu_buf *out, const char *ip, uint16_t port)
{
    static const struct in6_addr zeros;
    struct in6_addr bytes = zeros;
    char text[INET6_ADDRSTRLEN];
    int family = ip != NULL && strchr(ip, ':') != NULL ? AF_INET6 : AF_INET;
    return ip != NULL && port != 0 && inet_pton(family, ip, &bytes) == 1 &&
           memcmp(&bytes, &zeros, sizeof(zeros)) != 0 &&
           inet_ntop(family, &bytes, text, sizeof(text)) != NULL &&
           mu_buf_printf(out, "%s:%u", text, port) == 0;
}

static bool put_route(struct mu_buf *out, const struct svc_door *d)
{
    const char *path = d->path != NULL ? d->path : "/";
    if (d->host == NULL || !svc_is_host(d->host) || !is_made_of(d->host, "-_.*") ||
        path[0] != '/' || !is_made_of(path, "-._~/%+,=:@!*()&")) {
        return false;
    }
    /* Key and request both end with a slash, so only whole segments match. */
    bool has_slash = path[strlen(path) - 1] == '/';
    return mu_buf_printf(out, "route:%s%s%s", d->host, path, has_slash ? "" : "/") == 0;
}

static bool put_door_key(struct mu_buf *out,
                         const struct svc_port *port,
                         const struct svc_door *d,
                         const char *address)
{
    if (d->strips_path && (d->path == NULL || !plug_is_route_path(d->path))) {
        return false;
    }
    switch ((enum svc_door_kind)d->kind) {
    case SVC_INNER:
        return mu_buf_puts(out, "inner:") == 0 && put_address(out, address, d->port);
    case SVC_PUBLIC:
    case SVC_LOOPBACK:
        return d->port != 0 && mu_buf_printf(out, "public:%u", d->port) == 0;
    case SVC_ROUTE:
        return port->is_http && put_route(out, d);
    }
    return false;
}

/* ---- services ---- */

static bool has_group(const char *groups, const char *group)
{
    for (const char *p = groups; p != NULL && *p != '\0'; p += strspn(p, ", ")) {
        size_t len = strcspn(p, ", ");
        if (len == strlen(group) && memcmp(p, group, len) == 0) {
            return true;
        }
        p += len;
    }
    return false;
}

static bool
is_served(const struct hap_model *m, const struct svc_door *d, const char *address)
{
    if (d->kind == SVC_INNER) {
        return m->has_inner && address != NULL;
    }
    bool is_chosen = d->groups.count == 0 || has_group(m->groups, "*");
    for (size_t i = 0; i < d->groups.count && !is_chosen; i++) {
        is_chosen = has_group(m->groups, d->groups.v[i]);
    }
    return m->is_gateway && is_chosen &&
           (d->kind == SVC_PUBLIC || d->kind == SVC_LOOPBACK || d->kind == SVC_ROUTE);
}

static void review_claimants(struct hap_model *m, struct hap_door *d)
{
    mu_list_each (struct hap_claim, c, &d->claims, link) {
        enlist(&m->changed_services, &c->service->changed);
    }
}

/* Call this when a door gets its first claim (1), or has lost its last (-1). */
static void count_door(struct hap_model *m, const struct hap_door *d, int step)
{
    if (d->public_port != 0) {
        m->are_ports_changed = true;
    } else if (strncmp(d->key, "route:", 6) == 0) {
        m->are_ports_changed |= m->route_count == (step > 0 ? 0 : 1);
        m->route_count += (size_t)step;
    }
}

/* The leader settles conflicts, but a door may move between two lines, and two groups may
 * meet on one gateway. The order does not depend on history, so all gateways agree. */
static void add_claim(struct hap_model *m, struct hap_claim *c)
{
    struct hap_door *d = c->door;
    struct mu_list *at = &d->claims;
    if (mu_list_empty(&d->claims)) {
        count_door(m, d, 1);
    }
    mu_list_each (struct hap_claim, other, &d->claims, link) {
        if (c->has_groups != other->has_groups
                ? other->has_groups
                : strcmp(c->pool->key, other->pool->key) < 0) {
            at = &other->link;
            break;
        }
    }
    mu_list_insert_before(at, &c->link);
    m->are_ports_changed |= c->is_loopback; /* the port's address may change */
    review_claimants(m, d);
}

static void remove_claim(struct hap_model *m, struct hap_claim *c)
{
    mu_list_remove(&c->link);
    free(c->site);
    m->are_ports_changed |= c->is_loopback;
    enlist(&m->changed_doors, &c->door->changed);
    review_claimants(m, c->door);
    if (mu_list_empty(&c->door->claims)) {
        count_door(m, c->door, -1);
    }
}

static void serve_pool(struct hap_model *m, struct hap_pool *p, struct hap_service *s)
{
    p->service = s;
    mu_pairs_release(&p->site_entries);
    enlist(&m->changed_pools, &p->changed);
}

/* The routes of a port share its pool, so the first one adds the entries of all. */
static void serve_door(struct hap_model *m,
                       struct hap_pool *p,
                       struct hap_service *s,
                       const struct svc_service *given,
                       const struct svc_port *port,
                       const struct svc_door *d)
{
    if (p->service != s) {
        serve_pool(m, p, s);
    }
    if (d->kind == SVC_ROUTE && p->site_entries.count == 0) {
        hap_site_entries(given, port, &p->site_entries);
    }
}

/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static void claim_doors(struct hap_model *m,
                        struct hap_service *s,
                        const struct svc_service *given,
                        const struct svc_port *port,
                        const char *address)
{
    for (size_t i = 0; i < port->door_count; i++) {
        const struct svc_door *d = &port->doors[i];
        MU_AUTO_BUF(key, KEY_MAX);
        if (!is_served(m, d, address)) {
            continue;
        }
        struct hap_pool *p = put_door_key(&key, port, d, address)
                                 ? pool_of(m, s->id, port->id, port->role_path)
                                 : NULL;
        if (p == NULL) {
            free(s->fault);
            s->fault = plug_format(
                "An address of the port '%.100s' is not served, because HAProxy cannot "
                "use its host name, path or port number. Correct the definition.",
                port->id != NULL ? port->id : "");
            continue;
        }
        serve_door(m, p, s, given, port, d);
        bool is_http = m->is_gateway ? port->is_http : svc_is_http_inside(port);
        p->kind = !is_http          ? (port->sends_proxy ? HAP_PROXIED : HAP_TCP)
                  : port->is_http2  ? HAP_HTTP2
                  : port->is_sticky ? HAP_STICKY
                                    : HAP_HTTP;
        struct hap_claim *c = &s->claims[s->claim_count++];
        *c = (struct hap_claim){.door = hap_touch_door(m, mu_buf_str(&key)),
                                .pool = p,
                                .service = s,
                                .wants_https = d->kind == SVC_ROUTE && d->wants_https,
                                .prefers_https = d->kind == SVC_ROUTE && d->prefers_https,
                                .site = hap_site_value(given, port, d),
                                .has_groups = d->groups.count > 0,
                                .is_loopback = d->kind == SVC_LOOPBACK};
        c->door->public_port = d->kind == SVC_PUBLIC || c->is_loopback ? d->port : 0;
        add_claim(m, c);
    }
}

void hap_model_set_service(struct hap_model *m,
                           const char *id,
                           const struct svc_service *s,
                           const char *address)
{
    struct hap_service *own = mu_map_get(&m->services, id);
    if (own == NULL) {
        own = PLUG_NEW(struct hap_service);
        own->id = mu_map_add(&m->services, id, own);
        mu_list_init(&own->changed);
    }
    enlist(&m->changed_services, &own->changed);
    struct hap_claim *earlier = own->claims;
    size_t earlier_count = own->claim_count, room = 1;
    size_t port_count = s != NULL ? s->port_count : 0;
    for (size_t i = 0; i < earlier_count; i++) {
        serve_pool(m, earlier[i].pool, NULL);
    }
    for (size_t i = 0; i < port_count; i++) {
        room += s->ports[i].door_count;
    }
    own->claims = plug_alloc_array(room, sizeof(*own->claims));
    own->claim_count = 0;
    own->is_gone = s == NULL;
    own->slow_ms = s != NULL ? s->slow_ms : 0;
    own->version = s != NULL ? s->version : 0;
    own->has_release = s != NULL && s->has_release;
    free(mu_steal(&own->fault));
    for (size_t i = 0; i < port_count; i++) {
        claim_doors(m, own, s, &s->ports[i], address);
    }
    /* Last, so that a door which stays is never without a claim. */
    for (size_t i = 0; i < earlier_count; i++) {
        remove_claim(m, &earlier[i]);
    }
    free(earlier);
}

/* ---- instances ---- */

static struct hap_server *
server_of(struct hap_model *m, const char *instance_id, const struct svc_endpoint *e)
{
    MU_AUTO_BUF(name, KEY_MAX);
    struct hap_pool *p = put_address(&name, e->ip, e->port)
                             ? pool_of(m, e->service, e->port_id, e->role_path)
                             : NULL;
    if (p != NULL && p->role_path != NULL) {
        uint64_t hash = mu_hash64(mu_hash64(0, p->key, strlen(p->key)), instance_id,
                                  strlen(instance_id));
        (void)mu_buf_printf(&name, "%c%u_%08" PRIx32, HAP_ROLE_MARK, e->role_port,
                            (uint32_t)hash);
    }
    return p != NULL ? hap_touch_server(m, p, mu_buf_str(&name)) : NULL;
}

static void count_up(struct hap_model *m, const struct svc_instance *i, int step)
{
    for (size_t k = 0; i != NULL && k < i->endpoint_count; k++) {
        /* An unhealthy instance may get the role while no master can tell the hosts. */
        const struct svc_endpoint *e = &i->endpoints[k];
        bool is_up = e->role_path != NULL ? i->state != SVC_LEAVING : i->state == SVC_UP;
        struct hap_server *s = is_up ? server_of(m, i->id, e) : NULL;
        if (s != NULL) {
            s->up_count += (uint32_t)step;
            s->version = step > 0 ? i->version : s->version;
        }
        if (s != NULL && step > 0 && !plug_same_text(s->instance_id, i->id)) {
            s->tally.is_mixed = s->presence == HAP_ON;
            s->outlier = (struct hap_outlier){0};
            mu_text_set(&s->instance_id, i->id);
            mu_text_set(&s->agent_id, i->agent_id);
        }
    }
}

static void add_leaver(struct hap_model *m, const struct svc_instance *i)
{
    struct hap_leaver *l = PLUG_NEW(struct hap_leaver);
    l->id = mu_map_add(&m->leavers, i->id, l);
    l->servers = plug_alloc_array(i->endpoint_count + 1, sizeof(struct hap_server *));
    for (size_t k = 0; k < i->endpoint_count; k++) {
        struct hap_server *s = server_of(m, i->id, &i->endpoints[k]);
        if (s != NULL) {
            s->leaving_count++;
            l->servers[l->server_count++] = s;
        }
    }
    mu_list_append(&m->draining, &l->link);
}

static void remove_leaver(struct hap_model *m, const char *id)
{
    struct hap_leaver *l = mu_map_remove(&m->leavers, id);
    if (l == NULL) {
        return;
    }
    for (size_t k = 0; k < l->server_count; k++) {
        l->servers[k]->leaving_count--;
        enlist(&m->changed_servers, &l->servers[k]->changed);
    }
    mu_list_remove(&l->link);
    free(l->servers);
    free(l);
}

void hap_model_change_instance(struct hap_model *m,
                               const struct svc_instance *before,
                               const struct svc_instance *after)
{
    count_up(m, after, 1);
    count_up(m, before, -1);
    remove_leaver(m, after != NULL ? after->id : before->id);
    if (after != NULL && after->state == SVC_LEAVING) {
        add_leaver(m, after);
    }
}

/* ---- problems ---- */

void hap_model_set_web(struct hap_model *m, bool has_http, bool has_https)
{
    if (m->has_http != has_http || m->has_https != has_https) {
        m->has_http = has_http;
        m->has_https = has_https;
        mu_map_foreach (e, &m->doors) {
            review_claimants(m, e->value);
        }
    }
}

void hap_door_set_refusal(struct hap_model *m, struct hap_door *d, const char *text)
{
    if (d->refusal != NULL || text != NULL) {
        free(d->refusal);
        d->refusal = plug_strdup(text);
        review_claimants(m, d);
    }
}

static char *problem_of_claim(const struct hap_model *m, const struct hap_claim *c)
{
    const struct hap_claim *winner = hap_door_winner(c->door);
    const char *place = strchr(c->door->key, ':') + 1;
    bool is_route = strncmp(c->door->key, "route:", 6) == 0;
    if (winner != NULL && winner->pool != c->pool) {
        return plug_format(
            "%s %.300s leads to %.300s, which claims it too. Change one of "
            "the two.",
            c->door->public_port != 0 ? "The public port" : "The address", place,
            winner->service->id);
    }
    if (is_route && !m->has_http && !m->has_https) {
        return plug_format("%.300s is not served, because the gateway's HTTP port is not "
                           "open. Free that port, or change --gateway_http_port.",
                           place);
    }
    if (c->wants_https && !m->has_https) {
        return plug_format(
            "%.300s redirects to HTTPS, which this gateway does not serve. "
            "Give the gateway a certificate and a free HTTPS port.",
            place);
    }
    return plug_strdup(c->door->refusal);
}

void hap_model_review(struct hap_model *m,
                      void (*cb)(void *arg, const char *service_id, const char *text),
                      void *arg)
{
    mu_list_each_safe (struct hap_service, s, &m->changed_services, changed) {
        mu_list_remove(&s->changed);
        char *text = plug_strdup(s->fault);
        for (size_t i = 0; i < s->claim_count && text == NULL; i++) {
            text = problem_of_claim(m, &s->claims[i]);
        }
        if (strcmp(text != NULL ? text : "", s->reported != NULL ? s->reported : "") !=
            0) {
            cb(arg, s->id, text);
        }
        free(s->reported);
        s->reported = text;
        if (s->is_gone) {
            (void)mu_map_remove(&m->services, s->id);
            free_service(s);
        }
    }
}

void hap_model_set_mute(struct hap_model *m, const char *address, bool is_mute)
{
    mu_map_foreach (e, &m->pools) {
        struct hap_pool *p = e->value;
        struct hap_server *s = mu_map_get(&p->servers, address);
        if (s == NULL || mu_list_linked(&s->mute) == is_mute) {
            continue;
        }
        mu_list_remove(&s->mute);
        if (is_mute) {
            mu_list_append(&m->mute_servers, &s->mute);
        }
        enlist(&m->changed_servers, &s->changed);
    }
}

bool hap_model_has_server(const struct hap_model *m, const char *address)
{
    mu_map_foreach (e, &m->pools) {
        if (mu_map_get(&((const struct hap_pool *)e->value)->servers, address) != NULL) {
            return true;
        }
    }
    return false;
}
