/* Brings a container into the private network (<muster/network.h>).
 *
 * The machine knows nothing of these steps. They are parts of its create call, and of the
 * inspect after the start. For other containers, the functions do nothing of their own.
 * Loop thread. */
#ifndef DKR_CONTAINER_PRIVATE_H
#define DKR_CONTAINER_PRIVATE_H

#include "container.h"
#include "interfaces/engine_network.h"

/* Their instance is the struct dkr_instance. */
extern const struct plug_engine_network_calls dkr_private_engine_calls;

/* Set c->private_net, if the task belongs into the private network. */
void dkr_private_open(struct dkr_container *c);
/* Take the bodies of the create call for DKR_PRIVATE_NETWORK, which come from `fields`.
 */
void dkr_private_take_bodies(struct dkr_container *c,
                             const struct mu_engine_fields *fields,
                             char *body,
                             char *bounded_body);
/* Get the address, and see to the engine's network. Then call `next`, or give the machine
 * a failed answer to its create call. */
void dkr_private_prepare(struct dkr_container *c, void (*next)(struct dkr_container *c));
/* The container is being destroyed. If dkr_private_prepare() is under way, fail it. */
void dkr_private_abandon(struct dkr_container *c);
/* Connect a container that an inspect has found running. Returns true if the machine gets
 * the answer later. */
bool dkr_private_on_answer(struct dkr_container *c, const struct dkr_event *ev);
/* The machine has cancelled its call. */
void dkr_private_cancel(struct dkr_container *c);
/* Like dkr_report_exited(), but says why a container without its network was killed. */
void dkr_private_report_exited(struct dkr_container *c,
                               const struct mu_container_exit *how);
void dkr_private_close(struct dkr_container *c, bool is_removed);

#endif
