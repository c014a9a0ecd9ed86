/* See quota.h. */
#include "domain/operator/quota.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"

/* The elements of all lists begin with their name, and are sorted by it. Return whether
 * the list has the name. *out_at is its index, or the index where it belongs. */
static bool
search(const void *v, size_t count, size_t size, const char *name, size_t *out_at)
{
    size_t low = 0, high = count;
    int order = 1;
    while (low < high && order != 0) {
        size_t middle = low + (high - low) / 2;
        order =
            strcmp(*(char *const *)(const void *)((const char *)v + middle * size), name);
        low = order < 0 ? middle + 1 : order == 0 ? middle : low;
        high = order > 0 ? middle : high;
    }
    *out_at = low;
    return order == 0;
}
#define SEARCH(list, name, out_at)                                                       \
    search((list)->v, (list)->count, sizeof(*(list)->v), name, out_at)

/* ---- weights ---- */

void role_weights_release(struct role_weights *w)
{
    for (size_t i = 0; i < w->count; i++) {
        free(w->v[i].role);
    }
    MU_VEC_RELEASE(w);
}

void role_weights_set(struct role_weights *w, const char *role, uint64_t weight_milli)
{
    size_t i;
    if (!SEARCH(w, role, &i)) {
        MU_VEC_INSERT(w, i, ((struct role_weight){.role = mu_xstrdup(role)}));
    }
    MU_ASSERT(i < w->count);
    w->v[i].weight_milli = weight_milli;
}

void role_weights_copy(struct role_weights *dst, const struct role_weights *src)
{
    role_weights_release(dst);
    for (size_t i = 0; i < src->count; i++) {
        role_weights_set(dst, src->v[i].role, src->v[i].weight_milli);
    }
}

/* ---- quotas ---- */

static void release_quota(struct role_quota *q)
{
    for (size_t i = 0; i < q->count; i++) {
        free(q->v[i].name);
    }
    MU_VEC_RELEASE(q);
    free(q->role);
}

void role_quotas_release(struct role_quotas *q)
{
    for (size_t i = 0; i < q->count; i++) {
        release_quota(&q->v[i]);
    }
    MU_VEC_RELEASE(q);
}

struct role_quota *role_quotas_find(const struct role_quotas *q, const char *role)
{
    size_t i;
    return SEARCH(q, role, &i) ? &q->v[i] : NULL;
}

struct role_quota *role_quotas_add(struct role_quotas *q, const char *role)
{
    size_t i;
    if (!SEARCH(q, role, &i)) {
        MU_VEC_INSERT(q, i, ((struct role_quota){.role = mu_xstrdup(role)}));
    }
    return &q->v[i];
}

void role_quotas_remove(struct role_quotas *q, const char *role)
{
    struct role_quota *found = role_quotas_find(q, role);
    if (found != NULL) {
        release_quota(found);
        MU_VEC_REMOVE(q, (size_t)(found - q->v));
    }
}

struct quota_item *role_quota_item(struct role_quota *q, const char *name)
{
    size_t i;
    if (!SEARCH(q, name, &i)) {
        MU_VEC_INSERT(
            q, i,
            ((struct quota_item){.name = mu_xstrdup(name), .limit_milli = INT64_MAX}));
    }
    return &q->v[i];
}

void role_quotas_copy(struct role_quotas *dst, const struct role_quotas *src)
{
    role_quotas_release(dst);
    for (size_t i = 0; i < src->count; i++) {
        struct role_quota *q = role_quotas_add(dst, src->v[i].role);
        for (size_t k = 0; k < src->v[i].count; k++) {
            const struct quota_item *from = &src->v[i].v[k];
            struct quota_item *item = role_quota_item(q, from->name);
            item->guarantee_milli = from->guarantee_milli;
            item->limit_milli = from->limit_milli;
        }
    }
}
