/* The commands that read the masters' lasting history, through /muster/timeline and
 * /muster/stats. Each returns the exit status. */
#ifndef MU_CLI_HISTORY_COMMANDS_H
#define MU_CLI_HISTORY_COMMANDS_H

struct cli_session;

int cli_history(struct cli_session *s);
/* `muster task list`, which reads the history only with --ended. */
int cli_task_list_or_ended(struct cli_session *s);
int cli_app_stats(struct cli_session *s);
int cli_node_stats(struct cli_session *s);

#endif
