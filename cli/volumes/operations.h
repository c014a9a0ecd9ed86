/* The commands that begin a backup, a trial restore, a restore or a move, and follow it.
 * The leader does the work, so an operation goes on when the command ends. */
#ifndef MU_CLI_VOLUMES_OPERATIONS_H
#define MU_CLI_VOLUMES_OPERATIONS_H

#include <jansson.h>

struct cli_session;
struct cli_status_line;
struct mu_strings;

/* `volume backup`, `verify`, `move`, and `restore --backup`. */
int cli_volume_operate(struct cli_session *s);
int cli_volume_cancel(struct cli_session *s);
int cli_volume_forget(struct cli_session *s);

/* Like cli_await_readiness(), for the `app` of each object in `owners`, the borrowers of
 * its volumes, and the apps in `group`, which may be NULL. */
int cli_volumes_await_users(struct cli_session *s,
                            const char *group,
                            const json_t *owners,
                            struct mu_strings *out_unready);

/* Move all instances with volumes away from the agent with the id `node`, one at a time,
 * and wait until their services are ready. Prints no JSON, and returns the exit status.
 */
int cli_volumes_move_away(struct cli_status_line *line, const char *node);

#endif
