/* See quota.h. */
#include "master/machine/offers/allocator/quota.h"

#include <string.h>

#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"

/* Larger guarantees are cut to this value, so that their sum never overflows. */
#define GUARANTEE_MAX (INT64_MAX / 65536)

void quotas_release(struct alloc_quotas *qs)
{
    quantities_release(&qs->headroom);
    quantities_release(&qs->free);
}

void quota_release(struct alloc_quota *q)
{
    quantities_release(&q->guarantee);
    quantities_release(&q->limit);
    quantities_release(&q->unreserved);
    quantities_release(&q->reserved);
}

static int64_t at_least_0(int64_t v)
{
    return v > 0 ? v : 0;
}

/* Return how much more the role may take until it has the amount `of`. */
static int64_t left_until(const struct alloc_quota *q, size_t place, int64_t of)
{
    /* Both sums are 0 or more, so no difference overflows. */
    int64_t left = at_least_0(of - quantities_get(&q->unreserved, place));
    return at_least_0(left - quantities_get(&q->reserved, place));
}

static int64_t owed(const struct alloc_quota *q, size_t place)
{
    return q->is_set ? left_until(q, place, quantities_get(&q->guarantee, place)) : 0;
}

static int64_t left_to_limit(const struct alloc_quota *q, size_t place)
{
    bool is_limited = q->is_set && place < q->limit.count;
    int64_t limit = is_limited ? q->limit.v[place] : INT64_MAX;
    return limit < INT64_MAX ? left_until(q, place, limit) : INT64_MAX;
}

bool quota_is_owed(const struct alloc_quota *q)
{
    for (size_t i = 0; q->is_set && i < q->guarantee.count; i++) {
        if (owed(q, i) > 0) {
            return true;
        }
    }
    return false;
}

bool quotas_has_headroom(const struct alloc_quotas *qs)
{
    for (size_t i = 0; i < qs->headroom.count; i++) {
        if (qs->headroom.v[i] > 0) {
            return true;
        }
    }
    return false;
}

/* Add (sign 1) the unmet part of the role's guarantee to the headroom, or subtract that
 * part (sign -1). The caller subtracts before it changes the role, and adds again
 * afterwards. */
static void count_headroom(struct alloc_quotas *qs, const struct alloc_quota *q, int sign)
{
    for (size_t i = 0; q->is_set && i < q->guarantee.count; i++) {
        quantities_put(&qs->headroom, i,
                       quantities_get(&qs->headroom, i) + sign * owed(q, i));
    }
}

void quota_consume(struct alloc_quotas *qs,
                   struct alloc_quota *q,
                   const struct quantities *delta,
                   int sign)
{
    count_headroom(qs, q, -1);
    quantities_shift(&q->unreserved, delta, sign);
    count_headroom(qs, q, 1);
}

void quota_reserve(struct alloc_quotas *qs,
                   struct alloc_quota *q,
                   const struct quantities *delta,
                   int sign)
{
    count_headroom(qs, q, -1);
    quantities_shift(&q->reserved, delta, sign);
    count_headroom(qs, q, 1);
}

void quotas_count_free(struct alloc_quotas *qs,
                       struct quantities *counted,
                       struct quantity_names *names,
                       const struct mu_resources *free)
{
    quantities_shift(&qs->free, counted, -1);
    MU_VEC_CLEAR(counted);
    quantities_add_unreserved(counted, names, free);
    quantities_shift(&qs->free, counted, 1);
}

void quota_set(struct alloc_quotas *qs,
               struct alloc_quota *q,
               struct quantity_names *names,
               const struct alloc_quota_item *items,
               size_t count)
{
    count_headroom(qs, q, -1);
    qs->count -= q->is_set ? 1 : 0;
    q->is_set = count > 0;
    qs->count += q->is_set ? 1 : 0;
    quantities_release(&q->guarantee);
    quantities_release(&q->limit);
    for (size_t i = 0; i < count; i++) {
        size_t place = quantity_place(names, items[i].name);
        while (q->limit.count <= place) {
            MU_VEC_PUSH(&q->limit, INT64_MAX);
        }
        q->limit.v[place] = items[i].limit_milli;
        int64_t guarantee = items[i].guarantee_milli;
        quantities_put(&q->guarantee, place,
                       guarantee < GUARANTEE_MAX ? guarantee : GUARANTEE_MAX);
    }
    count_headroom(qs, q, 1);
}

/* How much of `amount` the role may get. */
static int64_t allowed(const struct alloc_quotas *qs,
                       const struct alloc_quota *q,
                       size_t place,
                       bool is_owed,
                       int64_t amount)
{
    int64_t limit = left_to_limit(q, place);
    int64_t first = is_owed ? owed(q, place) : 0;
    /* The role may get the unmet part of its guarantee (`first`) plus what is free beyond
     * the headroom (`above`). The headroom includes `first`, so other roles lose
     * nothing. */
    int64_t above = at_least_0(quantities_get(&qs->free, place) -
                               quantities_get(&qs->headroom, place));
    int64_t most = first < INT64_MAX - above ? first + above : INT64_MAX;
    most = most < limit ? most : limit;
    return amount < most ? amount : most;
}

bool quota_cut(const struct alloc_quotas *qs,
               const struct alloc_quota *q,
               const struct quantity_names *names,
               bool is_owed,
               const struct mu_resources *r,
               struct mu_resources *out)
{
    bool has_owed = false;
    mu_resources_copy(out, r);
    for (size_t i = 0; i < r->count; i++) {
        struct mu_resource one = r->v[i];
        if (one.type != MU_VALUE_SCALAR || strcmp(one.role, "*") != 0) {
            continue;
        }
        size_t place = quantity_find(names, one.name);
        has_owed = has_owed || owed(q, place) > 0;
        one.scalar_milli -= allowed(qs, q, place, is_owed, one.scalar_milli);
        if (one.scalar_milli > 0) {
            struct mu_resources rest = {.v = &one, .count = 1, .cap = 1};
            int status = mu_resources_subtract(out, &rest, NULL);
            MU_ASSERT(status == 0); /* `rest` is a part of one entry of r */
        }
    }
    return !mu_resources_empty(out) && (has_owed || !is_owed);
}
