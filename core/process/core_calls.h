/* The functions that api plugins call: submit a command, query rows, watch events, run a
 * program in a container, read files. Each call is passed to the driver of the role that
 * can answer it. Loop thread. */
#ifndef MU_PROCESS_CORE_CALLS_H
#define MU_PROCESS_CORE_CALLS_H

#include <muster/file_access.h>
#include <muster/locked/api.h>

#include "domain/traffic/watchers.h"
#include "flags/options.h"

struct runtime;

/* A member is NULL if this process does not have that role. */
struct role_drivers {
    struct master_driver *master;
    struct framework *frameworks;                           /* framework_role.c */
    struct registry_store *stores[OPTIONS_PLUGINS_MAX + 1]; /* theirs, and the plugins' */
    size_t framework_count, store_count;
    struct agent_driver *agent;
    struct roster *roster;        /* list of the masters, or of the app schedulers */
    struct remote_master *remote; /* set if there is a scheduler but no master */
    struct candidate *candidate;  /* of master or remote */
    struct warden *warden;        /* saves and restores the registry */
};

struct core_calls {
    struct mu_locked_core
        table; /* plugins on the stable ABI know only its first member */
    const struct runtime *runtime;
    uint32_t roles; /* enum mu_roles */
    const struct role_drivers *drivers;
    const struct mu_traffic_host *traffic;        /* from route_traffic(), or NULL */
    const struct mu_secret_source *secret_source; /* from provide_secrets(), or NULL */
    const struct mu_app_calls *apps;              /* NULL: no framework has them */
    void *apps_instance;
    const struct mu_file_access_interface *files; /* NULL: no plugin offers it */
    void *files_instance;
    struct watchers watchers;
};

/* runtime and drivers are borrowed. The drivers may be created later. */
void core_calls_init(struct core_calls *calls,
                     const struct runtime *runtime,
                     uint32_t roles,
                     const struct role_drivers *drivers);
/* End the programs that api plugins run in containers, and their calls of
 * operate(). Call this before the api plugins stop. calls must stay valid
 * until the containerizers have stopped. */
void core_calls_stop(struct core_calls *calls);

#endif
