/* See choose.h. */
#include "master/machine/offers/allocator/choose.h"

#include <string.h>

#include "base/check.h"
#include "domain/reservation.h"
#include "domain/resource_forms.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/filters.h"
#include "master/machine/offers/allocator/quota.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/offers/allocator/seats.h"

/* An offer has at least 0.01 CPUs or 32 MiB of memory. Mesos has the same limits. */
#define MIN_CPUS_MILLI 10
#define MIN_MEM_MILLI 32000

struct search {
    struct allocator *al;
    const struct allocator_calls *calls;
    void *arg;
    struct alloc_agent *agent;
    const struct mu_resources *free;   /* all that is free on the agent */
    const struct mu_resources *common; /* the part that is not reserved */
    /* The offer for any role that has neither a quota nor a reservation on this agent.
     * NULL if such a role gets nothing. */
    const struct mu_resources *plain;
    const struct mu_resources *offer; /* the result: what the found seat gets */
    bool is_owed;
};

static bool is_worth_offering(const struct mu_resources *r)
{
    return mu_resources_scalar(r, "cpus") >= MIN_CPUS_MILLI ||
           mu_resources_scalar(r, "mem") >= MIN_MEM_MILLI;
}

static bool is_reserved(const struct mu_resource *r)
{
    return !reservation_has_role(r->role, "*");
}

/* As in Mesos, a role may use resources that are reserved for itself or for a parent:
 * "eng/web" may use those of "eng". */
static bool is_reserved_for(const struct mu_resource *r, const char *role)
{
    size_t len = reservation_role_len(r->role);
    return is_reserved(r) && strncmp(r->role, role, len) == 0 &&
           (role[len] == '\0' || role[len] == '/');
}

/* Copy to out the part of r that this role may use. If role is NULL, copy only the
 * unreserved resources. */
static void
select_for(struct mu_resources *out, const struct mu_resources *r, const char *role)
{
    mu_resources_copy(out, r);
    for (size_t i = 0; i < r->count; i++) {
        if (is_reserved(&r->v[i]) && (role == NULL || !is_reserved_for(&r->v[i], role))) {
            struct mu_resources one = {.v = &r->v[i], .count = 1, .cap = 1};
            int status = mu_resources_subtract(out, &one, NULL);
            MU_ASSERT(status == 0); /* `one` is a part of r */
        }
    }
}

static bool has_reserved_for(const struct search *s, const char *role)
{
    for (size_t i = 0; s->common != s->free && i < s->free->count; i++) {
        if (is_reserved_for(&s->free->v[i], role)) {
            return true;
        }
    }
    return false;
}

/* Return the part of r that a role with this quota may get: r itself, or a smaller part
 * in `buffer`. Returns NULL if the part is too small for an offer. */
static const struct mu_resources *within_quota(const struct search *s,
                                               const struct alloc_quota *quota,
                                               const struct mu_resources *r,
                                               struct mu_resources *buffer)
{
    struct alloc_quotas *all = &s->al->quotas;
    if (all->count == 0 || !is_worth_offering(r)) {
        return is_worth_offering(r) ? r : NULL;
    }
    if (s->is_owed && !quota_is_owed(quota)) {
        return NULL;
    }
    bool any = quota_cut(all, quota, s->al->names, s->is_owed, r, buffer);
    if (mu_resources_equal(buffer, r)) {
        return any ? r : NULL;
    }
    all->was_cut = true;
    return any && is_worth_offering(buffer) ? buffer : NULL;
}

/* Return the resources of the agent that the role may get. NULL: too little to offer. */
static const struct mu_resources *offer_for(const struct search *s,
                                            const struct alloc_role *role)
{
    bool has_reserved = has_reserved_for(s, role->name);
    if (!has_reserved && !role->top->quota.is_set) {
        return s->plain;
    }
    const struct mu_resources *r = s->common;
    if (has_reserved) {
        select_for(&s->al->usable, s->free, role->name);
        r = &s->al->usable;
    }
    return within_quota(s, &role->top->quota, r, &s->al->cut);
}

/* Return whether the framework may be offered this part of what is free. */
static bool wants(const struct search *s,
                  const struct alloc_seat *seat,
                  const struct mu_resources *offer)
{
    bool has_filters = seat->mark == s->al->mark;
    if (seat->framework->is_stalled || (has_filters && seat->is_blocked)) {
        return false;
    }
    /* A filter that does not cover all that is free can still cover this offer. */
    if (has_filters && offer != s->free && filters_cover(s->agent, seat, offer)) {
        return false;
    }
    bool is_choosy = seat->framework->is_choosy || s->al->all_are_choosy;
    return !is_choosy || s->calls->suits(s->arg, seat, s->agent);
}

/* Find the highest-ranked framework in this role that wants resources of the agent. Child
 * roles are not searched. */
static struct alloc_seat *find_in_role(struct search *s, const struct alloc_role *role)
{
    const struct mu_resources *offer = offer_for(s, role);
    for (size_t i = 0; offer != NULL && i < role->seats.count; i++) {
        struct alloc_seat *seat =
            mu_container_of(role->seats.v[i], struct alloc_seat, rank);
        /* The plain offer has no reservations, and so it has no volumes. */
        s->offer = offer == s->plain || seat->framework->takes_shared
                       ? offer
                       : resources_exclusive(offer, &s->al->exclusive);
        if (wants(s, seat, s->offer)) {
            return seat;
        }
    }
    return NULL;
}

/* Search the role and all its descendants, in the order in which they are served. */
static struct alloc_seat *find_below(struct search *s, const struct alloc_role *from)
{
    const struct alloc_role *role = from;
    size_t at = 0;
    for (;;) {
        if (at == role->order.count) {
            if (role == from) {
                return NULL;
            }
            at = ranking_place(&role->parent->order, &role->in_parent) + 1;
            role = role->parent;
        } else if (role->order.v[at] != &role->own) {
            role = mu_container_of(role->order.v[at], struct alloc_role, in_parent);
            at = 0;
        } else {
            struct alloc_seat *seat = find_in_role(s, role);
            if (seat != NULL) {
                return seat;
            }
            at++;
        }
    }
}

static struct alloc_seat *find(struct search *s)
{
    const struct allocator *al = s->al;
    if (al->root == NULL || is_worth_offering(s->common)) {
        return al->root != NULL ? find_below(s, al->root) : NULL;
    }
    /* Only reserved resources are left, so search only the roles that they are reserved
     * for. */
    for (size_t i = 0; i < s->free->count; i++) {
        const struct mu_resource *r = &s->free->v[i];
        const struct alloc_role *role = is_reserved(r) ? roles_find(al, r->role) : NULL;
        struct alloc_seat *seat = role != NULL ? find_below(s, role) : NULL;
        if (seat != NULL) {
            return seat;
        }
    }
    return NULL;
}

/* Compute the part of the free resources that roles without a reservation may use. */
static void set_common(struct search *s)
{
    static const struct alloc_quota none;
    s->common = s->free;
    for (size_t i = 0; i < s->free->count; i++) {
        if (is_reserved(&s->free->v[i])) {
            select_for(&s->al->common, s->free, NULL);
            s->common = &s->al->common;
            break;
        }
    }
    s->plain = within_quota(s, &none, s->common, &s->al->plain);
}

bool choose_would(struct allocator *al,
                  struct alloc_agent *a,
                  const struct mu_resources *r,
                  const struct allocator_calls *calls,
                  void *arg)
{
    struct search s = {.al = al, .calls = calls, .arg = arg, .agent = a, .free = r};
    set_common(&s);
    return find(&s) != NULL;
}

static bool is_alone(const struct allocator *al, const struct alloc_framework *f)
{
    size_t ranked = 0;
    for (size_t i = 0; i < f->seats.count; i++) {
        ranked += f->seats.v[i]->rank.is_in;
    }
    return ranked == al->ranked;
}

enum choose_rest choose_for(struct allocator *al,
                            struct alloc_agent *a,
                            const struct allocator_calls *calls,
                            void *arg,
                            bool is_owed)
{
    const struct mu_resources *free = calls->free_of(arg, a);
    while (is_worth_offering(free)) {
        if (filters_mark(al, a, free) == al->ranked) {
            return REST_UNWANTED;
        }
        struct search s = {.al = al,
                           .calls = calls,
                           .arg = arg,
                           .agent = a,
                           .free = free,
                           .is_owed = is_owed};
        set_common(&s);
        struct alloc_seat *seat = find(&s);
        if (seat == NULL) {
            return REST_UNWANTED;
        }
        if (seat->framework->is_busy) {
            return is_alone(al, seat->framework) ? REST_ALL_WAIT : REST_WAITS;
        }
        al->offers++;
        ranking_change(&seat->role->seats, &seat->rank, seat->rank.share, al->offers);
        roles_note_offer(seat->role, al->offers);
        calls->give(arg, seat, a, s.offer);
        a->version++;
        free = calls->free_of(arg, a);
        if (al->quotas.count > 0) {
            quotas_count_free(&al->quotas, &a->free, al->names, free);
        }
    }
    return REST_NONE;
}
