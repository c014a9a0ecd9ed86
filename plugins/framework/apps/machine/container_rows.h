/* Describes the containers of one pod instance for a query: one row for each
 * container. */
#ifndef MU_APPS_MACHINE_CONTAINER_ROWS_H
#define MU_APPS_MACHINE_CONTAINER_ROWS_H

#include <muster/kind/api.h>

struct sched_task;

struct container_rows {
    struct mu_container_row *v; /* in the order of the definition */
    size_t count;
    struct mu_task_id *ids; /* the rows' task_id members point into this array */
};

/* The rows borrow from t. There are no rows if t is not a pod instance. */
void container_rows_make(const struct sched_task *t, struct container_rows *out);
void container_rows_release(struct container_rows *r);

#endif
