/* See salvage.h. */
#include "salvage.h"

#include "chosen.h"
#include "journal.h"
#include "snapshot.h"
#include "votes.h"

/* The other members may have chosen each value that this replica has accepted, and a
 * client may have got its answer. The values after a gap may depend on the missing one,
 * so they are left out. */
static void take_accepted(struct paxos *p, struct paxos_salvage *out)
{
    struct mu_error err;
    for (const struct paxos_record *r;
         (r = paxos_ring_get(&p->accepted, p->committed + 1)) != NULL &&
         chosen_apply(p, r->value, &err) == 0;) {
        out->taken++;
    }
    while (p->accepted.count > 0) {
        out->left_out += paxos_ring_get(&p->accepted, p->accepted.first) != NULL;
        votes_shift(p);
    }
}

bool paxos_salvage(struct paxos *p, uint64_t id, struct paxos_salvage *out)
{
    struct paxos_salvage s = {0};
    take_accepted(p, &s); /* first, because one of them may add members */
    int own = paxos_members_find(&p->members, p->id);
    if (own >= 0 && p->members.count == 1) {
        return false;
    }
    struct paxos_members alone = {.log = id, .quorum = 1};
    (void)paxos_members_add(&alone, id, own < 0 ? "" : p->members.v[own].address);
    p->members = alone;
    p->id = id;
    p->status = PAXOS_VOTING;
    (void)chosen_promise_epoch(p); /* no coordinator runs */
    p->promised =
        (struct paxos_ballot){.epoch = p->promised.epoch + PAXOS_SALVAGE_EPOCHS};

    snapshot_begin(p, &p->rewrite);
    while (!snapshot_step(p, &p->rewrite)) {
    }
    struct paxos_effects fx = {0};
    p->fx = &fx;
    paxos_journal_rewrite(p, &p->rewrite.entries, true);
    p->fx = NULL;
    paxos_entries_move(&s.entries, &fx.v[0].entries);
    paxos_effects_release(&fx);
    s.position = p->committed;
    *out = s;
    return true;
}
