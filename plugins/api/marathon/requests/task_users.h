/* Applies the rule run_tasks (common/rights/user_rights.h) to the definitions of a
 * change, and to the stored jobs that would be like them. */
#ifndef MRT_TASK_USERS_H
#define MRT_TASK_USERS_H

#include "common/viewer.h"

/* Returns 0, or else 403 or 503 with the reason in `out`. */
int mrt_users_refusal(const struct plug_viewer *v,
                      const struct mu_app *const *apps,
                      size_t count,
                      struct mu_buf *out);

#endif
