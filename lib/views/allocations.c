/* See allocations.h. */
#include "views/allocations.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/texts.h"

enum { AGENTS_AT_ONCE = 16 };

/* ---- adding up ---- */

/* An entry that does not fit is left out: its sum overflows, or agents use its name for
 * values of different types. */
static void add_or_skip(struct mu_resources *sum, struct mu_resource r)
{
    const struct mu_resources one = {.v = &r, .count = 1, .cap = 1};
    int rc = mu_resources_add(sum, &one, NULL);
    (void)rc;
}

/* Add the size of a list of ranges or of a set, as a scalar with this role. */
static void add_size(struct mu_resources *sum, const struct mu_resource *r, char *role)
{
    const uint64_t max = INT64_MAX / 1000;
    uint64_t size = r->item_count;
    for (size_t i = 0; i < r->range_count && size <= max; i++) {
        uint64_t width = r->ranges[i].end - r->ranges[i].begin;
        size += width < max ? width + 1 : max + 1;
    }
    if (size > 0 && size <= max) {
        add_or_skip(sum, (struct mu_resource){.name = r->name,
                                              .role = role,
                                              .type = MU_VALUE_SCALAR,
                                              .scalar_milli = (int64_t)size * 1000});
    }
}

static struct mu_resources *append_sum(struct plug_sum **v,
                                       size_t *count,
                                       size_t *cap,
                                       const struct mu_allocation_row *key)
{
    *v = plug_grow(*v, *count, cap, sizeof(**v));
    (*v)[*count] = (struct plug_sum){.framework_id = plug_strdup(key->framework_id),
                                     .role = plug_strdup(key->role),
                                     .is_offered = key->is_offered};
    return &(*v)[(*count)++].resources;
}

static struct mu_resources *sum_of(struct plug_sums *s,
                                   const struct mu_allocation_row *key)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->v[i].is_offered == key->is_offered &&
            plug_same_text(s->v[i].framework_id, key->framework_id) &&
            plug_same_text(s->v[i].role, key->role)) {
            return &s->v[i].resources;
        }
    }
    return append_sum(&s->v, &s->count, &s->cap, key);
}

static void add_allocation(void *arg, const void *row)
{
    static char any[] = "*";
    struct plug_sums *s = arg;
    struct mu_allocation_row key = *(const struct mu_allocation_row *)row;
    if (s->summing == PLUG_SUM_ROLES || s->summing == PLUG_SUM_SIZES) {
        key.framework_id = NULL;
    } else if (s->summing == PLUG_SUM_PORTS) {
        key.role = NULL;
    }
    struct mu_resources *sum = sum_of(s, &key);
    for (size_t i = 0; i < key.resources->count; i++) {
        struct mu_resource r = key.resources->v[i];
        switch (s->summing) {
        case PLUG_SUM_ROLES:
            add_or_skip(sum, r);
            break;
        case PLUG_SUM_FRAMEWORKS:
            /* Each instance of an app with volumes has reservations of its own. To sort
             * thousands of them into one list would take long. */
            add_or_skip(strchr(r.role, ' ') == NULL
                            ? sum
                            : append_sum(&s->apart, &s->apart_count, &s->apart_cap, &key),
                        r);
            break;
        case PLUG_SUM_PORTS:
            if (r.type != MU_VALUE_SCALAR) {
                r.role = any;
                add_or_skip(sum, r);
            }
            break;
        case PLUG_SUM_SIZES:
            /* Keep reserved and unreserved resources apart, as struct mu_role_row does.
             */
            if (key.role != NULL) {
                bool is_reserved = strcspn(r.role, " ") != 1 || r.role[0] != '*';
                add_size(sum, &r, is_reserved ? (char *)(uintptr_t)key.role : any);
            }
            break;
        }
    }
}

static void finish_sums(struct plug_sums *s)
{
    for (size_t i = 0; i < s->apart_count; i++) {
        s->v = plug_grow(s->v, s->count, &s->cap, sizeof(*s->v));
        s->v[s->count++] = s->apart[i];
    }
    s->apart_count = 0;
}

/* ---- reading ---- */

void plug_sums_read(struct plug_sums *out,
                    const struct plug_viewer *v,
                    enum plug_summing summing,
                    const char *agent_id)
{
    *out = (struct plug_sums){.viewer = v, .summing = summing};
    (void)plug_view(v, MU_Q_ALLOCATIONS, agent_id, add_allocation, out);
    finish_sums(out);
}

static void note_busy_agent(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    if (a->used->count > 0 || a->offered->count > 0) {
        mu_strings_add(arg, a->id);
    }
}

void plug_sums_begin(struct plug_sums *out,
                     const struct plug_viewer *v,
                     enum plug_summing summing)
{
    *out = (struct plug_sums){.viewer = v, .summing = summing};
    (void)v->core->query(v->core, MU_Q_AGENTS, NULL, note_busy_agent, &out->agents);
}

bool plug_sums_next(struct plug_sums *s)
{
    if (s->at == s->agents.count) {
        finish_sums(s);
        return false;
    }
    for (int i = 0; i < AGENTS_AT_ONCE && s->at < s->agents.count; i++) {
        (void)plug_view(s->viewer, MU_Q_ALLOCATIONS, s->agents.v[s->at++], add_allocation,
                        s);
    }
    return true;
}

void plug_sums_release(struct plug_sums *s)
{
    finish_sums(s);
    for (size_t i = 0; i < s->count; i++) {
        free(s->v[i].framework_id);
        free(s->v[i].role);
        mu_resources_release(&s->v[i].resources);
    }
    free(s->v);
    free(s->apart);
    mu_strings_release(&s->agents);
    *s = (struct plug_sums){0};
}

/* ---- roles ---- */

struct role_view {
    struct plug_sums sizes;
    struct mu_resources reserved; /* sizes, with the roles of the reservations */
    mu_row_cb cb;
    void *arg;
};

static void add_reserved_sizes(void *arg, const void *row)
{
    const struct mu_resources *total = ((const struct mu_agent_row *)row)->total;
    for (size_t i = 0; i < total->count; i++) {
        if (strcmp(total->v[i].role, "*") != 0) {
            add_size(arg, &total->v[i], total->v[i].role);
        }
    }
}

/* True if role is `top` or one of its descendants. */
static bool is_in_subtree(const char *role, const char *top)
{
    size_t len = strlen(top);
    return role != NULL && strncmp(role, top, len) == 0 &&
           (role[len] == '\0' || role[len] == '/');
}

static void show_role(void *arg, const void *data)
{
    const struct role_view *view = arg;
    struct mu_role_row row = *(const struct mu_role_row *)data;
    struct mu_resources allocated = {0}, offered = {0}, reserved = {0};
    mu_resources_copy(&allocated, row.allocated);
    mu_resources_copy(&offered, row.offered);
    mu_resources_copy(&reserved, row.reserved);
    for (size_t i = 0; i < view->sizes.count; i++) {
        const struct plug_sum *sum = &view->sizes.v[i];
        size_t count = is_in_subtree(sum->role, row.name) ? sum->resources.count : 0;
        for (size_t k = 0; k < count; k++) {
            add_or_skip(sum->is_offered ? &offered : &allocated, sum->resources.v[k]);
        }
    }
    for (size_t i = 0; i < view->reserved.count; i++) {
        if (is_in_subtree(view->reserved.v[i].role, row.name)) {
            add_or_skip(&reserved, view->reserved.v[i]);
        }
    }
    row.allocated = &allocated;
    row.offered = &offered;
    row.reserved = &reserved;
    view->cb(view->arg, &row);
    mu_resources_release(&allocated);
    mu_resources_release(&offered);
    mu_resources_release(&reserved);
}

void plug_view_roles(const struct plug_viewer *v, mu_row_cb cb, void *arg)
{
    struct role_view view = {.cb = cb, .arg = arg};
    plug_sums_read(&view.sizes, v, PLUG_SUM_SIZES, NULL);
    (void)plug_view(v, MU_Q_AGENTS, NULL, add_reserved_sizes, &view.reserved);
    (void)plug_view(v, MU_Q_ROLES, NULL, show_role, &view);
    plug_sums_release(&view.sizes);
    mu_resources_release(&view.reserved);
}
