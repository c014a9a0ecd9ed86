/* Chooses the versions that an app gives up when it has more than --zk_max_versions.
 *
 * Scalings and restarts go first, so that they do not push out the configurations that a
 * user may want back. Then the oldest versions go. The versions that something refers to
 * always stay, and so does the way back. */
#ifndef MU_APPS_MACHINE_APPS_PRUNING_H
#define MU_APPS_MACHINE_APPS_PRUNING_H

#include "machine/apps/apps.h"

/* Append to out, in ascending order, the versions that must be removed when the change c
 * adds a new version. out owns the appended references. */
void app_prunable(const struct scheduler *s,
                  const struct sched_app *a,
                  const struct scheduler_change *c,
                  struct app_versions *out);

#endif
