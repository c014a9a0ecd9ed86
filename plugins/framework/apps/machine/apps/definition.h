/* Changes the current definition of an app. */
#ifndef MU_APPS_MACHINE_APPS_DEFINITION_H
#define MU_APPS_MACHINE_APPS_DEFINITION_H

#include "machine/apps/apps.h"

/* Make def the current definition of a. NULL deletes the app. This also updates s->tree,
 * the service ports in use and the list of versions. */
void app_define(struct scheduler *s, struct sched_app *a, const struct mu_app *def);

#endif
