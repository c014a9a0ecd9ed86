/* The replicas tell each other their status: whether they vote, what they have committed,
 * and who the members of their log are. The code does no I/O. */
#ifndef PAXOS_PEER_STATUS_H
#define PAXOS_PEER_STATUS_H

#include "wire.h"

struct paxos;
struct paxos_peer;

/* Ask all connected peers for their status. */
void peer_status_ask(struct paxos *p);
void peer_status_on_ask(struct paxos *p, uint64_t from);
void peer_status_on_answer(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* Return true if the peer is connected and has reported its status recently. */
bool peer_status_is_fresh(const struct paxos *p, const struct paxos_peer *peer);

#endif
