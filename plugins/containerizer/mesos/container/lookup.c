/* Finds a container by its id. See container.h. */
#include <string.h>

#include "container.h"

size_t nat_container_bucket(const char *id)
{
    uint32_t h = 2166136261u; /* FNV-1a */
    for (; *id != '\0'; id++) {
        h = (h ^ (unsigned char)*id) * 16777619u;
    }
    return h % NAT_BUCKETS;
}

struct nat_container *nat_container_find(struct nat_instance *n, const char *id)
{
    struct nat_container *c = n->buckets[nat_container_bucket(id)];
    /* A container in the state GONE is about to be freed. The agent may already launch a
     * new one with the same id. */
    while (c != NULL && (c->machine.state == NAT_IS_GONE || strcmp(c->id.s, id) != 0)) {
        c = c->next;
    }
    return c;
}
