/* See allocator.h. The allocator uses dominant resource fairness (DRF, Ghodsi et al.
 * 2011), as Mesos does: roles.h explains the order of roles and frameworks, and choose.h
 * how one agent's resources are assigned.
 *
 * An idle cluster needs no runs. A run checks an agent only after an event that can
 * change the decision: its free resources changed, a filter expired, a framework started
 * or resumed taking offers, or resources that a quota held back became available. */
#include "master/machine/offers/allocator/allocator.h"

#include <string.h>

#include <muster/time.h>

#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "domain/resource_forms.h"
#include "master/machine/offers/allocator/choose.h"
#include "master/machine/offers/allocator/filters.h"
#include "master/machine/offers/allocator/quota.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/offers/allocator/seats.h"
#include "master/machine/offers/allocator/turns.h"

void allocator_init(struct allocator *al,
                    struct quantity_names *names,
                    uint64_t interval_ms)
{
    *al = (struct allocator){.names = names, .interval_ms = interval_ms};
    al->checks_per_run = al->checks_left = SIZE_MAX;
    mu_list_init(&al->agents);
    mu_list_init(&al->touched);
    mu_list_init(&al->waiting);
    mu_list_init(&al->open);
    mu_list_init(&al->roles);
    mu_list_init(&al->vacated);
    mu_heap_init(&al->filters);
}

void allocator_release(struct allocator *al)
{
    MU_PRE(mu_list_empty(&al->agents) && al->ranked == 0);
    seats_settle(al);
    roles_release(al);
    quantities_release(&al->total);
    quantities_release(&al->basis);
    quantities_release(&al->delta);
    quantities_release(&al->unreserved);
    quotas_release(&al->quotas);
    mu_resources_release(&al->common);
    mu_resources_release(&al->plain);
    mu_resources_release(&al->usable);
    mu_resources_release(&al->cut);
    mu_resources_release(&al->exclusive);
    mu_heap_release(&al->filters);
}

/* ---- agents ---- */

void allocator_touch(struct allocator *al, struct alloc_agent *a)
{
    a->version++;
    al->quotas.has_more = true;
    turns_add(al, a);
}

/* Add (sign 1) or subtract (sign -1) the reserved scalars of agent a in the quota sums of
 * their top-level roles. */
static void count_reserved(struct allocator *al, struct alloc_agent *a, int sign)
{
    for (size_t i = 0; i < a->reserved.count; i++) {
        const struct mu_resources one = {.v = &a->reserved.v[i], .count = 1, .cap = 1};
        MU_VEC_CLEAR(&al->delta);
        quantities_add(&al->delta, al->names, &one, 1);
        /* Each reservation holds a reference to its role, so that the role is not freed.
         * roles_enter_top() takes a new reference. With sign 1, the reservation keeps it.
         * With sign -1, drop both the new reference and the reference that the
         * reservation held. */
        struct alloc_role *role = roles_enter_top(al, one.v[0].role);
        quota_reserve(&al->quotas, &role->quota, &al->delta, sign);
        if (sign < 0) {
            roles_leave(role);
            roles_leave(role);
        }
    }
}

static void set_reserved(struct allocator *al,
                         struct alloc_agent *a,
                         const struct mu_resources *total)
{
    struct mu_resources plain = {0};
    total = resources_shown(total, &plain); /* drop the reservation details */
    count_reserved(al, a, -1);
    mu_resources_copy(&a->reserved, total);
    for (size_t i = 0; i < total->count; i++) {
        const struct mu_resource *r = &total->v[i];
        if (r->type != MU_VALUE_SCALAR || strcmp(r->role, "*") == 0) {
            const struct mu_resources one = {.v = &total->v[i], .count = 1, .cap = 1};
            int status = mu_resources_subtract(&a->reserved, &one, NULL);
            MU_ASSERT(status == 0); /* it is a copy of `total` */
        }
    }
    count_reserved(al, a, 1);
    mu_resources_release(&plain);
}

/* Replace the agent's part of the cluster's total. */
static void
set_total(struct allocator *al, struct alloc_agent *a, const struct mu_resources *total)
{
    quantities_shift(&al->total, &a->total, -1);
    MU_VEC_CLEAR(&a->total);
    quantities_add(&a->total, al->names, total, 1);
    quantities_shift(&al->total, &a->total, 1);
    set_reserved(al, a, total);
}

void allocator_add_agent(struct allocator *al,
                         struct alloc_agent *a,
                         const struct mu_resources *total)
{
    *a = (struct alloc_agent){.version = 1};
    mu_list_init(&a->all);
    mu_list_init(&a->turn);
    mu_list_append(&al->agents, &a->all);
    set_total(al, a, total);
}

void allocator_remove_agent(struct allocator *al, struct alloc_agent *a)
{
    static const struct mu_resources none;
    allocator_activate_agent(al, a, false);
    filters_drop_of_agent(al, a);
    set_total(al, a, &none);
    MU_VEC_RELEASE(&a->filters);
    quantities_release(&a->total);
    quantities_release(&a->free);
    mu_list_remove(&a->all);
}

void allocator_set_total(struct allocator *al,
                         struct alloc_agent *a,
                         const struct mu_resources *total)
{
    filters_drop_of_agent(al, a);
    set_total(al, a, total);
    allocator_touch(al, a);
}

void allocator_set_reservations(struct allocator *al,
                                struct alloc_agent *a,
                                const struct mu_resources *total)
{
    set_total(al, a, total);
    allocator_touch(al, a);
}

void allocator_activate_agent(struct allocator *al, struct alloc_agent *a, bool active)
{
    static const struct mu_resources none;
    a->is_active = active;
    if (active) {
        allocator_touch(al, a);
        return;
    }
    mu_list_remove(&a->turn);
    a->is_touched = false;
    quotas_count_free(&al->quotas, &a->free, al->names, &none);
}

/* ---- frameworks ---- */

static bool contains(const char *const *roles, size_t count, const char *role)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(roles[i], role) == 0) {
            return true;
        }
    }
    return false;
}

static void leave(struct allocator *al, struct alloc_seat *s)
{
    s->is_member = false;
    s->is_suppressed = false;
    filters_drop_of_seat(al, s);
    seats_rank(al, s);
    seats_vacate(al, s);
}

void allocator_set_roles(struct allocator *al,
                         struct alloc_framework *f,
                         const char *const *roles,
                         size_t role_count)
{
    for (size_t i = 0; i < f->seats.count; i++) {
        struct alloc_seat *s = f->seats.v[i];
        if (s->is_member && !contains(roles, role_count, s->role->name)) {
            leave(al, s);
        }
    }
    for (size_t i = 0; i < role_count; i++) {
        struct alloc_seat *s = seats_enter(al, f, roles[i]);
        if (!s->is_member) {
            s->is_member = true;
            seats_rank(al, s);
            turns_add_open(al);
        }
    }
}

void allocator_add_framework(struct allocator *al,
                             struct alloc_framework *f,
                             const char *id,
                             const char *const *roles,
                             size_t role_count)
{
    *f = (struct alloc_framework){.id = id};
    allocator_set_roles(al, f, roles, role_count);
}

void allocator_remove_framework(struct allocator *al, struct alloc_framework *f)
{
    while (f->seats.count > 0) {
        struct alloc_seat *s = f->seats.v[f->seats.count - 1];
        leave(al, s);
        roles_charge(al, s->role, &s->held, &s->unreserved, -1);
        seats_destroy(s);
    }
    MU_VEC_RELEASE(&f->seats);
}

void allocator_activate_framework(struct allocator *al,
                                  struct alloc_framework *f,
                                  bool active)
{
    f->is_active = active;
    for (size_t i = 0; i < f->seats.count; i++) {
        struct alloc_seat *s = f->seats.v[i];
        filters_drop_of_seat(al, s);
        s->is_suppressed = false;
        seats_rank(al, s);
    }
    if (active) {
        turns_add_open(al);
    }
}

void allocator_set_choosy(struct allocator *al, struct alloc_framework *f, bool choosy)
{
    f->is_choosy = choosy;
    turns_add_open(al);
}

void allocator_set_stalled(struct allocator *al, struct alloc_framework *f, bool stalled)
{
    if (f->is_stalled && !stalled) {
        turns_add_open(al);
    }
    f->is_stalled = stalled;
}

static bool is_meant(const struct alloc_seat *s, const char *role)
{
    return s->is_member && (role == NULL || strcmp(s->role->name, role) == 0);
}

void allocator_suppress(struct allocator *al, struct alloc_framework *f, const char *role)
{
    for (size_t i = 0; i < f->seats.count; i++) {
        struct alloc_seat *s = f->seats.v[i];
        if (is_meant(s, role)) {
            s->is_suppressed = true;
            seats_rank(al, s);
        }
    }
}

void allocator_unsuppress(struct allocator *al,
                          struct alloc_framework *f,
                          const char *role)
{
    for (size_t i = 0; i < f->seats.count; i++) {
        struct alloc_seat *s = f->seats.v[i];
        if (is_meant(s, role) && s->is_suppressed) {
            s->is_suppressed = false;
            seats_rank(al, s);
            turns_add_open(al);
        }
    }
}

void allocator_revive(struct allocator *al, struct alloc_framework *f, const char *role)
{
    /* Unsuppress before dropping the filters, because both calls queue agents for the
     * next run. With this order, agents that were not offered to the framework keep their
     * place in the queue, ahead of the agents that it has refused. */
    allocator_unsuppress(al, f, role);
    for (size_t i = 0; i < f->seats.count; i++) {
        if (is_meant(f->seats.v[i], role)) {
            /* The next run checks the agents of these filters. */
            filters_drop_of_seat(al, f->seats.v[i]);
        }
    }
}

struct alloc_seat *
allocator_seat(struct allocator *al, struct alloc_framework *f, const char *role)
{
    for (size_t i = 0; role == NULL && i < f->seats.count; i++) {
        if (f->seats.v[i]->is_member) {
            return f->seats.v[i];
        }
    }
    struct alloc_seat *s = seats_enter(al, f, role != NULL ? role : "*");
    seats_vacate(al, s);
    return s;
}

const char *allocator_seat_role(const struct alloc_seat *s)
{
    return s->role->name;
}

struct alloc_framework *allocator_seat_framework(const struct alloc_seat *s)
{
    return s->framework;
}

void allocator_charge(struct allocator *al,
                      struct alloc_seat *s,
                      const struct mu_resources *r,
                      int sign)
{
    MU_VEC_CLEAR(&al->delta);
    MU_VEC_CLEAR(&al->unreserved);
    quantities_add(&al->delta, al->names, r, 1);
    quantities_add_unreserved(&al->unreserved, al->names, r);
    quantities_shift(&s->held, &al->delta, sign);
    quantities_shift(&s->unreserved, &al->unreserved, sign);
    s->charges += sign > 0 ? 1 : -1;
    ranking_change(&s->role->seats, &s->rank, quantities_share_ppb(&s->held, &al->basis),
                   s->rank.served);
    roles_charge(al, s->role, &al->delta, &al->unreserved, sign);
    seats_vacate(al, s);
}

/* ---- roles ---- */

void allocator_set_weight(struct allocator *al, const char *role, uint64_t weight_milli)
{
    MU_PRE(weight_milli > 0);
    struct alloc_role *r = roles_enter(al, role);
    /* A weight other than 1 holds a reference to the role, so that the role exists even
     * without frameworks. Drop the reference of the old weight. Keep the new reference
     * only if the new weight needs it. */
    if (r->weight_milli != ALLOC_WEIGHT_ONE) {
        roles_leave(r);
    }
    roles_set_weight(al, r, weight_milli);
    if (weight_milli == ALLOC_WEIGHT_ONE) {
        roles_leave(r);
    }
}

void allocator_set_quota(struct allocator *al,
                         const char *role,
                         const struct alloc_quota_item *items,
                         size_t count)
{
    struct alloc_role *r = roles_enter_top(al, role);
    bool was_set = r->quota.is_set;
    bool is_first = al->quotas.count == 0;
    quota_set(&al->quotas, &r->quota, al->names, items, count);
    /* A quota holds a reference to its role. Drop the reference of the old quota, and
     * keep the new reference only if there is a new quota. */
    if (was_set) {
        roles_leave(r);
    }
    if (count == 0) {
        roles_leave(r);
    }
    /* The allocator sums the free resources only while a quota exists. So after the first
     * quota, the next run must check all agents. After later changes of quotas, the run
     * checks only agents with free resources. */
    mu_list_each (struct alloc_agent, a, &al->agents, all) {
        if (is_first || mu_list_linked(&a->turn)) {
            turns_add(al, a);
        }
    }
}

/* ---- runs ---- */

/* First offer the resources that the quotas guarantee. Each such offer can change how
 * much must stay free for the remaining guarantees (the headroom, see quota.h). */
static void
run_quotas(struct allocator *al, const struct allocator_calls *calls, void *arg)
{
    mu_list_each (struct alloc_agent, a, &al->touched, turn) {
        quotas_count_free(&al->quotas, &a->free, al->names, calls->free_of(arg, a));
    }
    mu_list_foreach (node, &al->touched) {
        if (!quotas_has_headroom(&al->quotas)) {
            return;
        }
        (void)choose_for(al, mu_list_entry(node, struct alloc_agent, turn), calls, arg,
                         true);
    }
}

/* Resources that a quota held back may be available to other roles by now. Check the
 * agents only once per interval, because many agents may have such resources. */
static void retry(struct allocator *al, uint64_t now_ms)
{
    struct alloc_quotas *q = &al->quotas;
    if (q->retry_ms != 0 && now_ms >= q->retry_ms) {
        q->retry_ms = 0;
        q->was_cut = false;
        q->has_more = false;
        turns_add_open(al);
    }
}

/* Offer the agents that are queued because their framework was busy. Stop at the first
 * agent whose framework is still busy, or has become busy again. Returns false if no
 * framework can take another offer. */
static bool
run_waiting(struct allocator *al, const struct allocator_calls *calls, void *arg)
{
    struct mu_list unwanted;
    mu_list_init(&unwanted);
    enum choose_rest rest = REST_NONE;
    for (; al->checks_left > 0 && !mu_list_empty(&al->waiting); al->checks_left--) {
        struct mu_list *node = mu_list_first(&al->waiting);
        struct alloc_agent *a = mu_list_entry(node, struct alloc_agent, turn);
        rest = choose_for(al, a, calls, arg, false);
        if (rest == REST_WAITS || rest == REST_ALL_WAIT) {
            break;
        }
        mu_list_remove(node);
        if (rest == REST_UNWANTED) {
            mu_list_append(&unwanted, node);
        }
    }
    /* The agents in `unwanted` have waited for their turn, but no framework wants them
     * now. Put them at the front of `open`, so that they are checked first when a
     * framework wants offers again. Otherwise that framework would always get the same
     * few agents, and fill them up. */
    mu_list_splice(&unwanted, &al->open);
    mu_list_splice(&al->open, &unwanted);
    return rest != REST_ALL_WAIT;
}

static void
run_touched(struct allocator *al, const struct allocator_calls *calls, void *arg)
{
    for (; al->checks_left > 0 && !mu_list_empty(&al->touched); al->checks_left--) {
        struct mu_list *node = mu_list_pop(&al->touched);
        struct alloc_agent *a = mu_list_entry(node, struct alloc_agent, turn);
        a->is_touched = false;
        enum choose_rest rest = choose_for(al, a, calls, arg, false);
        if (rest != REST_NONE) {
            mu_list_append(rest == REST_UNWANTED ? &al->open : &al->waiting, node);
        }
        if (rest == REST_ALL_WAIT && al->quotas.count == 0) {
            return;
        }
    }
}

void allocator_run(struct allocator *al,
                   uint64_t now_ms,
                   const struct allocator_calls *calls,
                   void *arg)
{
    seats_settle(al);
    filters_expire(al, now_ms);
    retry(al, now_ms);
    bool has_quotas = al->quotas.count > 0;
    al->checks_left = has_quotas ? SIZE_MAX : al->checks_per_run;
    if (mu_list_empty(&al->touched) && mu_list_empty(&al->waiting)) {
        return;
    }
    /* The metric does not count a run that only continues the work of an earlier one. */
    al->runs += al->has_news;
    al->has_news = false;
    if (roles_renew(al)) {
        seats_renew(al);
    }
    if (has_quotas) {
        run_quotas(al, calls, arg);
    } else if (al->ranked == 0) {
        return;
    }
    if (run_waiting(al, calls, arg) || has_quotas) {
        run_touched(al, calls, arg);
    }
    if (al->quotas.was_cut && al->quotas.has_more && al->quotas.retry_ms == 0) {
        al->quotas.retry_ms = (now_ms / al->interval_ms + 1) * al->interval_ms;
    }
}

bool allocator_others_want(struct allocator *al,
                           const struct alloc_framework *f,
                           struct alloc_agent *a,
                           const struct mu_resources *r,
                           const struct allocator_calls *calls,
                           void *arg)
{
    /* Each filter caches, for one version of the agent, whether it covers the free
     * resources. This function tests the filters against r instead. So change the version
     * before the test to ignore the cached results, and again afterwards to discard the
     * results for r. */
    a->version++;
    filters_mark(al, a, r);
    a->version++;
    /* Block all seats of f, so that the search finds only other frameworks. */
    for (size_t i = 0; i < f->seats.count; i++) {
        f->seats.v[i]->mark = al->mark;
        f->seats.v[i]->is_blocked = true;
    }
    return choose_would(al, a, r, calls, arg);
}

uint64_t allocator_deadline_ms(const struct allocator *al)
{
    uint64_t filters = al->checks_left == 0 ? 0 : filters_deadline_ms(al);
    uint64_t retry_ms = al->quotas.retry_ms != 0 ? al->quotas.retry_ms : MU_NEVER_MS;
    return filters < retry_ms ? filters : retry_ms;
}
