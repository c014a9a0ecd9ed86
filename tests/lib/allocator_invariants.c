/* See invariants.h. */
#include "lib/invariants.h"

#include "domain/quantities.h"
#include "lib/quantities_equal.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/allocator/roles.h"
#include "master/machine/offers/allocator/seats.h"

bool allocator_wants_run(const struct allocator *al)
{
    bool has_taker = al->quotas.count > 0;
    mu_list_each (const struct alloc_role, role, &al->roles, all) {
        for (size_t i = 0; i < role->seats.count; i++) {
            const struct alloc_seat *s =
                mu_container_of(role->seats.v[i], struct alloc_seat, rank);
            has_taker = has_taker || !s->framework->is_busy;
        }
    }
    return has_taker && !mu_list_empty(&al->touched);
}

/* A role must hold the sum of its own frameworks and its child roles. */
static int check_role(const struct alloc_role *role, struct mu_error *err)
{
    struct quantities sum = {0};
    quantities_shift(&sum, &role->own_held, 1);
    for (size_t i = 0; i < role->children.count; i++) {
        quantities_shift(&sum, &role->children.v[i]->held, 1);
    }
    bool same = role->parent == NULL || quantities_equal(&sum, &role->held);
    quantities_release(&sum);
    return same ? 0 : mu_fail(err, MU_E_CORRUPT, "role '%s': sums are wrong", role->name);
}

static int check_agents(const struct allocator *al, struct mu_error *err)
{
    struct quantities total = {0};
    struct quantities free = {0};
    mu_list_each (const struct alloc_agent, a, &al->agents, all) {
        quantities_shift(&total, &a->total, 1);
        quantities_shift(&free, &a->free, 1);
    }
    bool same = quantities_equal(&total, &al->total) &&
                (al->quotas.count == 0 || quantities_equal(&free, &al->quotas.free));
    quantities_release(&total);
    quantities_release(&free);
    return same ? 0 : mu_fail(err, MU_E_CORRUPT, "the sums of the agents are wrong");
}

void allocator_add_held(const struct alloc_framework *f, struct quantities *sum)
{
    for (size_t i = 0; i < f->seats.count; i++) {
        quantities_shift(sum, &f->seats.v[i]->held, 1);
    }
}

int allocator_check(const struct allocator *al, struct mu_error *err)
{
    size_t ranked = 0;
    mu_list_each (const struct alloc_role, role, &al->roles, all) {
        ranked += role->seats.count;
        int status = check_role(role, err);
        if (status < 0) {
            return status;
        }
    }
    return ranked == al->ranked
               ? check_agents(al, err)
               : mu_fail(err, MU_E_CORRUPT, "the number of ranked seats is wrong");
}
