/* The leader's latest measurement of the memory of an agent's host, from the extension
 * `supplies`. It is no part of the stable ABI. Loop thread only. */
#ifndef PLUG_HOST_MEMORY_H
#define PLUG_HOST_MEMORY_H

#include <muster/host.h>

#define PLUG_HOST_MEMORY_INTERFACE "host_memory"

/* How much placement avoids a host. */
enum plug_memory_level {
    PLUG_MEMORY_AMPLE,
    PLUG_MEMORY_TIGHT,
    PLUG_MEMORY_LOW,
    PLUG_MEMORY_LEVELS
};

/* Of the host or of its task slice, whichever has less left. Zeroed if unknown. */
struct plug_host_memory {
    uint64_t used_bytes, all_bytes;
    enum plug_memory_level level;
};

struct plug_host_memory_calls {
    uint32_t struct_size;
    struct plug_host_memory (*of_agent)(void *instance, const char *agent_id);
};

#endif
