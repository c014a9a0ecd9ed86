/* Commits chosen values: this replica applies them, and the coordinator answers its
 * clients. A replica learns that a value is chosen from the votes that its own
 * coordinator has counted, from another coordinator, or from a replica that has committed
 * more. The code does no I/O. */
#ifndef PAXOS_LEARNER_H
#define PAXOS_LEARNER_H

#include "machine.h"

/* Commit the value of position committed + 1. Pass true as `stores` if the journal does
 * not contain the value at this position yet. */
void learner_commit(struct paxos *p, struct paxos_value *value, bool stores);
/* The coordinator of this ballot reports that all positions up to `committed` are
 * chosen. */
void learner_on_committed(struct paxos *p,
                          uint64_t from,
                          const struct paxos_ballot *ballot,
                          uint64_t committed);
/* Commit the values for which the coordinator has the votes. */
void learner_commit_voted(struct paxos *p);

/* Applies the chosen values, or the snapshot of the map, that another replica has sent.
 * replica/fetch.c requests this data, and answers such requests. */

void catchup_on_values(struct paxos *p, uint64_t from, const struct paxos_message *m);
void catchup_on_snapshot(struct paxos *p, uint64_t from, const struct paxos_message *m);

#endif
