/* Gives chosen values to replicas that are behind: the missing values, or a snapshot of
 * the map if this replica no longer keeps all of these values. The code does no I/O. */
#ifndef PAXOS_SERVE_H
#define PAXOS_SERVE_H

#include "../machine.h"

void serve_on_fetch(struct paxos *p, uint64_t from, const struct paxos_message *m);
/* Free a snapshot that no replica asks for any more. */
void serve_tick(struct paxos *p);

#endif
