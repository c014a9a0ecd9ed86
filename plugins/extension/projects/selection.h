/* Plans the action `remove`, which deletes selected services and volumes as
 * `docker compose down --volumes` does. It changes nothing. Loop thread.
 *
 * A volume is deleted only if the order names it, it stands for no bind mount, and no
 * remaining app or job uses it. Volumes cannot change their app. So an app with a
 * remaining volume is not deleted: it stops, and drops its other volumes, which the chore
 * then deletes. If nothing remains, the plan is that of removal.h. */
#ifndef PRJ_SELECTION_H
#define PRJ_SELECTION_H

#include "plan.h"

int prj_plan_selection(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       const struct prj_order *order,
                       struct prj_plan *plan,
                       struct mu_error *err);

#endif
