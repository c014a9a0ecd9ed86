/* Gives the standbys their permits while this master leads. A permit allows a standby to
 * depose this master after a given time of silence. election/machine/permits.h explains
 * permits and marks.
 *
 * A standby asks with POST /api/v1/leader-watch. The headers Muster-Master-Id and
 * Muster-Heard contain the standby's id and the number of the last answer that the
 * standby received. The answer has the headers Muster-Master-Id and Muster-Answer (the
 * number of this answer). If the standby gets a permit, the answer also has Muster-Znode,
 * Muster-Mark and Muster-Wait-Ms. Use this module only on the event loop's thread. */
#ifndef MU_ELECTION_DRIVER_PERMIT_SERVER_H
#define MU_ELECTION_DRIVER_PERMIT_SERVER_H

#include <muster/host.h>
#include <muster/kind/election.h>

struct permit_server;

struct permit_server_config {
    const struct mu_host *host;
    const char *listener;
    const char *self_id; /* borrowed */
    /* If the election plugin does not support marks, no standby gets a permit. */
    const struct mu_election_ops *ops;
    void *instance;
    /* The entry of this master in the election. Its `znode` is NULL until the election
     * reports the znode. Borrowed, and read for each answer. */
    const struct mu_member *entry;
    /* Asks the owner to check the lease, because the time of permit_server_lease_ms() may
     * have been reached. */
    mu_cb look;
    void *arg;
};

struct permit_server *permit_server_create(const struct permit_server_config *cfg);
MU_NODISCARD int permit_server_start(struct permit_server *s, struct mu_error *err);
/* A leadership has begun or ended. */
void permit_server_lead(struct permit_server *s, bool leads);
/* No standby deposes this master before the returned time, on the clock of
 * host->now_ms(). */
uint64_t permit_server_lease_ms(const struct permit_server *s);
/* Accepts NULL. The election must have answered all calls, or have stopped. */
void permit_server_destroy(struct permit_server *s);

#endif
