/* Reports the health of a replica to operators: its role, its members, and how far it is
 * behind. The code does no I/O. */
#ifndef PAXOS_HEALTH_H
#define PAXOS_HEALTH_H

#include "paxos.h"

#define PAXOS_HEALTH_MAX 79u /* members and peers */

struct paxos_member_health {
    uint64_t id;
    const char *address; /* borrowed */
    bool is_self;
    /* The replica is a voting member, according to the part of the log that this replica
     * has read. */
    bool is_member;
    bool up; /* this replica is connected with it */
    /* It was connected at least once since this replica started. */
    bool was_seen;
    /* When `up` last changed, in the time of paxos_event.now_ms. */
    uint64_t since_ms;
};

struct paxos_health {
    /* "leading", "elected" (not ready to lead yet), "following", "recovering", "starting"
     * or "failed" */
    const char *role;
    /* The last position that has a value here, chosen or not. */
    uint64_t last;
    /* The number of positions that the leader has committed and this replica has not. */
    uint64_t behind;
    size_t count;
    struct paxos_member_health v[PAXOS_HEALTH_MAX];
};

/* Fill out->v with the members in the order of their ids, and then the other connected
 * replicas. The result is valid until the next step. */
void paxos_health(const struct paxos *p, struct paxos_health *out);

/* Tells operators what a replica waits for. The code does no I/O. */

/* Append a text for operators that says what this replica waits for. Append nothing if it
 * does not wait. */
void paxos_explain(const struct paxos *p, struct mu_buf *out);

#endif
