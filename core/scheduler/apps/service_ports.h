/* The service ports of apps. Load balancers use them to tell apps apart. */
#ifndef MU_SCHEDULER_APPS_SERVICE_PORTS_H
#define MU_SCHEDULER_APPS_SERVICE_PORTS_H

#include <muster/app.h>

struct scheduler;

struct service_ports {
    uint32_t *uses; /* uses[i]: how many apps use port cfg.local_port_min + i */
    size_t range;   /* number of elements in uses */
};

/* Add `by`, which is 1 or -1, to the counter in `uses` of each service port of app. Ports
 * outside the configured range are ignored. */
void service_ports_count(const struct scheduler *s,
                         const struct mu_app *app,
                         uint32_t *uses,
                         int by);
/* Choose a number for each service port of app that is 0. Like Marathon, reuse a port of
 * the previous definition `old` if possible, and otherwise choose the lowest free port.
 * `uses` is the caller's copy of s->ports.uses, and this function updates the copy.
 * Returns 0, or MU_E_LIMIT if all ports are in use. */
int service_ports_assign(const struct scheduler *s,
                         struct mu_app *app,
                         const struct mu_app *old,
                         uint32_t *uses,
                         struct mu_error *err);

#endif
