/* muster task exec: runs a program in the container of a task. Returns the program's exit
 * status. */
#ifndef MU_CLI_EXEC_H
#define MU_CLI_EXEC_H

struct cli_session;

int cli_task_exec(struct cli_session *s);

#endif
