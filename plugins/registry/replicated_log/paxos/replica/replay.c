/* See replay.h. */
#include "replay.h"

#include <inttypes.h>

#include "../machine.h"
#include "chosen.h"
#include "votes.h"

/* Apply the accepted values up to committed. */
static int commit_to(struct paxos *p, uint64_t committed, struct mu_error *err)
{
    while (p->committed < committed) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, p->committed + 1);
        if (r == NULL) {
            return mu_fail(err, MU_E_CORRUPT,
                           "position %" PRIu64 " is missing, and it was chosen",
                           p->committed + 1);
        }
        int rc = chosen_apply(p, r->value, err);
        if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int
replay_accept(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    /* The entry also contains the position that was committed when the value was
     * accepted. The values up to that position are in earlier entries. */
    int rc = commit_to(p, e->committed, err);
    if (rc < 0 || e->position <= p->committed) {
        return rc;
    }
    /* A replica accepts values only in a window after its committed position (votes.c),
     * so a position far beyond it means that the journal is damaged. Check this first,
     * because the ring of votes_put() allocates a place for each position in between. */
    if (e->position - p->committed > 2 * PAXOS_WINDOW) {
        return mu_fail(err, MU_E_CORRUPT,
                       "position %" PRIu64
                       " is too far after the committed position %" PRIu64,
                       e->position, p->committed);
    }
    const struct paxos_record r = {.position = e->position,
                                   .ballot = e->ballot,
                                   .value = e->value,
                                   .is_durable = true};
    votes_put(p, &r);
    /* A vote is a promise, too, and there is no PROMISE entry for it. */
    if (paxos_ballot_cmp(&e->ballot, &p->promised) > 0) {
        p->promised = e->ballot;
    }
    return 0;
}

static int
replay_chosen(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    if (e->position <= p->committed) {
        return 0;
    }
    int rc = commit_to(p, e->position - 1, err);
    return rc < 0 ? rc : chosen_apply(p, e->value, err);
}

int replay_entry(struct paxos *p, const struct paxos_entry *e, struct mu_error *err)
{
    int rc = 0;
    struct rlog_state empty = {0};
    switch ((enum paxos_entry_kind)e->kind) {
    case PAXOS_ENTRY_IDENTITY:
        p->id = e->id;
        p->is_named = true;
        break;
    case PAXOS_ENTRY_STATUS:
        p->status = p->told_status = e->status;
        p->members = e->members;
        break;
    case PAXOS_ENTRY_PROMISE:
        /* A replica never promises a lower ballot than before, so the last entry has the
         * highest promise. */
        p->promised = e->ballot;
        break;
    case PAXOS_ENTRY_ACCEPT:
        rc = replay_accept(p, e, err);
        break;
    case PAXOS_ENTRY_CHOSEN:
        rc = replay_chosen(p, e, err);
        break;
    case PAXOS_ENTRY_COMMITTED:
        rc = commit_to(p, e->position, err);
        break;
    case PAXOS_ENTRY_SNAPSHOT:
        chosen_replace(p, e->position, &e->members, &empty); /* MAP entries follow */
        break;
    case PAXOS_ENTRY_MAP:
        rc = rlog_state_replay(&p->state, e->value->bytes, e->value->len, err);
        break;
    }
    p->noted = p->committed;
    return rc;
}
