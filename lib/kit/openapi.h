/* A plugin's part of the document at /muster/openapi.json.
 *
 * A part is a JSON object with `paths`, and perhaps `components`, as in OpenAPI 3.1. It
 * may refer to the components of plugins/api/muster/openapi.json. The api plugin `muster`
 * only keeps a pointer, and reads the parts when a client asks. Loop thread. */
#ifndef PLUG_OPENAPI_H
#define PLUG_OPENAPI_H

#include <muster/host.h>

/* Compiled plugins have this name and this table, so neither may change. */
#define PLUG_OPENAPI_INTERFACE "openapi"
struct plug_openapi_calls {
    uint32_t struct_size;
    void (*add)(void *instance, const char *plugin, const char *part);
};

/* Call this once, in `attach` or `start`. Both texts must be constants. `plugin` is the
 * name for messages. A process that serves no such document ignores the call. */
static inline void
plug_openapi_add(const struct mu_host *host, const char *plugin, const char *part)
{
    void *instance = NULL;
    const struct plug_openapi_calls *calls =
        host->find_interface != NULL
            ? host->find_interface(host, PLUG_OPENAPI_INTERFACE, &instance)
            : NULL;
    if (calls != NULL) {
        calls->add(instance, plugin, part);
    }
}

#endif
