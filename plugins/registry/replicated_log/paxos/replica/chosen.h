/* The chosen values. They are applied to the map and the members in the order of their
 * positions, and the latest values are kept for replicas that are behind. The code does
 * no I/O. */
#ifndef PAXOS_CHOSEN_H
#define PAXOS_CHOSEN_H

#include "../machine.h"

/* Apply the value of position committed + 1. */
MU_NODISCARD int
chosen_apply(struct paxos *p, struct paxos_value *value, struct mu_error *err);
/* Replace everything up to this position by a map. state is moved into the machine. */
void chosen_replace(struct paxos *p,
                    uint64_t position,
                    const struct paxos_members *members,
                    struct rlog_state *state);
/* Call this when the map has changed. If the map's epoch is higher than the promised
 * epoch, promise the map's epoch and return true. In that case a coordinator of an
 * earlier epoch must stop.
 *
 * The map ignores batches of an epoch that is lower than its own (store_state.c). So such
 * a coordinator would write in vain. Promises alone do not stop it: after a members entry
 * there may be a quorum of replicas that the coordinator of the later epoch never asked
 * for a promise. */
bool chosen_promise_epoch(struct paxos *p);
/* Write the committed position to the journal. */
void chosen_store_position(struct paxos *p);
void chosen_release(struct paxos *p);

#endif
