#include "private/direct.h"

#include "addresses.h"
#include "kit/alloc.h"

struct direct_target {
    const struct svc_instance *instance;
    struct trf_ip mark;
};

struct direct_targets {
    struct direct_target *v;
    size_t count;
};

const struct svc_endpoint *prv_endpoint_of(const struct svc_instance *i, const char *id)
{
    for (size_t k = 0; k < i->endpoint_count; k++) {
        const struct svc_endpoint *e = &i->endpoints[k];
        if (strcmp(e->port_id, id) == 0 && strcmp(e->service, i->service) == 0 &&
            trf_ip_parse(e->ip) != 0) {
            return e;
        }
    }
    return NULL;
}

/* ---- the instances ---- */

/* The remaining instances must carry the load, so at most half are left out. */
static bool may_avoid_poor_paths(const struct prv_pool_view *v)
{
    size_t usable = 0, poor = 0;
    for (size_t i = 0; i < v->candidate_count; i++) {
        const struct prv_candidate *c = &v->candidates[i];
        if (c->instance->state == SVC_UP && !c->is_mute) {
            usable++;
            poor += c->has_poor_path;
        }
    }
    return poor <= usable / 2;
}

/* Only the instances of the highest rank get connections, and those of rank 0 never. */
static int rank_of(const struct prv_pool_view *v, const struct prv_candidate *c)
{
    if (c->instance->state != SVC_UP) {
        /* The instance may open its ports only after a peer has reached another one. */
        return v->kind == SVC_INNER && c->instance->awaits_ports ? 1 : 0;
    }
    if (c->is_mute || (c->has_poor_path && may_avoid_poor_paths(v))) {
        return 2;
    }
    return c->is_here && v->kind == SVC_PUBLIC && v->service->prefers_own_host ? 4 : 3;
}

static uint32_t next_direct_number(const struct prv_pool_view *v)
{
    *v->last_number = *v->last_number % PRV_DIRECT_NUMBERS + 1;
    return *v->last_number;
}

static void forget_targets(struct prv_pool *p)
{
    mu_map_foreach (e, &p->targets) {
        free(e->value);
    }
    mu_map_release(&p->targets);
}

/* An instance keeps its number, under which the kernel remembers its refusals. The caller
 * frees the result's `v`. */
static struct direct_targets choose_targets(struct prv_pool *p,
                                            const struct prv_pool_view *v)
{
    int best = 1;
    for (size_t i = 0; i < v->candidate_count; i++) {
        int rank = rank_of(v, &v->candidates[i]);
        best = rank > best ? rank : best;
    }
    struct direct_targets all = {plug_alloc_array(v->candidate_count + 1, sizeof(*all.v)),
                                 0};
    struct mu_map numbers = {0};
    bool has_gained = false;
    for (size_t i = 0; i < v->candidate_count; i++) {
        if (rank_of(v, &v->candidates[i]) != best) {
            continue;
        }
        struct direct_target *t = &all.v[all.count++];
        t->instance = v->candidates[i].instance;
        uint32_t *number = mu_map_remove(&p->targets, t->instance->id);
        if (number == NULL) {
            number = PLUG_NEW(uint32_t);
            *number = next_direct_number(v);
            has_gained = true;
        }
        mu_map_put(&numbers, t->instance->id, number);
        (void)snprintf(t->mark.s, sizeof(t->mark.s), "%#x", PRV_DIRECT_MARK | *number);
    }
    /* Without a check, a successor is up before it listens. A first instance has no
     * clients to spare, so its closed port is refused at once. */
    bool has_lost = p->targets.count > 0;
    if (has_lost || (has_gained && (p->awaits_successor || v->service->has_release))) {
        p->patient_until_ms = v->now_ms + PRV_GAP_MS;
        p->awaits_successor = !has_gained;
    }
    forget_targets(p);
    p->targets = numbers;
    return all;
}

static void
hold_choice(const struct prv_pool_view *v, const char *pool, struct direct_targets all)
{
    if (all.count == 1) {
        v->hold(v->arg, PRV_DIRECT_ONLY, pool, all.v[0].mark.s);
    }
    if (all.count <= 1) {
        return;
    }
    /* The slots may not divide evenly, so each host begins at another instance. */
    for (size_t slot = 0; slot < PRV_DIRECT_SLOTS; slot++) {
        mu_auto_free char *key = plug_format("%s . %zu", pool, slot);
        v->hold(v->arg, PRV_DIRECT_SLOT, key,
                all.v[(slot + v->host_number) % all.count].mark.s);
    }
    for (size_t i = 0; i < all.count; i++) {
        v->hold(v->arg, PRV_DIRECT_NEXT, all.v[i].mark.s,
                all.v[(i + 1) % all.count].mark.s);
    }
}

/* ---- the doors ---- */

static bool is_direct_door(const struct prv_pool_view *v,
                           const struct svc_port *port,
                           const struct svc_door *d)
{
    if (d->kind != v->kind || port->sends_proxy || port->role_path != NULL) {
        return false;
    }
    if (d->kind == SVC_INNER) {
        return !svc_is_http_inside(port);
    }
    /* A port that the gateway lacks may be that of sshd or of a master. */
    mu_auto_free char *number = plug_format("%u", d->port);
    return !port->is_http && d->allowed.count == 0 && d->groups.count == 0 &&
           d->timeout_s == 0 && mu_map_get(v->open_ports, number) != NULL;
}

/* Returns false if the door stays with the proxy. */
static bool hold_door(const struct prv_pool_view *v,
                      const char *pool,
                      struct direct_targets all,
                      const char *port_id,
                      uint16_t number)
{
    /* While a release adds a port, only the proxy can pass over the old instances. */
    size_t served = 0;
    for (size_t i = 0; i < all.count; i++) {
        served += prv_endpoint_of(all.v[i].instance, port_id) != NULL;
    }
    if (served < all.count) {
        return false;
    }
    for (size_t i = 0; i < all.count; i++) {
        const struct svc_instance *to = all.v[i].instance;
        mu_auto_free char *key = plug_format("%s . %u", all.v[i].mark.s, number);
        mu_auto_free char *end =
            plug_format("%s . %u", to->container_ip, prv_endpoint_of(to, port_id)->port);
        v->hold(v->arg, PRV_DIRECT_ENDS, key, end);
    }
    mu_auto_free char *door = v->address != NULL
                                  ? plug_format("%s . %u", v->address, number)
                                  : plug_format("%u", number);
    v->hold(v->arg, v->address != NULL ? PRV_DIRECT_DOORS : PRV_DIRECT_PORTS, door, pool);
    return true;
}

static bool
hold_doors(const struct prv_pool_view *v, const char *pool, struct direct_targets all)
{
    bool has_door = false;
    for (size_t i = 0; i < v->service->port_count; i++) {
        const struct svc_port *port = &v->service->ports[i];
        for (size_t k = 0; k < port->door_count; k++) {
            if (is_direct_door(v, port, &port->doors[k])) {
                has_door |= hold_door(v, pool, all, port->id, port->doors[k].port);
            }
        }
    }
    return has_door;
}

/* ---- the whole ---- */

void prv_pool_settle(struct prv_pool *p, const struct prv_pool_view *v)
{
    p->number = p->number != 0 ? p->number : next_direct_number(v);
    mu_auto_free char *pool =
        plug_format("\"%x:%x\"", p->number >> 16, p->number & 0xffff);
    struct direct_targets all = choose_targets(p, v);
    bool is_patient = v->now_ms < p->patient_until_ms;
    /* During a gap, the successor most likely comes to the same host. */
    p->was_here = p->was_here && all.count == 0;
    for (size_t i = 0; i < v->candidate_count; i++) {
        p->was_here |= v->candidates[i].is_here;
    }
    /* The tunnel carries no client's address, so only a gateway with an instance gains.
     */
    bool is_wanted =
        (v->kind == SVC_INNER || p->was_here) && all.count <= PRV_DIRECT_SLOTS;
    if (is_wanted && hold_doors(v, pool, all)) {
        hold_choice(v, pool, all);
        if (is_patient) {
            v->hold(v->arg, PRV_DIRECT_GAPS, pool, "");
        }
        for (size_t i = 0; is_patient && i < all.count; i++) {
            v->hold(v->arg, PRV_DIRECT_YOUNG, all.v[i].mark.s, "");
        }
    }
    free(all.v);
}

void prv_pool_release(struct prv_pool *p)
{
    forget_targets(p);
    *p = (struct prv_pool){0};
}
