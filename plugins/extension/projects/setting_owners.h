/* A master before 0.5.0 did not record which backups and domains were added outside the
 * file (apps/applying/manual.h). The last applied version of the app tells. Loop thread.
 */
#ifndef PRJ_SETTING_OWNERS_H
#define PRJ_SETTING_OWNERS_H

#include "apps/applying/manual.h"
#include "project.h"

/* Return a reference to the definition `now`, with all of its manual settings listed. */
struct mu_app *prj_with_owners(const struct prj_project *j, const struct mu_app *now);
/* plug_protected_version() for an app of the project, as a new copy for the scheduler. */
struct mu_app *prj_protected_version(const struct prj_project *j,
                                     const struct mu_app *old,
                                     const struct mu_app *now,
                                     plug_route_taken_cb is_taken,
                                     const void *arg);
/* For struct plug_project_calls. */
int prj_complete_owners(void *prj, struct mu_app **app);

#endif
