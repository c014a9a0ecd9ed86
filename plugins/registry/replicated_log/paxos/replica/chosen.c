/* See chosen.h. */
#include "chosen.h"

#include <inttypes.h>

#include <muster/log.h>

#include "journal.h"
#include "snapshot.h"
#include "votes.h"

/* Keep the value for replicas that are behind. */
static void keep(struct paxos *p, struct paxos_value *value)
{
    /* The place was empty, so there is no old value to release. */
    (void)paxos_ring_put(&p->kept, p->committed, paxos_value_ref(value));
    p->kept_bytes += value->len;
    while (p->kept.count > PAXOS_KEEP || p->kept_bytes > PAXOS_KEEP_BYTES) {
        struct paxos_value *old = paxos_ring_shift(&p->kept);
        p->kept_bytes -= old->len;
        paxos_value_unref(old);
    }
}

/* A replica votes while it is a member. This change of the status needs no STATUS entry
 * in the journal, because a replay applies the members entry again. */
static void follow_members(struct paxos *p)
{
    bool is_member = paxos_members_find(&p->members, p->id) >= 0;
    if (is_member && p->status != PAXOS_VOTING) {
        p->status = p->told_status = PAXOS_VOTING;
        /* p->fx is NULL while the journal is replayed. A replay emits no effects, so it
         * cannot log. */
        if (p->fx != NULL) {
            paxos_log(p, MU_INFO, "this replica votes now: position=%" PRIu64,
                      p->committed);
        }
    } else if (!is_member && p->status == PAXOS_VOTING) {
        p->status = p->told_status = PAXOS_RECOVERING;
        if (p->fx != NULL) {
            paxos_log(p, MU_WARN,
                      "this replica was replaced by another one and no longer votes: "
                      "position=%" PRIu64,
                      p->committed);
        }
    }
}

int chosen_apply(struct paxos *p, struct paxos_value *value, struct mu_error *err)
{
    /* If the value is invalid, the replica must stop at the previous position. So apply
     * the value before the position counts as committed. */
    int rc = 0;
    struct paxos_members members = {0};
    if (value->kind == PAXOS_BATCH) {
        rc = rlog_state_replay(&p->state, value->bytes, value->len, err);
    } else if (value->kind == PAXOS_MEMBERS) {
        rc = paxos_value_members(value, &members, err);
    }
    if (rc < 0) {
        return rc;
    }
    if (value->kind == PAXOS_BATCH) {
        snapshot_follow(p, value);
    }
    (void)paxos_value_ref(value); /* votes_shift() may release the last reference */
    p->committed++;
    keep(p, value);
    votes_shift(p);
    if (value->kind == PAXOS_MEMBERS) {
        p->members = members;
        follow_members(p);
    }
    paxos_value_unref(value);
    return 0;
}

static void forget_before(struct paxos *p, uint64_t committed)
{
    /* Keep the later values: this replica has voted for them, and a later coordinator may
     * have to find them. */
    while (p->accepted.count > 0 && p->accepted.first <= committed) {
        votes_shift(p);
    }
    if (p->accepted.first <= committed) {
        p->accepted.first = committed + 1;
    }
    while (p->kept.count > 0) {
        paxos_value_unref(paxos_ring_shift(&p->kept));
    }
    p->kept.first = committed + 1;
    p->kept_bytes = 0;
    p->committed = p->noted = committed;
}

void chosen_replace(struct paxos *p,
                    uint64_t position,
                    const struct paxos_members *members,
                    struct rlog_state *state)
{
    forget_before(p, position);
    /* A copy of the old map cannot go on in the new map. Replicas that wait for it ask
     * again. */
    snapshot_drop(p, &p->rewrite);
    if (p->out.snapshot.copy != NULL) {
        snapshot_drop(p, &p->out.snapshot);
    }
    snapshot_drop_state(p, &p->state);
    p->state = *state;
    *state = (struct rlog_state){0};
    p->members = *members;
    follow_members(p);
}

bool chosen_promise_epoch(struct paxos *p)
{
    if (p->state.epoch <= p->promised.epoch) {
        return false;
    }
    /* Every real ballot of this epoch is higher, because its round is not 0. So the
     * coordinator of the epoch itself is not refused. */
    p->promised = (struct paxos_ballot){.epoch = p->state.epoch};
    return true;
}

void chosen_store_position(struct paxos *p)
{
    const struct paxos_entry e = {.kind = PAXOS_ENTRY_COMMITTED,
                                  .position = p->committed};
    (void)paxos_journal_store(p, &e, PAXOS_PENDING_NONE);
    p->noted = p->committed;
}

void chosen_release(struct paxos *p)
{
    while (p->accepted.count > 0) {
        votes_shift(p);
    }
    while (p->kept.count > 0) {
        paxos_value_unref(paxos_ring_shift(&p->kept));
    }
    paxos_ring_release(&p->accepted);
    paxos_ring_release(&p->kept);
    rlog_state_release(&p->state);
}
