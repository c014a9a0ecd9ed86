/* The service ports of apps. Load balancers use them to tell apps apart. */
#ifndef MU_APPS_MACHINE_APPS_SERVICE_PORTS_H
#define MU_APPS_MACHINE_APPS_SERVICE_PORTS_H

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
/* The ports that are in use once a command is applied. */
struct service_port_plan {
    uint32_t *uses; /* a copy of s->ports.uses */
    size_t taken;   /* so many of the lowest ports are known to be in use */
    /* Like `uses`: an orphan has the port. NULL until it is needed. The caller frees it.
     */
    bool *of_orphans;
};
/* Choose a number for each service port of app that is 0. Like Marathon, reuse a port of
 * the previous definition `old` if possible, and otherwise choose the lowest free port.
 * An app that is defined again gets the ports of its orphans, and no other app gets them.
 * This function updates `plan`.
 * Returns 0, or MU_E_LIMIT if all ports are in use. */
int service_ports_assign(const struct scheduler *s,
                         struct mu_app *app,
                         const struct mu_app *old,
                         struct service_port_plan *plan,
                         struct mu_error *err);

#endif
