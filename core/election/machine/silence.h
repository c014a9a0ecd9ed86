/* Decides when this standby master may depose a leader that has stopped answering. Each
 * answer of the leader contains a permit, which says how long the standby must wait.
 * permits.h describes the protocol. The code does no I/O and reads no clock. */
#ifndef MU_ELECTION_MACHINE_SILENCE_H
#define MU_ELECTION_MACHINE_SILENCE_H

#include "election/machine/permits.h"

/* A zeroed struct is a standby without a permit. */
struct silence {
    struct permit permit;
    uint64_t end_ms; /* when the wait is over */
    bool is_over;
};

/* The leader has answered. */
void silence_heard(struct silence *s, const struct permit *answer, uint64_t now_ms);
/* Return true if this standby may depose the leader now, with the mark of the permit.
 * Call this every PERMIT_EVERY_MS. */
bool silence_is_over(struct silence *s, uint64_t now_ms);

#endif
