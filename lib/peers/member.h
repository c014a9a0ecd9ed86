/* Copies of struct mu_member that own their strings. Any thread may call these
 * functions. */
#ifndef PLUG_MEMBER_H
#define PLUG_MEMBER_H

#include <muster/kind/election.h>

#include "kit/alloc.h"

/* `to` is overwritten, so it must not own any strings. */
static inline void plug_member_copy(struct mu_member *to, const struct mu_member *from)
{
    *to = (struct mu_member){
        .struct_size = sizeof(*to),
        .id = plug_strdup(from->id),
        .hostname = plug_strdup(from->hostname),
        .ip = plug_strdup(from->ip),
        .port = from->port,
        .app_port = from->app_port,
        .version = plug_strdup(from->version),
        .znode = plug_strdup(from->znode),
    };
}

/* Free the strings of m and zero it. m must come from plug_member_copy(), or be
 * zeroed. */
static inline void plug_member_release(struct mu_member *m)
{
    const char *const texts[] = {m->id, m->hostname, m->ip, m->version, m->znode};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        free((void *)(uintptr_t)texts[i]);
    }
    *m = (struct mu_member){0};
}

#endif
