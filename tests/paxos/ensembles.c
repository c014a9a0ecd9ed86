/* ZooKeeper ensembles that are emptied or replaced while the masters run. See world.h.
 *
 * Each ensemble elects one of its own masters, and all masters share the log. An operator
 * sets up new ensembles and moves the masters there one by one. A master has no lease
 * here: it never notices that it was deposed, and may learn of its election late. So only
 * the epochs stop it. The epochs, the repair and the question whether a rival lives are
 * the real code. */
#include <inttypes.h>

#include "election/zk/epochs.h"
#include "store/epoch_repair.h"
#include "world.h"

/* In the last part of a run, the leader must not change any more. */
#define CALM_MS (CONVERGED_MS - 100000u)

struct mu_registry_store {
    struct world *w;
    size_t k;
};

static void lead(struct world *w, size_t k, uint64_t epoch)
{
    struct node *n = &w->nodes[k];
    /* End the last leadership first, so that its failure is not taken for a refusal. */
    struct paxos_event resign = {.type = PAXOS_EV_RESIGN};
    n->term = (struct term){0};
    world_step(w, k, &resign);
    n->led = false;
    n->term = n->elected;
    faults_lead(w, k, epoch);
}

static bool is_in_office(const struct world *w, const struct term *t)
{
    return t->czxid != 0 && w->ensembles[t->ensemble].leader_czxid == t->czxid;
}

static void withdraw(struct world *w, size_t k)
{
    struct term *t = &w->nodes[k].term;
    if (is_in_office(w, t)) {
        w->ensembles[t->ensemble].leader_czxid = 0;
    }
    *t = (struct term){0};
}

/* ---- the plugins, as epoch_repair.c sees them ---- */

static uint64_t now_ms(const struct mu_host *host)
{
    const struct world *w = host->impl;
    return w->now_ms;
}

static void
log_line(const struct mu_host *host, int level, const char *text, const char *fields, ...)
{
    (void)level;
    (void)fields;
    world_note(host->impl, "%s", text);
}

static uint64_t rival_epoch(struct mu_registry_store *s, uint32_t *out_state)
{
    const struct paxos_rival rival = paxos_rival(s->w->nodes[s->k].p);
    /* No check may depend on a right answer while there are faults. */
    bool is_wrong =
        s->w->mistake == MISTAKE_NO_PATIENCE || world_chance(s->w, s->w->faults.unaware);
    *out_state = is_wrong ? MU_REGISTRY_RIVAL_ENDED : rival.state;
    return rival.epoch;
}

static int raise_epoch(void *instance, uint64_t epoch, struct mu_error *err)
{
    (void)err;
    const struct mu_registry_store *s = instance;
    struct world *w = s->w;
    struct node *n = &w->nodes[s->k];
    struct ensemble *e = &w->ensembles[n->term.ensemble];
    if (w->mistake == MISTAKE_OWN_EPOCH) {
        n->own_epoch = epoch + 1;
    } else if (is_in_office(w, &n->term) || w->mistake == MISTAKE_NO_CHECK) {
        if (epoch == e->last_epoch) {
            world_fail(w, "node %zu raises the epochs above those of its own successor",
                       s->k);
        }
        e->offset = zke_offset_above(n->term.czxid, epoch);
        w->raises++;
    }
    return 0;
}

static void on_look(struct world *w, struct event *e)
{
    static const struct mu_registry_ops registry = {.struct_size = sizeof(registry),
                                                    .rival_epoch = rival_epoch};
    static const struct mu_election_ops election = {.struct_size = sizeof(election),
                                                    .raise_epoch = raise_epoch};
    struct node *n = &w->nodes[e->to];
    if (!n->up || n->gen != e->gen || n->term.czxid != (int64_t)e->number) {
        return;
    }
    const struct mu_host host = {.impl = w, .now_ms = now_ms, .log = log_line};
    struct mu_registry_store store = {w, e->to};
    struct epoch_repair repair = {&host, &election, &store, n->not_before_ms, 0};
    const struct epoch_refusal refusal = {&registry, NULL,     &store,
                                          "log",     n->epoch, n->refused_ms};
    n->own_epoch = 0;
    bool ends =
        !epoch_repair_applies(&repair, &refusal) || epoch_repair_try(&repair, &refusal);
    n->not_before_ms = repair.not_before_ms;
    if (n->own_epoch != 0) {
        faults_lead(w, e->to, n->own_epoch);
    } else if (ends) {
        withdraw(w, e->to);
    } else {
        struct event *next = world_later(w, EPOCH_REPAIR_LOOK_MS, on_look);
        next->to = e->to;
        next->gen = e->gen;
        next->number = e->number;
    }
}

/* ---- the masters ---- */

void ensembles_led(struct world *w, size_t k, int status)
{
    struct node *n = &w->nodes[k];
    if (status == MU_E_FENCED && n->term.czxid != 0) {
        n->refused_ms = w->now_ms;
        struct event *e = world_later(w, EPOCH_REPAIR_LOOK_MS, on_look);
        e->to = k;
        e->gen = n->gen;
        e->number = (uint64_t)n->term.czxid;
        return;
    }
    if (status != 0) {
        withdraw(w, k);
        return;
    }
    if (w->now_ms > CALM_MS) {
        world_fail(w, "the leader still changes long after the last fault");
    }
    /* The epochs cannot show this, because a master might have taken a higher one. */
    for (size_t i = 0; i < w->reigns.count; i++) {
        const struct reign *r = &w->reigns.v[i];
        if (r->term.ensemble == n->term.ensemble && r->term.czxid > n->term.czxid &&
            r->committed < n->p->committed) {
            world_fail(w, "node %zu was deposed, but writes after its successor", k);
        }
    }
}

void ensembles_lost(struct world *w, size_t k)
{
    withdraw(w, k);
}

/* ---- the ensembles ---- */

static void on_elected(struct world *w, struct event *e)
{
    struct node *n = &w->nodes[e->to];
    if (n->up && n->gen == e->gen && n->elected.czxid == (int64_t)e->number) {
        lead(w, e->to, n->elected_epoch);
    }
}

static void elect(struct world *w, size_t k)
{
    struct node *n = &w->nodes[k];
    struct ensemble *z = &w->ensembles[n->ensemble];
    z->czxid += (int64_t)world_rand(w, 1, 1000);
    z->leader_czxid = z->czxid;
    z->leader = k;
    z->leader_gen = n->gen;
    n->elected = (struct term){n->ensemble, z->czxid};
    n->elected_epoch = z->last_epoch = zke_epoch(z->czxid, z->offset);
    bool is_late = world_chance(w, w->faults.stale_leader);
    struct event *e = world_later(w, is_late ? world_rand(w, 0, 20000) : 0, on_elected);
    e->to = k;
    e->gen = n->gen;
    e->number = (uint64_t)z->czxid;
}

/* A new ensemble is empty, or has a copy of the znodes. Its servers may have had some
 * elections among themselves. */
static void set_up(struct world *w)
{
    size_t count = w->ensemble_count++;
    bool is_copy = count > 0 && world_rand(w, 0, 3) == 0;
    w->ensembles[count] =
        (struct ensemble){.czxid = (int64_t)(world_rand(w, 0, count == 0 ? 9 : 2) << 32 |
                                             world_rand(w, 1, 1 << 30)),
                          .offset = is_copy ? w->ensembles[count - 1].offset : 0};
    world_note(w, "ensemble %zu is set up", count);
}

static void on_turn(struct world *w, struct event *e)
{
    (void)e;
    world_later(w, world_rand(w, 100, 900), on_turn);
    size_t k = (size_t)world_rand(w, 0, w->count - 1);
    struct node *n = &w->nodes[k];
    struct ensemble *z = &w->ensembles[n->ensemble];
    const struct node *leader = &w->nodes[z->leader];
    bool has_leader = z->leader_czxid != 0 && leader->up &&
                      leader->gen == z->leader_gen && leader->ensemble == n->ensemble;
    if (w->ensemble_count < ENSEMBLES_MAX && world_chance(w, 10000)) {
        set_up(w);
    } else if (n->ensemble != w->ensemble_count - 1 && world_chance(w, 50000)) {
        n->ensemble = w->ensemble_count - 1;
        world_note(w, "%zu moves to ensemble %zu", k, n->ensemble);
    } else if (world_chance(w, 2000)) {
        z->czxid += INT64_C(1) << 32; /* its servers elect a new leader */
    } else if (n->up && (!has_leader || world_chance(w, 60000))) {
        elect(w, k);
    }
}

void ensembles_begin(struct world *w)
{
    /* Only the ensembles elect. */
    w->next_election_ms = UINT64_MAX;
    w->faults.returns = 0;
    set_up(w);
    world_later(w, 100, on_turn);
}
