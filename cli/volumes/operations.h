/* The commands that begin a backup, a trial restore, a restore or a move, and follow it.
 * The leader does the work, so an operation goes on when the command ends. */
#ifndef MU_CLI_VOLUMES_OPERATIONS_H
#define MU_CLI_VOLUMES_OPERATIONS_H

struct cli_session;
struct cli_status_line;

/* `volume backup`, `verify`, `move`, and `restore --backup`. */
int cli_volume_operate(struct cli_session *s);
int cli_volume_cancel(struct cli_session *s);

/* Move all instances with volumes away from the agent with the id `node`, one at a time.
 * Prints no JSON, and returns the exit status. */
int cli_volumes_move_away(struct cli_status_line *line, const char *node);

#endif
