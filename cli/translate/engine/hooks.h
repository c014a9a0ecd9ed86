/* The hooks of a service. A `pre_start` hook runs once for all replicas, in a container
 * of its own, so it becomes a one-off service. The other two become Docker parameters. */
#ifndef MU_CLI_TRANSLATE_ENGINE_HOOKS_H
#define MU_CLI_TRANSLATE_ENGINE_HOOKS_H

#include "cli/translate/apps.h"

/* The key that marks such a one-off service. No file can have it, because the reading
 * removes extensions. */
#define CMP_PRE_START "x-pre-start"

/* Add those services to the project, before it has apps. */
void cmp_hooks_expand(struct cmp_apps *all);
/* The app must have its grace period already. */
void cmp_hooks_write(struct cmp_apps *all, struct cmp_app *a);

#endif
