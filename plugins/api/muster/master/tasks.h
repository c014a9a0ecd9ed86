/* GET /muster/tasks */
#ifndef MST_TASKS_H
#define MST_TASKS_H

#include <muster/json_writer.h>

#include "master/scheduler_id.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "requests/arguments.h"

/* The longest page of a list of tasks. */
#define MST_TASKS_MAX 1000

/* Selects the tasks that a request asks for. An id that is NULL matches every task. */
struct mst_task_filter {
    const char *node, *app_id, *framework; /* ids */
    bool with_ended;
};

/* One page of tasks. The caller sets `filter` and `page`, and zeroes the rest. */
struct mst_task_list {
    struct mst_task_filter filter;
    struct mst_page page;
    uint64_t count; /* of all tasks that match */
    const struct mst_cluster *cluster;
    struct mst_scheduler_id scheduler;
    struct mst_array json;
};

/* Plan to collect the page. c must have its nodes. The caller then writes l->json, and
 * drops it in any case. */
void mst_task_list_plan(struct mst_task_list *l, struct mst_cluster *c);

void mst_on_tasks(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);

#endif
