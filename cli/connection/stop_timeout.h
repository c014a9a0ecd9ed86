/* The option --timeout of the Compose verbs, as the leader gets it with a release or with
 * an action on a project. apps/applying/stop_timeout.h says what it means. */
#ifndef MU_CLI_CONNECTION_STOP_TIMEOUT_H
#define MU_CLI_CONNECTION_STOP_TIMEOUT_H

#include "cli/session.h"

/* Returns false if the request gets no `stopTimeout`. It warns if the user has given one
 * that the leader would refuse. */
bool cli_stop_timeout(struct cli_session *s, uint64_t *out_seconds);

#endif
