/* muster events: what happens in the cluster, live. Returns the exit status. */
#ifndef MU_CLI_EVENTS_H
#define MU_CLI_EVENTS_H

struct cli_session;

int cli_events(struct cli_session *s);

#endif
