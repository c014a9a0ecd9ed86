/* See rival.h. */
#include "rival.h"

#include "machine.h"
#include "messages/peers.h"

/* A leader sends COMMITTED or WRITE at least once in PAXOS_RESEND_MS. */
#define QUIET_MS (3 * PAXOS_RESEND_MS)

/* Silence proves nothing while this replica is cut off or has only just connected. */
static bool has_listened(const struct paxos *p)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < p->members.count; i++) {
        const struct paxos_peer *peer = peers_get(p, p->members.v[i].id);
        bool is_up = peer != NULL && peer->up;
        if (is_up && p->now_ms - peer->since_ms < QUIET_MS) {
            return false;
        }
        count += is_up || p->members.v[i].id == p->id;
    }
    return count > 0 && count >= p->members.quorum;
}

struct paxos_rival paxos_rival(const struct paxos *p)
{
    /* The table of peers never contains this replica itself. */
    const struct paxos_peer *leader = peers_get(p, p->leader.peer);
    bool is_heard = leader != NULL && p->now_ms - p->leader.heard_ms < QUIET_MS;
    return (struct paxos_rival){
        .epoch = p->fenced_by > p->promised.epoch ? p->fenced_by : p->promised.epoch,
        .leader = is_heard ? leader->address : NULL,
        .state = is_heard          ? MU_REGISTRY_RIVAL_LIVES
                 : has_listened(p) ? MU_REGISTRY_RIVAL_ENDED
                                   : MU_REGISTRY_RIVAL_UNKNOWN,
    };
}
