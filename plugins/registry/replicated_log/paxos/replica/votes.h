/* Promises ballots and votes for values: the part of a replica that Lamport calls the
 * acceptor. Each answer waits until its record is durable (journal.h). The code does no
 * I/O. */
#ifndef PAXOS_VOTES_H
#define PAXOS_VOTES_H

#include "../machine.h"

/* Return true if this replica promises the ballot. In that case a coordinator with a
 * lower ballot must stop. */
MU_NODISCARD bool
votes_on_promise_ask(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* Return false if this replica has promised a higher ballot, and therefore refuses the
 * write. */
MU_NODISCARD bool
votes_on_write(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* The promise or the vote is durable: answer the coordinator. */
void votes_send_promised(struct paxos *p, const struct paxos_pending *done);
void votes_send_wrote(struct paxos *p, const struct paxos_pending *done);

/* Remember an accepted value. It replaces a value that was accepted at the same position
 * under a lower ballot. */
void votes_put(struct paxos *p, const struct paxos_record *record);
/* Forget the accepted value of the first position, which is chosen now. */
void votes_shift(struct paxos *p);

#endif
