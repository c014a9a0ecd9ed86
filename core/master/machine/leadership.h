/* The start and the end of a leadership, which is the period in which this master is the
 * leader.
 *
 * The master starts in STANDBY. When it is elected, it reads the registry (RECOVERING),
 * and then leads (LEADING). struct leadership exists only while the master is RECOVERING
 * or LEADING. */
#ifndef MU_MASTER_MACHINE_LEADERSHIP_H
#define MU_MASTER_MACHINE_LEADERSHIP_H

#include "base/sm.h"
#include "master/machine/structs.h"

extern const struct mu_sm master_mode_sm;

/* This master has won the election. epoch is the number of this leadership. */
void master_on_elected(struct master *m, uint64_t epoch);
/* Close all links, begin to free the leadership, and go back to STANDBY. */
void master_leadership_end(struct master *m, const char *why);
/* Free up to `most` tasks of m->ended, or all if it is 0. After the last, free the rest.
 */
void master_free_ended(struct master *m, uint32_t most);
/* Step down, although the election still says that this master leads. */
void master_abdicate(struct master *m, const char *why);
/* Load one record that the registry has delivered during the recovery. */
void master_on_entry(struct master *m, const struct master_record *r);
/* The recovery has ended. A negative status says that it failed. */
void master_on_recovered(struct master *m, const struct master_event *ev);

/* ---- the leader according to the election ---- */

/* Stores which master is the leader according to the election. Every master needs this to
 * redirect clients to the leader. */

/* Store a copy of `leader`. NULL means that no leader is known. */
void master_on_leader(struct master *m, const struct mu_member *leader);
void master_forget_leader(struct master *m);

#endif
