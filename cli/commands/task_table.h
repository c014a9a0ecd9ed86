/* The table of tasks, which several commands print. */
#ifndef MU_CLI_TASK_TABLE_H
#define MU_CLI_TASK_TABLE_H

#include <jansson.h>

struct cli_session;

/* tasks is an array in the form of /muster/tasks. */
void cli_print_tasks(struct cli_session *s, const json_t *tasks);

#endif
