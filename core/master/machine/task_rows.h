/* Answers queries for a framework's tasks, with one row for each task: first the live
 * tasks, then the history of completed tasks. The rows can be read in parts, because a
 * framework may have 100,000 tasks.
 *
 * The master handles other events between two parts. So a reader stores its position in
 * the order of the tasks, and no pointers. Each task appears once, with the state that it
 * has when its row is produced. A task that completes before the reader reaches it
 * appears in the history. A task that completes after its row was produced does not
 * appear again. */
#ifndef MU_MASTER_MACHINE_TASK_ROWS_H
#define MU_MASTER_MACHINE_TASK_ROWS_H

#include <muster/kind/api.h>

#include "master/machine/structs.h"

/* Call cb for each task of f that has this id, or for all if id is NULL. Returns their
 * number. */
int master_task_rows(const struct master_framework *f,
                     const char *id,
                     mu_row_cb cb,
                     void *arg);
/* The role of the task, or else that of its framework. */
const char *master_task_role(const struct master_task *t);

#endif
