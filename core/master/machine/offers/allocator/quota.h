/* Quotas of top-level roles: how much a role can always get, and how much it gets at
 * most.
 *
 * A role consumes the resources that its frameworks use or are offered, and all resources
 * that are reserved for it. Its child roles are included. The allocator keeps resources
 * free for each guarantee that is not used yet, even if no framework of the role is
 * connected. These resources are the headroom. Other roles get only what is free beyond
 * the headroom. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_QUOTA_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_QUOTA_H

#include <muster/resources.h>

#include "domain/quantities.h"

/* The sums for all quotas of a cluster. */
struct alloc_quotas {
    size_t count; /* number of quotas; with 0 the other members are ignored */
    struct quantities headroom;
    struct quantities free; /* unreserved, on all active agents */
    /* was_cut is set when a quota has kept resources of some agent from being offered.
     * has_more is set when more resources may have become free. If both are set, the
     * allocator checks the agents again at retry_ms. */
    bool was_cut, has_more;
    uint64_t retry_ms; /* 0: no time is set */
};

struct alloc_quota {
    bool is_set;
    struct quantities guarantee;
    /* A resource without a value here has no limit. */
    struct quantities limit;
    /* The role's consumption: the unreserved resources that it holds, and the resources
     * that are reserved for it. Both are counted even while the role has no quota. */
    struct quantities unreserved, reserved;
};

/* One resource of a quota. */
struct alloc_quota_item {
    const char *name;
    int64_t guarantee_milli; /* 0: none */
    int64_t limit_milli;     /* INT64_MAX: none */
};

void quotas_release(struct alloc_quotas *qs);
void quota_release(struct alloc_quota *q);
/* Replace the quota q with these items. A count of 0 removes the quota. */
void quota_set(struct alloc_quotas *qs,
               struct alloc_quota *q,
               struct quantity_names *names,
               const struct alloc_quota_item *items,
               size_t count);
/* The role holds more (sign 1) or less (sign -1) unreserved resources. */
void quota_consume(struct alloc_quotas *qs,
                   struct alloc_quota *q,
                   const struct quantities *delta,
                   int sign);
/* More (sign 1) or less (sign -1) resources are reserved for the role. */
void quota_reserve(struct alloc_quotas *qs,
                   struct alloc_quota *q,
                   const struct quantities *delta,
                   int sign);
/* Update one agent's part of qs->free. `free` holds the agent's free resources. *counted
 * holds the agent's previous part, and receives its new part. */
void quotas_count_free(struct alloc_quotas *qs,
                       struct quantities *counted,
                       struct quantity_names *names,
                       const struct mu_resources *free);
/* True if the guarantee of at least one role is not met yet. */
bool quotas_has_headroom(const struct alloc_quotas *qs);
/* True if the guarantee of this role is not met yet. */
bool quota_is_owed(const struct alloc_quota *q);

/* Copy to out the part of r that the role may get. Only unreserved scalars are cut. If
 * is_owed is set, the role may get the unmet part of its guarantee plus what is free
 * beyond the headroom. But it gets nothing unless r helps to meet the guarantee. Without
 * is_owed, the role gets only what is free beyond the headroom. Returns false if the role
 * may get nothing. */
bool quota_cut(const struct alloc_quotas *qs,
               const struct alloc_quota *q,
               const struct quantity_names *names,
               bool is_owed,
               const struct mu_resources *r,
               struct mu_resources *out);

#endif
