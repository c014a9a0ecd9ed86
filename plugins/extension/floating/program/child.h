/* A program that runs beside the keeper, in a process group of its own. It does not
 * outlive the keeper, unlike one of kit/program_run.h. A zeroed struct has no process. */
#ifndef FLO_CHILD_H
#define FLO_CHILD_H

#include "address.h"

struct flo_child {
    int pid; /* 0: none runs */
    int output_fd;
    int status; /* of the last process, as from waitpid() */
    bool has_line_ended;
    char line[FLO_PHRASE_BYTES]; /* the last one of its output */
};

/* The child gets `farewell` if the keeper dies. After false, `line` has the reason. */
bool flo_child_start(struct flo_child *c, const char *const *argv, int farewell);
/* Read the output. Returns true once, when the process has ended. Its group is killed. */
bool flo_child_poll(struct flo_child *c);
/* Signal the first process. */
void flo_child_signal(const struct flo_child *c, int number);
/* Kill the group, and wait for the first process. */
void flo_child_kill(struct flo_child *c);

#endif
