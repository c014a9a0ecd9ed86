/* See votes.h. */
#include "votes.h"

#include <stdlib.h>

#include "../messages/send.h"
#include "fetch.h"
#include "journal.h"
#include "kit/alloc.h"

/* ---- accepted values ---- */

/* r may be NULL. */
static void drop_accepted(struct paxos *p, struct paxos_record *r)
{
    if (r != NULL) {
        p->accepted_bytes -= r->value->len;
        paxos_value_unref(r->value);
        free(r);
    }
}

void votes_put(struct paxos *p, const struct paxos_record *record)
{
    struct paxos_record *r = plug_alloc(sizeof(*r));
    *r = *record;
    (void)paxos_value_ref(r->value);
    p->accepted_bytes += r->value->len;
    drop_accepted(p, paxos_ring_put(&p->accepted, r->position, r));
}

void votes_shift(struct paxos *p)
{
    drop_accepted(p, paxos_ring_shift(&p->accepted));
}

/* ---- answers ---- */

/* A replica votes only when its status VOTING is durable (told_status). Otherwise it
 * could vote, crash, and restart without knowing that it is a voting replica. */
static bool may_vote(const struct paxos *p)
{
    return p->status == PAXOS_VOTING && p->told_status == PAXOS_VOTING;
}

static void ignore(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    struct paxos_message answer = {.type = PAXOS_MSG_IGNORED,
                                   .status = p->status,
                                   .ballot = m->ballot,
                                   .committed = p->committed};
    paxos_send(p, from, &answer);
}

static void reject(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    struct paxos_message answer = {
        .type = PAXOS_MSG_REJECTED, .ballot = m->ballot, .promised = p->promised};
    paxos_send(p, from, &answer);
}

/* ---- promises ---- */

void votes_send_promised(struct paxos *p, const struct paxos_pending *done)
{
    /* If a higher ballot was promised meanwhile, this promise is not valid any more. */
    if (paxos_ballot_cmp(&done->ballot, &p->promised) != 0) {
        return;
    }
    struct paxos_message answer = {.type = PAXOS_MSG_PROMISED,
                                   .ballot = done->ballot,
                                   .position = done->position,
                                   .committed = p->committed};
    for (uint64_t at = p->accepted.first; at < paxos_ring_end(&p->accepted); at++) {
        const struct paxos_record *r = paxos_ring_get(&p->accepted, at);
        if (r != NULL) {
            paxos_message_add(&answer, at, &r->ballot, r->value);
        }
    }
    paxos_send(p, done->peer, &answer);
    paxos_message_release(&answer);
}

bool votes_on_promise_ask(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    if (!may_vote(p)) {
        ignore(p, from, m);
        /* The missing values may contain the entry that makes this replica a member. */
        if (m->committed > p->committed) {
            fetch_more(p, m->committed, from);
        }
        return false;
    }
    /* Paxos, phase 1b (Lamport 2001, section 2.2): a replica that has promised a ballot
     * refuses all lower ballots. The answer carries the promised ballot, so that the
     * coordinator can try again with a higher ballot. */
    if (paxos_ballot_cmp(&m->ballot, &p->promised) < 0) {
        reject(p, from, m);
        return false;
    }
    /* The promise is stored again for a repeated request, because the first promise may
     * not be durable yet. The answer is sent when this entry is durable. */
    p->promised = m->ballot;
    const struct paxos_entry e = {.kind = PAXOS_ENTRY_PROMISE, .ballot = m->ballot};
    struct paxos_pending *then = paxos_journal_store(p, &e, PAXOS_PENDING_PROMISED);
    then->peer = from;
    then->ballot = m->ballot;
    then->position = m->position;
    return true;
}

/* ---- votes ---- */

static void send_wrote(struct paxos *p,
                       uint64_t to,
                       const struct paxos_ballot *ballot,
                       uint64_t position)
{
    struct paxos_message answer = {
        .type = PAXOS_MSG_WROTE, .ballot = *ballot, .position = position};
    paxos_send(p, to, &answer);
}

void votes_send_wrote(struct paxos *p, const struct paxos_pending *done)
{
    struct paxos_record *r = paxos_ring_get(&p->accepted, done->position);
    if (r != NULL && paxos_ballot_cmp(&r->ballot, &done->ballot) == 0) {
        r->is_durable = true;
    }
    send_wrote(p, done->peer, &done->ballot, done->position);
}

/* Paxos, phase 2b: accept the value. WROTE is sent when the value is durable. */
static void accept(struct paxos *p,
                   uint64_t from,
                   const struct paxos_ballot *ballot,
                   const struct paxos_record *w)
{
    const struct paxos_record *old = paxos_ring_get(&p->accepted, w->position);
    if (old != NULL && paxos_ballot_cmp(&old->ballot, ballot) == 0) {
        if (old->is_durable) { /* the coordinator asks again, so our answer was lost */
            send_wrote(p, from, ballot, w->position);
        }
        return;
    }
    const struct paxos_record r = {
        .position = w->position, .ballot = *ballot, .value = w->value};
    votes_put(p, &r);
    /* The PROMISE_ASK of this ballot may have been lost, so a vote is also a promise. */
    p->promised = *ballot;
    const struct paxos_entry e = {.kind = PAXOS_ENTRY_ACCEPT,
                                  .position = w->position,
                                  .ballot = *ballot,
                                  .committed = p->committed,
                                  .value = w->value};
    p->noted = p->committed;
    struct paxos_pending *then = paxos_journal_store(p, &e, PAXOS_PENDING_WROTE);
    then->peer = from;
    then->ballot = *ballot;
    then->position = w->position;
}

/* Return true if the value fits into the window. The next position is always accepted, so
 * that the log can make progress. */
static bool has_room(const struct paxos *p, const struct paxos_record *w)
{
    const struct paxos_record *old = paxos_ring_get(&p->accepted, w->position);
    size_t others = p->accepted_bytes - (old == NULL ? 0 : old->value->len);
    return w->position == p->committed + 1 ||
           (w->position - p->committed <= PAXOS_WINDOW &&
            others + w->value->len <= PAXOS_WINDOW_BYTES);
}

bool votes_on_write(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    const struct paxos_record *w = &m->records[0];
    if (!may_vote(p)) {
        ignore(p, from, m);
        return true;
    }
    if (paxos_ballot_cmp(&m->ballot, &p->promised) < 0) {
        reject(p, from, m);
        return false;
    }
    if (w->position <= p->committed) { /* chosen already, so it can only be this value */
        send_wrote(p, from, &m->ballot, w->position);
    } else if (has_room(p, w)) {
        accept(p, from, &m->ballot, w);
    } /* else: this replica is too far behind. It catches up and is asked again. */
    return true;
}
