/* muster events: what happens in the cluster, live. Returns the exit status. */
#ifndef MU_CLI_EVENTS_H
#define MU_CLI_EVENTS_H

#include <jansson.h>

struct cli_session;

typedef void cli_event_cb(void *arg, const json_t *event);

int cli_events(struct cli_session *s);
/* Pass each event of /v2/events to the callback instead of printing it. The callback
 * must send no request. */
int cli_events_follow(struct cli_session *s, cli_event_cb *on_event, void *arg);

#endif
