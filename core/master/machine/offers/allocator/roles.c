/* See roles.h. */
#include "master/machine/offers/allocator/roles.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/quota.h"
#include "master/machine/offers/allocator/ranking.h"

#define BASIS_FRACTION 64 /* a change of the total by more than 1/64 renews the basis */

/* ---- the tree ---- */

/* Return the index of the child whose name ends with the component `part`. If there is no
 * such child, return the index at which to insert it. */
static size_t child_place(const struct alloc_role *parent,
                          const char *part,
                          size_t len,
                          bool *out_found)
{
    size_t low = 0;
    size_t high = parent->children.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const char *name = parent->children.v[middle]->in_parent.name;
        int order = strncmp(name, part, len);
        if (order == 0 && name[len] == '\0') {
            *out_found = true;
            return middle;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *out_found = false;
    return low;
}

static struct alloc_role *create(struct allocator *al, struct alloc_role *parent)
{
    struct alloc_role *role = MU_NEW(struct alloc_role);
    mu_list_init(&role->all);
    mu_list_append(&al->roles, &role->all);
    role->parent = parent;
    role->weight_milli = ALLOC_WEIGHT_ONE;
    role->own.name = ".";
    return role;
}

/* Find or create the child of `parent` whose name is the first `end` bytes of `name`. */
static struct alloc_role *
enter_child(struct allocator *al, struct alloc_role *parent, const char *name, size_t end)
{
    size_t begin = parent->parent != NULL ? strlen(parent->name) + 1 : 0;
    bool found = false;
    size_t at = child_place(parent, name + begin, end - begin, &found);
    if (found) {
        return parent->children.v[at];
    }
    struct alloc_role *role = create(al, parent);
    role->name = mu_xstrndup(name, end);
    role->in_parent.name = role->name + begin;
    role->top = parent->parent != NULL ? parent->top : role;
    MU_VEC_INSERT(&parent->children, at, role);
    parent->users++;
    return role;
}

static struct alloc_role *enter(struct allocator *al, const char *name, bool only_top)
{
    if (al->root == NULL) {
        al->root = create(al, NULL);
    }
    struct alloc_role *role = al->root;
    size_t end = 0;
    do {
        end += strcspn(name + end, "/");
        role = enter_child(al, role, name, end);
    } while (!only_top && name[end++] == '/');
    role->users++;
    return role;
}

struct alloc_role *roles_enter(struct allocator *al, const char *name)
{
    return enter(al, name, false);
}

struct alloc_role *roles_enter_top(struct allocator *al, const char *name)
{
    return enter(al, name, true);
}

static void destroy(struct alloc_role *role)
{
    mu_list_remove(&role->all);
    MU_VEC_RELEASE(&role->children);
    MU_VEC_RELEASE(&role->order);
    MU_VEC_RELEASE(&role->seats);
    quantities_release(&role->held);
    quantities_release(&role->own_held);
    quota_release(&role->quota);
    free(role->name);
    free(role);
}

void roles_leave(struct alloc_role *role)
{
    role->users--;
    /* The root stays until the allocator ends. */
    while (role->users == 0 && role->parent != NULL) {
        struct alloc_role *parent = role->parent;
        bool found = false;
        const char *part = role->in_parent.name;
        size_t at = child_place(parent, part, strlen(part), &found);
        MU_ASSERT(found);
        MU_VEC_REMOVE(&parent->children, at);
        destroy(role);
        parent->users--;
        role = parent;
    }
}

void roles_release(struct allocator *al)
{
    mu_list_foreach_safe (node, &al->roles) {
        destroy(mu_list_entry(node, struct alloc_role, all));
    }
    al->root = NULL;
}

struct alloc_role *roles_find(const struct allocator *al, const char *name)
{
    struct alloc_role *role = al->root;
    while (role != NULL) {
        size_t len = strcspn(name, "/ "); /* details of a reservation follow a space */
        bool found = false;
        size_t at = child_place(role, name, len, &found);
        role = found ? role->children.v[at] : NULL;
        if (name[len] != '/') {
            return role;
        }
        name += len + 1;
    }
    return NULL;
}

/* ---- shares ---- */

static uint64_t
share_of(const struct allocator *al, const struct quantities *held, uint64_t weight_milli)
{
    uint64_t share = quantities_share_ppb(held, &al->basis);
    return share < UINT64_MAX / ALLOC_WEIGHT_ONE ? share * ALLOC_WEIGHT_ONE / weight_milli
                                                 : share;
}

static void update_own(const struct allocator *al, struct alloc_role *role)
{
    uint64_t share = share_of(al, &role->own_held, ALLOC_WEIGHT_ONE);
    ranking_change(&role->order, &role->own, share, role->own.served);
}

static void update_in_parent(const struct allocator *al, struct alloc_role *role)
{
    uint64_t share = share_of(al, &role->held, role->weight_milli);
    ranking_change(&role->parent->order, &role->in_parent, share, role->in_parent.served);
}

void roles_charge(struct allocator *al,
                  struct alloc_role *role,
                  const struct quantities *delta,
                  const struct quantities *unreserved,
                  int sign)
{
    quantities_shift(&role->own_held, delta, sign);
    update_own(al, role);
    quota_consume(&al->quotas, &role->top->quota, unreserved, sign);
    for (struct alloc_role *r = role; r->parent != NULL; r = r->parent) {
        quantities_shift(&r->held, delta, sign);
        update_in_parent(al, r);
    }
}

void roles_note_offer(struct alloc_role *role, uint64_t number)
{
    ranking_change(&role->order, &role->own, role->own.share, number);
    for (struct alloc_role *r = role; r->parent != NULL; r = r->parent) {
        ranking_change(&r->parent->order, &r->in_parent, r->in_parent.share, number);
    }
}

void roles_set_weight(struct allocator *al, struct alloc_role *role, uint64_t milli)
{
    role->weight_milli = milli;
    update_in_parent(al, role);
}

void roles_rank_seat(struct alloc_role *role, struct alloc_rank *seat)
{
    ranking_add(&role->seats, seat);
    if (role->own.is_in) {
        return;
    }
    ranking_add(&role->order, &role->own);
    for (; role->parent != NULL && !role->in_parent.is_in; role = role->parent) {
        ranking_add(&role->parent->order, &role->in_parent);
    }
}

void roles_unrank_seat(struct alloc_role *role, struct alloc_rank *seat)
{
    ranking_remove(&role->seats, seat);
    if (role->seats.count > 0) {
        return;
    }
    ranking_remove(&role->order, &role->own);
    for (; role->parent != NULL && role->order.count == 0; role = role->parent) {
        ranking_remove(&role->parent->order, &role->in_parent);
    }
}

/* A new basis changes the shares of all frameworks, and all must be sorted again. So
 * small changes of the total are ignored. */
static bool basis_is_stale(const struct quantities *basis, const struct quantities *total)
{
    for (size_t i = 0; i < total->count; i++) {
        int64_t was = quantities_get(basis, i);
        int64_t is = total->v[i];
        int64_t moved = is > was ? is - was : was - is;
        if (moved > was / BASIS_FRACTION) {
            return true;
        }
    }
    return false;
}

bool roles_renew(struct allocator *al)
{
    if (!basis_is_stale(&al->basis, &al->total)) {
        return false;
    }
    MU_VEC_CLEAR(&al->basis);
    quantities_shift(&al->basis, &al->total, 1);
    mu_list_each (struct alloc_role, role, &al->roles, all) {
        role->own.share = share_of(al, &role->own_held, ALLOC_WEIGHT_ONE);
        role->in_parent.share = share_of(al, &role->held, role->weight_milli);
    }
    mu_list_foreach (node, &al->roles) {
        ranking_sort(&mu_list_entry(node, struct alloc_role, all)->order);
    }
    return true;
}
