/* Decides when a replica may vote. Either a new log begins, or the replica joins a log
 * that exists. See plugins/registry/replicated_log/README.md, "States of a replica". The
 * code does no I/O. */
#ifndef PAXOS_JOIN_H
#define PAXOS_JOIN_H

#include "../machine.h"

/* Call this when the journal has been replayed. */
void join_start(struct paxos *p);
/* Call this when the new status is durable. */
void join_on_durable_status(struct paxos *p, uint8_t status);
void join_tick(struct paxos *p);

#endif
