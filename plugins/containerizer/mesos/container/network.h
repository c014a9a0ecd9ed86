/* Connects a container to a network of its own before its supervisor starts, and
 * disconnects it when all its processes have ended. Containers that use the host's
 * network skip both steps. Call these functions on the loop thread only. */
#ifndef NAT_CONTAINER_NETWORK_H
#define NAT_CONTAINER_NETWORK_H

#include "container.h"

/* Refuse a network that the agent cannot set up. */
int nat_container_check_network(const struct nat_instance *n,
                                const struct mu_task_info *task,
                                struct mu_error *err);
/* Join the network, and call the callback `then`, possibly inside this call. If joining
 * fails, the state machine gets NAT_EV_FAILED instead. */
void nat_container_connect(struct nat_container *c,
                           void (*then)(struct nat_container *c));
/* Cancel the wait for the network, because the agent destroys the container.
 * NAT_EV_FAILED follows. Returns false, and does nothing, if the container is not waiting
 * for its network. */
bool nat_container_stop_connecting(struct nat_container *c);
/* `progress` of <muster/kind/containerizer.h>, while the container waits for its network.
 */
int nat_container_network_progress(const struct nat_container *c,
                                   uint64_t *out_mark,
                                   struct mu_buf *text);
/* No process of the container is left, so it does not need its network any more. Leave
 * the network, and call the callback `then` afterwards, possibly inside this call. */
void nat_container_disconnect(struct nat_container *c,
                              void (*then)(struct nat_container *c));
/* Find the container's existing network again after a restart of the agent. */
void nat_container_reconnect(struct nat_container *c);

#endif
