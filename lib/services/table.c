#include "services/table.h"

#include <ctype.h>

#include "base/alloc.h"
#include "kit/texts.h"

/* ---- services ---- */

struct svc_door svc_door_copy(const struct svc_door *d)
{
    struct svc_door c = *d;
    c.host = mu_xstrdup(d->host);
    c.path = mu_xstrdup(d->path);
    c.redirect_to = mu_xstrdup(d->redirect_to);
    c.credentials = mu_xstrdup(d->credentials);
    c.headers = mu_xstrdup(d->headers);
    c.groups = c.allowed = (struct mu_strings){0};
    mu_strings_copy(&c.groups, &d->groups);
    mu_strings_copy(&c.allowed, &d->allowed);
    return c;
}

void svc_door_release(struct svc_door *d)
{
    free(d->host);
    free(d->path);
    free(d->redirect_to);
    free(d->credentials);
    free(d->headers);
    mu_strings_release(&d->groups);
    mu_strings_release(&d->allowed);
}

bool svc_has_guarded_route(const struct svc_port *p)
{
    bool has = false;
    for (size_t k = 0; !has && k < p->door_count; k++) {
        has = p->doors[k].kind == SVC_ROUTE && svc_door_is_guarded(&p->doors[k]);
    }
    return has;
}

bool svc_has_role_check(const struct svc_service *s)
{
    bool has = false;
    for (size_t k = 0; !has && k < s->port_count; k++) {
        has = s->ports[k].role_path != NULL;
    }
    return has;
}

static bool same_port(const struct svc_port *a, const struct svc_port *b)
{
    bool is_same = plug_same_text(a->id, b->id) && a->is_http == b->is_http &&
                   a->is_sticky == b->is_sticky && a->is_tcp_inside == b->is_tcp_inside &&
                   a->is_http2 == b->is_http2 && a->sends_proxy == b->sends_proxy &&
                   plug_same_text(a->role_path, b->role_path) &&
                   plug_same_text(a->role_port_id, b->role_port_id) &&
                   a->door_count == b->door_count;
    for (size_t k = 0; is_same && k < a->door_count; k++) {
        const struct svc_door *x = &a->doors[k], *y = &b->doors[k];
        is_same = x->kind == y->kind && x->port == y->port &&
                  plug_same_text(x->host, y->host) && plug_same_text(x->path, y->path) &&
                  x->wants_https == y->wants_https &&
                  x->prefers_https == y->prefers_https &&
                  x->strips_path == y->strips_path && x->timeout_s == y->timeout_s &&
                  plug_same_text(x->redirect_to, y->redirect_to) &&
                  mu_strings_equal(&x->allowed, &y->allowed) &&
                  plug_same_text(x->credentials, y->credentials) &&
                  x->requests_per_minute == y->requests_per_minute &&
                  plug_same_text(x->headers, y->headers) &&
                  mu_strings_equal(&x->groups, &y->groups);
    }
    return is_same;
}

bool svc_same_policy(const struct svc_service *a, const struct svc_service *b)
{
    return plug_same_text(a->member, b->member) && a->is_closed == b->is_closed &&
           mu_strings_equal(&a->reachable_from, &b->reachable_from) &&
           a->is_of_project == b->is_of_project &&
           mu_strings_equal(&a->exempt_callers, &b->exempt_callers);
}

static bool same_service(const struct svc_service *a, const struct svc_service *b)
{
    bool is_same =
        plug_same_text(a->name, b->name) && plug_same_text(a->address, b->address) &&
        a->port_count == b->port_count && a->udp_port_count == b->udp_port_count &&
        mu_strings_equal(&a->aliases, &b->aliases) && svc_same_policy(a, b) &&
        a->slow_ms == b->slow_ms && a->version == b->version &&
        a->has_release == b->has_release && a->direct_peers == b->direct_peers &&
        a->direct_clients == b->direct_clients &&
        a->prefers_own_host == b->prefers_own_host &&
        svc_maintenance_equal(&a->maintenance, &b->maintenance);
    for (size_t k = 0; is_same && k < a->udp_port_count; k++) {
        is_same = plug_same_text(a->udp_ports[k].id, b->udp_ports[k].id) &&
                  a->udp_ports[k].port == b->udp_ports[k].port &&
                  a->udp_ports[k].public_port == b->udp_ports[k].public_port &&
                  a->udp_ports[k].is_loopback == b->udp_ports[k].is_loopback;
    }
    for (size_t k = 0; is_same && k < a->port_count; k++) {
        is_same = same_port(&a->ports[k], &b->ports[k]);
    }
    return is_same;
}

struct svc_service *svc_service_clone(const struct svc_service *s)
{
    struct svc_service *c = MU_NEW(struct svc_service);
    c->id = mu_xstrdup(s->id);
    c->name = mu_xstrdup(s->name);
    c->address = mu_xstrdup(s->address);
    c->member = mu_xstrdup(s->member);
    c->is_closed = s->is_closed;
    c->slow_ms = s->slow_ms;
    c->version = s->version;
    c->has_release = s->has_release;
    c->direct_peers = s->direct_peers;
    c->direct_clients = s->direct_clients;
    c->prefers_own_host = s->prefers_own_host;
    c->maintenance = svc_maintenance_copy(&s->maintenance);
    mu_strings_copy(&c->aliases, &s->aliases);
    mu_strings_copy(&c->reachable_from, &s->reachable_from);
    c->is_of_project = s->is_of_project;
    mu_strings_copy(&c->exempt_callers, &s->exempt_callers);
    c->udp_port_count = s->udp_port_count;
    c->udp_ports = mu_xcalloc(s->udp_port_count, sizeof(*c->udp_ports));
    for (size_t k = 0; k < s->udp_port_count; k++) {
        c->udp_ports[k] = s->udp_ports[k];
        c->udp_ports[k].id = mu_xstrdup(s->udp_ports[k].id);
    }
    c->port_count = s->port_count;
    c->ports = mu_xcalloc(s->port_count, sizeof(*c->ports));
    for (size_t k = 0; k < s->port_count; k++) {
        const struct svc_port *from = &s->ports[k];
        struct svc_port *to = &c->ports[k];
        *to = *from;
        to->id = mu_xstrdup(from->id);
        to->role_path = mu_xstrdup(from->role_path);
        to->role_port_id = mu_xstrdup(from->role_port_id);
        to->doors = mu_xcalloc(from->door_count, sizeof(*to->doors));
        for (size_t d = 0; d < from->door_count; d++) {
            to->doors[d] = svc_door_copy(&from->doors[d]);
        }
    }
    return c;
}

void svc_service_destroy(struct svc_service *s)
{
    if (s == NULL) {
        return;
    }
    for (size_t k = 0; k < s->port_count; k++) {
        struct svc_port *p = &s->ports[k];
        for (size_t d = 0; d < p->door_count; d++) {
            svc_door_release(&p->doors[d]);
        }
        free(p->doors);
        free(p->role_path);
        free(p->role_port_id);
        free(p->id);
    }
    for (size_t k = 0; k < s->udp_port_count; k++) {
        free(s->udp_ports[k].id);
    }
    free(s->udp_ports);
    svc_maintenance_release(&s->maintenance);
    mu_strings_release(&s->aliases);
    mu_strings_release(&s->reachable_from);
    mu_strings_release(&s->exempt_callers);
    free(s->member);
    free(s->ports);
    free(s->id);
    free(s->name);
    free(s->address);
    free(s);
}

void svc_table_put_service(struct svc_table *t, struct svc_service *s)
{
    struct svc_service *before = mu_map_get(&t->services, s->id);
    if (before != NULL && same_service(before, s)) {
        svc_service_destroy(s);
        return;
    }
    mu_map_put(&t->services, s->id, s);
    if (t->events != NULL && t->events->service != NULL) {
        t->events->service(t->arg, before, s);
    }
    svc_service_destroy(before);
}

void svc_table_remove_service(struct svc_table *t, const char *id)
{
    struct svc_service *before = mu_map_remove(&t->services, id);
    if (before != NULL && t->events != NULL && t->events->service != NULL) {
        t->events->service(t->arg, before, NULL);
    }
    svc_service_destroy(before);
}

/* ---- instances ---- */

/* Mesos-DNS' rule for a label (RFC1123() in labels.go). */
void svc_make_label(char out[SVC_LABEL_MAX + 1], const char *text, size_t len)
{
    size_t n = 0;
    for (size_t k = 0; k < len && n < SVC_LABEL_MAX; k++) {
        if (isalnum((unsigned char)text[k])) {
            out[n++] = (char)tolower((unsigned char)text[k]);
        } else if (n > 0 && strchr("._-", text[k]) != NULL) {
            out[n++] = '-';
        }
    }
    while (n > 0 && out[n - 1] == '-') {
        n--;
    }
    out[n] = '\0';
}

static bool same_instance(const struct svc_instance *a, const struct svc_instance *b)
{
    bool is_same =
        a->state == b->state && a->lacks_label == b->lacks_label &&
        a->seems_dead == b->seems_dead && plug_same_text(a->agent_id, b->agent_id) &&
        plug_same_text(a->agent_ip, b->agent_ip) &&
        plug_same_text(a->service, b->service) &&
        plug_same_text(a->task_id, b->task_id) &&
        plug_same_text(a->task_name, b->task_name) &&
        plug_same_text(a->discovery_name, b->discovery_name) &&
        plug_same_text(a->framework_name, b->framework_name) &&
        plug_same_text(a->container_ip, b->container_ip) &&
        plug_same_text(a->member, b->member) && a->is_running == b->is_running &&
        a->has_role_check == b->has_role_check && a->has_number == b->has_number &&
        a->number == b->number && a->version == b->version &&
        a->endpoint_count == b->endpoint_count && a->listed_count == b->listed_count &&
        a->host_port_count == b->host_port_count && a->awaits_ports == b->awaits_ports;
    for (size_t k = 0; is_same && k < a->endpoint_count; k++) {
        const struct svc_endpoint *x = &a->endpoints[k], *y = &b->endpoints[k];
        is_same = plug_same_text(x->service, y->service) &&
                  plug_same_text(x->port_id, y->port_id) &&
                  plug_same_text(x->ip, y->ip) && x->port == y->port &&
                  plug_same_text(x->role_path, y->role_path) &&
                  x->role_port == y->role_port && x->container_port == y->container_port;
    }
    for (size_t k = 0; is_same && k < a->listed_count; k++) {
        const struct svc_listed_port *x = &a->listed[k], *y = &b->listed[k];
        is_same = plug_same_text(x->name, y->name) &&
                  plug_same_text(x->protocol, y->protocol) && x->port == y->port;
    }
    for (size_t k = 0; is_same && k < a->host_port_count; k++) {
        is_same = a->host_ports[k] == b->host_ports[k];
    }
    return is_same;
}

void svc_instance_destroy(struct svc_instance *i)
{
    if (i == NULL) {
        return;
    }
    for (size_t k = 0; k < i->endpoint_count; k++) {
        free(i->endpoints[k].service);
        free(i->endpoints[k].port_id);
        free(i->endpoints[k].ip);
        free(i->endpoints[k].role_path);
    }
    for (size_t k = 0; k < i->listed_count; k++) {
        free(i->listed[k].name);
        free(i->listed[k].protocol);
    }
    free(i->endpoints);
    free(i->listed);
    free(i->host_ports);
    free(i->id);
    free(i->agent_id);
    free(i->agent_ip);
    free(i->service);
    free(i->task_id);
    free(i->task_name);
    free(i->discovery_name);
    free(i->framework_name);
    free(i->container_ip);
    free(i->member);
    free(i);
}

void svc_table_put_instance(struct svc_table *t, struct svc_instance *i)
{
    struct svc_instance *before = mu_map_get(&t->instances, i->id);
    if (t->is_copy && i->state == SVC_UNKNOWN) {
        i->state = before != NULL ? before->state : SVC_DOWN;
    }
    if (before != NULL && same_instance(before, i)) {
        svc_instance_destroy(i);
        return;
    }
    mu_map_put(&t->instances, i->id, i);
    if (t->events != NULL && t->events->instance != NULL) {
        t->events->instance(t->arg, before, i);
    }
    svc_instance_destroy(before);
}

void svc_table_remove_instance(struct svc_table *t, const char *id)
{
    struct svc_instance *before = mu_map_remove(&t->instances, id);
    if (before != NULL && t->events != NULL && t->events->instance != NULL) {
        t->events->instance(t->arg, before, NULL);
    }
    svc_instance_destroy(before);
}

/* ---- nodes ---- */

static bool same_peer(const struct svc_node *a, const struct svc_node *b)
{
    bool is_same = plug_same_text(a->key, b->key) && a->mtu == b->mtu &&
                   plug_same_text(a->obstacle, b->obstacle) &&
                   plug_same_text(a->tunnel_obstacle, b->tunnel_obstacle) &&
                   plug_same_text(a->engine_obstacle, b->engine_obstacle) &&
                   a->wanted_blocks == b->wanted_blocks &&
                   a->lacks_module == b->lacks_module && a->block_count == b->block_count;
    for (size_t k = 0; is_same && k < a->block_count; k++) {
        is_same = a->blocks[k].first == b->blocks[k].first &&
                  a->blocks[k].since_ms == b->blocks[k].since_ms;
    }
    return is_same;
}

static bool same_site(const struct svc_node *a, const struct svc_node *b)
{
    return plug_same_text(a->thumbprint, b->thumbprint) &&
           plug_same_text(a->version, b->version) && a->is_console == b->is_console &&
           a->is_everywhere == b->is_everywhere;
}

const struct svc_node *svc_table_get_site(const struct svc_table *t, const char *name)
{
    mu_auto_free char *id = mu_xasprintf(SVC_SITE_PREFIX "%s", name);
    return mu_map_get(&t->nodes, id);
}

struct svc_node *svc_node_clone(const struct svc_node *n)
{
    struct svc_node *c = MU_NEW(struct svc_node);
    *c = *n;
    c->id = mu_xstrdup(n->id);
    c->name = mu_xstrdup(n->name);
    c->ip = mu_xstrdup(n->ip);
    c->thumbprint = mu_xstrdup(n->thumbprint);
    c->version = mu_xstrdup(n->version);
    c->key = mu_xstrdup(n->key);
    c->obstacle = mu_xstrdup(n->obstacle);
    c->tunnel_obstacle = mu_xstrdup(n->tunnel_obstacle);
    c->engine_obstacle = mu_xstrdup(n->engine_obstacle);
    c->blocks = mu_xcalloc(n->block_count, sizeof(*c->blocks));
    for (size_t k = 0; k < n->block_count; k++) {
        c->blocks[k] = n->blocks[k];
    }
    return c;
}

size_t svc_node_common_blocks(const struct svc_node *a, const struct svc_node *b)
{
    size_t count = 0;
    for (size_t i = 0; i < a->block_count; i++) {
        for (size_t k = 0; k < b->block_count; k++) {
            count += a->blocks[i].first == b->blocks[k].first;
        }
    }
    return count;
}

void svc_node_destroy(struct svc_node *n)
{
    if (n != NULL) {
        free(n->thumbprint);
        free(n->version);
        free(n->key);
        free(n->obstacle);
        free(n->tunnel_obstacle);
        free(n->engine_obstacle);
        free(n->blocks);
        free(n->id);
        free(n->name);
        free(n->ip);
        free(n);
    }
}

void svc_table_put_node(struct svc_table *t, struct svc_node *n)
{
    struct svc_node *before = mu_map_get(&t->nodes, n->id);
    /* A new leader has not heard the gateways yet. */
    n->is_everywhere |= before != NULL && before->is_everywhere;
    if (before != NULL && before->kind == n->kind && before->port == n->port &&
        before->prefix_bits == n->prefix_bits && same_peer(before, n) &&
        same_site(before, n) && plug_same_text(before->name, n->name) &&
        plug_same_text(before->ip, n->ip)) {
        svc_node_destroy(n);
        return;
    }
    mu_map_put(&t->nodes, n->id, n);
    if (t->events != NULL && t->events->node != NULL) {
        t->events->node(t->arg, before, n);
    }
    svc_node_destroy(before);
}

void svc_table_remove_node(struct svc_table *t, const char *id)
{
    struct svc_node *before = mu_map_remove(&t->nodes, id);
    if (before != NULL && t->events != NULL && t->events->node != NULL) {
        t->events->node(t->arg, before, NULL);
    }
    svc_node_destroy(before);
}

void svc_table_release(struct svc_table *t)
{
    mu_map_foreach (e, &t->services) {
        svc_service_destroy(e->value);
    }
    mu_map_foreach (e, &t->instances) {
        svc_instance_destroy(e->value);
    }
    mu_map_foreach (e, &t->nodes) {
        svc_node_destroy(e->value);
    }
    mu_map_release(&t->services);
    mu_map_release(&t->instances);
    mu_map_release(&t->nodes);
}
