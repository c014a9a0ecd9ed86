/* Between the core and the extension `state_check`, which watches over the registry that
 * has a master's apps. Loop thread. */
#ifndef PLUG_APP_REGISTRY_H
#define PLUG_APP_REGISTRY_H

#include <string.h>

#include <muster/back_ends.h>
#include <muster/kind/registry.h>
#include <muster/plugin.h>

/* A master with frameworks offers this. The table is the registry's struct mu_plugin, and
 * the instance is the registry's. */
#define PLUG_APP_REGISTRY_INTERFACE "app_registry"

/* The extension offers this. */
#define PLUG_FORMER_STATE_INTERFACE "former_state"

struct plug_former_state_calls {
    uint32_t struct_size;
    /* A store is empty, and the core's search has found no state in other registries.
     * Return a phrase that says where the state is all the same, or NULL. */
    const char *(*find)(void *instance);
};

enum plug_sharing { PLUG_SHARING_UNKNOWN, PLUG_SHARED, PLUG_NOT_SHARED, PLUG_SHARINGS };

static inline bool plug_registry_is_private(const struct mu_plugin *registry)
{
    const struct mu_registry_ops *methods = registry->ops;
    return (methods->bits & MU_REGISTRY_PRIVATE) != 0;
}

/* What a registry declares. `remedy` is as in <muster/back_ends.h>. */
static inline enum plug_sharing
plug_sharing_of(const struct mu_plugin *registry, void *instance, struct mu_buf *remedy)
{
    const struct mu_interface *i = registry->interfaces;
    for (; i != NULL && i->name != NULL; i++) {
        if (strcmp(i->name, MU_SHARING_INTERFACE) == 0) {
            const struct mu_sharing_calls *calls = i->table;
            return calls->is_shared(instance, remedy) ? PLUG_SHARED : PLUG_NOT_SHARED;
        }
    }
    return plug_registry_is_private(registry) ? PLUG_NOT_SHARED : PLUG_SHARING_UNKNOWN;
}

#endif
