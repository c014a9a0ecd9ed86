/* An election plugin tells the core that the host of a former master is down. A new
 * leader then waits less for the agent on that host. Loop thread. */
#ifndef PLUG_HOST_PROBES_H
#define PLUG_HOST_PROBES_H

#include <muster/host.h>

#define PLUG_HOST_PROBES_INTERFACE "host_probes"

struct plug_host_probe_calls {
    uint32_t struct_size;
    /* True if a master on this host has recently left the election, and the host has
     * neither accepted nor refused a connection since then. */
    bool (*is_down)(void *instance, const char *hostname);
};

static inline bool plug_host_is_down(const struct mu_host *host, const char *hostname)
{
    void *plugin;
    const struct plug_host_probe_calls *calls =
        host->find_interface(host, PLUG_HOST_PROBES_INTERFACE, &plugin);
    return calls != NULL && calls->is_down(plugin, hostname);
}

#endif
