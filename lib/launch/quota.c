/* See quota.h. The arithmetic is that of the master's allocator
 * (core/master/machine/offers/allocator/quota.h). */
#include "launch/quota.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/decimal.h"
#include "base/vec.h"
#include "launch/ports.h"

enum { SCALARS = 4 };
static const char *const scalar_names[SCALARS] = {"cpus", "mem", "disk", "gpus"};

struct role_quota {
    char *role;
    int64_t limit[SCALARS], guarantee[SCALARS], used[SCALARS];
};

struct quota_cache {
    uint64_t read_ms; /* monotonic */
    MU_VEC(struct role_quota) quotas;
    bool has_free;
    int64_t free[SCALARS]; /* unreserved and unused, on the active agents */
};

struct quota_cache *quota_cache_create(void)
{
    struct quota_cache *h = MU_NEW(struct quota_cache);
    h->read_ms = MU_NEVER_MS;
    return h;
}

static void forget_quotas(struct quota_cache *h)
{
    for (size_t i = 0; i < h->quotas.count; i++) {
        free(h->quotas.v[i].role);
    }
    free(h->quotas.v);
    memset(h, 0, sizeof(*h));
}

void quota_cache_destroy(struct quota_cache *h)
{
    forget_quotas(h);
    free(h);
}

static int64_t capped_sum(int64_t a, int64_t b)
{
    int64_t sum;
    return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

static int64_t unreserved(const struct mu_resources *r, size_t i, int64_t otherwise)
{
    const struct mu_resource *one =
        r != NULL ? mu_resources_find(r, scalar_names[i], "*") : NULL;
    return one != NULL ? one->scalar_milli : otherwise;
}

static void take_quota(void *arg, const void *row)
{
    struct quota_cache *h = arg;
    const struct mu_role_row *r = row;
    if (r->limit == NULL && r->guarantee == NULL) {
        return;
    }
    struct role_quota q = {.role = mu_xstrdup(r->name)};
    for (size_t i = 0; i < SCALARS; i++) {
        q.limit[i] = unreserved(r->limit, i, INT64_MAX);
        q.guarantee[i] = unreserved(r->guarantee, i, 0);
        q.used[i] = capped_sum(unreserved(r->allocated, i, 0),
                               mu_resources_scalar(r->reserved, scalar_names[i]));
    }
    MU_VEC_PUSH(&h->quotas, q);
}

static void take_free(void *arg, const void *row)
{
    struct quota_cache *h = arg;
    const struct mu_agent_row *a = row;
    for (size_t i = 0; a->active && i < SCALARS; i++) {
        int64_t left = unreserved(a->total, i, 0) - unreserved(a->used, i, 0);
        h->free[i] = capped_sum(h->free[i], left > 0 ? left : 0);
    }
}

static int64_t owed_to(const struct role_quota *q, size_t i)
{
    return q != NULL && q->guarantee[i] > q->used[i] ? q->guarantee[i] - q->used[i] : 0;
}

/* Return the role that is owed most, if the guarantees of other roles than `own` keep the
 * app from getting resources that are free. */
static const struct role_quota *find_guarantee(struct quota_cache *h,
                                               const struct quota_question *ask,
                                               const struct role_quota *own,
                                               size_t i,
                                               int64_t wanted)
{
    const struct role_quota *most = NULL;
    int64_t headroom = 0;
    for (size_t k = 0; k < h->quotas.count; k++) {
        const struct role_quota *q = &h->quotas.v[k];
        headroom = capped_sum(headroom, owed_to(q, i));
        most = q != own && owed_to(q, i) > owed_to(most, i) ? q : most;
    }
    if (most != NULL && !h->has_free) {
        h->has_free = true;
        (void)ask->query_master(ask->query_arg, MU_Q_AGENTS, NULL, take_free,
                                h); /* else nothing is free */
    }
    int64_t above = h->free[i] > headroom ? h->free[i] - headroom : 0;
    return h->free[i] >= wanted && capped_sum(above, owed_to(own, i)) < wanted ? most
                                                                               : NULL;
}

static void put_quota(const struct quota_question *ask,
                      const struct role_quota *q,
                      bool is_own,
                      size_t i,
                      int64_t wanted,
                      struct mu_buf *out,
                      struct quota_detail *out_detail)
{
    const char *unit = i == 1 || i == 2 ? " MB" : "";
    char want[32], bound[32], used[32];
    (void)mu_milli_format(wanted, false, want);
    (void)mu_milli_format(is_own ? q->limit[i] : q->guarantee[i], false, bound);
    (void)mu_milli_format(q->used[i], false, used);
    (void)mu_buf_printf(out, "%s: %s needs %s%s, %s", i == 1 ? "memory" : scalar_names[i],
                        ask->subject, want, unit,
                        is_own
                            ? "which is more than the quota allows"
                            : "but what is free is kept for the quota of another role");
    (void)snprintf(out_detail->role, sizeof(out_detail->role), "%s", q->role);
    (void)snprintf(out_detail->text, sizeof(out_detail->text),
                   " (role %s: %s %s%s, %s%s in use)", q->role,
                   is_own ? "limit" : "guarantee", bound, unit, used, unit);
}

static bool takes_unreserved(const struct mu_app *app)
{
    return app->disk_count > 0 || !app->has_accepted_roles ||
           roles_accept(&app->accepted_roles, "*");
}

bool quota_explain(struct quota_cache *h,
                   const struct quota_question *ask,
                   struct mu_buf *out,
                   struct quota_detail *out_detail)
{
    const struct mu_app *app = ask->app;
    if (ask->query_master == NULL) {
        return false;
    }
    if (h->read_ms != ask->now_ms) {
        forget_quotas(h);
        h->read_ms = ask->now_ms;
        (void)ask->query_master(ask->query_arg, MU_Q_ROLES, NULL, take_quota,
                                h); /* else none is known */
    }
    /* A quota holds back only unreserved resources. */
    if (h->quotas.count == 0 || !takes_unreserved(app)) {
        return false;
    }
    /* Only top-level roles have quotas, which include the roles below them. */
    mu_auto_free char *top = mu_xstrndup(ask->role, strcspn(ask->role, "/"));
    const struct role_quota *own = NULL, *usable = NULL;
    for (size_t k = 0; k < h->quotas.count; k++) {
        const struct role_quota *q = &h->quotas.v[k];
        own = strcmp(q->role, top) == 0 ? q : own;
        bool may_use = ask->may_use != NULL ? ask->may_use(ask->may_use_arg, top, q->role)
                                            : own == q;
        usable = may_use ? q : usable;
    }
    int64_t wanted[SCALARS] = {app->cpus_milli + app->executor_cpus_milli,
                               app->mem_milli + app->executor_mem_milli,
                               app->disk_milli + app->executor_disk_milli,
                               (int64_t)app->gpus * 1000};
    for (size_t k = 0; k < app->disk_count; k++) {
        wanted[2] = capped_sum(wanted[2], app->disks[k].size_milli);
    }
    for (size_t i = 0; i < SCALARS; i++) {
        bool is_over = own != NULL && wanted[i] > 0 &&
                       capped_sum(own->used[i], wanted[i]) > own->limit[i];
        const struct role_quota *q =
            is_over ? own : find_guarantee(h, ask, usable, i, wanted[i]);
        if (q != NULL) {
            put_quota(ask, q, is_over, i, wanted[i], out, out_detail);
            return true;
        }
    }
    return false;
}
