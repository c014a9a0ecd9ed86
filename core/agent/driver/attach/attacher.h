/* Attaches and detaches external volumes, through the plugin that offers the interface
 * "volumes". An order is one request of the agent's state machine to attach or detach a
 * volume. core/agent/machine/attachments.h decides when to send an order.
 *
 * When the plugin reports success, the attacher verifies this in the host's list of
 * mounts. If a volume were not mounted where the plugin claims, the task would write to
 * the agent's own disk instead, and its data would be lost. Use this module only on the
 * event loop's thread. */
#ifndef MU_AGENT_DRIVER_ATTACH_ATTACHER_H
#define MU_AGENT_DRIVER_ATTACH_ATTACHER_H

#include <muster/host.h>

#include "agent/machine/agent.h"

struct attacher;

struct attacher_config {
    const struct mu_host *host;
    const char *work_dir; /* borrowed */
    const char *hostname;
    bool can_attach; /* the plugin has passed its check(); otherwise each order fails */
    /* ev is AGENT_EV_ATTACHED or AGENT_EV_DETACHED. Called from the loop. */
    void (*answer)(void *arg, struct agent_event *ev);
    void *arg;
};

struct attacher *attacher_create(const struct attacher_config *cfg);
/* fx is AGENT_FX_ATTACH or AGENT_FX_DETACH. */
void attacher_order(struct attacher *a, const struct agent_effect *fx);
/* The plugin is about to stop. From here on, no order gets an answer. */
void attacher_stop(struct attacher *a);
/* Call this after the host has stopped. a may be NULL. */
void attacher_destroy(struct attacher *a);

#endif
