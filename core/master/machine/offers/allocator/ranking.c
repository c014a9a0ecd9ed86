/* See ranking.h. */
#include "master/machine/offers/allocator/ranking.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/vec.h"

static int compare(const struct alloc_rank *a, const struct alloc_rank *b)
{
    if (a->share != b->share) {
        return a->share < b->share ? -1 : 1;
    }
    if (a->served != b->served) {
        return a->served < b->served ? -1 : 1;
    }
    return strcmp(a->name, b->name);
}

static int compare_items(const void *a, const void *b)
{
    return compare(*(struct alloc_rank *const *)a, *(struct alloc_rank *const *)b);
}

/* Search v[low] to v[high - 1]. Returns the index of the first entry that does not come
 * before r, or high. */
static size_t
place_for(const struct ranking *g, size_t low, size_t high, const struct alloc_rank *r)
{
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(g->v[middle], r) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t ranking_place(const struct ranking *g, const struct alloc_rank *r)
{
    size_t at = place_for(g, 0, g->count, r);
    MU_ASSERT(at < g->count && g->v[at] == r);
    return at;
}

void ranking_add(struct ranking *g, struct alloc_rank *r)
{
    MU_PRE(!r->is_in);
    MU_VEC_INSERT(g, place_for(g, 0, g->count, r), r);
    r->is_in = true;
}

void ranking_remove(struct ranking *g, struct alloc_rank *r)
{
    MU_PRE(r->is_in);
    MU_VEC_REMOVE(g, ranking_place(g, r));
    r->is_in = false;
}

void ranking_change(struct ranking *g,
                    struct alloc_rank *r,
                    uint64_t share,
                    uint64_t served)
{
    /* The search needs the old values. */
    size_t at = r->is_in ? ranking_place(g, r) : 0;
    r->share = share;
    r->served = served;
    if (!r->is_in) {
        return;
    }
    struct alloc_rank **v = g->v;
    if (at + 1 < g->count && compare(v[at + 1], r) < 0) {
        size_t to = place_for(g, at + 1, g->count, r) - 1;
        memmove(&v[at], &v[at + 1], (to - at) * sizeof(struct alloc_rank *));
        v[to] = r;
    } else if (at > 0 && compare(v[at - 1], r) > 0) {
        size_t to = place_for(g, 0, at, r);
        memmove(&v[to + 1], &v[to], (at - to) * sizeof(struct alloc_rank *));
        v[to] = r;
    }
}

void ranking_sort(struct ranking *g)
{
    if (g->count > 1) {
        qsort(g->v, g->count, sizeof(g->v[0]), compare_items);
    }
}
