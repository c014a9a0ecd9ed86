/* The member `build` and the image `local:NAME:TAG` in Muster's own definitions. Only the
 * command knows them, and puts the name of a pushed image in their place. */
#ifndef MU_CLI_IMAGES_MEMBERS_H
#define MU_CLI_IMAGES_MEMBERS_H

#include "cli/images/images.h"

/* Remove each `build` from the app, pod, job or group of the file, and add to the list
 * `wishes`. Nothing is built yet. Prints errors, and returns false then. */
bool cli_members_find(struct cli_session *s,
                      const char *file,
                      json_t *definition,
                      json_t *wishes);
/* Write the images' names into the definitions. Returns the exit status. */
int cli_members_fill(struct cli_session *s, struct cli_images *all, const json_t *wishes);

#endif
