/* See changes.h. */
#include "machine/deployments/changes.h"

#include <stdlib.h>
#include <string.h>

#include "base/omap.h"
#include "machine/scheduler.h"

static int by_id(const void *a, const void *b)
{
    const struct scheduler_change *x = a, *y = b;
    return strcmp(x->app_id, y->app_id);
}

void changes_sort(struct scheduler_change *changes, size_t count)
{
    /* Without changes the array may be NULL, and C does not allow that for qsort(). */
    if (count > 1) {
        qsort(changes, count, sizeof(*changes), by_id);
    }
}

size_t
changes_lower_bound(const struct scheduler_change *changes, size_t count, const char *id)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (strcmp(changes[mid].app_id, id) < 0) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

size_t changes_find(const struct scheduler_change *changes, size_t count, const char *id)
{
    size_t i = changes_lower_bound(changes, count, id);
    return i < count && strcmp(changes[i].app_id, id) == 0 ? i : count;
}

const struct mu_app *changes_result(const struct scheduler_change *changes,
                                    size_t count,
                                    const struct mu_omap *tree,
                                    const char *id)
{
    size_t i = changes_find(changes, count, id);
    return i < count ? changes[i].to : mu_omap_get(tree, id);
}

int64_t changes_restart_ms(const struct scheduler_change *c)
{
    bool restarts = c->restart && c->to != NULL &&
                    (c->from == NULL || c->from->version_ms != c->to->version_ms);
    return restarts ? c->to->last_config_ms : 0;
}

void changes_copy_before(struct scheduler_before *dst, const struct scheduler_before *src)
{
    *dst = *src;
    dst->done = (struct mu_strings){0};
    mu_strings_copy(&dst->done, &src->done);
}

void changes_copy_baseline(struct scheduler_baseline *dst,
                           const struct scheduler_baseline *src)
{
    *dst = *src;
    dst->ports = (struct port_set){0};
    port_set_add_all(&dst->ports, &src->ports);
}

void changes_release(struct scheduler_change *changes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mu_app_unref(changes[i].from);
        mu_app_unref(changes[i].to);
        mu_app_unref(changes[i].back);
        mu_strings_release(&changes[i].before.done);
        MU_VEC_RELEASE(&changes[i].baseline.ports);
        free(changes[i].app_id);
    }
    free(changes);
}
