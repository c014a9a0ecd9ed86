/* A service becomes a job if it has a schedule, or if another one waits for its exit. It
 * is built as an app first, and then put into the form of a job. */
#ifndef MU_CLI_TRANSLATE_JOBS_H
#define MU_CLI_TRANSLATE_JOBS_H

#include "cli/translate/apps.h"

/* Set a->is_job, and a->id if it is a job. */
void cmp_job_begin(struct cmp_apps *all, struct cmp_app *a);
/* Replace a->json, which has no ports and checks, with the definition of the job. */
void cmp_job_write(struct cmp_apps *all, struct cmp_app *a);

#endif
