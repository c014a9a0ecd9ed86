/* The chosen values. They are applied in the order of their positions in the log. A value
 * changes either the map (the registry's keys and values) or the list of members. The
 * latest values are kept for replicas that are behind. The code does no I/O. */
#ifndef PAXOS_CHOSEN_H
#define PAXOS_CHOSEN_H

#include "../machine.h"

/* Apply the value of position committed + 1. */
MU_NODISCARD int
chosen_apply(struct paxos *p, struct paxos_value *value, struct mu_error *err);
/* Replace all values up to this position with a snapshot of the map. The machine takes
 * over the contents of `state`. */
void chosen_replace(struct paxos *p,
                    uint64_t position,
                    const struct paxos_members *members,
                    struct rlog_state *state);
/* Call this when the map has changed. If the map's epoch is higher than the promised
 * epoch, promise the map's epoch and return true. In that case a coordinator of an
 * earlier epoch must stop.
 *
 * The map ignores batches whose epoch is lower than the map's epoch (store_state.c). So
 * such a coordinator would write in vain. Ordinary promises are not enough to stop that
 * coordinator. After a change of the members, there may be a quorum of replicas that were
 * never asked to promise the later epoch. */
bool chosen_promise_epoch(struct paxos *p);
/* Write the committed position to the journal. */
void chosen_store_position(struct paxos *p);
void chosen_release(struct paxos *p);

#endif
