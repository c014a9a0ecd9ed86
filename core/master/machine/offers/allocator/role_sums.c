/* See role_sums.h. */
#include "master/machine/offers/allocator/role_sums.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "domain/reservation.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/offers/allocator/seats.h"

/* Find or create the role whose name is the first len bytes of `name`. */
static struct role_sum *enter(struct role_sums *s, const char *name, size_t len)
{
    struct role_sum *sum = mu_map_get_len(&s->by_name, name, len);
    if (sum == NULL) {
        sum = MU_NEW(struct role_sum);
        sum->name = mu_xstrndup(name, len);
        const struct alloc_role *known = roles_find(s->al, sum->name);
        sum->weight_milli = known != NULL ? known->weight_milli : ALLOC_WEIGHT_ONE;
        sum->quota = known != NULL && known->quota.is_set ? &known->quota : NULL;
        (void)mu_map_put(&s->by_name, sum->name, sum);
        MU_VEC_PUSH(s, sum);
    }
    return sum;
}

/* The length of the name of the next role above, or 0 if the role is at the top. */
static size_t parent_len(const char *name, size_t len)
{
    while (len > 0 && name[len - 1] != '/') {
        len--;
    }
    return len > 0 ? len - 1 : 0;
}

static void add_reservation(struct role_sums *s, const struct mu_resource *r)
{
    struct quantities one = {0};
    size_t place = quantity_find(s->al->names, r->name);
    if (place == SIZE_MAX) {
        return;
    }
    quantities_put(&one, place, r->scalar_milli);
    for (size_t len = reservation_role_len(r->role); len > 0;
         len = parent_len(r->role, len)) {
        quantities_shift(&enter(s, r->role, len)->reserved, &one, 1);
    }
    quantities_release(&one);
}

void role_sums_init(struct role_sums *s, const struct allocator *al)
{
    *s = (struct role_sums){.al = al};
    mu_list_each (const struct alloc_role, role, &al->roles, all) {
        /* The root has no name. It stands for the whole cluster. */
        if (role->name != NULL) {
            (void)enter(s, role->name, reservation_role_len(role->name));
        }
    }
    mu_list_each (const struct alloc_agent, a, &al->agents, all) {
        for (size_t i = 0; i < a->reserved.count; i++) {
            add_reservation(s, &a->reserved.v[i]);
        }
    }
}

void role_sums_release(struct role_sums *s)
{
    for (size_t i = 0; i < s->count; i++) {
        struct role_sum *sum = s->v[i];
        MU_VEC_RELEASE(&sum->frameworks);
        quantities_release(&sum->held);
        quantities_release(&sum->unreserved);
        quantities_release(&sum->offered);
        quantities_release(&sum->offered_unreserved);
        quantities_release(&sum->reserved);
        free(sum->name);
        free(sum);
    }
    MU_VEC_RELEASE(s);
    mu_map_release(&s->by_name);
}

void role_sums_add_framework(struct role_sums *s, const struct alloc_framework *f)
{
    for (size_t i = 0; i < f->seats.count; i++) {
        const struct alloc_seat *seat = f->seats.v[i];
        /* The framework has left this role, and holds no resources in it. */
        if (!seat->is_member && seat->charges == 0) {
            continue;
        }
        const char *name = seat->role->name;
        size_t len = strlen(name);
        MU_VEC_PUSH(&enter(s, name, len)->frameworks, f->id);
        for (; len > 0; len = parent_len(name, len)) {
            struct role_sum *sum = enter(s, name, len);
            quantities_shift(&sum->held, &seat->held, 1);
            quantities_shift(&sum->unreserved, &seat->unreserved, 1);
        }
    }
}

void role_sums_add_offer(struct role_sums *s,
                         const char *role,
                         const struct mu_resources *r)
{
    for (size_t len = strlen(role); len > 0; len = parent_len(role, len)) {
        struct role_sum *sum = enter(s, role, len);
        /* The offer was charged to a seat, so all its names are in the table. */
        quantities_add(&sum->offered, s->al->names, r, 1);
        quantities_add_unreserved(&sum->offered_unreserved, s->al->names, r);
    }
}

static int by_name(const void *a, const void *b)
{
    const struct role_sum *const *x = a;
    const struct role_sum *const *y = b;
    return strcmp((*x)->name, (*y)->name);
}

void role_sums_sort(struct role_sums *s)
{
    if (s->count > 1) {
        qsort(s->v, s->count, sizeof(struct role_sum *), by_name);
    }
}
