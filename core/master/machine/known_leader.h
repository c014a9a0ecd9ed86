/* Stores which master is the leader according to the election. Every master needs this to
 * redirect clients to the leader. */
#ifndef MU_MASTER_MACHINE_KNOWN_LEADER_H
#define MU_MASTER_MACHINE_KNOWN_LEADER_H

#include "master/machine/structs.h"

/* Store a copy of `leader`. NULL means that no leader is known. */
void master_on_leader(struct master *m, const struct mu_member *leader);
void master_forget_leader(struct master *m);

#endif
