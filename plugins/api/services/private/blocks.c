/* See blocks.h. */
#include "blocks.h"

#include <arpa/inet.h>

#include "base/hash.h"
#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "services/codec.h"

enum { BLOCK_SHIFT = 32 - SVC_BLOCK_BITS, GRANTS_AT_ONCE = 256 };

struct prl_slot {
    struct prl_holder *owner;
    int64_t since_ms;
    bool is_pending; /* granted, and not stored yet */
};

static const char *const state_words[] = {[PRL_PEERED] = "peered ",
                                          [PRL_BARRED] = "barred ",
                                          [PRL_TOLD] = "told ",
                                          [PRL_REMOVED] = "removed "};

/* ---- addresses ---- */

struct prl_text prl_format_ip(uint32_t address)
{
    struct prl_text t;
    (void)inet_ntop(AF_INET, &(struct in_addr){htonl(address)}, t.s, sizeof(t.s));
    return t;
}

struct prl_text prl_format_range(struct prl_range range)
{
    struct prl_text t = prl_format_ip(range.first);
    size_t len = strlen(t.s);
    (void)snprintf(t.s + len, sizeof(t.s) - len, "/%u", range.bits & 63);
    return t;
}

int prl_parse_range(const char *text, struct prl_range *out, struct mu_error *err)
{
    size_t len = strcspn(text, "/");
    mu_auto_free char *first = plug_copy(text, len);
    uint64_t bits = 0;
    if (text[len] != '/' || mu_parse_u64(text + len + 1, &bits, err) < 0 || bits < 8 ||
        bits >= SVC_BLOCK_BITS || !svc_is_virtual_ip(first) ||
        ntohl(inet_addr(first)) << bits != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'%.60s' is no range of private IPv4 addresses. Give its first "
                       "address and 8 to 23 bits, as in 10.56.0.0/13",
                       text);
    }
    *out = (struct prl_range){ntohl(inet_addr(first)), (uint32_t)bits};
    return 0;
}

static size_t slot_count(const struct prl_blocks *b)
{
    return (size_t)1 << (SVC_BLOCK_BITS - b->range.bits);
}

void prl_blocks_count(const struct prl_blocks *b, size_t *out_used, size_t *out_all)
{
    *out_used = 0;
    *out_all = b->slots != NULL ? slot_count(b) - 1 : 0;
    for (size_t i = 1; i <= *out_all; i++) {
        const struct prl_holder *owner = b->slots[i].owner;
        *out_used += owner != NULL && owner->state != PRL_REMOVED;
    }
}

bool prl_blocks_cover(const struct prl_blocks *b, uint32_t address)
{
    return (address - b->range.first) >> BLOCK_SHIFT < slot_count(b);
}

/* For a block that has been checked. */
static struct prl_slot *slot_at(const struct prl_blocks *b, uint32_t address)
{
    return &b->slots[(address - b->range.first) >> BLOCK_SHIFT];
}

/* NULL outside the range, and for its first block, which has the tasks' gateway. */
static struct prl_slot *slot_of(const struct prl_blocks *b, uint32_t address)
{
    size_t index = (address - b->range.first) >> BLOCK_SHIFT;
    return index > 0 && index < slot_count(b) ? &b->slots[index] : NULL;
}

const struct prl_holder *prl_blocks_owner(const struct prl_blocks *b, uint32_t address)
{
    const struct prl_slot *s = slot_of(b, address);
    return s != NULL ? s->owner : NULL;
}

/* ---- holders ---- */

static const char *agent_of(const struct svc_node *n)
{
    return n->id + strlen(SVC_PEER_PREFIX);
}

static void touch(struct prl_blocks *b, const struct prl_holder *h)
{
    (void)mu_map_put(&b->changed, h->id, b);
    (void)mu_map_put(&b->unstored, h->id, b);
}

static struct prl_holder *
make_holder(struct prl_blocks *b, const char *id, uint32_t state, int64_t since_ms)
{
    struct prl_holder *h = PLUG_NEW(struct prl_holder);
    *h = (struct prl_holder){
        .state = state, .since_ms = since_ms, .node = PLUG_NEW(struct svc_node)};
    h->id = mu_map_add(&b->holders, id, h);
    h->node->id = plug_format(SVC_PEER_PREFIX "%s", id);
    h->node->kind = SVC_PEER;
    touch(b, h);
    return h;
}

static void destroy_holder(struct prl_blocks *b, struct prl_holder *h)
{
    svc_node_destroy(h->node);
    free(h->rival);
    free(mu_map_remove(&b->holders, h->id));
}

/* Nobody else may have the key. */
static void
describe(struct prl_blocks *b, struct prl_holder *h, const struct svc_node *as)
{
    struct svc_node *n = h->node;
    if (plug_same_text(n->key, as->key) && plug_same_text(n->name, as->name) &&
        plug_same_text(n->ip, as->ip) && n->port == as->port && n->mtu == as->mtu) {
        return;
    }
    if (n->key != NULL) {
        (void)mu_map_remove(&b->keys, n->key);
    }
    if (as->key != NULL) {
        (void)mu_map_put(&b->keys, as->key, h);
    }
    mu_text_set(&n->key, as->key);
    mu_text_set(&n->name, as->name);
    mu_text_set(&n->ip, as->ip);
    n->port = as->port;
    n->mtu = as->mtu;
    touch(b, h);
}

static struct prl_holder *owner_of_key(const struct prl_blocks *b, const char *key)
{
    return key != NULL ? mu_map_get(&b->keys, key) : NULL;
}

void prl_blocks_move(struct prl_blocks *b,
                     struct prl_holder *h,
                     enum prl_state state,
                     int64_t now_ms)
{
    if (h->state == state) {
        return;
    }
    h->state = state;
    h->since_ms = state >= PRL_TOLD ? now_ms : 0;
    touch(b, h);
    if (state == PRL_REMOVED) {
        describe(b, h, &(struct svc_node){0});
        if (h->node->block_count == 0) {
            destroy_holder(b, h);
        }
    }
}

static void
bar(struct prl_blocks *b, struct prl_holder *h, const char *rival, uint32_t disputed)
{
    prl_blocks_move(b, h, PRL_BARRED, 0);
    mu_text_set(&h->rival, rival);
    h->disputed = disputed;
}

static size_t place_of_block(const struct svc_node *n, uint32_t first)
{
    size_t at = 0;
    while (at < n->block_count && n->blocks[at].first != first) {
        at++;
    }
    return at;
}

/* Take the block from its owner, if it has one. That must not be `h`. */
static void
give(struct prl_blocks *b, struct prl_holder *h, struct svc_block block, bool is_pending)
{
    struct prl_slot *s = slot_at(b, block.first);
    struct prl_holder *former = s->owner;
    if (former != NULL) {
        struct svc_node *n = former->node;
        size_t at = place_of_block(n, block.first);
        memmove(&n->blocks[at], &n->blocks[at + 1],
                (--n->block_count - at) * sizeof(block));
        touch(b, former);
        if (former->state == PRL_REMOVED && n->block_count == 0) {
            destroy_holder(b, former);
        } else if (former->state != PRL_REMOVED && s->is_pending) {
            (void)mu_map_put(&b->needy, former->id, b);
        } else if (former->state != PRL_REMOVED) {
            bar(b, former, h->id, block.first);
        }
    }
    struct svc_node *own = h->node;
    own->blocks = mu_xrealloc_array(own->blocks, own->block_count + 1, sizeof(block));
    own->blocks[own->block_count++] = block;
    *s = (struct prl_slot){h, block.since_ms, is_pending};
    touch(b, h);
}

static void
give_free_blocks(struct prl_blocks *b, struct prl_holder *h, const struct svc_node *from)
{
    for (size_t i = 0; i < from->block_count; i++) {
        const struct prl_slot *s = slot_of(b, from->blocks[i].first);
        if (s != NULL && s->owner == NULL && h->node->block_count < SVC_BLOCKS_MAX) {
            give(b, h, from->blocks[i], false);
        }
    }
}

/* ---- what hosts say ---- */

/* The same key, or the same grant of a block, shows a host that has got a new id. */
static void remove_former_selves(struct prl_blocks *b,
                                 const struct prl_holder *h,
                                 const struct svc_node *report,
                                 int64_t now_ms)
{
    for (size_t i = 0; i <= report->block_count; i++) {
        const struct prl_slot *s = i > 0 ? slot_of(b, report->blocks[i - 1].first) : NULL;
        struct prl_holder *other =
            i == 0 ? owner_of_key(b, report->key)
            : s != NULL && s->since_ms == report->blocks[i - 1].since_ms ? s->owner
                                                                         : NULL;
        if (other != NULL && other != h && !b->is_alive(b->arg, other->id, report->ip)) {
            prl_blocks_move(b, other, PRL_REMOVED, now_ms);
        }
    }
}

/* Bar the host, and return true, if it loses the key or a block. */
static bool
loses(struct prl_blocks *b, struct prl_holder *h, const struct svc_node *report)
{
    const struct prl_holder *other = owner_of_key(b, report->key);
    if (other != NULL && other != h) {
        bar(b, h, other->id, 0);
        return true;
    }
    for (size_t i = 0; i < report->block_count; i++) {
        const struct prl_slot *s = slot_of(b, report->blocks[i].first);
        if (s != NULL && s->owner != NULL && s->owner != h && !s->is_pending &&
            s->owner->state != PRL_REMOVED && s->since_ms <= report->blocks[i].since_ms) {
            bar(b, h, s->owner->id, report->blocks[i].first);
            return true;
        }
    }
    return false;
}

/* The reported blocks come first, so that the host keeps its own address. */
static void
take_claims(struct prl_blocks *b, struct prl_holder *h, const struct svc_node *report)
{
    struct svc_node *n = h->node;
    for (size_t i = 0, front = 0; i < report->block_count; i++) {
        struct prl_slot *s = slot_of(b, report->blocks[i].first);
        if (s != NULL && s->owner != h && n->block_count < SVC_BLOCKS_MAX) {
            give(b, h, report->blocks[i], false);
        }
        size_t at = place_of_block(n, report->blocks[i].first);
        if (s == NULL || at == n->block_count || at < front) {
            continue;
        }
        if (at > front || s->is_pending) {
            const struct svc_block moved = n->blocks[at];
            n->blocks[at] = n->blocks[front];
            n->blocks[front] = moved;
            s->is_pending = false;
            touch(b, h);
        }
        front++;
    }
}

void prl_blocks_report(struct prl_blocks *b,
                       const struct svc_node *report,
                       int64_t now_ms)
{
    struct prl_holder *h = mu_map_get(&b->holders, agent_of(report));
    /* A gateway has an obstacle too, but it has a key, and needs an address. */
    if (report->obstacle != NULL && report->key == NULL &&
        report->block_count + report->wanted_blocks == 0) {
        if (h != NULL) {
            prl_blocks_move(b, h, PRL_REMOVED, now_ms);
        }
        return;
    }
    h = h != NULL ? h : make_holder(b, agent_of(report), PRL_PEERED, 0);
    remove_former_selves(b, h, report, now_ms);
    if (loses(b, h, report)) {
        give_free_blocks(b, h, report); /* its tasks use them */
        return;
    }
    prl_blocks_move(b, h, PRL_PEERED, now_ms);
    describe(b, h, report);
    take_claims(b, h, report);
    h->wanted = report->wanted_blocks > 0 ? report->wanted_blocks : 1;
    (void)mu_map_put(&b->needy, h->id, b);
}

void prl_blocks_told(struct prl_blocks *b, const struct svc_node *peer, int64_t now_ms)
{
    struct prl_holder *h = mu_map_get(&b->holders, agent_of(peer));
    if (h == NULL) {
        /* The host that tells may have missed the removal of this peer. */
        bool is_possible = peer->block_count > 0 && owner_of_key(b, peer->key) == NULL;
        for (size_t i = 0; i < peer->block_count; i++) {
            const struct prl_slot *s = slot_of(b, peer->blocks[i].first);
            is_possible = is_possible && s != NULL && (s->owner == NULL || s->is_pending);
        }
        if (!is_possible) {
            return;
        }
        h = make_holder(b, agent_of(peer), PRL_TOLD, now_ms);
        describe(b, h, peer);
        take_claims(b, h, peer);
    }
    give_free_blocks(b, h, peer);
}

/* ---- new blocks ---- */

/* After a loss of the registry, a leader may not know which blocks are taken. With the
 * lowest free block it would hit one at once, so the search begins at a hash. */
static bool find_block(const struct prl_blocks *b,
                       const char *id,
                       int64_t now_ms,
                       struct svc_block *out)
{
    size_t count = slot_count(b) - 1, start = mu_hash64(0, id, strlen(id)) % count;
    const struct prl_slot *best = NULL;
    for (size_t i = 0; i < count && (best == NULL || best->owner != NULL); i++) {
        const struct prl_slot *s = &b->slots[1 + (start + i) % count];
        const struct prl_holder *h = s->owner;
        if (h == NULL ||
            (h->state == PRL_REMOVED && now_ms - h->since_ms >= PRL_REST_MS &&
             (best == NULL || h->since_ms < best->owner->since_ms))) {
            best = s;
        }
    }
    if (best != NULL) {
        /* A reused block counts as older than before. So its removed host, if that comes
         * back, cannot take it from the new one. */
        out->first = b->range.first + ((uint32_t)(best - b->slots) << BLOCK_SHIFT);
        out->since_ms =
            best->owner == NULL ? now_ms : best->since_ms - (best->since_ms > 0);
    }
    return best != NULL;
}

void prl_blocks_grant(struct prl_blocks *b, int64_t now_ms)
{
    b->is_full = false;
    for (size_t granted = 0; b->needy.first != NULL && granted < GRANTS_AT_ONCE;) {
        struct prl_holder *h = mu_map_get(&b->holders, b->needy.first->key);
        bool wants = h != NULL && h->state == PRL_PEERED &&
                     h->node->block_count < h->wanted &&
                     h->node->block_count < SVC_BLOCKS_MAX;
        struct svc_block block = {0};
        if (wants && !find_block(b, h->id, now_ms, &block)) {
            b->is_full = true;
            return;
        }
        (void)mu_map_remove(&b->needy, b->needy.first->key);
        if (wants) {
            give(b, h, block, true);
            granted++;
            (void)mu_map_put(&b->needy, h->id, b); /* the others come first */
        }
    }
}

struct svc_node *prl_blocks_peer(const struct prl_blocks *b, const char *id)
{
    const struct prl_holder *h = mu_map_get(&b->holders, id);
    if (h == NULL || h->state != PRL_PEERED) {
        return NULL;
    }
    struct svc_node *n = svc_node_clone(h->node);
    n->block_count = 0;
    for (size_t i = 0; i < h->node->block_count; i++) {
        if (!slot_at(b, h->node->blocks[i].first)->is_pending) {
            n->blocks[n->block_count++] = h->node->blocks[i];
        }
    }
    if (n->block_count == 0) {
        svc_node_destroy(mu_steal(&n));
    }
    return n;
}

/* ---- the store ---- */

/* A value is a word for the state, and the line of the node. Its number is since_ms. */
void prl_blocks_take(struct prl_blocks *b, struct mu_pairs *out)
{
    MU_AUTO_BUF(value, SVC_LINE_MAX);
    mu_map_foreach (e, &b->unstored) {
        const struct prl_holder *h = mu_map_get(&b->holders, e->key);
        mu_buf_clear(&value);
        if (h != NULL) {
            (void)mu_buf_puts(&value, state_words[h->state]);
            svc_encode_node(&value, h->node, (uint64_t)h->since_ms);
        }
        mu_pairs_add(out, e->key, mu_buf_str(&value));
        (void)mu_map_put(&b->storing, e->key, b);
    }
    mu_map_release(&b->unstored);
}

void prl_blocks_stored(struct prl_blocks *b, bool has_succeeded)
{
    mu_map_foreach (e, &b->storing) {
        const struct prl_holder *h = mu_map_get(&b->holders, e->key);
        for (size_t i = 0; has_succeeded && h != NULL && i < h->node->block_count; i++) {
            slot_at(b, h->node->blocks[i].first)->is_pending = false;
        }
        (void)mu_map_put(has_succeeded ? &b->changed : &b->unstored, e->key, b);
    }
    mu_map_release(&b->storing);
}

bool prl_blocks_load(struct prl_blocks *b, const char *value)
{
    uint32_t state = 0;
    while (strncmp(value, state_words[state], strlen(state_words[state])) != 0) {
        if (++state == PLUG_COUNT_OF(state_words)) {
            return false;
        }
    }
    const char *text = value + strlen(state_words[state]);
    struct svc_line line;
    struct mu_error err;
    bool is_good = svc_decode_line(text, strlen(text), &line, &err) == 0 &&
                   line.node != NULL && line.node->kind == SVC_PEER &&
                   mu_map_get(&b->holders, agent_of(line.node)) == NULL &&
                   owner_of_key(b, line.node->key) == NULL;
    if (is_good) {
        struct prl_holder *h =
            make_holder(b, agent_of(line.node), state, (int64_t)line.number);
        describe(b, h, line.node);
        give_free_blocks(b, h, line.node);
        is_good = h->node->block_count == line.node->block_count;
        (void)mu_map_remove(&b->unstored, h->id);
    }
    svc_line_release(&line);
    return is_good;
}

void prl_blocks_init(struct prl_blocks *b, struct prl_range range)
{
    b->range = range;
    b->slots = plug_alloc_array(slot_count(b), sizeof(*b->slots));
}

void prl_blocks_release(struct prl_blocks *b)
{
    while (b->holders.first != NULL) {
        destroy_holder(b, b->holders.first->value);
    }
    struct mu_map *const maps[] = {&b->holders, &b->changed,  &b->keys,
                                   &b->needy,   &b->unstored, &b->storing};
    for (size_t i = 0; i < PLUG_COUNT_OF(maps); i++) {
        mu_map_release(maps[i]);
    }
    free(b->slots);
    *b = (struct prl_blocks){0};
}
