/* Finds the sandbox of a task on this agent. */
#ifndef MST_SANDBOX_H
#define MST_SANDBOX_H

#include "instance.h"

struct mst_sandbox {
    char *directory; /* the caller frees it */
    bool has_ended;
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
/* For the task of a run that this agent has forgotten, and a request with `framework`:
 * return the folder that holds the task's sandbox, if the user may read the output.
 * Otherwise return NULL, and answer nothing. The caller frees the result. */
char *mst_old_run_wanted(struct mst *m, struct mu_http_exchange *x);
/* Return the sandbox in that folder, or NULL. The caller frees it. This blocks. */
char *mst_old_run_sandbox(const char *folder);

#endif
