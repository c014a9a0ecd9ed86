/* See walk.h. */
#include "machine/tasks/walk.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "machine/tasks/tasks.h"

enum { AHEAD = 8, CACHE_LINE = 64 };

struct task_walk task_walk_begin(const struct mu_omap *tasks)
{
    struct task_walk w = {0};
    if (tasks->root != NULL) {
        w.queue = mu_xrealloc_array(NULL, tasks->count, sizeof(*w.queue));
        w.queue[w.end++] = tasks->root;
    }
    return w;
}

static void open_entry(struct task_walk *w)
{
    if (w->opened + AHEAD < w->end) {
        __builtin_prefetch(w->queue[w->opened + AHEAD]);
        __builtin_prefetch(&w->queue[w->opened + AHEAD]->child[1]);
    }
    const struct mu_omap_entry *e = w->queue[w->opened++];
    for (size_t side = 0; side < 2; side++) {
        if (e->child[side] != NULL) {
            w->queue[w->end++] = e->child[side];
        }
    }
    /* Walks mostly read the members up to this one. */
    for (size_t at = 0; at < offsetof(struct sched_task, in_batch); at += CACHE_LINE) {
        __builtin_prefetch((const char *)e->value + at);
    }
}

struct sched_task *task_walk_next(struct task_walk *w)
{
    while (w->opened < w->end && w->opened < w->next + AHEAD) {
        open_entry(w);
    }
    return w->next < w->end ? w->queue[w->next++]->value : NULL;
}

void task_walk_end(struct task_walk *w)
{
    free(w->queue);
}
