/* Fills the rows that describe a task or a deployment to users, in query results and
 * events. A row borrows its data from the scheduler. These functions change no state. */
#ifndef MU_APPS_MACHINE_ROWS_H
#define MU_APPS_MACHINE_ROWS_H

#include <muster/kind/api.h>

struct deployment;
struct sched_task;

void row_of_task(const struct sched_task *t, struct mu_app_task_row *out);
/* Marathon's name for the state of t, such as "UnreachableInactive". */
const char *row_condition(const struct sched_task *t);
void row_of_deployment(const struct deployment *d, struct mu_deployment_row *out);

#endif
