/* See catchup.h. */
#include "catchup.h"

#include <inttypes.h>

#include <muster/log.h>

#include "coordinator/coordinator.h"
#include "learner.h"
#include "replica/chosen.h"
#include "replica/fetch.h"
#include "replica/journal.h"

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
    paxos_journal_rewrite(p, true);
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
    if (m->part == 0 && (p->in.parts == 0 || m->position != p->in.position)) {
        /* A new snapshot begins. A second copy of the first part must not restart the
         * transfer. */
        fetch_forget_map(p);
        p->in.position = m->position;
        p->in.members = *m->members;
        p->in.parts = m->parts;
    }
    if (m->part != p->in.next || m->position != p->in.position) {
        return; /* a duplicate or out of order: fetch_tick() asks again */
    }
    struct mu_error err;
    const struct paxos_value *v = m->records[0].value;
    if (rlog_state_replay(&p->in.state, v->bytes, v->len, &err) < 0) {
        paxos_log(p, MU_ERROR, "the map of another replica cannot be read: error=%s",
                  err.text);
        /* fetch_tick() begins again later, with the first part. */
        fetch_forget_map(p);
        return;
    }
    p->in.next++;
    if (p->in.next == p->in.parts) {
        install(p);
    }
    fetch_go_on(p);
    p->has_progress = true;
}
