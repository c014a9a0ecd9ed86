/* The tree of roles, and the order in which roles get offers.
 *
 * The role "eng/web" is a child of "eng". What frameworks hold in a role also counts for
 * its parents. The dominant share of a role is its largest share of any scalar resource
 * in the cluster, divided by the role's weight (DRF, Ghodsi et al. 2011). At each level,
 * the role with the smallest share gets the next offer. If a role has frameworks of its
 * own and child roles, its frameworks together compete as one more child, which Mesos
 * calls a virtual leaf. Its name is "." and its weight is 1.
 *
 * A role is in the rankings (ranking.h) only while it has frameworks that accept offers.
 * A change of a framework's resources moves one entry per level of the tree. The shares
 * refer to a copy of the cluster's total, the basis. The basis is renewed when the total
 * has changed by more than 1/64. Otherwise, when thousands of agents come back, each
 * agent would cause all frameworks to be sorted again. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ROLES_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ROLES_H

#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/quota.h"
#include "master/machine/offers/allocator/ranking.h"

#define ALLOC_WEIGHT_ONE 1000 /* weights are in thousandths */

struct alloc_role {
    struct mu_list all; /* in allocator.roles */
    char *name;
    struct alloc_role *parent; /* NULL: this is the root, which has no name */
    struct alloc_role *top;    /* the top-level role above this one, or this one */
    struct {                   /* sorted by name */
        struct alloc_role **v;
        size_t count, cap;
    } children;
    /* Reference count. Frameworks, child roles, weights, quotas and reservations hold
     * references. */
    size_t users;
    size_t filters; /* number of filters, without those of child roles */
    uint64_t weight_milli;
    struct alloc_rank in_parent; /* in the parent's `order` */
    struct alloc_rank own;       /* in `order`: the frameworks of this role itself */
    struct ranking order;        /* in_parent of the children, and `own` */
    struct ranking seats;        /* struct alloc_seat.rank, of those that take offers */
    struct quantities held;      /* by this role and all below it */
    struct quantities own_held;  /* by the frameworks of this role itself */
    struct alloc_quota quota;    /* used in top-level roles */
};

/* Find or create the role. The caller gets a reference, which roles_leave() drops. */
struct alloc_role *roles_enter(struct allocator *al, const char *name);
/* Find or create the top-level role of this name: "eng" for "eng/web". */
struct alloc_role *roles_enter_top(struct allocator *al, const char *name);
/* Drop one reference to the role. The role is freed with its last reference. */
void roles_leave(struct alloc_role *role);
/* Free all roles. */
void roles_release(struct allocator *al);
/* name may also be the member `role` of a resource. Returns NULL if the role does not
 * exist. */
struct alloc_role *roles_find(const struct allocator *al, const char *name);

/* Add delta to (sign 1) or subtract delta from (sign -1) the resources that the role's
 * frameworks hold. `unreserved` is the part of `delta` that is not reserved. */
void roles_charge(struct allocator *al,
                  struct alloc_role *role,
                  const struct quantities *delta,
                  const struct quantities *unreserved,
                  int sign);
/* A framework of this role got the offer with this number. */
void roles_note_offer(struct alloc_role *role, uint64_t number);
void roles_set_weight(struct allocator *al, struct alloc_role *role, uint64_t milli);

/* Only seats that take offers are ranked. */
void roles_rank_seat(struct alloc_role *role, struct alloc_rank *seat);
void roles_unrank_seat(struct alloc_role *role, struct alloc_rank *seat);
/* If the total has changed much, renew the basis and compute the shares of all roles
 * again. Returns true if the basis was renewed. The caller must then call
 * seats_renew(). */
bool roles_renew(struct allocator *al);

#endif
