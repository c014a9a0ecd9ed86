/* Follows a deployment until it is over, and shows what it waits for. */
#ifndef MU_CLI_PROGRESS_H
#define MU_CLI_PROGRESS_H

#include <jansson.h>

#include "cli/connection/api.h"

enum cli_goal {
    CLI_APP_RUNS,
    /* Like CLI_APP_RUNS, but the app must also keep running for a second. This detects a
     * wrong command, which ends at once. */
    CLI_APP_STAYS,
    CLI_APP_GONE,
    CLI_OTHER_GOAL /* several apps, or a cancelled deployment */
};

/* Handle the master's answer to a change. Print the reason for a refusal, or follow the
 * deployment that the change has started. `app` is the id of the changed app, or NULL if
 * there are several apps. Releases the reply. Returns the exit status. */
int cli_follow_change(struct cli_session *s,
                      struct cli_reply *reply,
                      enum cli_goal goal,
                      const char *app);

#endif
