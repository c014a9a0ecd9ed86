/* The interface "container_entrance" (interfaces/entrance.h) for native containers of the
 * type DOCKER. The instance is the struct nat_instance. Loop thread. */
#ifndef NAT_DOCKER_TYPE_ENTRANCE_H
#define NAT_DOCKER_TYPE_ENTRANCE_H

#include "interfaces/entrance.h"

extern const struct plug_entrance_calls nat_entrance_calls;

#endif
