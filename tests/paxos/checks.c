/* The rules that must hold after every step, and those that must hold at the end. */
#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "replicated_log/map/codec.h"
#include "world.h"

static struct chosen *at(struct world *w, uint64_t position)
{
    while (w->chosen.count < position) {
        MU_VEC_PUSH_ZERO(&w->chosen);
    }
    return &w->chosen.v[position - 1];
}

/* Return the token of a batch, or 0 if v is not a batch. append() in main.c stores the
 * token in the value of the batch's first operation. */
static uint64_t token_of(const struct paxos_value *v)
{
    struct rlog_record r;
    struct mu_registry_op op;
    struct mu_error err;
    uint64_t token = 0;
    if (v->kind == PAXOS_BATCH && rlog_decode(v->bytes, v->len, &r, &err) == 0 &&
        rlog_next_op(&r, &op) && op.value_len >= sizeof(token)) {
        memcpy(&token, op.value, sizeof(token));
    }
    return token;
}

/* A batch is chosen for one position only. The log is linearizable: the position of a
 * batch is higher than all positions that were acknowledged before the client sent the
 * batch. */
static void check_order(struct world *w, uint64_t position, const struct paxos_value *v)
{
    uint64_t token = token_of(v);
    if (token == 0) {
        return;
    }
    struct token *t = &w->tokens.v[token - 1];
    if (t->position != 0 && t->position != position) {
        world_fail(
            w, "batch %" PRIu64 " is at position %" PRIu64 " and at position %" PRIu64,
            token, t->position, position);
    }
    if (t->refused) {
        world_fail(
            w, "batch %" PRIu64 " was refused, but is in the log at position %" PRIu64,
            token, position);
    }
    if (position <= t->after) {
        world_fail(w,
                   "batch %" PRIu64 " is at position %" PRIu64
                   ", but was sent after position %" PRIu64 " was acknowledged",
                   token, position, t->after);
    }
    t->position = position;
}

/* Once a later epoch has led, batches of an earlier epoch must not change the map. */
static void check_fenced(struct world *w, uint64_t position)
{
    const struct chosen *c = at(w, position);
    uint64_t token = c->value == NULL ? 0 : token_of(c->value);
    if (token == 0 || position < 2 || c->state == 0 || at(w, position - 1)->state == 0 ||
        at(w, position)->state == at(w, position - 1)->state) {
        return;
    }
    uint64_t epoch = w->tokens.v[token - 1].epoch;
    for (size_t i = 0; i < w->reigns.count; i++) {
        const struct reign *r = &w->reigns.v[i];
        if (r->epoch > epoch && position > r->committed) {
            world_fail(w,
                       "batch %" PRIu64 " of epoch %" PRIu64
                       " changes the map at position %" PRIu64 ", and epoch %" PRIu64
                       " had already begun to lead at position %" PRIu64,
                       token, epoch, position, r->epoch, r->committed);
        }
    }
}

static void hash_entry(void *arg, const char *key, const void *value, size_t len)
{
    uint64_t *hash = arg;
    *hash = mu_siphash(*hash, 1, key, strlen(key));
    *hash = mu_siphash(*hash, 2, value, len);
}

/* Return the highest epoch that has begun at this position or before. */
static uint64_t epoch_at(struct world *w, uint64_t position, const struct paxos_value *v)
{
    struct rlog_record r;
    struct mu_error err;
    uint64_t epoch = position > 1 ? at(w, position - 1)->epoch : 0;
    bool begins = v->kind == PAXOS_BATCH &&
                  rlog_decode(v->bytes, v->len, &r, &err) == 0 && r.epoch > epoch;
    return begins ? r.epoch : epoch;
}

static void check_value(struct world *w, size_t k, uint64_t position)
{
    struct paxos_value *v = paxos_ring_get(&w->nodes[k].p->kept, position);
    if (v == NULL) {
        return; /* the replica got a whole map instead of this value */
    }
    struct chosen *c = at(w, position);
    if (c->value == NULL) {
        c->value = paxos_value_ref(v);
        c->epoch = epoch_at(w, position, v);
        check_order(w, position, v);
    } else if (!paxos_value_equal(c->value, v)) {
        world_fail(w, "position %" PRIu64 " has two values, one of them on node %zu",
                   position, k);
    }
}

static void check_map(struct world *w, size_t k, const struct paxos *p, const char *what)
{
    uint64_t hash = p->state.epoch + 1;
    rlog_map_each(&p->state.map, hash_entry, &hash);
    struct chosen *c = at(w, p->committed);
    if (c->state == 0) {
        c->state = hash;
    } else if (c->state != hash) {
        world_fail(w,
                   "the %s of node %zu at position %" PRIu64
                   " differs from the map of another node",
                   what, k, p->committed);
    }
}

void check_rewrite(struct world *w, size_t k, const struct paxos_entries *list)
{
    static const struct paxos_config cfg = {.id = 1, .address = "", .quorum = 1};
    struct paxos *p = paxos_create(&cfg);
    struct mu_error err;
    for (size_t i = 0; i < list->count; i++) {
        if (paxos_replay(p, list->v[i].data, list->v[i].len, &err) < 0) {
            world_fail(w, "the new journal of node %zu: %s", k, err.text);
        }
    }
    if (p->committed > 0) {
        check_map(w, k, p, "new journal");
    }
    paxos_destroy(p);
}

void check_node(struct world *w, size_t k)
{
    struct node *n = &w->nodes[k];
    const struct paxos *p = n->p;
    if (p->committed < n->seen && p->failed == 0 && n->up && n->seen <= p->noted) {
        world_fail(w,
                   "the committed position of node %zu went back from %" PRIu64
                   " to %" PRIu64,
                   k, n->seen, p->committed);
    }
    if (p->committed == n->seen) {
        return;
    }
    for (uint64_t position = n->seen + 1; position <= p->committed; position++) {
        check_value(w, k, position);
    }
    n->seen = p->committed;
    if (p->committed == 0) {
        return;
    }
    check_map(w, k, p, "map");
    check_fenced(w, p->committed);
}

/* A new leader must have everything that was acknowledged before its election, and
 * everything that leaders of earlier epochs have acknowledged since then. The new leader
 * may lack the batches of a later epoch, because the later epoch fences this leader. */
void check_led(struct world *w, size_t k)
{
    const struct node *n = &w->nodes[k];
    uint64_t needed = n->asked_at;
    for (size_t i = 0; i < w->tokens.count; i++) {
        const struct token *t = &w->tokens.v[i];
        if (t->acked && t->epoch < n->epoch && t->position > needed) {
            needed = t->position;
        }
    }
    if (n->p->committed < needed) {
        world_fail(w,
                   "node %zu leads with committed position %" PRIu64
                   ", but position %" PRIu64 " was acknowledged",
                   k, n->p->committed, needed);
    }
}

/* An acknowledged batch is chosen, and the map contains its changes. Once a later epoch
 * leads, no batch of an earlier epoch may be acknowledged at a position after the start
 * of the later epoch. */
void check_acked(struct world *w, uint64_t token)
{
    struct token *t = &w->tokens.v[token - 1];
    if (t->position == 0) {
        world_fail(w, "batch %" PRIu64 " was acknowledged, but is not in the log", token);
        return;
    }
    if (at(w, t->position)->epoch > t->epoch) {
        world_fail(w,
                   "batch %" PRIu64 " of epoch %" PRIu64 " was acknowledged, but epoch "
                   "%" PRIu64 " had begun before it, so no replica applies the batch",
                   token, t->epoch, at(w, t->position)->epoch);
    }
    for (size_t i = 0; i < w->reigns.count; i++) {
        const struct reign *r = &w->reigns.v[i];
        if (r->epoch > t->epoch && t->position > r->committed) {
            world_fail(w,
                       "epoch %" PRIu64 " wrote position %" PRIu64 " after epoch %" PRIu64
                       " had begun to lead at position %" PRIu64,
                       t->epoch, t->position, r->epoch, r->committed);
        }
    }
    if (t->position > w->highest_acked) {
        w->highest_acked = t->position;
    }
}

static void fail_waiting(struct world *w, size_t k, size_t voting)
{
    const struct paxos *p = w->nodes[k].p;
    struct mu_buf why;
    mu_buf_init(&why, 1024);
    paxos_explain(p, &why);
    world_fail(w, "%zu of %zu members vote at the end of the run; node %zu is %s: %s",
               voting, w->members, k, paxos_status_name(p->status), mu_buf_str(&why));
    mu_buf_release(&why);
}

void check_end(struct world *w)
{
    uint64_t committed = 0;
    size_t voting = 0;
    bool led = false;
    for (size_t k = 0; k < w->count; k++) {
        const struct paxos *p = w->nodes[k].p;
        if (!w->nodes[k].up) {
            continue; /* the spare, which the operator has removed */
        }
        led = led || w->nodes[k].led;
        voting += p->status == PAXOS_VOTING;
        if (w->seated != 0 && p->status == PAXOS_VOTING && (w->seated >> k & 1) == 0) {
            world_fail(w, "node %zu votes at the end of the run, but has no seat", k);
        }
        committed = p->committed > committed ? p->committed : committed;
    }
    const struct paxos_members *members = faults_members(w);
    if (members == NULL || members->count != w->members || members->quorum != w->quorum) {
        world_fail(w,
                   "the log's members or quorum are wrong at the end of the run: %u "
                   "members, %zu masters",
                   members == NULL ? 0 : members->count, w->members);
    }
    for (size_t k = 0; k < w->count && voting != w->members; k++) {
        if (w->nodes[k].up && w->nodes[k].p->status != PAXOS_VOTING) {
            fail_waiting(w, k, voting);
        }
    }
    if (!led) {
        world_fail(w, "no node leads at the end of the run");
    }
    for (size_t k = 0; k < w->count; k++) {
        if (w->nodes[k].up && w->nodes[k].p->committed != committed) {
            world_fail(w,
                       "at the end of the run, node %zu is at position %" PRIu64
                       ", but another node is at position %" PRIu64,
                       k, w->nodes[k].p->committed, committed);
        }
    }
    if (committed < w->highest_acked) {
        world_fail(w,
                   "position %" PRIu64 " was acknowledged, but the log ends at %" PRIu64,
                   w->highest_acked, committed);
    }
}

void check_disaster(struct world *w, size_t reigns_before, size_t acked_before)
{
    if (w->reigns.count != reigns_before || w->acked != acked_before) {
        world_fail(w,
                   "a node led or acknowledged a batch after a quorum of disks was lost");
    }
    for (size_t k = 0; k < w->count; k++) {
        struct mu_buf why;
        mu_buf_init(&why, 2048);
        if (w->nodes[k].up) {
            paxos_explain(w->nodes[k].p, &why);
        }
        if (w->nodes[k].up && why.len == 0) {
            world_fail(w, "node %zu does not report what it waits for", k);
        }
        mu_buf_release(&why);
    }
}
