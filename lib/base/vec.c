/* See vec.h. The capacity grows by a factor of 1.5. So adding items takes linear time,
 * and at most a third of the memory is unused. If the size in bytes overflows, the
 * process aborts as if there were no memory. */
#include "base/vec.h"

#include <stdint.h>

/* A new array has space for 8 items, or for fewer if 8 items would need more than
 * FIRST_BYTES. Most lists of statuses, updates and resources have a single item, and
 * there is one such list for each task. */
#define FIRST_BYTES 128

static size_t first_room(size_t item_size)
{
    size_t fitting = FIRST_BYTES / item_size;
    return fitting > 8 ? 8 : fitting;
}

void *mu_vec_grow(void *v, size_t count, size_t extra, size_t *cap, size_t item_size)
{
    MU_PRE(extra <= SIZE_MAX / 4 && count <= SIZE_MAX / 4);
    size_t need = count + extra;
    if (need <= *cap && v != NULL) {
        return v;
    }
    size_t grown = *cap + *cap / 2;
    size_t want = need > grown ? need : grown;
    size_t first = first_room(item_size);
    want = want < first ? first : want;
    v = mu_xrealloc_array(v, want, item_size);
    *cap = want;
    return v;
}
