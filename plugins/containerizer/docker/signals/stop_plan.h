/* Decides which processes of a container get a stop signal. Pure.
 *
 * An engine signals only the first process. The kernel drops a signal that the first
 * process of a PID namespace does not handle, and a shell does not handle the stop
 * signal. So the program in `sh -c program` would never get the signal. Therefore Muster
 * signals the processes that handle it, searching from the first process downwards. It
 * does not signal the descendants of such a process: as with `docker stop`, the process
 * must end them itself.
 *
 * A process that does not handle the signal dies of it. Its parent may be a shell, which
 * then ends or goes on with its next command. So one death can end the first process, and
 * with it the whole container, while children of the dead process are still shutting
 * down. Therefore a process without a handler gets the signal only when it has no
 * children left. */
#ifndef DKR_SIGNALS_STOP_PLAN_H
#define DKR_SIGNALS_STOP_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct dkr_stop_process {
    int64_t pid, parent;
    bool handles;       /* it catches, blocks or ignores the signal */
    bool was_signalled; /* by an earlier plan */
    bool gets;          /* the result: signal it now */
    /* dkr_stop_plan() uses the next two members internally. */
    bool has_children;
    /* OUTSIDE: the process is not in the container. OPEN: it is in the container, and
     * none of its ancestors handles the signal. COVERED: an ancestor in the container
     * handles the signal. */
    enum { DKR_STOP_OUTSIDE, DKR_STOP_OPEN, DKR_STOP_COVERED } place;
};

/* Set `gets` for each process. v holds all processes that may belong to the container.
 * The function sorts v. is_immune: the first process has a PID namespace of its own, so
 * the kernel drops signals that this process does not handle. */
void dkr_stop_plan(struct dkr_stop_process *v,
                   size_t count,
                   int64_t first_pid,
                   bool is_immune);

#endif
