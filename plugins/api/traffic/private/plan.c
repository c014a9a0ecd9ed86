#include "private/plan.h"

#include "addresses.h"
#include "kit/alloc.h"
#include "services/codec.h"

/* ---- blocks ---- */

static struct trf_range range_of_node(const struct svc_node *n)
{
    if (n == NULL || n->kind != SVC_RANGE) {
        return (struct trf_range){0};
    }
    return (struct trf_range){trf_ip_parse(n->ip) & UINT32_MAX << (32 - n->prefix_bits),
                              n->prefix_bits};
}

struct trf_range prv_range_of(const struct svc_table *table)
{
    return range_of_node(mu_map_get(&table->nodes, SVC_RANGE_ID));
}

static bool has_block(const struct svc_block *blocks, size_t count, uint32_t first)
{
    for (size_t i = 0; i < count; i++) {
        if (blocks[i].first == first) {
            return true;
        }
    }
    return false;
}

static bool is_block_of(struct trf_range range, uint32_t first)
{
    return range.prefix_bits != 0 && trf_range_has(range, first) && first != range.first;
}

static const struct svc_node *own_node(const struct prv_circumstances *c)
{
    return c->own_id != NULL ? mu_map_get(&c->table->nodes, c->own_id) : NULL;
}

static bool is_given_away(const struct prv_circumstances *c, uint32_t first)
{
    const struct svc_node *own = own_node(c);
    mu_map_foreach (e, &c->table->nodes) {
        const struct svc_node *n = e->value;
        if (n != own && has_block(n->blocks, n->block_count, first)) {
            return true;
        }
    }
    return false;
}

static void hold(struct prv_holdings *h, struct svc_block b)
{
    if (h->count < SVC_BLOCKS_MAX && is_block_of(h->range, b.first) &&
        !has_block(h->blocks, h->count, b.first)) {
        h->blocks[h->count++] = b;
    }
}

bool prv_holdings_follow(struct prv_holdings *h, const struct prv_circumstances *c)
{
    const struct prv_holdings old = *h;
    const struct svc_node *own = own_node(c);
    struct trf_range range = prv_range_of(c->table);
    bool is_leased[SVC_BLOCKS_MAX], has_leases = false;
    for (size_t i = 0; i < old.count; i++) {
        is_leased[i] = c->has_leases(c->arg, old.blocks[i].first);
        has_leases |= is_leased[i];
    }
    /* Tasks keep their addresses, so another range has to wait for their end. */
    bool is_moving =
        range.prefix_bits != 0 && memcmp(&range, &old.range, sizeof(range)) != 0;
    *h = (struct prv_holdings){.range = is_moving && !has_leases ? range : old.range};
    bool may_use = !c->is_leaving && !(is_moving && has_leases);
    for (size_t i = 0; may_use && own != NULL && i < own->block_count; i++) {
        hold(h, own->blocks[i]);
    }
    /* The leader may have lost its registry, or be of an older version. */
    for (size_t i = 0; may_use && own == NULL && !is_moving && i < old.count; i++) {
        if ((has_leases || !c->is_overdue) && !is_given_away(c, old.blocks[i].first)) {
            hold(h, old.blocks[i]);
        }
    }
    h->usable_count = h->count;
    for (size_t i = 0; i < old.count; i++) {
        if (is_leased[i]) {
            hold(h, old.blocks[i]);
        }
    }
    bool is_same = memcmp(&h->range, &old.range, sizeof(range)) == 0 &&
                   h->count == old.count && h->usable_count == old.usable_count;
    for (size_t i = 0; is_same && i < h->count; i++) {
        is_same = h->blocks[i].first == old.blocks[i].first &&
                  h->blocks[i].since_ms == old.blocks[i].since_ms;
    }
    return !is_same;
}

void prv_holdings_encode(const struct prv_holdings *h, char *own_id, struct mu_buf *out)
{
    struct prv_holdings copy = *h; /* a node's members are not const */
    struct trf_ip ip = trf_ip_format(h->range.first);
    char range_id[] = SVC_RANGE_ID;
    const struct svc_node range = {.id = range_id,
                                   .kind = SVC_RANGE,
                                   .ip = ip.s,
                                   .prefix_bits = (uint16_t)h->range.prefix_bits};
    svc_encode_node(out, &range, 0);
    struct svc_node own = {.kind = SVC_PEER, .blocks = copy.blocks};
    own.id = own_id;
    own.block_count = h->count;
    svc_encode_node(out, &own, 0);
}

void prv_holdings_take(struct prv_holdings *h, const struct svc_node *stored)
{
    if (stored->kind == SVC_RANGE) {
        h->range = range_of_node(stored);
    }
    for (size_t i = 0; i < stored->block_count; i++) {
        hold(h, stored->blocks[i]);
    }
    h->usable_count = h->count;
}

struct prv_place prv_place_of(const struct prv_holdings *h, uint32_t mtu)
{
    return (struct prv_place){h->range, h->blocks,
                              h->usable_count > 0 ? h->usable_count : h->count, mtu};
}

/* ---- peers ---- */

/* The tunnel's own packets must not be routed into it. */
static bool is_endpoint(const struct svc_node *n, struct trf_range range)
{
    if (n->ip == NULL || n->port == 0) {
        return false;
    }
    uint32_t ip = trf_ip_parse(n->ip);
    return strchr(n->ip, ':') != NULL
               ? strcmp(n->ip, "::") != 0 && strcmp(n->ip, "::1") != 0
               : ip != 0 && ip >> 24 != 127 && !trf_range_has(range, ip);
}

static struct svc_node *peer_from(const struct svc_node *n, const struct prv_holdings *h)
{
    struct svc_node *peer = svc_node_clone(n);
    peer->block_count = 0;
    for (size_t i = 0; i < n->block_count; i++) {
        if (is_block_of(h->range, n->blocks[i].first) &&
            !has_block(h->blocks, h->usable_count, n->blocks[i].first)) {
            peer->blocks[peer->block_count++] = n->blocks[i];
        }
    }
    if (!is_endpoint(n, h->range)) {
        free(mu_steal(&peer->ip));
    }
    return peer;
}

void prv_plan_make(struct prv_plan *plan,
                   const struct prv_holdings *h,
                   const struct prv_circumstances *c)
{
    const struct svc_node *own = own_node(c);
    struct mu_map keys = {0}; /* WireGuard knows a peer only by its key */
    prv_plan_release(plan);
    plan->held = *h;
    plan->peers = plug_alloc_array(h->count > 0 ? c->table->nodes.count : 0,
                                   sizeof(struct svc_node *));
    /* A leader that has the network and still leaves this host out has barred it. The
     * keys of removed hosts must go here too. */
    bool is_barred = c->is_overdue && prv_range_of(c->table).prefix_bits != 0;
    plan->keeps_old_peers = h->count > 0 && own == NULL && !is_barred;
    if (own != NULL && own->key != NULL) {
        (void)mu_map_put(&keys, own->key, plan);
    }
    mu_map_foreach (e, &c->table->nodes) {
        const struct svc_node *n = e->value;
        if ((n->kind == SVC_LEADER || n->kind == SVC_MASTER) && n->ip != NULL &&
            h->range.prefix_bits != 0 && trf_range_has(h->range, trf_ip_parse(n->ip))) {
            plan->master_in_range = trf_ip_parse(n->ip);
        }
        if (h->count == 0 || n->key == NULL || mu_map_get(&keys, n->key) != NULL) {
            continue;
        }
        struct svc_node *peer = peer_from(n, h);
        if (peer->block_count > 0) {
            (void)mu_map_put(&keys, n->key, plan);
            plan->peers[plan->peer_count++] = peer;
        } else {
            svc_node_destroy(peer);
        }
    }
    mu_map_release(&keys);
}

uint32_t prv_plan_mtu(const struct prv_plan *plan, uint32_t own_mtu)
{
    enum { SMALLEST_MTU = 576 }; /* RFC 791 */
    uint32_t mtu = own_mtu;
    for (size_t i = 0; i < plan->peer_count; i++) {
        uint32_t other = plan->peers[i]->mtu;
        mtu = other != 0 && other < mtu ? other : mtu;
    }
    return mtu > SMALLEST_MTU ? mtu : SMALLEST_MTU;
}

void prv_plan_release(struct prv_plan *plan)
{
    for (size_t i = 0; i < plan->peer_count; i++) {
        svc_node_destroy(plan->peers[i]);
    }
    free(plan->peers);
    *plan = (struct prv_plan){0};
}
