/* A container of the type DOCKER waits for its client (client.h) between its image and
 * its start. For the state machine, that is a part of the wait for the image. Loop
 * thread. */
#ifndef NAT_DOCKER_TYPE_PREPARATION_H
#define NAT_DOCKER_TYPE_PREPARATION_H

#include "container/container.h"

#define NAT_NO_CLIENT "the command that wanted this run is not connected"

typedef void (*nat_prepared_cb)(struct nat_container *c, int code, const char *text);

/* cb runs once, never inside this call, unless the wait is cancelled. */
void nat_preparation_begin(struct nat_container *c, nat_prepared_cb cb);
/* The container's client has come or gone. */
void nat_preparation_on_client(struct nat_container *c);
/* Does nothing if the container does not wait. */
void nat_preparation_cancel(struct nat_container *c);

#endif
