/* Translates how many instances a service has, what they may use, where they run, and how
 * they are updated. */
#ifndef MU_CLI_TRANSLATE_DEPLOY_H
#define MU_CLI_TRANSLATE_DEPLOY_H

#include "cli/translate/apps.h"

enum { CMP_STOP_GRACE_MS = 10000 }; /* the default of stop_grace_period */

/* Instances, CPUs and memory. */
void cmp_sizes_write(struct cmp_run *r, struct cmp_app *a);
/* Constraints, restarts and updates. The app must have its volumes and ports.
 * `before` lists the jobs of its release, and is borrowed. */
void cmp_deploy_write(struct cmp_apps *all, struct cmp_app *a, json_t *before);

#endif
