/* See peers.h. */
#include "peers.h"

#include <string.h>

#include <muster/log.h>

#include "../machine.h"

const struct paxos_peer *peers_get(const struct paxos *p, uint64_t id)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        if (p->peers[i].id == id) {
            return &p->peers[i];
        }
    }
    return NULL;
}

struct paxos_peer *peers_find(struct paxos *p, uint64_t id)
{
    const struct paxos_peer *peer = peers_get(p, id);
    return peer == NULL ? NULL : &p->peers[peer - p->peers];
}

bool peers_is_up(const struct paxos *p, uint64_t id)
{
    const struct paxos_peer *peer = peers_get(p, id);
    return peer == NULL ? id == p->id : peer->up;
}

/* Return the place for a new peer. If the table is full, the new peer replaces a peer
 * that is down. Return NULL if the table is full and all peers are up. */
static struct paxos_peer *place_for(struct paxos *p)
{
    if (p->peer_count < PAXOS_PEERS_MAX) {
        return &p->peers[p->peer_count++];
    }
    for (size_t i = 0; i < p->peer_count; i++) {
        if (!p->peers[i].up) {
            return &p->peers[i];
        }
    }
    return NULL;
}

bool peers_connect(struct paxos *p, uint64_t id, const char *address)
{
    if (id == p->id || id == 0) {
        return false;
    }
    struct paxos_peer *peer = peers_find(p, id);
    if (peer == NULL) {
        peer = place_for(p);
        if (peer == NULL) {
            paxos_log(p, MU_WARN, "too many replicas are known, ignoring one: address=%s",
                      address);
            return false;
        }
        *peer = (struct paxos_peer){.id = id};
    }
    peer->up = true;
    peer->since_ms = p->now_ms;
    memset(peer->address, 0, sizeof(peer->address));
    memcpy(peer->address, address, strnlen(address, PAXOS_ADDRESS_MAX - 1));
    return true;
}

void peers_disconnect(struct paxos *p, uint64_t id)
{
    struct paxos_peer *peer = peers_find(p, id);
    if (peer != NULL && peer->up) {
        peer->up = false;
        peer->since_ms = p->now_ms;
    }
}
