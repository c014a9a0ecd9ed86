/* A list of znodes that look like candidates but belong to no session. They appear when
 * an operator copies or restores a ZooKeeper tree. Their masters are gone, and ZooKeeper
 * never removes these znodes by itself. The functions do no I/O. */
#ifndef ZKE_LEFTOVERS_H
#define ZKE_LEFTOVERS_H

#include <stddef.h>

#include "names.h"

struct zke_leftovers { /* a zeroed struct is an empty list */
    char (*names)[ZKE_NAME_MAX];
    size_t count;
};

void zke_leftovers_add(struct zke_leftovers *l, const char *name);
bool zke_leftovers_have(const struct zke_leftovers *l, const char *name);
void zke_leftovers_release(struct zke_leftovers *l); /* leaves an empty list */

#endif
