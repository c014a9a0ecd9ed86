/* See filters.h. */
#include "master/machine/offers/allocator/filters.h"

#include <stdlib.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/offers/allocator/seats.h"
#include "master/machine/offers/allocator/turns.h"

#define FILTERS_PER_PAIR_MAX 8 /* filters of one seat on one agent */

static void drop_filter(struct allocator *al, struct alloc_filter *filter)
{
    struct alloc_agent *a = filter->agent;
    struct alloc_refusal *refusal = a->filters.v[filter->place].refusal;
    a->filters.v[filter->place].seat->role->filters--;
    if (--refusal->users == 0) {
        mu_resources_release(&refusal->resources);
        free(refusal);
    }
    MU_VEC_REMOVE_SWAP(&a->filters, filter->place);
    if (filter->place < a->filters.count) {
        a->filters.v[filter->place].filter->place = filter->place;
    }
    mu_heap_remove(&al->filters, &filter->expiry);
    mu_list_remove(&filter->of_seat);
    free(filter);
}

void filters_drop_of_agent(struct allocator *al, struct alloc_agent *a)
{
    /* Backwards, because the last filter takes the place of a dropped one. */
    for (size_t i = a->filters.count; i > 0; i--) {
        drop_filter(al, a->filters.v[i - 1].filter);
    }
}

void filters_drop_of_seat(struct allocator *al, struct alloc_seat *s)
{
    mu_list_each_safe (struct alloc_filter, filter, &s->filters, of_seat) {
        turns_add(al, filter->agent);
        drop_filter(al, filter);
    }
}

void filters_expire(struct allocator *al, uint64_t now_ms)
{
    for (struct mu_heap_node *top = mu_heap_top(&al->filters);
         top != NULL && top->key <= now_ms; top = mu_heap_top(&al->filters)) {
        struct alloc_filter *filter = mu_container_of(top, struct alloc_filter, expiry);
        turns_add(al, filter->agent);
        drop_filter(al, filter);
    }
}

/* Prepare a new filter for r on agent a. Drop the seat's older filters that the new
 * filter covers. If too many remain, also drop the filter that expires first. Returns
 * true if the new filter is not needed, because an older filter covers it. */
static bool make_room(struct allocator *al,
                      const struct alloc_seat *s,
                      struct alloc_agent *a,
                      const struct mu_resources *r,
                      uint64_t until_ms)
{
    size_t count = 0;
    struct alloc_filter *first = NULL;
    /* Backwards, because the last filter takes the place of a dropped one. */
    for (size_t i = a->filters.count; i > 0; i--) {
        const struct alloc_refused *entry = &a->filters.v[i - 1];
        if (entry->seat != s) {
            continue;
        }
        struct alloc_filter *old = entry->filter;
        const struct mu_resources *refused = &entry->refusal->resources;
        if (old->expiry.key >= until_ms && mu_resources_contains(refused, r)) {
            return true;
        }
        if (old->expiry.key <= until_ms && mu_resources_contains(r, refused)) {
            drop_filter(al, old);
            continue;
        }
        first = first == NULL || old->expiry.key < first->expiry.key ? old : first;
        count++;
    }
    if (count >= FILTERS_PER_PAIR_MAX) {
        drop_filter(al, first);
    }
    return false;
}

static struct alloc_refusal *refusal_of(struct alloc_agent *a,
                                        const struct mu_resources *r)
{
    struct alloc_refusal *last =
        a->filters.count > 0 ? a->filters.v[a->filters.count - 1].refusal : NULL;
    if (last == NULL || !mu_resources_equal(&last->resources, r)) {
        last = MU_NEW(struct alloc_refusal);
        mu_resources_copy(&last->resources, r);
    }
    last->users++;
    return last;
}

void allocator_refuse(struct allocator *al,
                      struct alloc_seat *s,
                      struct alloc_agent *a,
                      const struct mu_resources *r,
                      uint64_t until_ms)
{
    /* A framework that has left the role gets no offers for it, so it needs no filter. */
    if (!s->is_member || mu_resources_empty(r) || make_room(al, s, a, r, until_ms)) {
        return;
    }
    struct alloc_filter *filter = MU_NEW(struct alloc_filter);
    filter->agent = a;
    filter->place = a->filters.count;
    const struct alloc_refused entry = {s, filter, refusal_of(a, r)};
    MU_VEC_PUSH(&a->filters, entry);
    s->role->filters++;
    mu_list_init(&filter->of_seat);
    mu_list_append(&s->filters, &filter->of_seat);
    mu_heap_push(&al->filters, &filter->expiry, until_ms);
}

static bool
hits(struct alloc_refusal *refusal, uint64_t version, const struct mu_resources *free)
{
    if (refusal->tested_version != version) {
        refusal->tested_version = version;
        refusal->hits = mu_resources_contains(&refusal->resources, free);
    }
    return refusal->hits;
}

size_t
filters_mark(struct allocator *al, struct alloc_agent *a, const struct mu_resources *free)
{
    /* A new number makes all old marks invalid, so they need not be cleared. */
    uint64_t mark = ++al->mark;
    size_t blocked = 0;
    for (size_t i = 0; i < a->filters.count; i++) {
        struct alloc_seat *s = a->filters.v[i].seat;
        bool was_blocked = s->mark == mark && s->is_blocked;
        s->mark = mark;
        s->is_blocked = was_blocked || hits(a->filters.v[i].refusal, a->version, free);
        blocked += s->is_blocked && !was_blocked && s->rank.is_in ? 1 : 0;
    }
    return blocked;
}

bool filters_cover(const struct alloc_agent *a,
                   const struct alloc_seat *s,
                   const struct mu_resources *r)
{
    for (size_t i = 0; i < a->filters.count; i++) {
        const struct alloc_refused *entry = &a->filters.v[i];
        if (entry->seat == s && mu_resources_contains(&entry->refusal->resources, r)) {
            return true;
        }
    }
    return false;
}

uint64_t filters_deadline_ms(const struct allocator *al)
{
    const struct mu_heap_node *top = mu_heap_top(&al->filters);
    return top != NULL ? top->key : MU_NEVER_MS;
}
