/* See learner.h. */
#include "learner.h"

#include <inttypes.h>

#include <muster/log.h>

#include "coordinator/coordinator.h"
#include "coordinator/proposals.h"
#include "replica/chosen.h"
#include "replica/fetch.h"
#include "replica/journal.h"
#include "replica/snapshot.h"

void learner_commit(struct paxos *p, struct paxos_value *value, bool stores)
{
    struct mu_error err;
    if (stores) {
        const struct paxos_entry e = {
            .kind = PAXOS_ENTRY_CHOSEN, .position = p->committed + 1, .value = value};
        /* No answer waits for this entry. If a crash loses the entry, this replica
         * fetches the value again from another replica. */
        (void)paxos_journal_store(p, &e, PAXOS_PENDING_NONE);
        p->noted = p->committed + 1;
    }
    (void)paxos_value_ref(value); /* the coordinator may release its own reference */
    int rc = chosen_apply(p, value, &err);
    if (rc < 0) {
        p->failed = rc;
        paxos_log(p, MU_ERROR,
                  "the log cannot be read, this replica stops: position=%" PRIu64
                  " error=%s",
                  p->committed + 1, err.text);
        coordinator_end(p, rc, MU_E_UNKNOWN_OUTCOME, err.text);
    } else {
        coordinator_committed(p, value);
    }
    /* The value may have begun a later epoch than that of this coordinator. */
    if (chosen_promise_epoch(p)) {
        coordinator_saw(p, &p->promised);
    }
    paxos_value_unref(value);
}

/* A coordinator proposes one value for each position under its ballot. So a value that
 * this replica has accepted under the same ballot is the chosen value. A value that was
 * accepted under another ballot may differ, so in that case the chosen value must be
 * fetched. */
void learner_on_committed(struct paxos *p,
                          uint64_t from,
                          const struct paxos_ballot *ballot,
                          uint64_t committed)
{
    if (paxos_ballot_cmp(ballot, &p->leader.ballot) >= 0) {
        p->leader.ballot = *ballot;
        p->leader.peer = from;
        p->leader.heard_ms = p->now_ms;
        p->leader.committed = committed;
    }
    /* Check the ballot before committing the values. Otherwise a fenced coordinator could
     * report success to its clients for values that another coordinator has written. */
    coordinator_saw(p, ballot);
    while (p->committed < committed && p->failed == 0) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, p->committed + 1);
        if (r == NULL || paxos_ballot_cmp(&r->ballot, ballot) != 0) {
            break;
        }
        learner_commit(p, r->value, false);
        p->has_progress = true;
    }
    if (p->committed < committed) {
        fetch_more(p, committed, from);
    }
}

void learner_commit_voted(struct paxos *p)
{
    const struct paxos_proposal *next = proposals_next_chosen(p);
    while (next != NULL && p->failed == 0) {
        /* The journal has the value already if this replica has voted for it. */
        const struct paxos_record *own = paxos_ring_get(&p->accepted, p->committed + 1);
        bool stores = own == NULL || paxos_ballot_cmp(&own->ballot, &p->co.ballot) != 0;
        learner_commit(p, next->value, stores);
        next = proposals_next_chosen(p);
    }
}

void catchup_on_values(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    bool learns = p->status == PAXOS_VOTING || p->status == PAXOS_RECOVERING;
    if (!learns || p->members.count == 0) {
        return;
    }
    for (size_t i = 0; i < m->count && p->failed == 0; i++) {
        /* Skip other positions: they come from a late or duplicate answer. */
        if (m->records[i].position == p->committed + 1) {
            learner_commit(p, m->records[i].value, true);
        }
    }
    if (p->fetch.active && from == p->fetch.peer && m->count > 0 &&
        m->position == p->fetch.position) {
        /* A duplicate of this answer must not cause another question. */
        p->fetch.position = 0;
        fetch_go_on(p);
    }
    p->has_progress = true;
}

/* The snapshot is complete. Replace the map and the members with those of the
 * snapshot. */
static void install(struct paxos *p)
{
    chosen_replace(p, p->in.position, &p->in.members, &p->in.state);
    p->in.parts = p->in.next = 0;
    coordinator_jumped(p);
    if (chosen_promise_epoch(p)) {
        coordinator_saw(p, &p->promised);
    }
    /* Rewrite the journal. The next entries continue from the new map, so they would not
     * fit after the old entries. */
    paxos_journal_rewrite(p, &p->in.snapshot.entries, true);
    paxos_log(p, MU_INFO,
              "the map was taken over from another replica: position=%" PRIu64
              " entries=%zu",
              p->committed, p->state.map.count);
}

void catchup_on_snapshot(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    bool wanted = p->status == PAXOS_RECOVERING || p->status == PAXOS_VOTING;
    bool is_news = m->position > p->committed || p->members.count == 0;
    /* Only parts from one replica fit together. Two replicas may have made their
     * snapshots at different positions. */
    if (!wanted || !is_news || !p->fetch.active || from != p->fetch.peer) {
        return;
    }
    bool is_other = m->position != p->in.position || m->ballot.replica != p->in.id;
    if (m->part == 0 && (p->in.parts == 0 || is_other)) {
        /* A new snapshot begins. A second copy of the first part must not restart the
         * transfer. */
        fetch_forget_map(p);
        p->in.position = m->position;
        p->in.id = m->ballot.replica;
        p->in.members = *m->members;
        p->in.parts = m->parts;
    } else if (m->part != p->in.next || is_other) {
        return; /* a duplicate or out of order: fetch_tick() asks again */
    }
    struct mu_error err;
    struct paxos_value *v = m->records[0].value;
    if (rlog_state_replay(&p->in.state, v->bytes, v->len, &err) < 0) {
        paxos_log(p, MU_ERROR, "the map of another replica cannot be read: error=%s",
                  err.text);
        /* fetch_tick() begins again later, with the first part. */
        fetch_forget_map(p);
        return;
    }
    const struct paxos_entry e = {.kind = PAXOS_ENTRY_MAP, .value = v};
    snapshot_add_entry(&p->in.snapshot.entries, &e);
    p->in.next++;
    if (p->in.next == p->in.parts) {
        install(p);
    }
    fetch_go_on(p);
    p->has_progress = true;
}
