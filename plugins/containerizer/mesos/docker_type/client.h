/* The client of a container with PLUG_LABEL_ATTACHED, which is `muster compose run`.
 *
 * The container starts only when its client is there, and the supervisor gets the other
 * ends of the client's streams. So the client misses no byte. A container has one client
 * in its life. The client outlives the container until the output is delivered. Loop
 * thread. */
#ifndef NAT_DOCKER_TYPE_CLIENT_H
#define NAT_DOCKER_TYPE_CLIENT_H

#include "container/container.h"
#include "interfaces/entrance.h"

/* See `attach` of struct plug_entrance_calls. */
int nat_client_attach(void *instance,
                      const struct plug_entry *e,
                      struct plug_entered *out,
                      struct mu_error *err);
void nat_clients_stop(struct nat_instance *n);

#endif
