/* See join.h. */
#include "join.h"

#include <muster/log.h>

#include "../messages/peer_status.h"
#include "../messages/peers.h"
#include "../messages/send.h"
#include "chosen.h"
#include "fetch.h"
#include "journal.h"

#define ASK_MS 500u

static void store_status(struct paxos *p, uint8_t status)
{
    p->status = status;
    const struct paxos_entry e = {
        .kind = PAXOS_ENTRY_STATUS, .status = status, .members = p->members};
    paxos_journal_store(p, &e, PAXOS_PENDING_STATUS)->status = status;
}

/* Begin a log that has this replica as its only member. */
static void begin_alone(struct paxos *p)
{
    p->members = (struct paxos_members){.log = p->id, .quorum = 1};
    (void)paxos_members_add(&p->members, p->id, p->address); /* the set was empty */
    store_status(p, PAXOS_VOTING);
}

void join_start(struct paxos *p)
{
    /* Promise the map's epoch again (chosen.h). That promise is never written to the
     * journal, so the replay has not restored it. */
    (void)chosen_promise_epoch(p); /* no coordinator runs yet */
    if (p->is_new) {
        const struct paxos_entry e = {.kind = PAXOS_ENTRY_IDENTITY, .id = p->id};
        (void)paxos_journal_store(p, &e, PAXOS_PENDING_IDENTITY);
    }
    if (p->status == PAXOS_EMPTY && p->quorum == 1) {
        begin_alone(p);
    }
}

void join_on_durable_status(struct paxos *p, uint8_t status)
{
    /* A members entry may have changed the status again meanwhile. */
    if (p->status == status) {
        p->told_status = status;
    }
    p->has_progress = true;
}

/* ---- deciding ---- */

/* A summary of the recent STATUS messages of the peers. */
struct census {
    /* `seen` counts all replicas, `voting` the VOTING peers, and `blank` the EMPTY or
     * STARTING replicas. `seen` and `blank` include this replica, because decide() uses
     * them only while this replica is EMPTY or STARTING. */
    uint32_t seen, voting, blank;
    /* The number of peers whose --quorum differs from this master's. */
    uint32_t other_quorum;
    /* The log of the VOTING and RECOVERING peers. 0: none. */
    uint64_t log;
    bool has_two_logs; /* these peers do not have the same log */
    /* The VOTING peer with the highest committed position. NULL: none. */
    const struct paxos_peer *voter;
    /* The peer with the highest committed position among the VOTING and RECOVERING peers
     * that have this replica's log. NULL: none. */
    const struct paxos_peer *ahead;
};

static struct census count(struct paxos *p)
{
    struct census c = {.seen = 1, .blank = 1};
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        if (!peer_status_is_fresh(p, peer)) {
            continue;
        }
        c.seen++;
        c.voting += peer->status == PAXOS_VOTING;
        c.blank += peer->status == PAXOS_EMPTY || peer->status == PAXOS_STARTING;
        c.other_quorum += peer->quorum != p->quorum;
        if (peer->status == PAXOS_VOTING || peer->status == PAXOS_RECOVERING) {
            c.has_two_logs = c.has_two_logs ||
                             (c.log != 0 && peer->set.log != 0 && peer->set.log != c.log);
            c.log = peer->set.log != 0 ? peer->set.log : c.log;
        }
        if (peer->status == PAXOS_VOTING &&
            (c.voter == NULL || peer->committed > c.voter->committed)) {
            c.voter = peer;
        }
        bool is_own = p->members.log == 0 || peer->set.log == p->members.log;
        if ((peer->status == PAXOS_VOTING || peer->status == PAXOS_RECOVERING) &&
            is_own && (c.ahead == NULL || peer->committed > c.ahead->committed)) {
            c.ahead = peer;
        }
    }
    return c;
}

/* Fill set with this replica and all peers that have answered recently. */
static void collect(struct paxos *p, struct paxos_members *set)
{
    *set = (struct paxos_members){.quorum = p->quorum};
    (void)paxos_members_add(set, p->id, p->address); /* the set was empty */
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        /* decide() has counted these replicas, so they fit into the set. */
        if (peer_status_is_fresh(p, peer)) {
            (void)paxos_members_add(set, peer->id, peer->address);
        }
    }
    set->log = set->v[0].id;
}

/* While this replica is STARTING, p->members is its "set": the replicas with which it
 * wants to begin a new log. Return true if all of these members are STARTING with the
 * same set. */
static bool all_agree(struct paxos *p)
{
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_peer *peer = peers_get(p, p->members.v[i].id);
        bool same = peer != NULL && peer_status_is_fresh(p, peer) &&
                    peer->status == PAXOS_STARTING &&
                    paxos_members_same_ids(&peer->set, &p->members);
        if (!same && p->members.v[i].id != p->id) {
            return false;
        }
    }
    return true;
}

/* Return true if a VOTING peer names this replica as a member. In that case all members
 * of the new log have agreed to begin it, and this replica has only missed that
 * agreement. This replica has not voted yet, so it can safely recover from the other
 * replicas. */
static bool is_awaited(struct paxos *p)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        if (peer_status_is_fresh(p, peer) && peer->status == PAXOS_VOTING &&
            paxos_members_find(&peer->set, p->id) >= 0) {
            return true;
        }
    }
    return false;
}

static void recover_from_others(struct paxos *p, const struct census *c)
{
    paxos_log(p, MU_INFO,
              "the log exists already, reading it from the other replicas: voting=%u",
              c->voting);
    p->members = (struct paxos_members){0};
    store_status(p, PAXOS_RECOVERING);
}

/* Decide the next step of an EMPTY or STARTING replica. It recovers an existing log,
 * begins to vote in a new log, stores its set, or waits. The set is the list of replicas
 * with which this replica begins a new log. */
static void decide(struct paxos *p)
{
    struct census c = count(p);
    uint32_t all = 2 * p->quorum - 1;
    if (c.has_two_logs) {
        return; /* an operator must choose; health.c tells what to do */
    }
    /* Use the quorum of the existing log, which may differ from this master's
     * --quorum. */
    bool has_quorum = c.voter != NULL && c.voting >= c.voter->set.quorum;
    if (has_quorum || is_awaited(p)) {
        recover_from_others(p, &c);
    } else if (p->status == PAXOS_STARTING && all_agree(p)) {
        paxos_log(p, MU_INFO, "a new log begins: replicas=%u quorum=%u", p->members.count,
                  p->quorum);
        store_status(p, PAXOS_VOTING);
    } else if (p->status == PAXOS_EMPTY && p->is_named && c.blank == all &&
               c.seen == all && c.other_quorum == 0 && p->known <= all &&
               plug_seats_may_vote(p->seats, p->address)) {
        /* This set never changes again, because the others may already rely on it. If it
         * could change, two sets that share a replica might both begin a log. */
        collect(p, &p->members);
        store_status(p, PAXOS_STARTING);
    }
}

/* A RECOVERING replica reads the log to its end. Then it asks the leader for
 * membership. */
static void ask_to_join(struct paxos *p)
{
    struct census c = count(p);
    if (p->members.count == 0) {
        if (c.voter != NULL && !c.has_two_logs) {
            /* This replica needs a snapshot, at least to learn who the members are. */
            fetch_start(p, c.voter->committed, c.voter->id);
        }
        return;
    }
    /* The missing values may contain the entry that makes this replica a member. */
    if (c.ahead != NULL && c.ahead->committed > p->committed) {
        fetch_start(p, c.ahead->committed, c.ahead->id);
    }
    bool knows_leader =
        p->leader.heard_ms != 0 && p->now_ms - p->leader.heard_ms < PAXOS_ANSWER_AGE_MS;
    if (!knows_leader || p->committed < p->leader.committed ||
        p->now_ms - p->asked_join_ms < PAXOS_RESEND_MS) {
        return;
    }
    p->asked_join_ms = p->now_ms;
    struct paxos_members self = {.quorum = p->quorum};
    (void)paxos_members_add(&self, p->id, p->address); /* the set was empty */
    struct paxos_message m = {.type = PAXOS_MSG_JOIN,
                              .members = paxos_members_copy(&self)};
    paxos_send(p, p->leader.peer, &m);
    paxos_message_release(&m);
}

void join_tick(struct paxos *p)
{
    if (p->status == PAXOS_VOTING || p->told_status != p->status) {
        return;
    }
    if (p->asked_status_ms == 0 || p->now_ms - p->asked_status_ms >= ASK_MS) {
        peer_status_ask(p);
    }
    if (p->status == PAXOS_RECOVERING) {
        ask_to_join(p);
    } else {
        decide(p);
    }
}
