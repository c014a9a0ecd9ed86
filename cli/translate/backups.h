/* `backup` in the `x-muster` of volumes and services. A backup belongs to an app, and
 * covers all its volumes. So that of a volume goes to the app or holder that has it.
 * That of a service also goes to the holders of its folders and shared volumes. */
#ifndef MU_CLI_TRANSLATE_BACKUPS_H
#define MU_CLI_TRANSLATE_BACKUPS_H

#include "cli/translate/apps.h"

/* Call this when the group has all its apps and holders. */
void cmp_backups_write(struct cmp_apps *all, json_t *group);

#endif
