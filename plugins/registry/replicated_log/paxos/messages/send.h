/* Sends messages to other replicas, and to this replica itself. The functions do no I/O:
 * the messages become effects. */
#ifndef PAXOS_SEND_H
#define PAXOS_SEND_H

#include "wire.h"

struct paxos;

/* The number that identifies this replica's log (paxos_members.log). 0: the replica has
 * no log yet. */
uint64_t paxos_own_log(const struct paxos *p);
/* Send a message. The caller releases m afterwards. If the receiver is this replica
 * itself, this function takes over the contents of m, and paxos_step() delivers the
 * message in the same step. A message to a peer that is down is lost. */
void paxos_send(struct paxos *p, uint64_t to, struct paxos_message *m);
/* Send a message to all peers that are up. */
void paxos_send_all(struct paxos *p, const struct paxos_message *m);

#endif
