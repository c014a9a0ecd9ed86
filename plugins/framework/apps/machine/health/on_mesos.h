/* The checks of tasks whose agent reports no results to `muster scheduler`, because it is
 * an agent of Mesos.
 *
 * Mesos runs at most two checks of a task (domain/mesos_checks.h). The scheduler's
 * process runs the others over the network (remote_checks.h). If that is not
 * possible, the check is left out (apps/check_left_out.h). This module assigns each
 * check to its runner, and combines their reports into one list of results. */
#ifndef MU_APPS_MACHINE_HEALTH_ON_MESOS_H
#define MU_APPS_MACHINE_HEALTH_ON_MESOS_H

#include <muster/app.h>

#include "domain/message.h"

enum check_runner {
    RUNNER_NOBODY,
    RUNNER_PROCESS,
    RUNNER_MESOS_HEALTH,
    RUNNER_MESOS_CHECK
};

enum check_runner on_mesos_runner(const struct mu_app *app, size_t check);

/* Apply a status of the task to its results. Afterwards, there is one result for each
 * check of the app. */
void on_mesos_take_status(const struct mu_app *app,
                          const struct mu_task_status *status,
                          struct mu_check_results *results);
/* Apply a report that has one result for each check of this runner. */
void on_mesos_take_report(const struct mu_app *app,
                          enum check_runner runner,
                          const struct mu_check_results *report,
                          struct mu_check_results *results);
/* msg is a SET_CHECKS with all checks and results of a task. Keep only those of
 * RUNNER_PROCESS. host_ports has one entry for each port of the app. */
void on_mesos_keep_own(const struct mu_app *app,
                       const uint16_t *host_ports,
                       struct mu_msg *msg);

/* Return MU_E_INVALID if the app has files, or a check that nobody could run. *out_path
 * then names the member of the definition. */
MU_NODISCARD int
on_mesos_refuse(const struct mu_app *app, const char **out_path, struct mu_error *err);

#endif
