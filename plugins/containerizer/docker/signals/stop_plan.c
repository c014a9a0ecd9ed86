#include "stop_plan.h"

#include <stdlib.h>

static int compare(const void *a, const void *b)
{
    int64_t x = ((const struct dkr_stop_process *)a)->pid;
    int64_t y = ((const struct dkr_stop_process *)b)->pid;
    return (x > y) - (x < y);
}

static struct dkr_stop_process *
find(struct dkr_stop_process *v, size_t count, int64_t pid)
{
    const struct dkr_stop_process key = {.pid = pid};
    return count == 0 ? NULL : bsearch(&key, v, count, sizeof(*v), compare);
}

/* Derive the member `place` of each process from the `place` of its parent. A child may
 * have a lower pid than its parent, so repeat this until nothing changes. */
static void find_places(struct dkr_stop_process *v, size_t count)
{
    bool has_changed = true;
    while (has_changed) {
        has_changed = false;
        for (size_t i = 0; i < count; i++) {
            const struct dkr_stop_process *parent =
                v[i].place == DKR_STOP_OUTSIDE ? find(v, count, v[i].parent) : NULL;
            if (parent == NULL || parent->place == DKR_STOP_OUTSIDE) {
                continue;
            }
            bool is_covered = parent->place == DKR_STOP_COVERED || parent->handles;
            v[i].place = is_covered ? DKR_STOP_COVERED : DKR_STOP_OPEN;
            has_changed = true;
        }
    }
}

void dkr_stop_plan(struct dkr_stop_process *v,
                   size_t count,
                   int64_t first_pid,
                   bool is_immune)
{
    qsort(v, count, sizeof(*v), compare);
    for (size_t i = 0; i < count; i++) {
        v[i].place = v[i].pid == first_pid ? DKR_STOP_OPEN : DKR_STOP_OUTSIDE;
        v[i].has_children = false;
    }
    for (size_t i = 0; i < count; i++) {
        struct dkr_stop_process *parent = find(v, count, v[i].parent);
        if (parent != NULL) {
            parent->has_children = true;
        }
    }
    find_places(v, count);
    for (size_t i = 0; i < count; i++) {
        /* A process without a handler dies of the signal. So signal such a process only
         * if it has no children. If is_immune is set, a first process without a handler
         * is never signalled, because the kernel would drop the signal. */
        bool would_die = !v[i].has_children && !(is_immune && v[i].pid == first_pid);
        v[i].gets = v[i].place == DKR_STOP_OPEN && !v[i].was_signalled &&
                    (v[i].handles || would_die);
    }
}
