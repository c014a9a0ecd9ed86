/* Applies the chosen values, or the snapshot of the map, that another replica has sent.
 * replica/fetch.c requests this data, and replica/serve.c answers the request. The code
 * does no I/O. */
#ifndef PAXOS_CATCHUP_H
#define PAXOS_CATCHUP_H

#include "machine.h"

void catchup_on_values(struct paxos *p, uint64_t from, const struct paxos_message *m);
void catchup_on_snapshot(struct paxos *p, uint64_t from, const struct paxos_message *m);

#endif
