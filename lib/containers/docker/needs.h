/* Tells which abilities a container of the type DOCKER needs. Schedulers keep such a task
 * away from the hosts that lack one, and mu_container_describe() refuses it there.
 * docs/how-to/native-hosts.md lists the settings that need a Docker engine. Pure. */
#ifndef DKR_NEEDS_H
#define DKR_NEEDS_H

#include "containers/abilities.h"

/* Judge the container's parameters, volumes and network. If the result has a bit of
 * PLUG_OF_ENGINE, append a phrase such as "the parameter 'log-driver=journald'" to
 * out_setting, which may be NULL. An invalid parameter needs nothing, because it fails on
 * every host. */
uint32_t plug_container_needs(const struct mu_container_info *container,
                              struct mu_buf *out_setting);

/* The needs of a container that waits for a client, whose streams are a part of ATTACH.
 */
static inline uint32_t plug_needs_of_attached(uint32_t needs)
{
    return (needs & ~(uint32_t)MU_CONTAINERIZER_TTY) | MU_CONTAINERIZER_ATTACH;
}

static inline bool plug_needs_engine(const struct mu_container_info *container,
                                     struct mu_buf *out_setting)
{
    return (plug_container_needs(container, out_setting) & PLUG_OF_ENGINE) != 0;
}

#endif
