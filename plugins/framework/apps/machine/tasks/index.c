/* See index.h. Each part is a hash table with linear probing, whose capacity is a power
 * of two. At least a quarter of its slots are free, so every search ends. */
#include "machine/tasks/index.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "machine/tasks/tasks.h"

struct place {
    size_t part;
    uint32_t hash; /* never 0 */
};

static struct place place_of(const struct task_index *x, const char *id)
{
    uint64_t hash = mu_hash_key(x->seed, id, strlen(id));
    return (struct place){(hash >> 32) % MU_COUNT_OF(x->parts),
                          (uint32_t)hash | UINT32_C(1) << 31};
}

/* Return the slot with this id, or else the free slot that ends the search. With the
 * id NULL, always return the free slot. */
static uint32_t find(const struct task_index_part *p, uint32_t hash, const char *id)
{
    uint32_t i = hash & (p->cap - 1);
    while (p->hashes[i] != 0 &&
           (p->hashes[i] != hash || id == NULL || strcmp(p->tasks[i]->id, id) != 0)) {
        i = (i + 1) & (p->cap - 1);
    }
    return i;
}

static void release_part(struct task_index_part *p)
{
    free(p->tasks);
    free(p->hashes);
    *p = (struct task_index_part){0};
}

void task_index_release(struct task_index *x)
{
    for (size_t i = 0; i < MU_COUNT_OF(x->parts); i++) {
        release_part(&x->parts[i]);
    }
    x->count = 0;
}

struct sched_task *task_index_get(const struct task_index *x, const char *id)
{
    const struct place at = place_of(x, id);
    const struct task_index_part *p = &x->parts[at.part];
    return p->count > 0 ? p->tasks[find(p, at.hash, id)] : NULL;
}

static void grow(struct task_index_part *p)
{
    MU_PRE(p->cap < UINT32_C(1) << 30);
    struct task_index_part larger = {.count = p->count,
                                     .cap = p->cap > 0 ? 2 * p->cap : 8};
    larger.tasks = mu_xcalloc(larger.cap, sizeof(struct sched_task *));
    larger.hashes = mu_xcalloc(larger.cap, sizeof(*larger.hashes));
    for (uint32_t i = 0; i < p->cap; i++) {
        if (p->hashes[i] != 0) {
            uint32_t to = find(&larger, p->hashes[i], NULL);
            larger.hashes[to] = p->hashes[i];
            larger.tasks[to] = p->tasks[i];
        }
    }
    release_part(p);
    *p = larger;
}

void task_index_add(struct task_index *x, struct sched_task *t)
{
    const struct place at = place_of(x, t->id);
    struct task_index_part *p = &x->parts[at.part];
    if (p->count >= p->cap / 4 * 3) {
        grow(p);
    }
    uint32_t i = find(p, at.hash, t->id);
    MU_PRE(p->hashes[i] == 0);
    p->hashes[i] = at.hash;
    p->tasks[i] = t;
    p->count++;
    x->count++;
}

void task_index_remove(struct task_index *x, const struct sched_task *t)
{
    const struct place at = place_of(x, t->id);
    struct task_index_part *p = &x->parts[at.part];
    MU_PRE(p->count > 0);
    uint32_t mask = p->cap - 1, gap = find(p, at.hash, t->id);
    MU_PRE(p->tasks[gap] == t);
    /* A search ends at a free slot. So each later task whose search passes the gap
     * moves into it (Knuth, volume 3, section 6.4, algorithm R). */
    for (uint32_t i = (gap + 1) & mask; p->hashes[i] != 0; i = (i + 1) & mask) {
        if (((i - p->hashes[i]) & mask) >= ((i - gap) & mask)) {
            p->hashes[gap] = p->hashes[i];
            p->tasks[gap] = p->tasks[i];
            gap = i;
        }
    }
    p->hashes[gap] = 0;
    p->tasks[gap] = NULL;
    p->count--;
    x->count--;
}
