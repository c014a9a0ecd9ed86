/* Write apps and tasks directly from the core into a long answer (requests/pages.h). */
#ifndef MRT_APP_VIEW_H
#define MRT_APP_VIEW_H

#include <muster/json_writer.h>

#include "requests/pages.h"

/* For mrt_pages_create(): write the app as an element of a JSON list, with the
 * parts that p->embed names. */
int mrt_page_app(struct mrt_pages *p, const char *app_id);
/* For mrt_pages_create(): write the app's tasks as elements of a JSON list. If app_id is
 * "", write the tasks of all apps. */
int mrt_page_tasks(struct mrt_pages *p, const char *app_id);
/* For mrt_pages_create(): write the app's lines of the text list of endpoints. */
int mrt_page_lines(struct mrt_pages *p, const char *app_id);
/* "id": [tasks], as in /v1/tasks. */
int mrt_page_tasks_by_app(struct mrt_pages *p, const char *app_id);
/* The status of a pod, with its instances. */
int mrt_page_pod_status(struct mrt_pages *p, const char *pod_id);
/* Add to the answer each app below the group `path` for which filter returns true. The
 * path "/" covers all apps, and a NULL filter accepts all apps. Returns 0 or a negative
 * code. */
typedef bool (*mrt_app_filter)(const void *arg, const struct mu_app *app);
int mrt_pages_add_apps(struct mrt_pages *p,
                       const char *path,
                       mrt_app_filter filter,
                       const void *arg);
/* Send the answer p. If rc is the negative code of a query, answer 503 instead. If
 * `missing` is not NULL, answer 404 instead. `missing` names the kind of object that does
 * not exist, for example "Group". */
void mrt_pages_conclude(const struct mrt_request *rq,
                        struct mrt_pages *p,
                        int rc,
                        const char *missing);
/* Pass the next batch of the app's rows of this view to cb. Returns 1 if more tasks
 * follow, 0 at the end, or a negative code. */
int mrt_page_rows(
    struct mrt_pages *p, uint32_t type, const char *app_id, mu_row_cb cb, void *arg);

#endif
