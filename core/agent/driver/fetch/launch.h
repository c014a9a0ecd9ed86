/* Starts a fetcher (see README.md) and waits for its end. Both functions may run on any
 * thread. */
#ifndef MU_AGENT_DRIVER_FETCH_LAUNCH_H
#define MU_AGENT_DRIVER_FETCH_LAUNCH_H

#include "agent/driver/fetch/board.h"

/* Look up a user and its groups. must_switch stays false if name is NULL or the agent's
 * own user, or if the agent is not root: only root may switch. Blocks. */
MU_NODISCARD int
fetch_find_user(const char *name, struct fetch_user *out, struct mu_error *err);
/* Fetch the URIs of m->board into dir. Blocks until the fetcher has ended, and returns
 * the fetcher's status. life_fd is the read end of a pipe. Closing the write end stops
 * the fetcher, so no child process of the agent may keep a copy of the write end open. */
MU_NODISCARD int
fetch_run(const struct fetch_map *m, const char *dir, int life_fd, struct mu_error *err);

#endif
