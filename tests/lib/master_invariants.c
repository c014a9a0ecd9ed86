/* See invariants.h. */
#include "lib/invariants.h"

#include <string.h>

#include "base/sm.h"
#include "domain/quantities.h"
#include "domain/resource_forms.h"
#include "lib/quantities_equal.h"
#include "master/machine/agents/agents.h"
#include "master/machine/executors/executors.h"
#include "master/machine/link_table.h"
#include "master/machine/master.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/orders/quotas.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"

#define TRY(call)                                                                        \
    do {                                                                                 \
        int try_status_ = (call);                                                        \
        if (try_status_ < 0) {                                                           \
            return try_status_;                                                          \
        }                                                                                \
    } while (0)

static int check_task(const struct master_task *t, struct mu_error *err)
{
    const char *id = t->id;
    if (t->is_completed) {
        return t->is_booked || t->agent != NULL
                   ? mu_fail(err, MU_E_CORRUPT, "completed task '%s' holds something", id)
                   : 0;
    }
    if (t->is_booked && mu_task_state_is_terminal(t->state)) {
        return mu_fail(err, MU_E_CORRUPT, "terminal task '%s' holds resources", id);
    }
    if (!t->is_booked && !mu_task_state_is_terminal(t->state) &&
        t->state != MU_TASK_UNREACHABLE) {
        return mu_fail(err, MU_E_CORRUPT, "task '%s' runs without resources", id);
    }
    if (t->agent == NULL || t->framework == NULL) {
        return mu_fail(err, MU_E_CORRUPT, "task '%s' has no agent or framework", id);
    }
    if (strcmp(t->model->info->framework_id.s, t->framework->info.id.s) != 0) {
        return mu_fail(err, MU_E_CORRUPT, "task '%s' is in the wrong framework", id);
    }
    /* Until the registry has answered, the tasks of the agent still hold their
     * resources. */
    if (t->is_booked && !master_agent_is_registered(t->agent) &&
        t->agent->state != AGENT_MARKING && t->agent->state != AGENT_REMOVING &&
        t->agent->state != AGENT_MARKING_GONE) {
        return mu_fail(err, MU_E_CORRUPT, "task '%s' holds resources of an absent agent",
                       id);
    }
    return 0;
}

static bool can_add(struct mu_resources *sum, const struct mu_resources *part)
{
    return mu_resources_add(sum, part, NULL) == 0;
}

/* The users of a volume choose its path and mode, so these may differ. */
static bool is_same(const struct mu_resources *a, const struct mu_resources *b)
{
    return mu_resources_contains(a, b) && mu_resources_contains(b, a);
}

/* Check that `used` is the sum of the tasks and executors, and `offered` the sum of the
 * offers, and that `used`, `offered` and `free` add up to the agent's total. */
static int check_sums(const struct master_agent *a, struct mu_error *err)
{
    struct mu_resources used = {0};
    struct mu_resources offered = {0}, buffer = {0};
    bool sums = true;
    size_t tasks = 0;
    mu_list_foreach (node, &a->tasks) {
        tasks++;
        const struct master_task *t = mu_list_entry(node, struct master_task, on_agent);
        const struct mu_task_info *info = master_task_describe(t);
        sums = sums &&
               (!t->is_booked || can_add(&used, &info->resources) || a->is_irregular);
        mu_task_info_unref(info);
    }
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        sums = sums && (can_add(&used, &e->info->resources) || a->is_irregular);
    }
    mu_list_each (const struct master_offer, o, &a->offers, on_agent) {
        sums = sums && can_add(&offered, resources_exclusive(&o->resources, &buffer)) &&
               mu_resources_contains(&a->info.resources, &o->resources);
    }
    int status = 0;
    if (!sums || tasks != a->task_count || !is_same(&used, &a->used) ||
        !mu_resources_equal(&offered, &a->offered)) {
        status = mu_fail(err, MU_E_CORRUPT, "agent '%s': sums are wrong", a->info.id.s);
    }
    if (status == 0 && !a->is_irregular && !a->free_stale) {
        if (!can_add(&used, &offered) || !can_add(&used, &a->free) ||
            !is_same(&used, &a->info.resources)) {
            status = mu_fail(err, MU_E_CORRUPT,
                             "agent '%s': used + offered + free is not the total",
                             a->info.id.s);
        }
    }
    mu_resources_release(&used);
    mu_resources_release(&offered);
    mu_resources_release(&buffer);
    return status;
}

/* Each seat holds the CPUs of its tasks and executors. This check computes the holdings,
 * as a view does, so the next check finds them stale if a change has not dropped them. */
static int check_holdings(struct master_agent *a, struct mu_error *err)
{
    if (a->is_irregular) {
        return 0;
    }
    master_agent_update_holdings(a);
    int64_t left = mu_resources_scalar(&a->used, "cpus");
    for (size_t i = 0; i < a->holdings.count; i++) {
        const struct master_holding *h = &a->holdings.v[i];
        int64_t cpus = mu_resources_scalar(
            a->holdings.count == 1 ? &a->used : &h->resources, "cpus");
        left -= cpus;
        mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
            if (t->is_booked && t->seat == h->seat) {
                cpus -= mu_resources_scalar(&t->model->info->resources, "cpus");
            }
        }
        mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
            cpus -=
                e->seat == h->seat ? mu_resources_scalar(&e->info->resources, "cpus") : 0;
        }
        if (cpus != 0) {
            return mu_fail(err, MU_E_CORRUPT, "agent '%s': a holding is wrong",
                           a->info.id.s);
        }
    }
    return left == 0 ? 0
                     : mu_fail(err, MU_E_CORRUPT, "agent '%s': a holding is missing",
                               a->info.id.s);
}

/* Check that the agent is not stuck. If its state is temporary, something must end that
 * state: a timer, an entry in the unreachable queue or a write to the registry. Agents
 * that are unreachable or gone must be in the lists of old_records.h. */
static bool is_waited_for(const struct master *m, const struct master_agent *a)
{
    const struct leadership *l = m->leadership;
    bool has_time = mu_heap_has(&a->timer.node) || mu_list_linked(&a->queued);
    switch ((enum master_agent_state)a->state) {
    case AGENT_RECOVERED:
        return has_time || m->mode != MASTER_LEADING || !l->failover.is_over ||
               l->failover.is_held;
    case AGENT_DISCONNECTED:
        return has_time;
    case AGENT_UNREACHABLE:
    case AGENT_GONE:
        return mu_list_linked(&a->by_age) || m->mode != MASTER_LEADING;
    case AGENT_ADMITTING:
    case AGENT_READMITTING:
    case AGENT_MARKING:
    case AGENT_REMOVING:
    case AGENT_MARKING_GONE:
        return l->commits.count > 0 && !mu_list_linked(&a->queued);
    case AGENT_ACTIVE:
    case AGENT_STATES:
        break;
    }
    return !mu_list_linked(&a->queued) && !mu_list_linked(&a->by_age);
}

/* Check that the executors are on an agent that can run them, and that each executor that
 * has exited still has a task. */
static int check_executors(const struct master_agent *a, struct mu_error *err)
{
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        bool is_here = a->state != AGENT_UNREACHABLE && a->state != AGENT_GONE;
        if (!is_here || e->seat == NULL ||
            (e->has_exited && !master_executor_is_used(e))) {
            return mu_fail(err, MU_E_CORRUPT, "executor '%s' should have ended",
                           e->info->id.s);
        }
    }
    return 0;
}

static int
check_agent(const struct master *m, const struct master_agent *a, struct mu_error *err)
{
    if (a->state != AGENT_ACTIVE && !mu_list_empty(&a->offers)) {
        return mu_fail(err, MU_E_CORRUPT, "agent '%s' is offered but not active",
                       a->info.id.s);
    }
    if (a->drain.deactivated && (a->alloc.is_active || !mu_list_empty(&a->offers))) {
        return mu_fail(err, MU_E_CORRUPT, "agent '%s' is offered but deactivated",
                       a->info.id.s);
    }
    if (!is_waited_for(m, a)) {
        return mu_fail(err, MU_E_CORRUPT, "agent '%s' is %s, and nothing will happen",
                       a->info.id.s, mu_sm_name(&master_agent_sm, a->state));
    }
    if (a->state == AGENT_ACTIVE &&
        (a->peer.link == 0 || !a->in_allocator || !mu_heap_has(&a->timer.node))) {
        return mu_fail(err, MU_E_CORRUPT, "active agent '%s' is not watched",
                       a->info.id.s);
    }
    if (a->peer.link != 0 && master_link_agent(m, a->peer.link) != a) {
        return mu_fail(err, MU_E_CORRUPT, "agent '%s' has another's link", a->info.id.s);
    }
    TRY(check_executors(a, err));
    return check_sums(a, err);
}

/* Add r to `used`, except for the shared volumes. */
static void add_exclusive(const struct master *m,
                          struct quantities *used,
                          const struct mu_resources *r)
{
    struct mu_resources buffer = {0};
    quantities_add(used, &m->leadership->names, resources_exclusive(r, &buffer), 1);
    mu_resources_release(&buffer);
}

/* Check a framework and its tasks, and count the tasks by their states. Add to
 * *shared_milli the disk that the framework is charged for shared volumes. */
static int check_framework(const struct master *m,
                           const struct master_framework *f,
                           uint32_t *by_state,
                           int64_t *shared_milli,
                           struct mu_error *err)
{
    struct quantities used = {0};
    size_t unreachable = 0;
    size_t ended = 0;
    uint32_t own_by_state[MU_TASK_STATE_COUNT] = {0};
    mu_map_foreach (e, &f->tasks) {
        const struct master_task *t = e->value;
        TRY(check_task(t, err));
        by_state[t->state]++;
        own_by_state[t->state]++;
        unreachable += t->is_unreachable ? 1 : 0;
        ended += mu_task_state_is_terminal(t->state) ? 1 : 0;
        if (t->is_booked) {
            add_exclusive(m, &used, &t->model->info->resources);
        }
    }
    mu_list_each (const struct master_executor, e, &f->executors, of_framework) {
        add_exclusive(m, &used, &e->info->resources);
    }
    size_t disk = quantity_find(&m->leadership->names, "disk");
    if (quantities_get(&f->used, disk) > quantities_get(&used, disk)) {
        *shared_milli += quantities_get(&f->used, disk) - quantities_get(&used, disk);
        quantities_put(&used, disk, quantities_get(&f->used, disk));
    }
    bool same = quantities_equal(&used, &f->used);
    /* The allocator must charge the framework for its tasks, executors and offers. */
    struct quantities charged = {0};
    allocator_add_held(&f->alloc, &charged);
    quantities_shift(&used, &f->offered, 1);
    same = same && quantities_equal(&used, &charged);
    quantities_release(&used);
    quantities_release(&charged);
    mu_list_foreach (node, &f->completed) {
        TRY(check_task(mu_list_entry(node, struct master_task, by_age), err));
    }
    const char *id = f->info.id.s;
    same = same && memcmp(own_by_state, f->counts->by_state, sizeof(own_by_state)) == 0;
    if (!same || unreachable != f->unreachable_count || ended != f->ended_count) {
        return mu_fail(err, MU_E_CORRUPT, "framework '%s': sums are wrong", id);
    }
    if ((f->state == FRAMEWORK_CONNECTED) != (f->peer.link != 0)) {
        return mu_fail(err, MU_E_CORRUPT, "framework '%s': link and state differ", id);
    }
    if (f->state != FRAMEWORK_CONNECTED && !mu_list_empty(&f->offers)) {
        return mu_fail(err, MU_E_CORRUPT, "framework '%s' has offers but no link", id);
    }
    if (f->state == FRAMEWORK_TERMINATING && f->tasks.count == 0 &&
        mu_list_empty(&f->executors)) {
        return mu_fail(err, MU_E_CORRUPT, "framework '%s' should be completed", id);
    }
    if (f->completed_count > m->cfg.max_completed_tasks) {
        return mu_fail(err, MU_E_CORRUPT, "framework '%s': history too long", id);
    }
    return 0;
}

static int check_leadership(const struct master *m, struct mu_error *err)
{
    const struct leadership *l = m->leadership;
    uint32_t by_state[MU_TASK_STATE_COUNT] = {0};
    uint32_t agents_in[AGENT_STATES] = {0};
    int64_t shared_milli = 0;
    mu_map_foreach (e, &l->agents) {
        const struct master_agent *a = e->value;
        struct mu_resources shared = {0};
        resources_shared(&shared, &a->used);
        shared_milli -= mu_resources_scalar(&shared, "disk");
        mu_resources_release(&shared);
        agents_in[a->state]++;
        TRY(check_agent(m, a, err));
        TRY(check_holdings(e->value, err));
    }
    mu_map_foreach (e, &l->frameworks) {
        TRY(check_framework(m, e->value, by_state, &shared_milli, err));
    }
    if (shared_milli != 0) {
        return mu_fail(err, MU_E_CORRUPT, "the charges for disk are wrong");
    }
    if (memcmp(by_state, l->by_state, sizeof(by_state)) != 0 ||
        memcmp(agents_in, l->agents_in, sizeof(agents_in)) != 0) {
        return mu_fail(err, MU_E_CORRUPT, "counts by state are wrong");
    }
    if (l->completed.count > m->cfg.max_completed_frameworks) {
        return mu_fail(err, MU_E_CORRUPT, "too many completed frameworks");
    }
    TRY(allocator_check(&l->allocator, err));
    /* Each step ends with a run of the allocator, so nothing may be left to do,
     * unless the next run is due at once. */
    if (l->batches.count > 0 || (allocator_wants_run(&l->allocator) &&
                                 allocator_deadline_ms(&l->allocator) > 0)) {
        return m->mode == MASTER_LEADING && !master_quotas_wait(m)
                   ? mu_fail(err, MU_E_CORRUPT, "free resources were not looked at")
                   : 0;
    }
    return 0;
}

int master_check(const struct master *m, struct mu_error *err)
{
    if ((m->mode == MASTER_STANDBY) != (m->leadership == NULL)) {
        return mu_fail(err, MU_E_CORRUPT, "the mode and the leadership do not match");
    }
    return m->leadership != NULL ? check_leadership(m, err) : 0;
}
