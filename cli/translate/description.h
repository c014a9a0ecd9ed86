/* Writes the member `compose` of each app and job: what the file means, for the leader's
 * guards and for later commands (docs/design/services.md).
 *
 * It states only what the definition does not show. The leader adds the other mounts. */
#ifndef MU_CLI_TRANSLATE_DESCRIPTION_H
#define MU_CLI_TRANSLATE_DESCRIPTION_H

#include "cli/translate/apps.h"

/* The project's directory in its git repository, as "." or "./deploy". NULL without git.
 */
const char *cmp_description_directory(const struct cmp_apps *all);
/* Call this when `group` has all services and holders. `muster convert` writes none. */
void cmp_description_write(struct cmp_apps *all, json_t *group);

#endif
