/* See role_metrics.h. */
#include "master/machine/role_metrics.h"

#include <stdio.h>

#include "master/machine/offers/allocator/quantities.h"
#include "master/machine/offers/allocator/roles.h"

struct out {
    void (*cb)(void *arg, const char *name, double value);
    void *arg;
    const struct allocator *al;
};

/* Report the role's dominant share: the largest fraction of any resource that the role
 * holds, from 0 to 1. As in Mesos, the share is divided by the role's weight. */
static void put_share(const struct out *o, const struct alloc_role *role)
{
    char name[512];
    (void)snprintf(name, sizeof(name), "allocator/mesos/roles/%s/shares/dominant",
                   role->name);
    double share = (double)quantities_share_ppb(&role->held, &o->al->total) / 1e9;
    o->cb(o->arg, name, share * ALLOC_WEIGHT_ONE / (double)role->weight_milli);
}

static void put_filters(const struct out *o, const struct alloc_role *role)
{
    char name[512];
    (void)snprintf(name, sizeof(name), "allocator/mesos/offer_filters/roles/%s/active",
                   role->name);
    o->cb(o->arg, name, (double)role->filters);
}

static void put_quantity(const struct out *o,
                         const struct alloc_role *role,
                         size_t place,
                         const char *what,
                         int64_t milli)
{
    char name[1024];
    (void)snprintf(name, sizeof(name), "allocator/mesos/quota/roles/%s/resources/%s/%s",
                   role->name, o->al->names->v[place], what);
    o->cb(o->arg, name, (double)milli / 1000);
}

/* A resource is reported if the quota names it. */
static void put_quota(const struct out *o, const struct alloc_role *role)
{
    const struct alloc_quota *q = &role->quota;
    for (size_t i = 0; q->is_set && i < o->al->names->count; i++) {
        int64_t guarantee = quantities_get(&q->guarantee, i);
        bool is_limited = i < q->limit.count && q->limit.v[i] != INT64_MAX;
        if (guarantee > 0) {
            put_quantity(o, role, i, "guarantee", guarantee);
        }
        if (is_limited) {
            put_quantity(o, role, i, "limit", q->limit.v[i]);
        }
        if (guarantee > 0 || is_limited) {
            put_quantity(o, role, i, "offered_or_allocated",
                         quantities_get(&role->held, i));
        }
    }
}

void master_role_metrics(const struct master *m,
                         void (*cb)(void *arg, const char *name, double value),
                         void *arg)
{
    if (m->leadership == NULL) {
        return;
    }
    const struct out o = {cb, arg, &m->leadership->allocator};
    size_t count = 0;
    mu_list_foreach (node, &o.al->roles) {
        const struct alloc_role *role = mu_list_entry(node, struct alloc_role, all);
        /* The root has no name. */
        if (role->name != NULL && count++ < ROLE_METRICS_MAX) {
            put_share(&o, role);
            put_filters(&o, role);
            put_quota(&o, role);
        }
    }
}
