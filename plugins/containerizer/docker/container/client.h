/* The client of a container with `waits_for_client`, which is `muster compose run`.
 *
 * The container starts only when the engine has attached the client to it. So the client
 * gets each byte, also those that the engine's log would change. A container has one
 * client in its life. The client outlives it until the output is delivered. Loop thread.
 */
#ifndef DKR_CONTAINER_CLIENT_H
#define DKR_CONTAINER_CLIENT_H

#include "container.h"

/* See `attach` of struct mu_containerizer_ops. */
int dkr_client_attach(void *instance,
                      const struct mu_container_id *id,
                      const struct mu_exec_spec *terminal,
                      const struct mu_exec_events *client_events,
                      void *arg,
                      struct mu_attachment *out,
                      struct mu_error *err);
/* Carry out DKR_FX_START, at once or when the client is there. */
void dkr_client_start(struct dkr_container *c);
/* End that wait. */
void dkr_client_cancel(struct dkr_container *c);
/* The launch is over, or the container goes. `failure` is NULL if it has started. */
void dkr_client_on_launched(struct dkr_container *c, const char *failure);
void dkr_clients_stop(struct dkr_instance *in);

#endif
