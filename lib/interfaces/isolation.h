/* Asks the plugin `services` which groups are closed to each other. This master's flag
 * --isolate_groups does not tell, because the choice of an earlier leader stays. Loop
 * thread. */
#ifndef PLUG_ISOLATION_H
#define PLUG_ISOLATION_H

#include <muster/host.h>

#define PLUG_ISOLATION_INTERFACE "group_isolation"

struct plug_isolation_calls {
    uint32_t struct_size;
    bool (*is_on)(void *instance);
    bool (*bridge_gives_access)(void *instance, const char *id);
};

static inline bool plug_isolates_groups(const struct mu_host *host)
{
    void *instance;
    const struct plug_isolation_calls *calls =
        host->find_interface(host, PLUG_ISOLATION_INTERFACE, &instance);
    return calls != NULL && calls->is_on(instance);
}

/* Whether the app or job would reach another Compose project if it moved to a bridge. */
static inline bool plug_bridge_gives_access(const struct mu_host *host, const char *id)
{
    void *instance;
    const struct plug_isolation_calls *calls =
        host->find_interface(host, PLUG_ISOLATION_INTERFACE, &instance);
    return calls != NULL && calls->bridge_gives_access(instance, id);
}

#endif
