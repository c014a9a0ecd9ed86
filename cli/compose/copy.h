/* `muster compose cp`, by the rules of `docker cp`.
 *
 * Both sides take the orders of volumes/ends.h, one folder at a time. So the image needs
 * no program. An end follows no link, and this file resolves the two given paths itself.
 */
#ifndef MU_CLI_COMPOSE_COPY_H
#define MU_CLI_COMPOSE_COPY_H

#include "cli/compose/project.h"

int verb_copy(struct verb *v);

#endif
