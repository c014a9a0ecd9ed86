/* Plans the way back to an earlier release. Each member that a later release has changed
 * gets what it had before the first of these changes. The functions change nothing. */
#ifndef PRJ_ROLLBACK_H
#define PRJ_ROLLBACK_H

#include "plan.h"

/* The newest release that ran well and differs from the present state. A repeated
 * rollback goes further back. 0: there is none. */
uint32_t prj_rollback_default(const struct prj *p, const struct prj_project *j);
/* Errors: MU_E_NOT_FOUND, MU_E_CONFLICT. The caller releases the plan in any case. */
int prj_plan_rollback(const struct prj *p,
                      const struct prj_project *j,
                      const struct plug_viewer *v,
                      const struct prj_order *order,
                      struct prj_plan *plan,
                      struct mu_error *err);
/* The scheduler has taken back one service of the newest release. Plan the same for the
 * rest of that release, with the scheduler's care for data. */
int prj_plan_automatic_rollback(const struct prj *p,
                                const struct prj_project *j,
                                struct prj_plan *plan,
                                struct mu_error *err);

#endif
