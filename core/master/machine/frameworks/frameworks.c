/* See frameworks.h. */
#include "master/machine/frameworks/frameworks.h"

#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/prng.h"
#include "base/sm.h"
#include "domain/quantities.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executors.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/frameworks/roles.h"
#include "master/machine/link_table.h"
#include "master/machine/news.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

#define TO(state) MU_SM_TO(FRAMEWORK_##state)

static const struct mu_sm_state framework_states[FRAMEWORK_STATES] = {
    [FRAMEWORK_RECOVERED] = {"recovered", MU_SM_INITIAL, TO(CONNECTED) | TO(TERMINATING)},
    /* CONNECTED can follow CONNECTED, because a new scheduler process can take over. */
    [FRAMEWORK_CONNECTED] = {"connected", MU_SM_INITIAL,
                             TO(CONNECTED) | TO(DISCONNECTED) | TO(TERMINATING)},
    [FRAMEWORK_DISCONNECTED] = {"disconnected", 0, TO(CONNECTED) | TO(TERMINATING)},
    [FRAMEWORK_TERMINATING] = {"terminating", 0, TO(COMPLETED)},
    /* An agent can come back with tasks of a removed framework. They must be killed. */
    [FRAMEWORK_COMPLETED] = {"completed", 0, TO(TERMINATING)},
};

const struct mu_sm master_framework_sm = {"master's framework", framework_states,
                                          FRAMEWORK_STATES};

const char *master_framework_role(const struct mu_framework_info *info)
{
    struct master_roles roles = master_framework_roles(info);
    return roles.count > 0 ? roles.v[0] : "*";
}

struct master_framework *master_framework_find(const struct master *m,
                                               const struct mu_framework_id *id)
{
    return mu_map_get(&m->leadership->frameworks, id->s);
}

static void enter_allocator(struct master *m, struct master_framework *f)
{
    struct master_roles roles = master_framework_roles(&f->info);
    allocator_add_framework(&m->leadership->allocator, &f->alloc, f->info.id.s, roles.v,
                            roles.count);
    f->in_allocator = true;
}

struct master_framework *master_framework_create(struct master *m,
                                                 const struct mu_framework_info *info,
                                                 enum master_framework_state state)
{
    struct master_framework *f = MU_NEW(struct master_framework);
    f->peer.kind = PEER_FRAMEWORK;
    mu_framework_info_copy(&f->info, info);
    f->counts = MU_NEW(struct framework_counts);
    master_principal_changed(m, f);
    f->state = state;
    /* Frameworks choose the ids of their tasks. Without random seeds they could make the
     * keys collide. */
    mu_map_init(&f->tasks, mu_prng_next(&m->prng));
    mu_map_init(&f->models, f->tasks.seed);
    mu_map_init(&f->completed_by_id, mu_prng_next(&m->prng));
    mu_list_init(&f->terminating);
    mu_list_init(&f->live);
    mu_list_init(&f->offers);
    mu_list_init(&f->executors);
    mu_list_init(&f->inverse);
    mu_list_init(&f->unreachable);
    mu_list_init(&f->completed);
    master_timer_init(&f->heartbeat, f);
    master_timer_init(&f->failover, f);
    master_timer_init(&f->answer, f);
    master_timer_init(&f->stall, f);
    f->registered_ms = m->now.wall_ms;
    void *before = mu_map_put(&m->leadership->frameworks, f->info.id.s, f);
    MU_ASSERT(before == NULL);
    enter_allocator(m, f);
    return f;
}

void master_framework_move(struct master *m, struct master_framework *f, uint32_t state)
{
    f->state = mu_sm_move(&master_framework_sm, f->state, state);
    mu_list_remove(&f->terminating);
    if (state == FRAMEWORK_TERMINATING) {
        mu_list_append(&m->leadership->terminating, &f->terminating);
    }
}

struct master_framework *master_framework_recover(struct master *m,
                                                  const struct mu_framework_info *info)
{
    /* The info comes from an agent, so it may be wrong. */
    static const struct mu_strings none;
    if (MU_ID_EMPTY(info->id) || master_roles_check(info, &none, NULL) < 0) {
        return NULL;
    }
    struct master_framework *f = master_framework_create(m, info, FRAMEWORK_RECOVERED);
    master_formers_find(m, f);
    /* The scheduler must first find this master, so it gets at least
     * agent_reregister_timeout, even if its failover timeout is shorter. */
    uint64_t wait_ms = m->cfg.agent_reregister_timeout_ms;
    if (info->failover_timeout_ms > wait_ms) {
        wait_ms = info->failover_timeout_ms;
    }
    master_timer_set(m, &f->failover, TIMER_FRAMEWORK_GRACE, wait_ms);
    master_tell_framework(m, MASTER_FRAMEWORK_ADDED, f);
    master_log(m, MU_INFO, "found a framework through its tasks: framework=%s name=%s",
               info->id.s, info->name != NULL ? info->name : "");
    return f;
}

struct master_framework *master_framework_reopen(struct master *m,
                                                 const struct mu_framework_id *id)
{
    struct master_framework *f = mu_map_remove(&m->leadership->completed, id->s);
    if (f == NULL) {
        return NULL;
    }
    master_framework_move(m, f, FRAMEWORK_TERMINATING);
    (void)mu_map_put(&m->leadership->frameworks, f->info.id.s, f);
    enter_allocator(m, f);
    return f;
}

void master_framework_destroy(struct master *m, struct master_framework *f)
{
    master_formers_forget(m, f);
    master_link_forget(m, &f->peer);
    master_timer_stop(m, &f->heartbeat);
    master_timer_stop(m, &f->failover);
    master_timer_stop(m, &f->answer);
    master_timer_stop(m, &f->stall);
    mu_list_remove(&f->terminating);
    mu_map_foreach_safe (e, &f->tasks) {
        master_task_destroy(m, e->value);
    }
    mu_list_foreach_safe (node, &f->completed) {
        master_task_destroy(m, mu_list_entry(node, struct master_task, by_age));
    }
    mu_list_foreach_safe (node, &f->executors) {
        master_executor_destroy(
            m, mu_list_entry(node, struct master_executor, of_framework));
    }
    master_framework_end_inverse(m, f);
    mu_map_release(&f->tasks);
    mu_map_release(&f->models);
    mu_map_release(&f->completed_by_id);
    if (f->in_allocator) {
        allocator_remove_framework(&m->leadership->allocator, &f->alloc);
    }
    /* f is in one of these two maps. */
    (void)mu_map_remove(&m->leadership->frameworks, f->info.id.s);
    (void)mu_map_remove(&m->leadership->completed, f->info.id.s);
    master_principal_leave(m, f);
    free(f->counts);
    mu_strings_release(&f->logged_warnings);
    quantities_release(&f->used);
    quantities_release(&f->offered);
    offer_constraints_unref(f->constraints);
    mu_msg_release(&f->batch);
    mu_framework_info_release(&f->info);
    free(f);
}

static void complete(struct master *m, struct master_framework *f)
{
    struct leadership *l = m->leadership;
    master_framework_move(m, f, FRAMEWORK_COMPLETED);
    /* A completed framework gets no more offers. */
    allocator_remove_framework(&l->allocator, &f->alloc);
    f->in_allocator = false;
    (void)mu_map_remove(&l->frameworks, f->info.id.s);
    (void)mu_map_put(&l->completed, f->info.id.s, f);
    /* The map keeps the order of insertion, so the first framework is the oldest. */
    if (l->completed.count > m->cfg.max_completed_frameworks) {
        master_framework_destroy(m, l->completed.first->value);
    }
}

void master_frameworks_settle(struct master *m)
{
    mu_list_each_safe (struct master_framework, f, &m->leadership->terminating,
                       terminating) {
        /* complete() can free other frameworks, but only completed frameworks, which are
         * not in this list. */
        if (f->tasks.count == 0 && mu_list_empty(&f->executors)) {
            complete(m, f);
        }
    }
}

/* ---- the address of a driver ---- */

static void
tell(struct master *m, const struct master_agent *a, const struct master_framework *f)
{
    if (a->state != AGENT_ACTIVE || (a->info.abilities & MU_CAN_V0) == 0) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_UPDATE_FRAMEWORK);
    (void)mu_msg_set_framework(&msg, &f->info);
    master_send(m, a->peer.link, &msg);
}

void master_driver_address_changed(struct master *m, const struct master_framework *f)
{
    /* An agent with several executors gets the message several times, which is harmless.
     */
    mu_list_foreach (node, &f->executors) {
        tell(m, mu_list_entry(node, struct master_executor, of_framework)->agent, f);
    }
}

static const char *address_of(const struct mu_framework_info *info)
{
    return info->driver != NULL ? info->driver : "";
}

void master_driver_addresses_compare(struct master *m,
                                     const struct master_agent *a,
                                     const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->framework_count; i++) {
        const struct mu_framework_info *reported = &msg->frameworks[i];
        const struct master_framework *f = master_framework_find(m, &reported->id);
        if (f != NULL && strcmp(address_of(reported), address_of(&f->info)) != 0) {
            tell(m, a, f);
        }
    }
}
