/* `x-muster.schedule` makes a service a cron job.
 *
 * ../jobs.h turns the service into a job, and this module adds the job's `schedules`. The
 * masters validate the cron fields and the time zone. */
#ifndef MU_CLI_TRANSLATE_EXTENSION_SCHEDULE_H
#define MU_CLI_TRANSLATE_EXTENSION_SCHEDULE_H

#include "cli/translate/apps.h"

bool cmp_is_scheduled(const struct cmp_app *a);
/* Call this after `x-muster` has been merged into a->json. */
void cmp_schedule_write(struct cmp_apps *all, struct cmp_app *a);

#endif
