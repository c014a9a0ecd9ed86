/* The nursery is a child process of the agent that starts supervisors by forking itself.
 * Without it, the agent would execute muster-container anew for each container, which
 * costs twice as much processor time.
 *
 * The agent sends a request with two descriptors: the supervisor's connection to the
 * agent, and its control socket. The new process is a child of the agent, and not of the
 * nursery. The agent can start supervisors without a nursery, too, and does so if
 * anything fails. So it does no harm if a muster-container of another version does not
 * support this mode. */
#ifndef NAT_NURSERY_H
#define NAT_NURSERY_H

#include <stdint.h>

#define NAT_NURSERY_MODE "new"
/* The last argument of a nursery. Its supervisors write their container's id over it, so
 * that users see the id in the list of processes. */
#define NAT_NURSERY_ID "------------------------------------"
#define NAT_NURSERY_FDS 2

struct nat_nursery_ask {
    uint32_t has_namespaces; /* 1: start the process in new PID and mount namespaces */
    char id[60];             /* of the container */
};

struct nat_nursery_answer {
    int32_t pid; /* negative: the errno value of what failed */
};

/* Serve the agent at the descriptor `agent` until it closes the connection. This function
 * never returns in the nursery, but it does return in each new supervisor. In the
 * supervisor, `agent` is the supervisor's own connection and `listen` is its control
 * socket. */
void nat_nursery(int agent, int listen, char *argv_mode, char *argv_id);

#endif
