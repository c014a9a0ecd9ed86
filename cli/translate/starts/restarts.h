/* What follows the end of a service: `restart`, `deploy.restart_policy`, and whether the
 * next `muster apply` runs it again. */
#ifndef MU_CLI_TRANSLATE_STARTS_RESTARTS_H
#define MU_CLI_TRANSLATE_STARTS_RESTARTS_H

#include "cli/translate/apps.h"

/* For an app. */
void cmp_restarts_write(struct cmp_apps *all, struct cmp_app *a);
/* For an app whose definition is complete. `out` is its description. */
void cmp_restarts_describe(struct cmp_apps *all, const struct cmp_app *a, json_t *out);
/* For a job, whose member `run` this is. */
void cmp_retries_write(struct cmp_apps *all, const struct cmp_app *a, json_t *run);
/* For both, when the definition has its `x-muster`. all->out->repeatable_jobs
 * gets the jobs that cli/apply/again.h may run. */
void cmp_rerun_write(struct cmp_apps *all, struct cmp_app *a);

#endif
