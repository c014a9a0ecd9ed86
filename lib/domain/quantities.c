/* See quantities.h. */
#include "domain/quantities.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"

void quantity_names_release(struct quantity_names *n)
{
    for (size_t i = 0; i < n->count; i++) {
        free(n->v[i]);
    }
    MU_VEC_RELEASE(n);
}

void quantities_release(struct quantities *q)
{
    MU_VEC_RELEASE(q);
}

int64_t quantities_get(const struct quantities *q, size_t place)
{
    return place < q->count ? q->v[place] : 0;
}

void quantities_put(struct quantities *q, size_t place, int64_t value)
{
    while (q->count <= place) {
        MU_VEC_PUSH(q, 0);
    }
    q->v[place] = value;
}

/* A cluster has only a few resource names, so a linear search is fast enough. */
size_t quantity_find(const struct quantity_names *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++) {
        if (strcmp(names->v[i], name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

size_t quantity_place(struct quantity_names *names, const char *name)
{
    size_t place = quantity_find(names, name);
    if (place == SIZE_MAX) {
        MU_VEC_PUSH(names, mu_xstrdup(name));
        place = names->count - 1;
    }
    return place;
}

static void add_one(struct quantities *q,
                    struct quantity_names *names,
                    const struct mu_resource *r,
                    int sign)
{
    /* As in Mesos, only scalars count for the shares. Ports are ranges. */
    if (r->type != MU_VALUE_SCALAR) {
        return;
    }
    size_t place = quantity_place(names, r->name);
    while (q->count <= place) {
        MU_VEC_PUSH(q, 0);
    }
    int64_t delta = sign < 0 ? -r->scalar_milli : r->scalar_milli;
    if (__builtin_add_overflow(q->v[place], delta, &q->v[place])) {
        /* An agent claims an absurd amount. The shares become inexact, but nothing else
         * goes wrong. */
        q->v[place] = INT64_MAX;
    }
}

void quantities_add(struct quantities *q,
                    struct quantity_names *names,
                    const struct mu_resources *r,
                    int sign)
{
    for (size_t i = 0; i < r->count; i++) {
        add_one(q, names, &r->v[i], sign);
    }
}

void quantities_add_unreserved(struct quantities *q,
                               struct quantity_names *names,
                               const struct mu_resources *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (strcmp(r->v[i].role, "*") == 0) {
            add_one(q, names, &r->v[i], 1);
        }
    }
}

void quantities_shift(struct quantities *q, const struct quantities *delta, int sign)
{
    while (q->count < delta->count) {
        MU_VEC_PUSH(q, 0);
    }
    for (size_t i = 0; i < delta->count; i++) {
        int64_t d = delta->v[i];
        if (sign > 0) {
            q->v[i] = q->v[i] < INT64_MAX - d ? q->v[i] + d : INT64_MAX;
        } else {
            /* Stop at 0, because the sum can be less than d if it was capped at
             * INT64_MAX. */
            q->v[i] = q->v[i] > d ? q->v[i] - d : 0;
        }
    }
}

void quantities_to_resources(const struct quantities *q,
                             const struct quantity_names *names,
                             struct mu_resources *out)
{
    mu_resources_release(out);
    for (size_t i = 0; i < q->count; i++) {
        if (q->v[i] > 0) {
            int status = mu_resources_add_scalar(out, names->v[i], "*", q->v[i], NULL);
            MU_ASSERT(status == 0); /* the names come from resources and are unique */
        }
    }
}

/* part / total in billionths. Both are halved until the product fits into 64 bits. */
static uint64_t ppb(int64_t part, int64_t total)
{
    if (part <= 0 || total <= 0) {
        return 0;
    }
    uint64_t p = (uint64_t)part;
    uint64_t t = (uint64_t)total;
    while (p > UINT64_MAX / 1000000000) {
        p >>= 1;
        t >>= 1;
    }
    return t > 0 ? p * 1000000000 / t : UINT64_MAX;
}

uint64_t quantities_share_ppb(const struct quantities *part,
                              const struct quantities *total)
{
    uint64_t largest = 0;
    for (size_t i = 0; i < part->count; i++) {
        uint64_t share = ppb(part->v[i], quantities_get(total, i));
        if (share > largest) {
            largest = share;
        }
    }
    return largest;
}
