/* The table of peers. A peer is another replica that is or was connected with this
 * replica. The code does no I/O. */
#ifndef PAXOS_PEERS_H
#define PAXOS_PEERS_H

#include <stdbool.h>
#include <stdint.h>

struct paxos;
struct paxos_peer;

/* Return the peer with this id. NULL: it is not known. */
struct paxos_peer *peers_find(struct paxos *p, uint64_t id);
const struct paxos_peer *peers_get(const struct paxos *p, uint64_t id);
/* Return true if id is a connected peer or this replica itself. */
bool peers_is_up(const struct paxos *p, uint64_t id);
/* Record that the peer is connected. Return false if the peer is ignored, because its id
 * is 0 or this replica's id, or because the table is full. */
bool peers_connect(struct paxos *p, uint64_t id, const char *address);
void peers_disconnect(struct paxos *p, uint64_t id);

#endif
