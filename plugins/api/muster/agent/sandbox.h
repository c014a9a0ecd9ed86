/* Finds the sandbox of a task on this agent. */
#ifndef MST_SANDBOX_H
#define MST_SANDBOX_H

#include "instance.h"

struct mst_sandbox {
    char *directory; /* the caller frees it */
    bool has_ended;
    struct mu_container_id container;
    /* Both are borrowed until the next turn of the loop. The name may be NULL. */
    const struct mu_task_info *task;
    const char *containerizer;
    struct mu_task_id task_id; /* the request may have only its short name */
};

/* Return true if the task has ended, or if the agent does not know it. */
bool mst_task_has_ended(struct mst *m, const char *task_id);
/* Find the sandbox of the task that the request names. If there is no such task, or if
 * the user may not do `action` with the task, answer the request and return false. */
bool mst_sandbox_wanted(struct mst *m,
                        struct mu_http_exchange *x,
                        enum mu_action action,
                        struct mst_sandbox *out);

struct mst_old_task {
    char *work_dir, *run; /* the owner frees them */
    char framework[MU_ID_MAX], id[MU_ID_MAX];
    char below[2 * MU_ID_MAX]; /* the task's sandbox in `run`; "" except in a pod */
};

/* For a task that this agent has forgotten, and a request with `framework`: fill *out if
 * the user may read the output. Otherwise return false, and answer nothing. */
bool mst_old_task_wanted(struct mst *m,
                         struct mu_http_exchange *x,
                         struct mst_old_task *out);
/* Set `run` and `below` if the sandbox exists. This blocks. */
void mst_old_task_find(struct mst_old_task *t);

#endif
