/* Asks the store (../images) for a container's image. Call these functions on the loop
 * thread only. */
#ifndef NAT_CONTAINER_IMAGE_H
#define NAT_CONTAINER_IMAGE_H

#include "container.h"

/* Request the image. The container's state machine (machine.h) gets NAT_EV_IMAGE later,
 * unless the agent stops. On success, c->rootfs is set. */
void nat_image_begin(struct nat_container *c);
/* Cancel the request. NAT_EV_IMAGE still follows, because the machine waits for it. */
void nat_image_cancel(struct nat_container *c);

#endif
