/* GET /muster/tasks */
#ifndef MST_TASKS_H
#define MST_TASKS_H

#include <muster/json_writer.h>

#include "instance.h"
#include "requests/arguments.h"

/* The longest page of a list of tasks. */
#define MST_TASKS_MAX 1000

/* Selects the tasks that a request asks for. An id that is NULL matches every task. */
struct mst_task_filter {
    const char *node, *app_id, *framework; /* ids */
    bool with_ended;
};

/* Write one page as an array. Returns the number of all tasks that match. */
uint64_t mst_write_tasks(struct mu_jw *w,
                         const struct plug_viewer *v,
                         const struct mst_task_filter *filter,
                         const struct mst_page *page);

void mst_on_tasks(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
