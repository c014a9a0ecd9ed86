/* Lists the roles of a cluster for the API, with their frameworks and the sums of their
 * resources.
 *
 * The caller adds the parts, and then reads the roles, which are sorted by name:
 *
 *     struct role_sums s;
 *     role_sums_init(&s, &allocator);
 *     role_sums_add_framework(&s, &framework->alloc);
 *     role_sums_add_offer(&s, role, &offer->resources);
 *     role_sums_sort(&s);
 *     use(&s.v[0]);
 *     role_sums_release(&s);
 *
 * What a role holds, and what is reserved for it, also counts for its parents. Only
 * scalars are summed. These functions do not change the allocator. The result borrows
 * strings of the allocator, so it is valid only until the allocator changes. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ROLE_SUMS_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ROLE_SUMS_H

#include "base/map.h"
#include "domain/quantities.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/quota.h"

struct role_sum {
    char *name;
    uint64_t weight_milli;
    const struct alloc_quota *quota; /* NULL: none */
    struct {                         /* ids */
        const char **v;
        size_t count, cap;
    } frameworks;
    struct quantities held;       /* in tasks, executors and offers */
    struct quantities unreserved; /* the part of `held` that is not reserved */
    struct quantities offered, offered_unreserved;
    struct quantities reserved; /* includes free reserved resources */
};

struct role_sums {
    const struct allocator *al;
    struct mu_map by_name;
    struct role_sum **v;
    size_t count, cap;
};

/* Begin with the roles that the allocator knows, and with the reservations of all
 * agents. */
void role_sums_init(struct role_sums *s, const struct allocator *al);
void role_sums_release(struct role_sums *s);
void role_sums_add_framework(struct role_sums *s, const struct alloc_framework *f);
/* Add an offer of the resources r in this role. Its framework must have been added
 * before. */
void role_sums_add_offer(struct role_sums *s,
                         const char *role,
                         const struct mu_resources *r);
void role_sums_sort(struct role_sums *s);

#endif
