/* The exit statuses of the user's commands. The manual page lists them. */
#ifndef MU_CLI_EXIT_STATUS_H
#define MU_CLI_EXIT_STATUS_H

enum cli_exit_status {
    CLI_DONE = 0,
    CLI_FAILED = 1,      /* the master refused, or a deployment did not succeed */
    CLI_USAGE = 2,       /* the command line is wrong */
    CLI_UNREACHABLE = 3, /* no master answers, or none leads */
    CLI_NOT_FOUND = 4,   /* no such app, task, node or deployment */
    CLI_CONFLICT = 5,    /* the app exists, or a deployment blocks the change */
    CLI_TIMED_OUT = 6,   /* --timeout is over */
    CLI_DIFFERENT = 7,   /* `diff` or `network` has found changes, a fault or a denial */
    /* `muster task exec` and `job run` exit with the status of the program that they run.
     * So their own errors need a distinct status. `docker exec` and `env` also use 125.
     */
    CLI_NOT_RUN = 125,
    CLI_INTERRUPTED = 130 /* Ctrl-C */
};

#endif
