/* See vips.h. */
#include "vips.h"

#include <arpa/inet.h>

#include "counts.h"
#include "doors.h"
#include "kit/alloc.h"
#include "services/codec.h"

struct vip_id {
    char s[sizeof(SVC_VIP_PREFIX) + PLUG_HOST_MAX];
};

static struct svl_vip *
find_vip(const struct svl_catalog *c, const char *host, struct vip_id *out_id)
{
    (void)snprintf(out_id->s, sizeof(out_id->s), SVC_VIP_PREFIX "%s", host);
    return mu_map_get(&c->vips, out_id->s);
}

/* Hosts divert all traffic for such an address. They must not lose their own traffic, or
 * their way to the masters and to each other. */
static const char *refusal_of(const struct svl_catalog *c, const struct svl_vip *v)
{
    if (!v->is_address) {
        return svc_is_name(v->host) ? NULL
                                    : "This is no valid DNS name. Change the label.";
    }
    if (!svc_is_virtual_ip(v->host)) {
        return "A loopback, link-local or multicast address cannot be a VIP. Choose an "
               "address that no network uses.";
    }
    if (ntohl(inet_addr(v->host)) - c->private_first < c->private_size) {
        return "This address is in the masters' --private_range, so it cannot be a VIP. "
               "Choose an address that no network uses.";
    }
    return svl_count_get(&c->own_ips, v->host) == 0
               ? NULL
               : "A master or an agent has this address, so it cannot be a VIP. Choose "
                 "an address that no network uses.";
}

static bool vip_port_is_http(const struct svl_vip_port *p)
{
    return p->uses[SVL_FOR_HTTP] > 0 && p->uses[SVL_FOR_TCP] == 0;
}

static void publish_vip(struct svl_catalog *c, struct svl_vip *v)
{
    v->refusal = refusal_of(c, v);
    if (v->refusal != NULL || v->port_count == 0) {
        svc_table_remove_service(&c->table, v->id);
        return;
    }
    struct svc_service *s = PLUG_NEW(struct svc_service);
    s->id = plug_strdup(v->id);
    *(v->is_address ? &s->address : &s->name) = plug_strdup(v->host);
    s->port_count = v->port_count < SVL_DOORS_MAX ? v->port_count : SVL_DOORS_MAX;
    s->ports = plug_alloc_array(s->port_count, sizeof(*s->ports));
    for (size_t i = 0; i < s->port_count; i++) {
        struct svc_port *p = &s->ports[i];
        p->id = plug_format("%u", v->ports[i].port);
        p->is_http = vip_port_is_http(&v->ports[i]);
        p->doors = PLUG_NEW(struct svc_door);
        *p->doors = (struct svc_door){.kind = SVC_INNER, .port = v->ports[i].port};
        p->door_count = 1;
    }
    svc_table_put_service(&c->table, s);
}

static size_t place_of_port(const struct svl_vip *v, uint16_t port)
{
    size_t at = 0;
    while (at < v->port_count && v->ports[at].port < port) {
        at++;
    }
    return at;
}

bool svl_vips_exclude(const char *member, const struct svc_service *s)
{
    /* The segments follow the second blank. */
    return member != NULL && (s == NULL || s->is_closed || s->is_of_project ||
                              strchr(member, ' ') != strrchr(member, ' '));
}

struct svl_vip_use *svl_vips_use(struct svl_catalog *c,
                                 struct svl_vip_uses *uses,
                                 const struct plug_vip *label,
                                 enum svl_vote vote)
{
    if (uses->count >= SVL_PORTS_MAX) {
        return NULL;
    }
    struct vip_id id;
    struct svl_vip *v = find_vip(c, label->host, &id);
    if (v == NULL) {
        v = PLUG_NEW(struct svl_vip);
        v->id = mu_map_add(&c->vips, id.s, v);
        v->host = v->id + strlen(SVC_VIP_PREFIX);
        v->is_address = label->is_address;
    }
    size_t at = place_of_port(v, label->port);
    if (at == v->port_count || v->ports[at].port != label->port) {
        v->ports = mu_xrealloc_array(v->ports, v->port_count + 1, sizeof(*v->ports));
        memmove(&v->ports[at + 1], &v->ports[at],
                (v->port_count++ - at) * sizeof(*v->ports));
        v->ports[at] = (struct svl_vip_port){.port = label->port};
    }
    if (v->ports[at].uses[vote]++ == 0) {
        publish_vip(c, v);
    }
    uses->v = mu_xrealloc_array(uses->v, uses->count + 1, sizeof(*uses->v));
    uses->v[uses->count] = (struct svl_vip_use){v, label->port, vote, 0};
    return &uses->v[uses->count++];
}

static void end_use(struct svl_catalog *c, const struct svl_vip_use *use)
{
    struct svl_vip *v = use->vip;
    size_t at = place_of_port(v, use->port);
    struct svl_vip_port *p = &v->ports[at];
    if (--p->uses[use->vote] > 0) {
        return;
    }
    if (p->uses[SVL_FOR_TCP] + p->uses[SVL_FOR_HTTP] + p->uses[SVL_NO_VOTE] == 0) {
        memmove(p, p + 1, (--v->port_count - at) * sizeof(*p));
    }
    publish_vip(c, v);
    if (v->port_count == 0) {
        mu_map_release(&v->tasks);
        free(v->ports);
        free(mu_map_remove(&c->vips, v->id));
    }
}

void svl_vips_drop(struct svl_catalog *c, struct svl_vip_uses *uses)
{
    for (size_t i = 0; i < uses->count; i++) {
        end_use(c, &uses->v[i]);
    }
    free(uses->v);
    *uses = (struct svl_vip_uses){0};
}

void svl_vips_check(struct svl_catalog *c, const char *ip)
{
    struct vip_id id;
    struct svl_vip *v = find_vip(c, ip, &id);
    if (v != NULL) {
        publish_vip(c, v);
    }
}

void svl_vips_spare(struct svl_catalog *c, uint32_t first, uint32_t size)
{
    if (c->private_first != first || c->private_size != size) {
        c->private_first = first;
        c->private_size = size;
        mu_map_foreach (e, &c->vips) {
            publish_vip(c, e->value);
        }
    }
}
