/* Migrates what versions from before 0.6.0 show about shared data. They have no
 * description, so a service that was stopped at the upgrade has no other record of it.
 * Versions with a description are not read. */
#ifndef MU_APPS_MACHINE_GUARDS_UNDESCRIBED_H
#define MU_APPS_MACHINE_GUARDS_UNDESCRIBED_H

#include "apps/mounts/mounts.h"

struct sched_app;

bool undescribed_had_replicas(const struct sched_app *a, const struct plug_mount *data);
bool undescribed_have_shared(const struct sched_app *a,
                             const struct sched_app *other,
                             const struct plug_mount *data);

#endif
