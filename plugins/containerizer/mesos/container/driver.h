/* Drives the state machines of the containers (machine.h): turns callbacks into events,
 * and carries out the effects. It decides nothing itself. Call these functions on the
 * loop thread only. */
#ifndef NAT_CONTAINER_DRIVER_H
#define NAT_CONTAINER_DRIVER_H

#include "container.h"

/* Add a container. `spec` is NULL for an orphan: a container that exists on disk but not
 * in the agent's journal. */
struct nat_container *nat_driver_add(struct nat_instance *n,
                                     const struct mu_container_id *id,
                                     const struct mu_container_spec *spec);
/* Handle one event and its effects. This may free the container. */
void nat_driver_step(struct nat_container *c, const struct nat_event *ev);
/* Close the connections and cancel the timers of all containers, because the agent stops.
 * The containers keep running. No callbacks follow. */
void nat_driver_stop(struct nat_instance *n);

#endif
