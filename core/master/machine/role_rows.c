/* See role_rows.h. */
#include "master/machine/role_rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "domain/resource_forms.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/quota.h"
#include "master/machine/offers/allocator/role_sums.h"

static void add_framework(struct role_sums *s, const struct master_framework *f)
{
    role_sums_add_framework(s, &f->alloc);
    mu_list_each (const struct master_offer, o, &f->offers, of_framework) {
        struct mu_resources buffer = {0}; /* an offer is not charged for shared volumes */
        role_sums_add_offer(s, allocator_seat_role(o->seat),
                            resources_exclusive(&o->resources, &buffer));
        mu_resources_release(&buffer);
    }
}

/* Add to out what is in `all` and not in `offered`. */
static void add_allocated(struct mu_resources *out,
                          const struct quantities *all,
                          const struct quantities *offered,
                          const struct quantity_names *names,
                          const char *role)
{
    for (size_t i = 0; i < all->count; i++) {
        int64_t milli = all->v[i] - quantities_get(offered, i);
        if (milli > 0) {
            int status = mu_resources_add_scalar(out, names->v[i], role, milli, NULL);
            MU_ASSERT(status == 0); /* each name is added once for each role */
        }
    }
}

/* Write the resources that the role's tasks and executors use. Unreserved resources get
 * the role "*", and reserved resources get the role's name. A client needs this
 * difference to compute how much of its quota the role consumes. */
static void allocated(const struct role_sum *sum,
                      const struct quantity_names *names,
                      struct mu_resources *out)
{
    struct quantities reserved = {0};
    struct quantities offered = {0};
    quantities_shift(&reserved, &sum->held, 1);
    quantities_shift(&reserved, &sum->unreserved, -1);
    quantities_shift(&offered, &sum->offered, 1);
    quantities_shift(&offered, &sum->offered_unreserved, -1);
    add_allocated(out, &sum->unreserved, &sum->offered_unreserved, names, "*");
    if (strcmp(sum->name, "*") != 0) {
        add_allocated(out, &reserved, &offered, names, sum->name);
    }
    quantities_release(&reserved);
    quantities_release(&offered);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct mu_resource *)a)->name,
                  ((const struct mu_resource *)b)->name);
}

/* A limit of 0 means that the role gets nothing, and must not look like no limit. So this
 * function does not use mu_resources_add(), which leaves out zeros. The entries of `out`
 * borrow their strings. */
static void limits(const struct alloc_quota *q,
                   const struct quantity_names *names,
                   struct mu_resources *out)
{
    static char any[] = "*";
    for (size_t i = 0; i < q->limit.count; i++) {
        if (q->limit.v[i] != INT64_MAX) {
            MU_VEC_PUSH(out, ((struct mu_resource){.name = names->v[i],
                                                   .role = any,
                                                   .type = MU_VALUE_SCALAR,
                                                   .scalar_milli = q->limit.v[i]}));
        }
    }
    if (out->count > 1) {
        qsort(out->v, out->count, sizeof(*out->v), by_name);
    }
}

static void show(const struct role_sum *sum,
                 const struct quantity_names *names,
                 mu_row_cb cb,
                 void *arg)
{
    struct mu_resources held = {0};
    struct mu_resources offered = {0};
    struct mu_resources reserved = {0};
    struct mu_resources guarantee = {0};
    struct mu_resources limit = {0};
    allocated(sum, names, &held);
    quantities_to_resources(&sum->offered, names, &offered);
    quantities_to_resources(&sum->reserved, names, &reserved);
    if (sum->quota != NULL) {
        quantities_to_resources(&sum->quota->guarantee, names, &guarantee);
        limits(sum->quota, names, &limit);
    }
    const struct mu_role_row row = {
        .name = sum->name,
        .weight_milli = sum->weight_milli,
        .frameworks = sum->frameworks.v,
        .framework_count = sum->frameworks.count,
        .allocated = &held,
        .offered = &offered,
        .reserved = &reserved,
        .guarantee = sum->quota != NULL ? &guarantee : NULL,
        .limit = sum->quota != NULL ? &limit : NULL,
    };
    cb(arg, &row);
    mu_resources_release(&held);
    mu_resources_release(&offered);
    mu_resources_release(&reserved);
    mu_resources_release(&guarantee);
    MU_VEC_RELEASE(&limit);
}

int master_role_rows(const struct leadership *l, const char *key, mu_row_cb cb, void *arg)
{
    int count = 0;
    struct role_sums s;
    role_sums_init(&s, &l->allocator);
    mu_map_foreach (e, &l->frameworks) {
        add_framework(&s, e->value);
    }
    role_sums_sort(&s);
    for (size_t i = 0; i < s.count; i++) {
        if (key == NULL || strcmp(s.v[i]->name, key) == 0) {
            show(s.v[i], &l->names, cb, arg);
            count++;
        }
    }
    role_sums_release(&s);
    return count;
}
