/* Checks that no two apps use the same external volume, unless the volume is shared. The
 * check changes no state. */
#ifndef MU_APPS_MACHINE_COMMANDS_VOLUME_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_VOLUME_CHECK_H

#include "machine/deployments/changes.h"

/* tree holds the current definitions. Returns 0, or MU_E_INVALID with Marathon's text. */
int volume_check(const struct mu_omap *tree,
                 const struct scheduler_change *changes,
                 size_t count,
                 struct mu_error *err);

#endif
