/* Asks ZooKeeper once which master leads, for the command line (system/programs.h). The
 * plugin election_zk does the work, in an event loop of its own. Main thread. */
#ifndef MU_LEADER_FIND_LEADER_H
#define MU_LEADER_FIND_LEADER_H

#include "loader/loader.h"

/* Read the question from standard input, and answer it. Returns the exit status. */
int find_leader(const struct loader_config *plugins);

#endif
