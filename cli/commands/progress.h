/* Follows a deployment until it is over, and shows what it waits for. */
#ifndef MU_CLI_PROGRESS_H
#define MU_CLI_PROGRESS_H

#include <jansson.h>

#include "cli/connection/api.h"

struct cli_status_line;
struct mu_strings;

enum cli_goal {
    CLI_APP_RUNS,
    /* Like CLI_APP_RUNS, but the app must also keep running for a second. This detects a
     * wrong command, which ends at once. */
    CLI_APP_STAYS,
    CLI_APP_GONE,
    CLI_UNDONE,    /* a cancelled deployment */
    CLI_OTHER_GOAL /* several apps */
};

/* Handle the master's answer to a change. Print the reason for a refusal, or follow the
 * deployment that the change has started. `app` is the id of the changed app, or NULL if
 * there are several apps. Releases the reply. Returns the exit status. */
int cli_follow_change(struct cli_session *s,
                      struct cli_reply *reply,
                      enum cli_goal goal,
                      const char *app);
/* The same for one or more apps that share a deployment. Each app gets its own result. */
int cli_follow_apps(struct cli_session *s,
                    struct cli_reply *reply,
                    const struct mu_strings *apps);
/* Returns the exit status. */
typedef int (*cli_await_app_cb)(struct cli_session *s,
                                const char *app,
                                const char *deployment);
/* Like cli_follow_change(), for an app that goes from the definition `before` back to
 * `after`. It fails if the files of a mounted folder have not gone back, or if
 * `await_app` fails after the deployment. */
int cli_follow_way_back(struct cli_session *s,
                        struct cli_reply *reply,
                        const char *app,
                        const json_t *before,
                        const json_t *after,
                        cli_await_app_cb await_app);

/* Print the error line for the `failure` of a deployment. */
void cli_announce_failure(struct cli_session *s,
                          const char *deployment,
                          const json_t *failure);

/* Say that a running deployment is in the way, and return the exit status. */
int cli_refuse_locked(struct cli_session *s);

/* Return the item of GET /v2/deployments that changes this app or pod, or NULL. */
json_t *cli_find_deployment(const json_t *all, const char *app);

/* Waits until a change of the cluster is over.
 *
 * The command polls the cluster. So it does not matter if the leading master dies
 * meanwhile, because the next leader continues the same change. */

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

/* Print the lines of cli_rollback_lines(). */
void cli_explain_rollback(struct cli_session *s, const json_t *rollback);

#endif
