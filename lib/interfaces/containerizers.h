/* The interface "containerizers" of an agent, through which Muster's own plugins call the
 * optional methods of its containerizers. Loop thread only. */
#ifndef PLUG_CONTAINERIZERS_H
#define PLUG_CONTAINERIZERS_H

#include <string.h>

#include <muster/kind/containerizer.h>

#define PLUG_CONTAINERIZERS_INTERFACE "containerizers"

struct plug_containerizer {
    const char *name; /* as in struct mu_local_task_row */
    const struct mu_containerizer_ops *ops;
    void *instance;
    uint32_t abilities; /* a method exists only with its ability */
    bool is_fallback;   /* MU_TRAIT_DOCKER_FALLBACK */
};

struct plug_containerizers_calls {
    uint32_t struct_size;
    /* In the order of --containerizers. Returns false behind the last one. */
    bool (*at)(void *instance, size_t index, struct plug_containerizer *out);
};

/* Returns false in a process without an agent too. */
static inline bool plug_containerizer_at(const struct mu_host *host,
                                         size_t index,
                                         struct plug_containerizer *out)
{
    void *instance;
    const struct plug_containerizers_calls *calls =
        host->find_interface(host, PLUG_CONTAINERIZERS_INTERFACE, &instance);
    return calls != NULL && calls->at(instance, index, out);
}

/* The containerizer of a task. If there is none, the result has no ability. */
static inline struct plug_containerizer
plug_containerizer_named(const struct mu_host *host, const char *name)
{
    struct plug_containerizer c;
    for (size_t i = 0; name != NULL && plug_containerizer_at(host, i, &c); i++) {
        if (strcmp(c.name, name) == 0) {
            return c;
        }
    }
    return (struct plug_containerizer){0};
}

#endif
