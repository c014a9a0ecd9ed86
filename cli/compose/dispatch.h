/* Runs the verb of `muster compose` that the session names. Returns the exit status. */
#ifndef MU_CLI_COMPOSE_DISPATCH_H
#define MU_CLI_COMPOSE_DISPATCH_H

struct cli_session;

int verb_dispatch(struct cli_session *s);

#endif
