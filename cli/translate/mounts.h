/* Translates what a service finds in its file system: volumes, files of the user's
 * machine, configs and secrets. */
#ifndef MU_CLI_TRANSLATE_MOUNTS_H
#define MU_CLI_TRANSLATE_MOUNTS_H

#include "cli/translate/apps.h"

void cmp_mounts_write(struct cmp_apps *all, struct cmp_app *a);

#endif
