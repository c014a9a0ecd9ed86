/* What requests may do to a number of instances that a plugin owns, and how the plugin's
 * own changes stay out of the way of `muster apply`. Loop thread. */
#ifndef MRT_FIELDS_INSTANCES_H
#define MRT_FIELDS_INSTANCES_H

#include "definitions/json/problems.h"
#include "rights/viewer.h"

/* Refuse a scaling beyond the owner's range, and warn that another one may not last. */
void mrt_instances_check(const struct plug_viewer *v,
                         const struct mu_command_request *cmd,
                         struct mrt_notes *notes,
                         struct mrt_problems *problems);
/* Return the time of the app's last change, apart from scalings of an owned number. */
int64_t mrt_instances_steady_version(const struct plug_viewer *v,
                                     const struct mu_app *app);
/* Does the app's running deployment give way to every other change? */
bool mrt_instances_deployment_yields(const struct plug_viewer *v,
                                     const struct mu_app_row *row);

#endif
