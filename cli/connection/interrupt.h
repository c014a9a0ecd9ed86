/* Delivers Ctrl-C and other signals through a file descriptor, so that a command can
 * finish its work.
 *
 * Without cli_interrupt_open(), Ctrl-C ends the process at once. Main thread. */
#ifndef MU_CLI_INTERRUPT_H
#define MU_CLI_INTERRUPT_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

struct cli_interrupt {
    int fd;     /* readable when a signal has arrived */
    int caught; /* the signal that ends the command; 0: none */
    bool is_open;
    sigset_t before;
};

/* Catch the listed signals. The list ends with 0. */
void cli_interrupt_open(struct cli_interrupt *i, const int *signals);
/* The signals have their usual effect again. A struct that is not open is accepted. */
void cli_interrupt_close(struct cli_interrupt *i);
/* Return the next signal that has arrived, or 0. SIGINT, SIGTERM and SIGHUP are also kept
 * in `caught`. */
int cli_interrupt_take(struct cli_interrupt *i);
/* Wait for `ms` milliseconds. If a signal asks the command to end, return true at
 * once. */
bool cli_interrupt_wait(struct cli_interrupt *i, uint64_t ms);

#endif
