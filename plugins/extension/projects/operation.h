/* Carries out an action on a project, with the rights of the request's sender. A project
 * has one operation at a time. It ends with the answer, when the deployment has begun.
 * Loop thread. */
#ifndef PRJ_OPERATION_H
#define PRJ_OPERATION_H

#include "plan.h"

/* Answers x, at once or later. The project has just caught up. */
void prj_operation_begin(struct prj *p,
                         struct prj_project *j,
                         struct mu_http_exchange *x,
                         const struct prj_order *order);
/* Go on if the operation waits for the store. Both functions accept NULL. */
void prj_operation_resume(struct prj_operation *o);
/* The leadership has ended, and the project is about to be forgotten. */
void prj_operation_abandon(struct prj_operation *o);

#endif
