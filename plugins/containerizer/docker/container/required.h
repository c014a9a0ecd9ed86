/* Checks that the engine has the volumes that a task requires
 * (containers/required_mounts.h), because the create call would make an empty one. Loop
 * thread. */
#ifndef DKR_CONTAINER_REQUIRED_H
#define DKR_CONTAINER_REQUIRED_H

#include "container.h"

/* Call `next`, perhaps inside this call, or answer the machine with a failure. Cancelling
 * c->call ends the check. */
void dkr_required_check(struct dkr_container *c, void (*next)(struct dkr_container *c));

#endif
