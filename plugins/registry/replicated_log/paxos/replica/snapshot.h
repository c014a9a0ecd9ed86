/* The contents of a rewritten journal: the shortest list of entries that restores this
 * replica. The code does no I/O. */
#ifndef PAXOS_SNAPSHOT_H
#define PAXOS_SNAPSHOT_H

#include "../../map/store_state.h"

struct paxos;

/* Return everything that the journal must contain, as entries. */
void paxos_snapshot(const struct paxos *p, struct rlog_snapshot *out);

#endif
