/* See agent_resources.h. */
#include "master/machine/offers/agent_resources.h"

#include <string.h>

#include "base/check.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "domain/reservation.h"
#include "domain/resource_forms.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"

const struct mu_resources *master_agent_free_resources(struct master_agent *a)
{
    if (!a->free_stale) {
        return &a->free;
    }
    a->free_stale = false;
    mu_resources_copy(&a->free, &a->info.resources);
    /* If the tasks use more than the agent has, there is nothing to offer. */
    if (a->is_irregular || resources_occupy(&a->free, &a->used, NULL) < 0 ||
        mu_resources_subtract(&a->free, &a->offered, NULL) < 0) {
        mu_resources_release(&a->free);
    }
    return &a->free;
}

typedef int (*arithmetic_cb)(struct mu_resources *dst,
                             const struct mu_resources *r,
                             struct mu_error *err);

/* Use `count` to add the resources of each task and executor of agent a to dst, or to
 * subtract them from dst. Returns false if a call of `count` has failed. */
static bool
count_all(const struct master_agent *a, arithmetic_cb count, struct mu_resources *dst)
{
    bool ok = true;
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (t->is_booked) {
            const struct mu_resources r = master_task_resources(t);
            ok = count(dst, &r, NULL) == 0 && ok;
            free(r.v);
        }
    }
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        ok = count(dst, &e->info->resources, NULL) == 0 && ok;
    }
    return ok;
}

void master_agent_recount(struct master_agent *a)
{
    struct mu_resources left = {0};
    mu_resources_copy(&left, &a->info.resources);
    a->is_irregular = !count_all(a, resources_occupy, &left);
    /* If the tasks fit on the agent, `used` is the total minus `left`. That saves a
     * second pass over the tasks. But `left` does not tell which shared volumes are
     * used. */
    struct mu_resources shared = {0};
    resources_shared(&shared, &left);
    mu_resources_copy(&a->used, &a->info.resources);
    if (a->is_irregular || shared.count > 0 ||
        mu_resources_subtract(&a->used, &left, NULL) < 0) {
        mu_resources_release(&a->used);
        /* This fails if resources with the same name have different types. In that case
         * the agent is irregular (see agent_resources.h). */
        (void)count_all(a, mu_resources_add, &a->used);
    }
    mu_resources_release(&left);
    mu_resources_release(&shared);
    mu_list_remove(&a->miscounted);
    a->free_stale = true;
}

void master_agents_recount(struct master *m)
{
    struct mu_list *node;
    while ((node = mu_list_first(&m->leadership->miscounted)) != NULL) {
        master_agent_recount(mu_list_entry(node, struct master_agent, miscounted));
    }
}

/* Resources of a task or an executor. */
struct booking {
    struct master_agent *a;
    const void *user; /* the task or the executor */
    const struct mu_resources *r;
    /* The framework and the role that the resources are charged to. If the framework
     * leaves the role, the charge stays until the task or executor ends. */
    struct alloc_seat *seat;
};

static void charge_seat(struct master *m,
                        struct alloc_seat *seat,
                        const struct mu_resources *r,
                        int sign)
{
    struct master_framework *f =
        mu_container_of(allocator_seat_framework(seat), struct master_framework, alloc);
    quantities_add(&f->used, &m->leadership->names, r, sign);
    allocator_charge(&m->leadership->allocator, seat, r, sign);
}

/* A shared volume counts once. Of all seats that use it, the first by framework id and
 * role is charged. Return which of these two comes first. `x` may be NULL. */
static struct alloc_seat *payer_of(struct alloc_seat *x, struct alloc_seat *y)
{
    if (x == NULL) {
        return y;
    }
    int order = strcmp(allocator_seat_framework(x)->id, allocator_seat_framework(y)->id);
    order = order != 0 ? order : strcmp(allocator_seat_role(x), allocator_seat_role(y));
    return order <= 0 ? x : y;
}

/* The seat that is charged for the volume if b does not use it. NULL: it is unused. */
static struct alloc_seat *other_payer(const struct booking *b,
                                      const struct mu_resources *volume)
{
    struct alloc_seat *payer = NULL;
    mu_list_each (const struct master_task, t, &b->a->tasks, on_agent) {
        if (t != b->user && t->is_booked &&
            mu_resources_contains(&t->model->info->resources, volume)) {
            payer = payer_of(payer, t->seat);
        }
    }
    mu_list_each (const struct master_executor, e, &b->a->executors, on_agent) {
        if (e != b->user && mu_resources_contains(&e->info->resources, volume)) {
            payer = payer_of(payer, e->seat);
        }
    }
    return payer;
}

static void book_shared(struct master *m, const struct booking *b, int sign)
{
    for (size_t i = 0; i < b->r->count; i++) {
        const struct mu_resources volume = {.v = &b->r->v[i], .count = 1, .cap = 1};
        bool is_shared = reservation_is_shared(volume.v->role);
        struct alloc_seat *other = is_shared ? other_payer(b, &volume) : NULL;
        if (!is_shared || payer_of(other, b->seat) == other) {
            continue;
        }
        charge_seat(m, b->seat, &volume, sign);
        if (other != NULL) {
            charge_seat(m, other, &volume, -sign);
        } else if (sign < 0) {
            int status = mu_resources_subtract(&b->a->used, &volume, NULL);
            /* In the last two cases, a recount follows. */
            MU_ASSERT(status == 0 || b->a->is_irregular || b->a->is_taking_tasks);
        }
    }
}

/* Book (sign 1) or release (sign -1) the resources. The caller must first update
 * master_task.is_booked or the agent's list of executors, because master_agent_recount()
 * reads them. */
static void book(struct master *m, const struct booking *b, int sign)
{
    struct master_agent *a = b->a;
    const struct mu_resources *r = b->r;
    a->has_holdings = false;
    bool fits = sign < 0 || a->is_taking_tasks ||
                mu_resources_contains(master_agent_free_resources(a), r);
    if (!fits && !mu_list_empty(&a->offers)) {
        master_agent_rescind_offers(m, a); /* a task uses resources that are offered */
        fits = mu_resources_contains(master_agent_free_resources(a), r);
    }
    /* Many tasks start on an agent one after another. So update `free` here, instead of
     * computing it from scratch for each task. */
    bool keeps_free = sign > 0 && fits && !a->is_taking_tasks && !a->is_irregular &&
                      resources_occupy(&a->free, r, NULL) == 0;
    /* If the resources of tasks overlap, adding and subtracting does not give the right
     * sum, so count again. */
    if (!a->is_taking_tasks && a->is_irregular && sign < 0) {
        /* All tasks of the agent may end in this step, so recount only once, at the end
         * of the step. Until then, nothing is free. */
        mu_list_remove(&a->miscounted);
        mu_list_append(&m->leadership->miscounted, &a->miscounted);
    } else if (!a->is_taking_tasks && (a->is_irregular || !fits)) {
        master_agent_recount(a);
    } else if (!a->is_taking_tasks) {
        int status = sign > 0 ? mu_resources_add(&a->used, r, NULL)
                              : resources_occupy(&a->used, r, NULL);
        MU_ASSERT(status == 0); /* no resources overlap on a regular agent */
    }
    a->free_stale = !keeps_free;
    struct mu_resources buffer = {0};
    book_shared(m, b, sign);
    charge_seat(m, b->seat, resources_exclusive(r, &buffer), sign);
    mu_resources_release(&buffer);
    if (a->in_allocator) {
        allocator_touch(&m->leadership->allocator, &a->alloc);
    }
}

/* A task from the time when its framework had one role names none. It belongs to the
 * first role in the framework's list. */
static struct alloc_seat *
seat_of(struct master *m, struct master_framework *f, const char *role)
{
    return allocator_seat(&m->leadership->allocator, &f->alloc,
                          role == NULL && f->info.roles.count > 0 ? f->info.roles.v[0]
                                                                  : role);
}

void master_agent_book(struct master *m, struct master_task *t, int sign)
{
    const struct mu_resources r = master_task_resources(t);
    t->is_booked = sign > 0;
    if (sign > 0) {
        t->seat = seat_of(m, t->framework, t->model->info->role);
    }
    const struct booking b = {t->agent, t, &r, t->seat};
    book(m, &b, sign);
    free(r.v);
    t->seat = sign > 0 ? t->seat : NULL;
}

void master_agent_book_executor(struct master *m,
                                struct master_executor *e,
                                const char *role,
                                int sign)
{
    if (sign > 0) {
        e->seat = seat_of(m, e->framework, role);
    }
    const struct booking b = {e->agent, e, &e->info->resources, e->seat};
    book(m, &b, sign);
}

static struct mu_resources *holding_of(struct master_agent *a,
                                       const struct master_framework *f,
                                       const struct alloc_seat *seat)
{
    size_t i = 0;
    while (i < a->holdings.count && a->holdings.v[i].seat != seat) {
        i++;
    }
    if (i == a->holdings.count) {
        MU_VEC_PUSH(&a->holdings, ((struct master_holding){f, seat, {0}}));
    }
    return &a->holdings.v[i].resources;
}

/* Add up the holdings of all seats but `skipped`. Returns false if a sum fails. */
static bool sum_holdings(struct master_agent *a, const struct alloc_seat *skipped)
{
    bool ok = true;
    master_agent_release_holdings(a);
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (t->is_booked && t->seat != skipped) {
            const struct mu_resources r = master_task_resources(t);
            ok = mu_resources_add(holding_of(a, t->framework, t->seat), &r, NULL) == 0 &&
                 ok;
            free(r.v);
        }
    }
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        if (e->seat != skipped) {
            ok = mu_resources_add(holding_of(a, e->framework, e->seat),
                                  &e->info->resources, NULL) == 0 &&
                 ok;
        }
    }
    return ok;
}

/* Return a task of the seat that has the majority of the tasks, if a seat has it (Boyer
 * and Moore's vote). NULL: no task is booked. */
static const struct master_task *task_of_majority(const struct master_agent *a)
{
    const struct master_task *winner = NULL;
    size_t lead = 0;
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (t->is_booked) {
            winner = lead == 0 ? t : winner;
            lead = t->seat == winner->seat ? lead + 1 : lead - 1;
        }
    }
    return winner;
}

void master_agent_update_holdings(struct master_agent *a)
{
    if (a->has_holdings) {
        return;
    }
    a->has_holdings = true;
    /* Building the descriptions of tasks takes time, so the largest seat gets what the
     * others leave of `used`. That is wrong if seats may hold the same resources. */
    struct mu_resources rest = {0};
    resources_shared(&rest, &a->used);
    const struct master_task *t =
        a->is_irregular || rest.count > 0 ? NULL : task_of_majority(a);
    bool ok = t != NULL && sum_holdings(a, t->seat);
    mu_resources_copy(&rest, &a->used);
    for (size_t i = 0; ok && i < a->holdings.count; i++) {
        ok = mu_resources_subtract(&rest, &a->holdings.v[i].resources, NULL) == 0;
    }
    struct mu_resources *largest = ok ? holding_of(a, t->framework, t->seat) : NULL;
    if (!ok) {
        (void)sum_holdings(a, NULL); /* `used` leaves out the same parts */
    } else if (a->holdings.count > 1) {
        mu_resources_copy(largest, &rest);
    }
    mu_resources_release(&rest);
}

void master_agent_release_holdings(struct master_agent *a)
{
    for (size_t i = 0; i < a->holdings.count; i++) {
        mu_resources_release(&a->holdings.v[i].resources);
    }
    MU_VEC_RELEASE(&a->holdings);
}

void master_agent_set_resources(struct master *m,
                                struct master_agent *a,
                                const struct mu_resources *total)
{
    mu_resources_copy(&a->info.resources, total);
    mu_resources_release(&a->plain);
    mu_resources_release(&a->base);
    a->free_stale = true;
    if (a->in_allocator) {
        allocator_set_reservations(&m->leadership->allocator, &a->alloc, total);
    }
}

bool master_same_base(const struct mu_resources *a, const struct mu_resources *b)
{
    if (mu_resources_equal(a, b)) {
        return true;
    }
    /* Most agents have no reservations, and need no copies here. */
    if (!resources_have_details(a) && !resources_have_details(b)) {
        return false;
    }
    struct mu_resources x = {0}, y = {0};
    resources_base(&x, a);
    resources_base(&y, b);
    bool same = mu_resources_equal(&x, &y);
    mu_resources_release(&x);
    mu_resources_release(&y);
    return same;
}

void master_agent_take_reservations(struct master *m,
                                    struct master_agent *a,
                                    const struct mu_resources *reported)
{
    if (!mu_resources_equal(&a->info.resources, reported) &&
        master_same_base(&a->info.resources, reported)) {
        master_agent_set_resources(m, a, reported);
    }
}
