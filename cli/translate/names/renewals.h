/* Finds the persistent volume of an anonymous one, and gives it a new one for `up -V`.
 *
 * The first name follows from the service and the target. Each renewal takes the next
 * name (apps/compose/conventions.h). So the release drops the old volume with its data,
 * and a rollback mounts it again. */
#ifndef MU_CLI_TRANSLATE_NAMES_RENEWALS_H
#define MU_CLI_TRANSLATE_NAMES_RENEWALS_H

#include "cli/translate/apps.h"

/* The first name of the anonymous volume that the app `service` mounts at `path`. */
const char *
cmp_anonymous_volume_name(struct cmp_run *r, const char *service, const char *path);
/* The name that the volume has in the cluster, or else `first`. */
const char *cmp_renewals_current(const struct cmp_apps *all, const char *first);
/* A name that no volume in the cluster has. */
const char *cmp_renewals_next(const struct cmp_apps *all, const char *first);

#endif
