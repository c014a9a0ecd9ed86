/* Asks ZooKeeper once which master leads, for the commands of users. The plugin
 * election_zk does the work, in an event loop of its own. The call blocks for at most a
 * few seconds. Main thread. */
#ifndef MU_PROCESS_FIND_LEADER_H
#define MU_PROCESS_FIND_LEADER_H

#include <muster/kind/election.h>

#include "loader/loader.h"

/* Call `found` once, before this function returns. Errors: -ETIMEDOUT (ZooKeeper does not
 * answer, or no master leads), MU_E_INVALID, and those of loader_open(). */
MU_NODISCARD int find_leader(const struct loader_config *plugins,
                             const char *zk_url,
                             void (*found)(void *arg, const struct mu_member *leader),
                             void *arg,
                             struct mu_error *err);

#endif
