/* Maps from a text to a number above 0. A text that is absent has the number 0. */
#ifndef SVL_COUNTS_H
#define SVL_COUNTS_H

#include "kit/alloc.h"
#include "services/table.h"

static inline size_t svl_count_get(const struct mu_map *m, const char *key)
{
    const size_t *count = mu_map_get(m, key);
    return count != NULL ? *count : 0;
}

static inline void svl_count_set(struct mu_map *m, const char *key, size_t value)
{
    size_t *count = mu_map_get(m, key);
    if (value == 0) {
        free(mu_map_remove(m, key));
        return;
    }
    if (count == NULL) {
        count = PLUG_NEW(size_t);
        (void)mu_map_add(m, key, count);
    }
    *count = value;
}

static inline void svl_count_step(struct mu_map *m, const char *key, bool is_up)
{
    size_t count = svl_count_get(m, key);
    svl_count_set(m, key, is_up ? count + 1 : count - 1);
}

static inline void svl_counts_release(struct mu_map *m)
{
    mu_map_foreach (e, m) {
        free(e->value);
    }
    mu_map_release(m);
}

#endif
