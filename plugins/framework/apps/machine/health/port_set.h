/* A set of port numbers, in ascending order. A zeroed struct is empty. Pure. */
#ifndef MU_APPS_MACHINE_HEALTH_PORT_SET_H
#define MU_APPS_MACHINE_HEALTH_PORT_SET_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/vec.h"

struct port_set {
    uint16_t *v;
    size_t count, cap;
};

static inline bool port_set_has(const struct port_set *set, uint16_t port)
{
    for (size_t i = 0; i < set->count; i++) {
        if (set->v[i] == port) {
            return true;
        }
    }
    return false;
}

static inline void port_set_add(struct port_set *set, uint16_t port)
{
    size_t at = set->count;
    while (at > 0 && set->v[at - 1] > port) {
        at--;
    }
    if (at == 0 || set->v[at - 1] != port) {
        MU_VEC_INSERT(set, at, port);
    }
}

static inline void port_set_add_all(struct port_set *set, const struct port_set *more)
{
    for (size_t i = 0; i < more->count; i++) {
        port_set_add(set, more->v[i]);
    }
}

/* Remove the ports that `other` lacks. */
static inline void port_set_intersect(struct port_set *set, const struct port_set *other)
{
    for (size_t i = set->count; i-- > 0;) {
        if (!port_set_has(other, set->v[i])) {
            MU_VEC_REMOVE(set, i);
        }
    }
}

static inline bool port_set_equal(const struct port_set *a, const struct port_set *b)
{
    return a->count == b->count &&
           (a->count == 0 || memcmp(a->v, b->v, a->count * sizeof(*a->v)) == 0);
}

#endif
