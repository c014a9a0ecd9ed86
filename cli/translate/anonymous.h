/* Writes the field `anonymousVolumes`, so that the leader can guard the volumes that end
 * with a service's container. Only the bridge form and global services have such volumes
 * with data: the private form makes the others persistent. */
#ifndef MU_CLI_TRANSLATE_ANONYMOUS_H
#define MU_CLI_TRANSLATE_ANONYMOUS_H

#include "cli/translate/apps.h"

/* Call this after cmp_volumes_plan(). */
void cmp_anonymous_write(struct cmp_apps *all, struct cmp_app *a);

#endif
