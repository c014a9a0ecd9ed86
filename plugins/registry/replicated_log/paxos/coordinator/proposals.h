/* Keeps the values of a coordinator. A proposal is a value that was sent to the members
 * and is not committed yet. The other values still wait for a position. coordinator.c
 * decides when values may be sent. The code does no I/O. */
#ifndef PAXOS_PROPOSALS_H
#define PAXOS_PROPOSALS_H

#include "../machine.h"

/* Tell the driver the result of an append. */
void proposals_answer(struct paxos *p, uint64_t token, int status);
/* Add a client's batch to the values that wait for a position. */
void proposals_queue(struct paxos *p, const void *data, size_t len, uint64_t token);
/* Send the values that wait, up to the limits PAXOS_IN_FLIGHT and
 * PAXOS_IN_FLIGHT_BYTES. */
void proposals_write_waiting(struct paxos *p);
/* Send a value that no client waits for. */
void proposals_write(struct paxos *p, struct paxos_value *value);
/* Resend the proposals that this peer has not accepted. Skip proposals that were sent
 * less than older_than_ms ago. */
void proposals_resend_to(struct paxos *p, uint64_t peer, uint64_t older_than_ms);
/* Resend to each member the proposals for which its vote is overdue. */
void proposals_resend(struct paxos *p);

/* A member has accepted the value at this position. Return true if this vote completes
 * the quorum, so that the value is chosen. */
bool proposals_count_vote(struct paxos *p, uint64_t from, uint64_t position);
/* Return the proposal for position committed + 1, if it is chosen. Values are committed
 * in the order of their positions, so a chosen value waits for the earlier values. */
const struct paxos_proposal *proposals_next_chosen(const struct paxos *p);

/* The first proposal was committed. Answer its client. */
void proposals_shift(struct paxos *p);
/* Forget the proposals. Call this only if no client is waiting for them. */
void proposals_drop(struct paxos *p);
/* Answer all clients. Values that were not sent get `status`. Values that were sent get
 * `in_flight_status`. */
void proposals_end(struct paxos *p, int status, int in_flight_status);

#endif
