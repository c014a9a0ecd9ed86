/* See seats.h. */
#include "master/machine/offers/allocator/seats.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/ranking.h"
#include "master/machine/offers/allocator/roles.h"

/* The seats of a framework are sorted by role. Returns the index of the seat for this
 * role, or the index at which to insert it. */
static size_t place_of(const struct alloc_framework *f, const char *role)
{
    size_t low = 0;
    size_t high = f->seats.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(f->seats.v[middle]->role->name, role) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* NULL: the framework has no seat in this role. */
static struct alloc_seat *seats_find(const struct alloc_framework *f, const char *role)
{
    size_t at = place_of(f, role);
    bool found = at < f->seats.count && strcmp(f->seats.v[at]->role->name, role) == 0;
    return found ? f->seats.v[at] : NULL;
}

struct alloc_seat *
seats_enter(struct allocator *al, struct alloc_framework *f, const char *role)
{
    struct alloc_seat *s = seats_find(f, role);
    if (s != NULL) {
        return s;
    }
    s = MU_NEW(struct alloc_seat);
    s->rank.name = f->id;
    s->framework = f;
    s->role = roles_enter(al, role);
    mu_list_init(&s->filters);
    mu_list_init(&s->vacated);
    MU_VEC_INSERT(&f->seats, place_of(f, role), s);
    return s;
}

void seats_destroy(struct alloc_seat *s)
{
    MU_ASSERT(!s->rank.is_in && mu_list_empty(&s->filters));
    struct alloc_framework *f = s->framework;
    MU_VEC_REMOVE(&f->seats, place_of(f, s->role->name));
    mu_list_remove(&s->vacated);
    roles_leave(s->role);
    quantities_release(&s->held);
    quantities_release(&s->unreserved);
    free(s);
}

void seats_vacate(struct allocator *al, struct alloc_seat *s)
{
    if (!s->is_member && s->charges == 0 && !mu_list_linked(&s->vacated)) {
        mu_list_append(&al->vacated, &s->vacated);
    }
}

void seats_settle(struct allocator *al)
{
    for (struct mu_list *node = mu_list_pop(&al->vacated); node != NULL;
         node = mu_list_pop(&al->vacated)) {
        struct alloc_seat *s = mu_list_entry(node, struct alloc_seat, vacated);
        if (!s->is_member && s->charges == 0) {
            seats_destroy(s);
        }
    }
}

void seats_rank(struct allocator *al, struct alloc_seat *s)
{
    bool takes_offers = s->framework->is_active && s->is_member && !s->is_suppressed;
    if (takes_offers && !s->rank.is_in) {
        /* seats_renew() leaves out seats that are not ranked, so this share may be old.
         */
        s->rank.share = quantities_share_ppb(&s->held, &al->basis);
        roles_rank_seat(s->role, &s->rank);
        al->ranked++;
    } else if (!takes_offers && s->rank.is_in) {
        roles_unrank_seat(s->role, &s->rank);
        al->ranked--;
    }
}

void seats_renew(struct allocator *al)
{
    mu_list_each (struct alloc_role, role, &al->roles, all) {
        for (size_t i = 0; i < role->seats.count; i++) {
            struct alloc_seat *s =
                mu_container_of(role->seats.v[i], struct alloc_seat, rank);
            s->rank.share = quantities_share_ppb(&s->held, &al->basis);
        }
        ranking_sort(&role->seats);
    }
}
