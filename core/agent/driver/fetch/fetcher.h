/* The fetcher: a process that runs as the task's user and fills a sandbox. The agent
 * starts its own executable with the name FETCHER_NAME, in the sandbox. */
#ifndef MU_AGENT_DRIVER_FETCH_FETCHER_H
#define MU_AGENT_DRIVER_FETCH_FETCHER_H

#include <stdbool.h>

#define FETCHER_NAME "muster-fetcher"

/* The descriptors of a fetcher. */
enum {
    FETCHER_BOARD_FD = 3, /* the memory of board.h */
    FETCHER_LIFE_FD = 4,  /* a pipe; the fetcher ends when the agent closes it */
    FETCHER_FDS = 5,
};

/* Return true if this process was started as a fetcher. The main() of each executable
 * that contains an agent calls this first. If the result is true, main() returns the
 * result of fetcher_run(). */
bool fetcher_is_called(int argc, char *const *argv);
/* Run the fetcher. Call this on the main thread, before anything else. Returns the exit
 * status. */
int fetcher_run(void);

#endif
