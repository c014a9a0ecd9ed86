/* The client of a container with PLUG_LABEL_ATTACHED, which is `muster compose run`.
 *
 * The container starts only when its client is there, and the supervisor gets the other
 * ends of the client's streams. So the client misses no byte. A container has one client
 * in its life. The client outlives the container until the output is delivered. Loop
 * thread. */
#ifndef NAT_DOCKER_TYPE_CLIENT_H
#define NAT_DOCKER_TYPE_CLIENT_H

#include "container/container.h"
#include "containers/entrance.h"

/* See `attach` of struct plug_entrance_calls. */
int nat_client_attach(void *instance,
                      const struct plug_entry *e,
                      struct plug_entered *out,
                      struct mu_error *err);
/* Move the supervisor's ends of stdin, stdout and stderr to out_fds, and return the size
 * of the client's terminal as for NAT_KEY_WINDOW. The container must have a client. */
uint32_t nat_client_take_streams(struct nat_container *c, int out_fds[3]);
/* The launch is over, or the container goes. `failure` is NULL if it has started. */
void nat_client_on_launched(struct nat_container *c, const char *failure);
void nat_clients_stop(struct nat_instance *n);

#endif
