/* See fetch.h. */
#include "fetch.h"

#include <assert.h>

#include "../messages/peers.h"
#include "../messages/send.h"
#include "../types.h"
#include "snapshot.h"

#define PART_WAIT_MS 5000u /* how long to wait for the next part of a snapshot */

static void ask(struct paxos *p)
{
    p->fetch.asked_ms = p->now_ms;
    /* A request for position 1 is answered with a snapshot, which contains the
     * members. */
    p->fetch.position = p->members.count == 0 ? 1 : p->committed + 1;
    bool in_parts = p->in.parts != 0;
    struct paxos_message m = {
        .type = PAXOS_MSG_FETCH,
        .ballot = {.replica = p->id},
        .position = p->fetch.position,
        .committed = in_parts ? p->in.position : 0,
        .part = in_parts ? p->in.next : 0,
    };
    paxos_send(p, p->fetch.peer, &m);
}

void fetch_start(struct paxos *p, uint64_t committed, uint64_t from)
{
    if (from == p->id) {
        return;
    }
    if (committed > p->fetch.to) {
        p->fetch.to = committed;
    }
    if (!p->fetch.active) {
        p->fetch.active = true;
        p->fetch.peer = from;
        ask(p);
    }
}

void fetch_more(struct paxos *p, uint64_t committed, uint64_t from)
{
    if (p->members.count > 0) {
        fetch_start(p, committed, from);
    }
}

void fetch_forget_map(struct paxos *p)
{
    snapshot_drop_state(p, &p->in.state);
    snapshot_drop(p, &p->in.snapshot);
    p->in.parts = p->in.next = 0;
}

static bool has_caught_up(const struct paxos *p)
{
    /* A replica without members still needs a map, even if the log is empty. */
    return p->committed >= p->fetch.to && p->members.count > 0;
}

void fetch_go_on(struct paxos *p)
{
    if (has_caught_up(p)) {
        fetch_forget_map(p); /* values may have overtaken a snapshot */
        p->fetch.active = false;
        p->fetch.to = 0;
    } else {
        ask(p);
    }
}

void fetch_tick(struct paxos *p)
{
    /* A snapshot from another replica would start again at its first part. So wait longer
     * while parts are arriving. */
    bool is_coming = p->in.parts != 0 && peers_is_up(p, p->fetch.peer);
    if (!p->fetch.active ||
        p->now_ms - p->fetch.asked_ms < (is_coming ? PART_WAIT_MS : PAXOS_RESEND_MS)) {
        return;
    }
    /* Without a map, join.c chooses the peer to ask. */
    if (has_caught_up(p) || p->members.count == 0) {
        fetch_forget_map(p);
        p->fetch.active = false;
        return;
    }
    /* Choose at random, so that a peer that cannot help is not asked again and again. */
    size_t start = p->peer_count == 0 ? 0 : (size_t)paxos_random(p, 0, p->peer_count - 1);
    for (size_t i = 0; i < p->peer_count; i++) {
        const struct paxos_peer *peer = &p->peers[(start + i) % p->peer_count];
        if (peer->up) {
            p->fetch.peer = peer->id;
            break;
        }
    }
    fetch_forget_map(p);
    ask(p);
}

#define OUT_IDLE_MS 30000u /* an unused snapshot is freed after this time */

static void send_values(struct paxos *p, uint64_t to, uint64_t from_position)
{
    static const struct paxos_ballot none;
    struct paxos_message m = {
        .type = PAXOS_MSG_VALUES, .position = from_position, .committed = p->committed};
    size_t bytes = 0;
    for (uint64_t at = from_position; at <= p->committed && bytes < PAXOS_CHUNK_BYTES;
         at++) {
        struct paxos_value *v = paxos_ring_get(&p->kept, at);
        paxos_message_add(&m, at, &none, v);
        bytes += v->len + 64; /* the encoded record is a little longer than the value */
    }
    paxos_send(p, to, &m);
    paxos_message_release(&m);
}

static void send_part(struct paxos *p, struct paxos_peer *to, uint32_t part)
{
    static const struct paxos_ballot none;
    const struct paxos_entries *parts = &p->out.snapshot.entries;
    struct paxos_entry e;
    struct mu_error err;
    int rc = paxos_entry_decode(parts->v[part].data, parts->v[part].len, &e, &err);
    assert(rc == 0); /* this replica has encoded the entry */
    struct paxos_message m = {.type = PAXOS_MSG_SNAPSHOT,
                              .ballot = {.replica = p->out.id},
                              .position = p->out.position,
                              .part = part,
                              .parts = (uint32_t)parts->count,
                              .members = paxos_members_copy(&p->out.members)};
    paxos_message_add(&m, p->out.position, &none, e.value);
    paxos_value_unref(e.value);
    paxos_send(p, to->id, &m);
    paxos_message_release(&m);
    to->snapshot_id = p->out.id;
    p->out.used_ms = p->now_ms;
}

void serve_go_on(struct paxos *p)
{
    if (!snapshot_step(p, &p->out.snapshot)) {
        return;
    }
    p->out.position = p->committed;
    p->out.id = paxos_random(p, 1, UINT64_MAX);
    p->out.members = p->members;
    p->out.used_ms = p->now_ms;
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].awaits_snapshot) {
            p->peers[i].awaits_snapshot = false;
            send_part(p, &p->peers[i], 0);
        }
    }
}

/* Answer with one part of a snapshot. m->position is the first position that the receiver
 * does not have. m->committed and m->part identify the snapshot and the part that the
 * receiver asks for. m->committed 0 asks for a new snapshot.
 *
 * Several receivers share one snapshot, as long as this replica keeps the values that
 * follow the snapshot. If each receiver got a new snapshot, two receivers could keep
 * replacing each other's snapshot, and neither would finish. */
static void serve_part(struct paxos *p, uint64_t to, const struct paxos_message *m)
{
    struct paxos_peer *peer = peers_find(p, to);
    if (peer == NULL) {
        return;
    }
    /* A receiver that ignores ids mixes all snapshots of one position. That is harmless
     * if no value was chosen while they were made, because their parts are then equal. */
    bool checks_id = m->ballot.replica != 0;
    bool is_usable = checks_id || p->out.began_at == p->out.position;
    if (is_usable && m->committed != 0 && m->committed == p->out.position &&
        peer->snapshot_id == p->out.id && m->part < p->out.snapshot.entries.count) {
        send_part(p, peer, m->part);
        return;
    }
    if (is_usable && p->out.position >= m->position &&
        p->out.position + 1 >= p->kept.first) {
        send_part(p, peer, 0);
        return;
    }
    peer->awaits_snapshot = true;
    if (p->out.snapshot.copy == NULL || !checks_id) {
        p->out.position = 0;
        p->out.began_at = p->committed;
        snapshot_begin(p, &p->out.snapshot);
        do {
            serve_go_on(p);
        } while (!checks_id && p->out.snapshot.copy != NULL);
    }
}

void serve_on_fetch(struct paxos *p, uint64_t from, const struct paxos_message *m)
{
    if (p->members.count == 0 || p->told_status == PAXOS_EMPTY ||
        p->told_status == PAXOS_STARTING || m->position > p->committed + 1 ||
        m->position == 0) {
        return; /* this replica has no newer values */
    }
    /* The first members are not in any value of the log. So a replica that starts at
     * position 1 gets a snapshot, which contains the members. */
    if (m->committed != 0 || m->position == 1 || m->position < p->kept.first) {
        serve_part(p, from, m);
    } else {
        send_values(p, from, m->position);
    }
}

void serve_tick(struct paxos *p)
{
    if (p->out.position != 0 && p->now_ms - p->out.used_ms > OUT_IDLE_MS) {
        snapshot_drop(p, &p->out.snapshot);
        p->out.position = 0;
    }
}
