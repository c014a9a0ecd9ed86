/* The interface "floating", which the extension of that name offers on masters. Each call
 * adds a member to the open JSON object, if it has something to say. Loop thread only. */
#ifndef PLUG_FLOATING_H
#define PLUG_FLOATING_H

#include <muster/host.h>
#include <muster/json_writer.h>

#define PLUG_FLOATING_INTERFACE "floating"

struct plug_floating_calls {
    uint32_t struct_size;
    void (*write_addresses)(void *instance, struct mu_jw *w);
    /* "address_wait": what must happen before this drained host may stop. */
    void (*write_wait)(void *instance, const char *agent_id, struct mu_jw *w);
};

static inline void plug_floating_write_addresses(const struct mu_host *host,
                                                 struct mu_jw *w)
{
    void *instance;
    const struct plug_floating_calls *calls =
        host->find_interface(host, PLUG_FLOATING_INTERFACE, &instance);
    if (calls != NULL) {
        calls->write_addresses(instance, w);
    }
}

static inline void plug_floating_write_wait(const struct mu_host *host,
                                            const char *agent_id,
                                            struct mu_jw *w)
{
    void *instance;
    const struct plug_floating_calls *calls =
        host->find_interface(host, PLUG_FLOATING_INTERFACE, &instance);
    if (calls != NULL) {
        calls->write_wait(instance, agent_id, w);
    }
}

#endif
