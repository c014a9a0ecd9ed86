/* Delivers a stop signal to the processes that containers/stop_plan.h chooses. The
 * supervisor repeats the search until the container has ended. */
#ifndef NAT_HELPER_STOPPING_H
#define NAT_HELPER_STOPPING_H

#include <sys/types.h>

#include "containers/stop_plan.h"

struct nat_stopping { /* zeroed: the container is not being stopped */
    struct plug_stop stop;
    pid_t task;
    /* The command is process 1 of a PID namespace below ours, and /proc shows that
     * namespace. */
    bool is_nested;
    /* The command was killed, in place of the signal that the kernel would drop. */
    bool has_killed;
    bool has_searched;
    bool has_seen_others; /* a search has found more than one process */
    int pause_ms;
};

/* Begin, or begin again: every process that is chosen gets the signal once more. */
void nat_stopping_begin(struct nat_stopping *s,
                        int signal_number,
                        pid_t task,
                        bool is_nested);
/* Signal the processes whose turn has come. Returns the milliseconds until the next
 * search, or -1 if /proc shows no process of the container. */
int nat_stopping_search(struct nat_stopping *s);

#endif
