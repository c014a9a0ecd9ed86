/* An engine that cannot put its containers into the private network. Native tasks of its
 * host can still join. These interfaces are no part of the stable ABI. Loop thread only.
 */
#ifndef PLUG_ENGINE_NETWORK_H
#define PLUG_ENGINE_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

/* On an agent. */
#define PLUG_ENGINE_NETWORK_INTERFACE "engine_network"
struct plug_engine_network_calls {
    uint32_t struct_size;
    /* The engine is being asked what it is. */
    bool (*is_pending)(void *instance);
    /* A constant phrase with the reason and the remedy. NULL: none is known. */
    const char *(*obstacle)(void *instance);
};

/* On a master: a struct mu_network_host_calls for the tasks of the engine. It shares its
 * instance and its watchers with MU_NETWORK_HOSTS_INTERFACE. */
#define PLUG_ENGINE_HOSTS_INTERFACE "engine_network_hosts"

#endif
