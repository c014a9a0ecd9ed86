/* muster forward: brings a port of a task to this machine's loopback, until Ctrl-C or the
 * end of the user's right. Returns the exit status. */
#ifndef MU_CLI_FORWARD_H
#define MU_CLI_FORWARD_H

struct cli_session;

int cli_forward(struct cli_session *s);

#endif
