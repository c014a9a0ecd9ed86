/* Waits until a change of the cluster is over.
 *
 * The command polls the cluster. So it does not matter if the leading master dies
 * meanwhile, because the next leader continues the same change. */
#ifndef MU_CLI_WAIT_H
#define MU_CLI_WAIT_H

struct cli_status_line;

/* The callback look() polls once. It returns one of these values, or the exit status with
 * which the wait ends. */
enum {
    CLI_LOOK_AGAIN = -1,    /* the change is not over */
    CLI_LOOK_NO_ANSWER = -2 /* no master has answered */
};

/* Call look() until it returns an exit status, and return that. The wait also ends with
 * CLI_TIMED_OUT (--timeout is over), CLI_INTERRUPTED (Ctrl-C) or CLI_UNREACHABLE (no
 * answer for a minute). The timeout runs from the time when the status line `line` began.
 * look() sets the text of that line. */
int cli_wait(struct cli_status_line *line, int (*look)(void *arg), void *arg);

#endif
