/* Restores a replica from the entries of its journal. The code does no I/O. */
#ifndef PAXOS_REPLAY_H
#define PAXOS_REPLAY_H

#include "../messages/wire.h"

struct paxos;

/* Apply one entry. Errors: MU_E_CORRUPT for an entry that contradicts the entries before
 * it. */
MU_NODISCARD int
replay_entry(struct paxos *p, const struct paxos_entry *e, struct mu_error *err);

#endif
