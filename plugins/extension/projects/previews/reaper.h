/* Removes expired previews through the route of projects, so that the permissions, the
 * guards and the audit log are those of any removal. Loop thread. */
#ifndef PRJ_REAPER_H
#define PRJ_REAPER_H

#include <muster/problems.h>

#include "project.h"

/* Begin the removal if it is due, or plan the next look. Call this after prj_catch_up().
 */
void prj_reaper_step(struct prj *p, struct prj_project *j);
/* Report each expired preview that could not be removed. */
void prj_reaper_each_problem(const struct prj *p, const struct mu_problem_reader *reader);

#endif
