/* The interface through which the plugin `services` learns from the extension `projects`
 * which projects are in maintenance mode. Only the leader's answers count. Loop thread.
 */
#ifndef PLUG_MAINTENANCE_H
#define PLUG_MAINTENANCE_H

#include <muster/host.h>

struct svc_maintenance;

#define PLUG_MAINTENANCE_INTERFACE "maintenance"

/* `project` is a group, such as "/shop". Both arguments are borrowed. */
typedef void (*plug_maintenance_cb)(void *arg,
                                    const char *project,
                                    const struct svc_maintenance *m);

struct plug_maintenance_calls {
    uint32_t struct_size;
    /* Returns false, and calls nothing, while the leader loads its records. */
    bool (*each)(void *instance, plug_maintenance_cb cb, void *arg);
    /* Call `changed` when each() may have another answer. One listener; NULL ends it. */
    void (*listen)(void *instance, mu_cb changed, void *arg);
};

#endif
