/* The leader's latest measurements of persistent volumes, from the extension `supplies`.
 * The interface is no part of the stable ABI. Loop thread only. */
#ifndef PLUG_VOLUME_USAGE_H
#define PLUG_VOLUME_USAGE_H

#include <stdint.h>

#define PLUG_VOLUME_USAGE_INTERFACE "volume_usage"
struct plug_volume_usage_calls {
    uint32_t struct_size;
    /* Returns -1 if the usage is unknown. */
    int64_t (*bytes_of)(void *instance, const char *agent_id, const char *volume_id);
};

#endif
