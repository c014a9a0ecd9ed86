/* Writes the field `anonymousVolumes`, so that the leader can guard the volumes that end
 * with a service's container. Only the bridge form and global services have such volumes
 * with data: the private form makes the others persistent. */
#ifndef MU_CLI_TRANSLATE_ANONYMOUS_H
#define MU_CLI_TRANSLATE_ANONYMOUS_H

#include "cli/translate/apps.h"

/* Return a new object whose keys are the image's VOLUMEs as clean, absolute paths. A
 * value tells whether the image has written a relative path. `facts` may be NULL. */
json_t *cmp_image_volumes(const json_t *facts);
/* Call this after cmp_volumes_plan(). */
void cmp_anonymous_write(struct cmp_apps *all, struct cmp_app *a);

#endif
