/* See agents.h. */
#include "master/machine/agents/agents.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"
#include "master/machine/agents/addresses.h"
#include "master/machine/effects.h"
#include "master/machine/link_table.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define TO(state) MU_SM_TO(AGENT_##state)

/* While the registry writes a change, the agent is in a state that ends in -ING. If the
 * write fails, the agent returns to the state that it came from. */
static const struct mu_sm_state agent_states[AGENT_STATES] = {
    [AGENT_RECOVERED] = {"recovered", MU_SM_INITIAL,
                         TO(READMITTING) | TO(MARKING) | TO(REMOVING) | TO(MARKING_GONE)},
    [AGENT_ADMITTING] = {"admitting", MU_SM_INITIAL, TO(ACTIVE) | TO(DISCONNECTED)},
    [AGENT_READMITTING] = {"readmitting", MU_SM_INITIAL,
                           TO(ACTIVE) | TO(DISCONNECTED) | TO(RECOVERED) |
                               TO(UNREACHABLE)},
    [AGENT_ACTIVE] = {"active", 0, TO(DISCONNECTED)},
    [AGENT_DISCONNECTED] = {"disconnected", 0,
                            TO(ACTIVE) | TO(MARKING) | TO(REMOVING) | TO(MARKING_GONE)},
    [AGENT_MARKING] = {"marking unreachable", 0,
                       TO(UNREACHABLE) | TO(DISCONNECTED) | TO(RECOVERED)},
    [AGENT_UNREACHABLE] = {"unreachable", MU_SM_INITIAL,
                           TO(READMITTING) | TO(MARKING_GONE)},
    [AGENT_REMOVING] = {"removing", 0, TO(DISCONNECTED) | TO(RECOVERED)},
    [AGENT_MARKING_GONE] = {"marking gone", 0,
                            TO(GONE) | TO(DISCONNECTED) | TO(RECOVERED) |
                                TO(UNREACHABLE)},
    [AGENT_GONE] = {"gone", MU_SM_INITIAL | MU_SM_FINAL, 0},
};

const struct mu_sm master_agent_sm = {"master's agent", agent_states, AGENT_STATES};

struct master_agent *master_agent_find(const struct master *m,
                                       const struct mu_agent_id *id)
{
    return mu_map_get(&m->leadership->agents, id->s);
}

static void store_info(struct master_agent *a, const struct mu_agent_info *info)
{
    struct mu_agent_id id = a->info.id;
    mu_agent_info_release(&a->info);
    mu_agent_info_copy(&a->info, info);
    a->info.id = id;
    a->free_stale = true;
    mu_resources_release(&a->plain);
    mu_resources_release(&a->base);
}

void master_agent_set_info(struct master *m,
                           struct master_agent *a,
                           const struct mu_agent_info *info)
{
    /* The info contains the address, which is the key of the index. */
    master_address_leave(m, a);
    store_info(a, info);
    a->unavailable = master_machine_when(m->leadership, &a->info);
    master_address_enter(m, a);
}

struct master_agent *master_agent_create(struct master *m,
                                         const struct mu_agent_info *info,
                                         enum master_agent_state state)
{
    struct master_agent *a = MU_NEW(struct master_agent);
    a->peer.kind = PEER_AGENT;
    a->state = state;
    a->came_from = state;
    mu_list_init(&a->tasks);
    mu_list_init(&a->offers);
    mu_list_init(&a->executors);
    mu_list_init(&a->operations);
    mu_list_init(&a->queued);
    mu_list_init(&a->by_age);
    mu_list_init(&a->leaving);
    mu_list_init(&a->miscounted);
    mu_list_init(&a->inverse);
    master_timer_init(&a->timer, a);
    master_timer_init(&a->drain_timer, a);
    master_timer_init(&a->lease_timer, a);
    a->info.id = info->id;
    store_info(a, info);
    a->unavailable = master_machine_when(m->leadership, &a->info);
    void *before = mu_map_put(&m->leadership->agents, a->info.id.s, a);
    /* The callers have checked that the id is new. */
    MU_ASSERT(before == NULL);
    m->leadership->agents_in[state]++;
    master_address_enter(m, a);
    return a;
}

void master_agent_leave_allocator(struct master *m, struct master_agent *a)
{
    if (a->in_allocator) {
        allocator_remove_agent(&m->leadership->allocator, &a->alloc);
        a->in_allocator = false;
    }
}

void master_agent_destroy(struct master *m, struct master_agent *a)
{
    MU_PRE(mu_list_empty(&a->offers) && mu_list_empty(&a->tasks) &&
           mu_list_empty(&a->executors) && mu_list_empty(&a->operations) &&
           mu_list_empty(&a->inverse));
    master_address_leave(m, a);
    master_link_forget(m, &a->peer);
    master_timer_stop(m, &a->timer);
    master_timer_stop(m, &a->drain_timer);
    master_timer_stop(m, &a->lease_timer);
    mu_list_remove(&a->queued);
    mu_list_remove(&a->by_age);
    mu_list_remove(&a->leaving);
    mu_list_remove(&a->miscounted);
    master_agent_leave_allocator(m, a);
    m->leadership->agents_in[a->state]--;
    (void)mu_map_remove(&m->leadership->agents, a->info.id.s);
    master_agent_release_holdings(a);
    mu_resources_release(&a->used);
    mu_resources_release(&a->offered);
    mu_resources_release(&a->free);
    mu_resources_release(&a->plain);
    mu_resources_release(&a->base);
    mu_msg_release(&a->waiting);
    mu_agent_info_release(&a->info);
    free(a->trouble);
    free(a->clone.hostname);
    free(a->clone.ip);
    free(a);
}

void master_agent_move(struct master *m, struct master_agent *a, uint32_t state)
{
    m->leadership->agents_in[a->state]--;
    a->state = mu_sm_move(&master_agent_sm, a->state, state);
    m->leadership->agents_in[a->state]++;
}

void master_agent_expel(struct master *m, uint64_t link, const char *text)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SHUTDOWN);
    mu_msg_set_text(&msg, text);
    /* The agent obeys SHUTDOWN only if it comes from the newest leader, which it
     * recognizes by the epoch. */
    msg.epoch = m->leadership->epoch;
    master_send(m, link, &msg);
}

void master_agent_shut_down(struct master *m, uint64_t link, const char *text)
{
    master_agent_expel(m, link, text);
    master_close(m, link);
}

uint64_t master_agent_timeout_ms(const struct master *m)
{
    /* 75 s with the defaults, as in Mesos. */
    return m->cfg.agent_ping_timeout_ms * m->cfg.max_agent_ping_timeouts;
}
