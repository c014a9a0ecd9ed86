/* Finds the task that a request names by its short name (apps/app_of_task.h). */
#ifndef MST_TASK_NAMES_H
#define MST_TASK_NAMES_H

#include "instance.h"

/* Return the id of the task that the first parameter of the path names. The result points
 * into `room` or into the request. `view` is MU_Q_LOCAL_TASKS or MU_Q_ORPHANS. A text
 * that is no short name of a visible task is returned as it is. Returns NULL if several
 * tasks have the name. Then the request has been answered with 409. */
const char *mst_get_task(struct mst *m,
                         struct mu_http_exchange *x,
                         enum mu_query_type view,
                         struct mu_task_id *room);

/* The same for the tasks of the master, which are searched in slices (master/survey.h).
 * `found` gets the id, at once or later, unless the request is answered otherwise. */
typedef void (*mst_task_cb)(struct mst *m,
                            struct mu_http_exchange *x,
                            const char *task_id);
void mst_find_task(struct mst *m,
                   struct mu_http_exchange *x,
                   mu_http_handler_cb handler,
                   mst_task_cb found);

/* Masters and agents forget ended tasks long before the sandboxes go, and the history of
 * a job still names them. Return true if the id is that of an app's or a run's task, and
 * the person may read its output whichever user it has had, and whichever app it was
 * like. */
bool mst_may_read_old_run(const struct plug_viewer *v, const char *task_id);

#endif
