/* See health.h. */
#include "health.h"

#include <assert.h>

#include "machine.h"
#include "messages/peers.h"

static_assert(PAXOS_HEALTH_MAX >= PAXOS_MEMBERS_MAX + PAXOS_PEERS_MAX, "all have room");

static const char *role_of(const struct paxos *p)
{
    if (p->failed != 0) {
        return "failed";
    }
    if (p->co.state != PAXOS_IDLE) {
        return p->co.has_led ? "leading" : "elected";
    }
    switch ((enum paxos_status)p->status) {
    case PAXOS_VOTING:
        return "following";
    case PAXOS_RECOVERING:
        return "recovering";
    case PAXOS_EMPTY:
    case PAXOS_STARTING:
        break;
    }
    return "starting";
}

/* Return the last position in the ring, or `committed` if that is higher. */
static uint64_t last_of(const struct paxos_ring *r, uint64_t committed)
{
    uint64_t end = r->count == 0 ? 0 : paxos_ring_end(r) - 1;
    return end > committed ? end : committed;
}

static void
add_member(const struct paxos *p, const struct paxos_member *m, struct paxos_health *out)
{
    const struct paxos_peer *peer = peers_get(p, m->id);
    bool is_self = m->id == p->id;
    out->v[out->count++] = (struct paxos_member_health){
        .id = m->id,
        /* The master's address may have changed since it became a member. */
        .address = is_self ? p->address : m->address,
        .is_self = is_self,
        .is_member = true,
        .up = peers_is_up(p, m->id),
        .was_seen = is_self || peer != NULL,
        .since_ms = peer == NULL ? p->started_ms : peer->since_ms,
    };
}

void paxos_health(const struct paxos *p, struct paxos_health *out)
{
    uint64_t written = last_of(&p->accepted, p->committed);
    uint64_t sent = last_of(&p->co.proposals, p->committed);
    bool leads = p->co.has_led;
    *out = (struct paxos_health){
        .role = role_of(p),
        .last = written > sent ? written : sent,
        .behind = !leads && p->leader.committed > p->committed
                      ? p->leader.committed - p->committed
                      : 0,
    };
    for (uint32_t i = 0; i < p->members.count; i++) {
        add_member(p, &p->members.v[i], out);
    }
    for (size_t i = 0; i < p->peer_count && i < PAXOS_PEERS_MAX; i++) {
        const struct paxos_peer *peer = &p->peers[i];
        if (peer->up && paxos_members_find(&p->members, peer->id) < 0) {
            out->v[out->count++] = (struct paxos_member_health){
                .id = peer->id,
                .address = peer->address,
                .up = true,
                .was_seen = true,
                .since_ms = peer->since_ms,
            };
        }
    }
}
