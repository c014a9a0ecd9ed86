/* Applies the rule run_tasks (rights/user_rights.h) to the definitions of a
 * change, and to the stored jobs that would be like them. */
#ifndef MRT_TASK_USERS_H
#define MRT_TASK_USERS_H

#include "rights/viewer.h"

/* What a person can do about 503 while the leader has not loaded the jobs. */
#define MRT_USER_WITHOUT_JOBS                                                            \
    "A Docker app needs no jobs if its 'user' ends with a colon, or if its Docker "      \
    "parameter 'user' has numbers."

/* Returns 0, or else 403 or 503 with the reason in `out`. */
int mrt_users_refusal(const struct plug_viewer *v,
                      const struct mu_app *const *apps,
                      size_t count,
                      struct mu_buf *out);
/* The same for a role's limits (rights/walls.h). Scaling an app, or sending it
 * unchanged, is exempt. */
int mrt_wall_refusal(const struct plug_viewer *v,
                     const struct mu_app *app,
                     struct mu_buf *out);

/* Whether the definitions differ only in what the scheduler chooses, and in `instances`.
 */
bool mrt_is_unchanged(const struct mu_app *app, const struct mu_app *stored);

#endif
