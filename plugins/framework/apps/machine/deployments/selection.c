/* See selection.h. A group is the set of instances that have the same value in a GROUP_BY
 * field. To keep the groups balanced, this file counts them again after each choice of a
 * victim. This is simple, and fast enough because there are few victims. */
#include "machine/deployments/selection.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "launch/constraints.h"

uint32_t selection_rank(uint32_t task_state)
{
    static const uint32_t order[] = {MU_TASK_UNREACHABLE, MU_TASK_STAGING,
                                     MU_TASK_STARTING, MU_TASK_RUNNING};
    uint32_t n = sizeof(order) / sizeof(order[0]);
    for (uint32_t i = 0; i < n; i++) {
        if (order[i] == task_state) {
            return i;
        }
    }
    return n;
}

/* Instances that never started are the youngest. Other instances are compared by their
 * launch times, which all come from the scheduler's clock. Start times only break ties,
 * because they come from the clocks of different agents. */
static int compare_age(const struct selection_item *x, const struct selection_item *y)
{
    if ((x->started_ms != 0) != (y->started_ms != 0)) {
        return x->started_ms != 0 ? -1 : 1;
    }
    int64_t a = x->staged_ms, b = y->staged_ms;
    if (a == b) {
        a = x->started_ms;
        b = y->started_ms;
    }
    return a < b ? -1 : a > b;
}

static int
compare(const struct selection_item *x, const struct selection_item *y, bool oldest_first)
{
    if (x->listed != y->listed) {
        return x->listed ? -1 : 1;
    }
    if (x->rank != y->rank) {
        return x->rank < y->rank ? -1 : 1;
    }
    int age = compare_age(x, y);
    if (age != 0) {
        return oldest_first ? age : -age;
    }
    /* The id makes the order the same in each run, so that the simulator can reproduce a
     * run. */
    return strcmp(x->id, y->id);
}

static int compare_youngest(const void *a, const void *b)
{
    return compare(a, b, false);
}

static int compare_oldest(const void *a, const void *b)
{
    return compare(a, b, true);
}

struct group {
    const char *value;
    size_t count;
};
/* How the instances are distributed over the values of one constraint's field. */
struct groups {
    struct group *v;
    size_t count, cap;
};

static const char *group_value(const struct mu_constraint *c,
                               const struct selection_item *item)
{
    const char *value = constraint_field_value(c->field, item->host, item->attributes);
    return value != NULL ? value : "";
}

static void groups_count(const struct mu_constraint *c,
                         const struct selection_item *items,
                         size_t count,
                         struct groups *out)
{
    out->count = 0;
    for (size_t i = 0; i < count; i++) {
        const char *value = group_value(c, &items[i]);
        size_t g = 0;
        while (g < out->count && strcmp(out->v[g].value, value) != 0) {
            g++;
        }
        if (g == out->count) {
            MU_VEC_PUSH(out, ((struct group){.value = value}));
        }
        out->v[g].count++;
    }
}

/* Return how many more instances the largest group has than the smallest. If `without` is
 * not NULL, the group with that value counts as if it had lost one instance. */
static size_t spread(const struct groups *g, const char *without)
{
    size_t low = SIZE_MAX, high = 0;
    for (size_t i = 0; i < g->count; i++) {
        size_t n = g->v[i].count;
        if (without != NULL && strcmp(g->v[i].value, without) == 0) {
            n--;
        }
        low = n < low ? n : low;
        high = n > high ? n : high;
    }
    return g->count == 0 ? 0 : high - low;
}

static size_t size_of(const struct groups *g, const char *value)
{
    for (size_t i = 0; i < g->count; i++) {
        if (strcmp(g->v[i].value, value) == 0) {
            return g->v[i].count;
        }
    }
    return 0;
}

static void move_to(struct selection_item *items, size_t from, size_t to)
{
    struct selection_item picked = items[from];
    memmove(&items[to + 1], &items[to], (from - to) * sizeof(*items));
    items[to] = picked;
}

/* Does every GROUP_BY constraint stay balanced if item is killed? *out_size is the size
 * of the largest group that contains item. */
static bool is_legal(const struct mu_app *app,
                     const struct groups *dist,
                     const struct selection_item *item,
                     size_t *out_size)
{
    *out_size = 0;
    for (size_t c = 0; c < app->constraint_count; c++) {
        if (app->constraints[c].op != MU_OP_GROUP_BY) {
            continue;
        }
        const char *value = group_value(&app->constraints[c], item);
        size_t before = spread(&dist[c], NULL), after = spread(&dist[c], value);
        /* Groups are balanced if their sizes differ by at most 1. If they differ by more,
         * only a kill that brings them closer is allowed. */
        if (after > 1 && after >= before) {
            return false;
        }
        size_t here = size_of(&dist[c], value);
        *out_size = here > *out_size ? here : *out_size;
    }
    return true;
}

/* Choose the next victim from the largest group and move it to position `at`. Returns
 * false if no instance may be killed without unbalancing a constraint. dist is scratch
 * memory with one element per constraint. */
static bool pick_even(const struct mu_app *app,
                      struct selection_item *items,
                      size_t count,
                      size_t at,
                      struct groups *dist)
{
    for (size_t c = 0; c < app->constraint_count; c++) {
        groups_count(&app->constraints[c], items + at, count - at, &dist[c]);
    }
    size_t best = SIZE_MAX, best_size = 0;
    for (size_t i = at; i < count; i++) {
        size_t size;
        /* The items are sorted in kill order. So if groups are equally large, the first
         * item found is the best victim. */
        if (is_legal(app, dist, &items[i], &size) && size > best_size) {
            best = i;
            best_size = size;
        }
    }
    if (best == SIZE_MAX) {
        return false;
    }
    move_to(items, best, at);
    return true;
}

static bool has_group_by(const struct mu_app *app)
{
    for (size_t i = 0; i < app->constraint_count; i++) {
        if (app->constraints[i].op == MU_OP_GROUP_BY) {
            return true;
        }
    }
    return false;
}

static void swap_items(struct selection_item *x, struct selection_item *y)
{
    struct selection_item z = *x;
    *x = *y;
    *y = z;
}

/* Move the `first` items that would be killed first to the front, in any order. This is
 * Hoare's quickselect, which takes linear time. */
static void
find_first(struct selection_item *items, size_t count, size_t first, bool oldest_first)
{
    while (first > 0 && first < count) {
        swap_items(&items[count / 2], &items[count - 1]);
        size_t below = 0;
        for (size_t i = 0; i < count - 1; i++) {
            if (compare(&items[i], &items[count - 1], oldest_first) < 0) {
                swap_items(&items[i], &items[below++]);
            }
        }
        swap_items(&items[below], &items[count - 1]);
        if (first <= below) {
            count = below;
        } else {
            items += below + 1;
            count -= below + 1;
            first -= below + 1;
        }
    }
}

size_t selection_pick(const struct mu_app *app,
                      struct selection_item *items,
                      size_t count,
                      size_t keep)
{
    if (count == 0) {
        return 0;
    }
    size_t listed = 0;
    for (size_t i = 0; i < count; i++) {
        listed += items[i].listed;
    }
    size_t victims = count > keep ? count - keep : 0;
    /* Users asked for the listed instances to be killed, even if fewer victims would be
     * enough. */
    victims = victims > listed ? victims : listed;
    /* Without groups, only the order of the victims matters. */
    size_t sorted = has_group_by(app) ? count : victims;
    find_first(items, count, sorted, app->kill_oldest_first);
    qsort(items, sorted, sizeof(*items),
          app->kill_oldest_first ? compare_oldest : compare_youngest);
    if (victims < count && has_group_by(app)) {
        struct groups *dist = mu_xcalloc(app->constraint_count, sizeof(*dist));
        for (size_t at = listed; at < victims; at++) {
            /* If no choice keeps the balance, the remaining victims are the next items in
             * sorted order. */
            if (!pick_even(app, items, count, at, dist)) {
                break;
            }
        }
        for (size_t c = 0; c < app->constraint_count; c++) {
            MU_VEC_RELEASE(&dist[c]);
        }
        free(dist);
    }
    return victims;
}
