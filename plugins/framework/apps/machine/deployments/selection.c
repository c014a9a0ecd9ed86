/* See selection.h. A group is the set of instances that have the same value in a GROUP_BY
 * field. */
#include "machine/deployments/selection.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "launch/constraints.h"

/* Above this many instances, sorting them all would block the master for too long. */
#define SORTED_MAX 1000u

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
    if (x->home_number != y->home_number) {
        return x->home_number > y->home_number ? -1 : 1;
    }
    bool is_as_old =
        x->staged_ms == y->staged_ms && (x->started_ms != 0) == (y->started_ms != 0);
    if (x->crowd != y->crowd && (x->keeps_spread || is_as_old)) {
        return x->crowd > y->crowd ? -1 : 1;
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

/* How the remaining instances are distributed over the values of one GROUP_BY field. */
struct groups {
    size_t *of_item; /* the index of each item's group, by selection_item.number */
    size_t *sizes;
    size_t count;
    /* The extreme sizes of the groups that are not empty, and how many are that high. */
    size_t low, high, at_high;
};

static void groups_init(struct groups *g,
                        const struct mu_constraint *c,
                        const struct selection_item *items,
                        size_t count)
{
    struct mu_map known = {0}; /* value -> its element of g->sizes */
    g->of_item = mu_xcalloc(count, sizeof(*g->of_item));
    g->sizes = mu_xcalloc(count, sizeof(*g->sizes));
    for (size_t i = 0; i < count; i++) {
        const char *value =
            constraint_field_value(c->field, items[i].host, items[i].attributes);
        value = value != NULL ? value : "";
        size_t *size = mu_map_get(&known, value);
        if (size == NULL) {
            size = &g->sizes[g->count++];
            (void)mu_map_put(&known, value, size);
        }
        ++*size;
        g->of_item[i] = (size_t)(size - g->sizes);
    }
    mu_map_release(&known);
}

static void groups_measure(struct groups *g)
{
    g->low = SIZE_MAX;
    g->high = g->at_high = 0;
    for (size_t i = 0; i < g->count; i++) {
        size_t n = g->sizes[i];
        g->low = n > 0 && n < g->low ? n : g->low;
        g->at_high = n > g->high ? 1 : g->at_high + (n == g->high);
        g->high = n > g->high ? n : g->high;
    }
}

/* Return the size of the largest group that contains the item. 0: a GROUP_BY constraint
 * would not stay balanced without the item. */
static size_t
weigh(const struct groups *all, size_t fields, const struct selection_item *item)
{
    size_t largest = 0;
    for (const struct groups *g = all; g < all + fields; g++) {
        size_t here = g->sizes[g->of_item[item->number]];
        size_t high = here == g->high && g->at_high == 1 ? here - 1 : g->high;
        size_t after = high - (here - 1 < g->low ? here - 1 : g->low);
        /* Groups are balanced if their sizes differ by at most 1. If they differ by more,
         * only a kill that brings them closer is allowed. */
        if (after > 1 && after >= g->high - g->low) {
            return 0;
        }
        largest = here > largest ? here : largest;
    }
    return largest;
}

/* Choose the next victim from the largest group and move it to the front of items.
 * Returns false if no instance may be killed without unbalancing a constraint. */
static bool
pick_one(struct groups *all, size_t fields, struct selection_item *items, size_t count)
{
    size_t best = 0, best_size = 0, most = 0;
    for (size_t f = 0; f < fields; f++) {
        groups_measure(&all[f]);
        most = all[f].high > most ? all[f].high : most;
    }
    for (size_t i = 0; i < count && best_size < most; i++) {
        /* The items are sorted in kill order. So if groups are equally large, the first
         * item found is the best victim. */
        size_t size = weigh(all, fields, &items[i]);
        if (size > best_size) {
            best = i;
            best_size = size;
        }
    }
    if (best_size == 0) {
        return false;
    }
    struct selection_item picked = items[best];
    memmove(&items[1], items, best * sizeof(*items));
    items[0] = picked;
    for (size_t f = 0; f < fields; f++) {
        all[f].sizes[all[f].of_item[picked.number]]--;
    }
    return true;
}

static void pick_even(const struct mu_app *app,
                      struct selection_item *items,
                      size_t count,
                      size_t victims)
{
    struct groups *all = mu_xcalloc(app->constraint_count, sizeof(*all));
    size_t fields = 0, at = 0;
    for (size_t i = 0; i < count; i++) {
        items[i].number = i;
    }
    for (size_t c = 0; c < app->constraint_count; c++) {
        if (app->constraints[c].op == MU_OP_GROUP_BY) {
            groups_init(&all[fields++], &app->constraints[c], items, count);
        }
    }
    /* If no choice keeps the balance, the remaining victims are the next items in sorted
     * order. */
    while (at < victims && pick_one(all, fields, items + at, count - at)) {
        at++;
    }
    for (size_t f = 0; f < fields; f++) {
        free(all[f].of_item);
        free(all[f].sizes);
    }
    free(all);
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

/* Number the instances of each host, beginning with the one that would stay longest. In a
 * large app, the order of the list stands for that. */
static void
count_crowds(const struct mu_app *app, struct selection_item *items, size_t count)
{
    bool is_sorted = count <= SORTED_MAX;
    if (is_sorted) {
        qsort(items, count, sizeof(*items),
              app->kill_oldest_first ? compare_oldest : compare_youngest);
    }
    struct mu_map latest = {0}; /* host -> struct selection_item */
    for (size_t i = 0; i < count; i++) {
        struct selection_item *item = &items[is_sorted ? count - 1 - i : i];
        const struct selection_item *before = mu_map_put(&latest, item->host, item);
        item->crowd = before != NULL ? before->crowd + 1 : 0;
    }
    mu_map_release(&latest);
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
        items[i].crowd = 0;
        items[i].keeps_spread = app->keeps_spread;
    }
    size_t victims = count > keep ? count - keep : 0;
    /* Users asked for the listed instances to be killed, even if fewer victims would be
     * enough. */
    victims = victims > listed ? victims : listed;
    if (victims < count && (app->keeps_spread || count <= SORTED_MAX)) {
        count_crowds(app, items, count);
    }
    /* Without groups, only the order of the victims matters. */
    size_t sorted = has_group_by(app) ? count : victims;
    find_first(items, count, sorted, app->kill_oldest_first);
    qsort(items, sorted, sizeof(*items),
          app->kill_oldest_first ? compare_oldest : compare_youngest);
    if (victims < count && has_group_by(app)) {
        pick_even(app, items + listed, count - listed, victims - listed);
    }
    return victims;
}
