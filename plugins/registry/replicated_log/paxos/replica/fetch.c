/* See fetch.h. */
#include "fetch.h"

#include "../messages/peers.h"
#include "../messages/send.h"
#include "../random.h"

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
    rlog_state_release(&p->in.state);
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
    if (has_caught_up(p)) {
        p->fetch.active = false;
        return;
    }
    if (p->members.count == 0) { /* without a map, join.c chooses the peer to ask */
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
