/* The master's entry points: create, destroy, step, deadline.
 *
 * A step hands one event to the file that handles it. Then the step handles the
 * consequences of the event, always in the same order. Last, the step offers the free
 * resources to frameworks. */
#include "master/machine/master.h"

#include <stdlib.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/prng.h"
#include "master/machine/agents/disconnect.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/old_records.h"
#include "master/machine/agents/reports.h"
#include "master/machine/agents/silence.h"
#include "master/machine/agents/timeouts.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/frameworks/subscribe.h"
#include "master/machine/frameworks/teardown.h"
#include "master/machine/leadership.h"
#include "master/machine/link_table.h"
#include "master/machine/messages.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/make_offers.h"
#include "master/machine/offers/offers.h"
#include "master/machine/orders/orders.h"
#include "master/machine/orders/quotas.h"
#include "master/machine/registry_answers.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/kill.h"
#include "master/machine/tasks/reconcile.h"

#define TIMERS_AT_ONCE 32 /* in one tick */
#define HOUR_MS (UINT64_C(3600) * 1000)

struct master *master_create(const struct master_config *cfg)
{
    MU_PRE(cfg->allocation_interval_ms > 0); /* we divide by it */
    struct master *m = MU_NEW(struct master);
    static const struct watchers none;
    m->cfg = *cfg;
    m->cfg.watchers = cfg->watchers != NULL ? cfg->watchers : &none;
    m->cfg.hostname = mu_xstrdup(cfg->hostname != NULL ? cfg->hostname : "");
    m->cfg.ip = mu_xstrdup(cfg->ip != NULL ? cfg->ip : "");
    m->cfg.version = mu_xstrdup(cfg->version != NULL ? cfg->version : "");
    m->cfg.weights = cfg->weights != NULL ? mu_xstrdup(cfg->weights) : NULL;
    mu_prng_seed(&m->prng, cfg->seed);
    mu_map_init(&m->ends, cfg->seed);
    m->mode = MASTER_STANDBY;
    return m;
}

void master_destroy(struct master *m)
{
    if (m == NULL) {
        return;
    }
    /* The functions below need a place for their effects, although the effects are
     * discarded. */
    struct master_effects dropped = {0};
    m->out = &dropped;
    if (m->leadership != NULL) {
        master_leadership_end(m, "destroyed");
    }
    master_free_ended(m, 0);
    master_effects_release(&dropped);
    master_forget_leader(m);
    mu_map_foreach (e, &m->ends) {
        free(e->value);
    }
    mu_map_release(&m->ends);
    /* The config declares these strings const, but master_create() has copied them. */
    free((void *)(uintptr_t)m->cfg.hostname);
    free((void *)(uintptr_t)m->cfg.ip);
    free((void *)(uintptr_t)m->cfg.version);
    free((void *)(uintptr_t)m->cfg.weights);
    free(m);
}

/* Apps and jobs do not wait for agents that seem dead. Other frameworks do, as in Mesos:
 * see suits() in offers/make_offers.c. */
static bool are_offers_held(const struct master *m)
{
    return master_quotas_wait(m) && !m->leadership->failover.has_verdict;
}

/* ---- timers ---- */

static void fire(struct master *m, const struct master_timer *t, uint64_t late_ms)
{
    switch ((enum master_timer_kind)t->kind) {
    case TIMER_PING:
        master_agent_on_ping_timer(m, t->owner, late_ms);
        break;
    case TIMER_AGENT_GRACE:
        master_agent_expire(m, t->owner);
        break;
    case TIMER_HEARTBEAT:
        master_framework_heartbeat(m, t->owner);
        break;
    case TIMER_FRAMEWORK_GRACE:
        master_framework_on_timeout(m, t->owner);
        break;
    case TIMER_OFFER:
        master_offer_expire(m, t->owner);
        break;
    case TIMER_ANSWER:
        master_answer_some(m, t->owner);
        break;
    case TIMER_STALL:
        master_offers_stall(m, t->owner);
        break;
    case TIMER_MISSING_AGENTS:
        master_missing_agents_decide(m);
        break;
    case TIMER_UNREACHABLE_TURN:
        master_unreachable_run(m);
        break;
    case TIMER_SILENCE:
        master_silence_on_round(m, late_ms);
        break;
    case TIMER_OLD_RECORDS:
        master_old_records_delete(m);
        break;
    case TIMER_REGISTRY_SLOW:
        master_registry_warn(m);
        break;
    case TIMER_DRAIN:
        master_leaving_mark(m, t->owner);
        break;
    case TIMER_HOLD:
        master_kill_on_hold_timer(m, t->owner);
        break;
    case TIMER_INVERSE:
        master_leaving_mark(m, ((struct master_inverse *)t->owner)->agent);
        break;
    }
}

/* Timers that are left keep the deadline in the past, so another tick follows. */
static void on_tick(struct master *m, uint64_t lag_ms)
{
    /* Handling a timer can free other timers, so fetch the earliest timer again in each
     * iteration. */
    for (int i = 0; i < TIMERS_AT_ONCE && m->leadership != NULL; i++) {
        const struct mu_heap_node *top = mu_heap_top(&m->leadership->timers);
        if (top == NULL || top->key > m->now.mono_ms) {
            break;
        }
        /* The lag counts twice, because it may have grown since the ping was sent. */
        uint64_t late_ms = m->now.mono_ms - top->key + 2 * lag_ms;
        const struct master_timer *t = mu_container_of(
            mu_heap_pop(&m->leadership->timers), struct master_timer, node);
        fire(m, t, late_ms);
    }
}

uint64_t master_deadline_ms(const struct master *m)
{
    if (m->ended != NULL) {
        return m->now.mono_ms;
    }
    /* Timers are set only after the registry has been read. */
    if (m->mode != MASTER_LEADING) {
        return MU_NEVER_MS;
    }
    const struct mu_heap_node *top = mu_heap_top(&m->leadership->timers);
    /* The allocator does not run while quotas hold back offers. Its deadline would stay
     * in the past, so ignore it. */
    uint64_t filters = are_offers_held(m)
                           ? MU_NEVER_MS
                           : allocator_deadline_ms(&m->leadership->allocator);
    return top != NULL && top->key < filters ? top->key : filters;
}

static void on_link_closed(struct master *m, uint64_t link)
{
    struct master_agent *a = master_link_agent(m, link);
    struct master_framework *f = master_link_framework(m, link);
    if (a != NULL) {
        master_agent_disconnect(m, a);
    } else if (f != NULL) {
        master_framework_disconnect(m, f);
    }
}

/* Registry events carry the epoch of the leadership that asked for them. Events of an
 * earlier leadership are ignored. */
static bool of_this_recovery(const struct master *m, const struct master_event *ev)
{
    return m->mode == MASTER_RECOVERING &&
           (ev->epoch == 0 || ev->epoch == m->leadership->epoch);
}

static void dispatch(struct master *m, const struct master_event *ev)
{
    switch ((enum master_event_type)ev->type) {
    case MASTER_EV_TICK:
        master_free_ended(m, m->cfg.drop_at_once);
        on_tick(m, ev->lag_ms);
        break;
    case MASTER_EV_ELECTED:
        master_on_elected(m, ev->epoch);
        break;
    case MASTER_EV_LOST:
        /* The machine may have stepped down by itself already. */
        if (m->leadership != NULL) {
            master_leadership_end(m, ev->text != NULL ? ev->text : "no reason given");
        }
        break;
    case MASTER_EV_LEADER:
        master_on_leader(m, ev->leader);
        break;
    case MASTER_EV_ENTRY:
        if (of_this_recovery(m, ev) && ev->record != NULL) {
            master_on_entry(m, ev->record);
        }
        break;
    case MASTER_EV_RECOVERED:
        if (of_this_recovery(m, ev)) {
            master_on_recovered(m, ev);
        }
        break;
    case MASTER_EV_COMMITTED:
        master_on_committed(m, ev->token, ev->status, ev->text);
        break;
    case MASTER_EV_MESSAGE:
        if (ev->msg != NULL) {
            master_on_message(m, ev->link, ev->msg);
        }
        break;
    case MASTER_EV_LINK_CLOSED:
        on_link_closed(m, ev->link);
        break;
    case MASTER_EV_ORDER:
        master_on_order(m, ev->token, ev->order);
        break;
    case MASTER_EV_QUEUE:
        if (m->mode == MASTER_LEADING) {
            master_note_queue(m, ev->has_queue);
        }
        break;
    }
}

static void make_offers(struct master *m, uint64_t step_us)
{
    const struct allocator *al = &m->leadership->allocator;
    uint64_t runs = al->runs;
    uint64_t began_us = m->cfg.clock_us != NULL ? m->cfg.clock_us() : 0;
    master_make_offers(m, master_quotas_wait(m));
    if (al->runs != runs && m->cfg.clock_us != NULL) {
        m->run_ms = (double)(m->cfg.clock_us() - began_us) / 1000;
        samples_add(&m->runs, m->now.mono_ms, HOUR_MS, m->run_ms);
        m->latency_ms = (double)(began_us - step_us) / 1000;
        samples_add(&m->latencies, m->now.mono_ms, HOUR_MS, m->latency_ms);
    }
}

void master_step(struct master *m,
                 const struct master_event *ev,
                 struct master_effects *out)
{
    /* Steps never nest. */
    MU_PRE(m->out == NULL);
    m->out = out;
    m->now = ev->now;
    m->is_own_event = ev->is_own;
    /* The state machine has no clock, so the time of the first event serves as the start
     * time. */
    if (m->start_ms == 0) {
        m->start_ms = ev->now.wall_ms;
    }
    uint64_t step_us = m->cfg.clock_us != NULL ? m->cfg.clock_us() : 0;
    dispatch(m, ev);
    if (m->mode == MASTER_LEADING) {
        /* The consequences of the event follow, always in this order. */
        master_orders_settle(m);
        master_missing_agents_settle(m);
        master_report_queue(m);
        master_frameworks_settle(m);
        master_drains_settle(m);
        master_agents_recount(m);
        if (!are_offers_held(m)) {
            make_offers(m, step_us);
        }
    }
    m->out = NULL;
}
