/* `muster compose push`, `build --push` and `down --rmi`. They act on the images in this
 * machine's Docker or Podman, under the names that Docker Compose gives them. The
 * cluster's copies stay, because `start` and a rollback need them. */
#ifndef MU_CLI_COMPOSE_LOCAL_IMAGES_H
#define MU_CLI_COMPOSE_LOCAL_IMAGES_H

#include "cli/compose/project.h"

int verb_push(struct verb *v);
/* `services` is a result of verb_chosen_services(). */
int verb_push_services(struct verb *v, json_t *services);
/* For --rmi. An image that cannot be removed gets a warning. */
void verb_remove_local_images(struct verb *v);

#endif
