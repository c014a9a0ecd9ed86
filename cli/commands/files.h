/* muster task files: the sandbox of a task. Returns the exit status. */
#ifndef MU_CLI_FILES_H
#define MU_CLI_FILES_H

struct cli_session;

int cli_task_files(struct cli_session *s);

#endif
