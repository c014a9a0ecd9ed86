/* Checks that the definition of a pod follows the rules that the scheduler and the master
 * rely on. The check changes no state. */
#ifndef MU_APPS_MACHINE_COMMANDS_POD_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_POD_CHECK_H

#include <muster/app.h>

/* Returns 0 for an app that is not a pod. On an error, *out_path is the JSON path of the
 * invalid member. */
int pod_check(const struct mu_app *app, const char **out_path, struct mu_error *err);

#endif
