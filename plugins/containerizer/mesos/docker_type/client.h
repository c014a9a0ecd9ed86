/* The client of a container with `waits_for_client`, which is `muster compose run`.
 *
 * The container starts only when its client is there, and the supervisor gets the other
 * ends of the client's streams. So the client misses no byte. A container has one client
 * in its life. The client outlives the container until the output is delivered. Loop
 * thread. */
#ifndef NAT_DOCKER_TYPE_CLIENT_H
#define NAT_DOCKER_TYPE_CLIENT_H

#include "container/container.h"

/* See `attach` of struct mu_containerizer_ops. */
int nat_client_attach(void *instance,
                      const struct mu_container_id *id,
                      const struct mu_exec_spec *terminal,
                      const struct mu_exec_events *client_events,
                      void *arg,
                      struct mu_attachment *out,
                      struct mu_error *err);
void nat_clients_stop(struct nat_instance *n);

#endif
