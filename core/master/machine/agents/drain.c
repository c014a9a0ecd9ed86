/* See drain.h. */
#include "master/machine/agents/drain.h"

#include <inttypes.h>

#include <muster/log.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/gone.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/reports.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executor_messages.h"
#include "master/machine/executors/executors.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/offers/offers.h"
#include "master/machine/registry_writes.h"
#include "master/machine/tasks/kill.h"
#include "master/machine/timers.h"

#define NS_PER_MS 1000000

static bool is_same(const struct master_drain *a, const struct master_drain *b)
{
    return a->deactivated == b->deactivated && a->state == b->state &&
           a->has_grace == b->has_grace && a->grace_ms == b->grace_ms &&
           a->mark_gone == b->mark_gone && a->began_ms == b->began_ms &&
           a->deadline_ms == b->deadline_ms;
}

/* ---- the registry ---- */

void master_drain_store(struct master *m,
                        struct master_agent *a,
                        const struct master_drain *drain,
                        uint64_t order)
{
    a->drain_written = *drain;
    master_commit_drain(m, a, order);
}

void master_drain_on_stored(struct master *m,
                            struct master_agent *a,
                            const struct master_drain *drain)
{
    if (!is_same(&a->drain, drain)) {
        a->drain = *drain;
        master_leaving_mark(m, a);
    }
}

void master_drain_on_failed(struct master *m, struct master_agent *a)
{
    /* A later write may still be under way. */
    const struct master_drain *last = master_commit_last_drain(m, a);
    a->drain_written = last != NULL ? *last : a->drain;
}

void master_drains_on_restored(struct master *m)
{
    mu_map_foreach (e, &m->leadership->agents) {
        struct master_agent *a = e->value;
        bool is_late = a->drain.state == MU_DRAINING && a->drain.deadline_ms != 0 &&
                       a->drain.deadline_ms <= m->now.wall_ms;
        if (a->state == AGENT_GONE || !(is_late || a->drain.mark_gone)) {
            continue;
        }
        master_log(m, MU_WARN,
                   "the backup has a drain %s. The host keeps its tasks, and gets no "
                   "new ones until 'muster node undrain': host=%s",
                   is_late ? "whose deadline has passed" : "that would remove its host",
                   a->info.hostname);
        /* Do not wait for the registry, because the agent may return before it answers.
         */
        a->drain = (struct master_drain){.deactivated = true};
        master_drain_store(m, a, &a->drain, 0);
    }
}

/* ---- the agent's process ---- */

static void tell(struct master *m, struct master_agent *a)
{
    static const struct master_drain none;
    const struct master_drain *now = a->drain.state == MU_DRAINING ? &a->drain : &none;
    if (is_same(now, &a->drain_told)) {
        return;
    }
    a->drain_told = *now;
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_DRAIN);
    msg.latest_state = now->state;
    msg.has_grace = now->has_grace;
    msg.grace_ms = now->grace_ms;
    msg.mark_gone = now->mark_gone;
    master_send(m, a->peer.link, &msg);
}

void master_drain_on_return(struct master *m, struct master_agent *a)
{
    a->drain_told = (struct master_drain){0};
    /* The reboot is over, or the agent and the lease's client will ask again. */
    a->is_shutting_down = a->has_lease = false;
    tell(m, a);
    master_leaving_mark(m, a);
}

void master_drain_on_shutdown(struct master *m, struct master_agent *a)
{
    master_log(m, MU_INFO, "a host shuts down, so the master stops its tasks: host=%s",
               a->info.hostname);
    a->is_shutting_down = true;
    master_leaving_mark(m, a);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_PING);
    msg.latest_state = MU_DRAINING;
    master_send(m, a->peer.link, &msg);
}

void master_drain_lease(struct master *m, struct master_agent *a, uint64_t lease_ms)
{
    a->has_lease = true;
    a->lease_end_ms = m->now.mono_ms + lease_ms;
    master_leaving_mark(m, a);
}

/* ---- tasks ---- */

enum way {
    WAY_MOVES, /* the framework ends its tasks itself */
    WAY_KILL,
    WAY_WAIT /* the framework's capabilities are not known yet */
};

static enum way way_of(const struct master *m, const struct master_framework *f)
{
    if ((f->info.capabilities & MU_CAP_MOVES) != 0) {
        return WAY_MOVES;
    }
    /* After a failover, the capabilities come from agents and date from the launch of the
     * tasks. The scheduler may have MU_CAP_MOVES by now, so wait until it subscribes, or
     * until the agents' time to re-register is over. */
    bool is_known = f->state != FRAMEWORK_RECOVERED || m->leadership->failover.is_over;
    return is_known ? WAY_KILL : WAY_WAIT;
}

static void end_task(struct master *m, struct master_task *t)
{
    bool is_shorter = master_kill_limit_grace(t);
    if (t->kill_asked && !is_shorter) {
        return; /* it is ending already */
    }
    t->kill_asked = true;
    master_kill_send(m, t);
}

static void ask(struct master *m, struct master_agent *a, struct master_framework *f)
{
    /* A drain begins at once, but maintenance can be planned for next week. */
    const struct mu_unavailability now = {.is_set = true,
                                          .start_ns = a->drain.began_ms * NS_PER_MS};
    bool is_draining = master_agent_is_draining(a);
    master_inverse_ask(m, f, a, is_draining ? &now : &a->unavailable)->is_wanted = true;
}

/* Return true if the deadline of the agent's drain has passed. Otherwise set the timer
 * for the deadline. */
static bool watch_deadline(struct master *m, struct master_agent *a)
{
    if (a->drain.state != MU_DRAINING || a->drain.deadline_ms == 0) {
        return false;
    }
    if (a->drain.deadline_ms > m->now.wall_ms) {
        master_timer_set(m, &a->drain_timer, TIMER_DRAIN,
                         (uint64_t)(a->drain.deadline_ms - m->now.wall_ms));
        return false;
    }
    /* A pending write may be cancelling the drain, or moving its deadline. */
    return a->drain_written.deadline_ms == a->drain.deadline_ms;
}

static void end_late_task(struct master *m, struct master_task *t)
{
    if (!t->kill_asked) {
        master_log(m, MU_WARN,
                   "the deadline of a drain has passed, so the master kills a task: "
                   "task=%s host=%s",
                   t->id, t->agent->info.hostname);
    }
    end_task(m, t);
}

/* If agent a is draining, kill its tasks or ask their frameworks to move them, and shut
 * down its idle executors. For planned maintenance, only ask the frameworks to leave. */
static void empty(struct master *m, struct master_agent *a)
{
    bool is_draining = master_agent_is_draining(a);
    bool is_late = watch_deadline(m, a);
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        struct master_framework *f = master_scheduler_of(t->framework);
        if (mu_task_state_is_terminal(t->state) || t->is_unreachable ||
            t->framework->state == FRAMEWORK_TERMINATING) {
            continue; /* the task has ended or is being ended already */
        }
        master_hold_review(m, t); /* the drain may shorten it */
        enum way way = is_draining ? way_of(m, f) : WAY_MOVES;
        if (way == WAY_MOVES) {
            ask(m, a, f);
        }
        if (way == WAY_KILL || a->is_shutting_down) {
            end_task(m, t);
        } else if (is_late) {
            end_late_task(m, t);
        }
    }
    mu_list_each (struct master_executor, e, &a->executors, on_agent) {
        if (e->framework->state == FRAMEWORK_TERMINATING) {
            continue;
        }
        if (!is_draining) {
            ask(m, a, master_scheduler_of(e->framework));
        } else if (!e->is_doomed && !master_executor_is_used(e)) {
            /* The executor may wait for more tasks, but none will come. */
            master_executor_shut_down(m, e);
        }
    }
}

/* Frameworks that have left the agent need not answer any more. */
static void rescind_unwanted(struct master *m, struct master_agent *a)
{
    mu_list_each (struct master_inverse, i, &a->inverse, on_agent) {
        if (!i->is_wanted) {
            master_inverse_rescind(m, i);
        }
        i->is_wanted = false;
    }
}

/* ---- one agent ---- */

static void settle_offers(struct master *m, struct master_agent *a)
{
    bool may = master_agent_may_be_offered(a);
    if (a->in_allocator && a->alloc.is_active != may) {
        allocator_activate_agent(&m->leadership->allocator, &a->alloc, may);
    }
    if (!may) {
        master_agent_rescind_offers(m, a);
    }
}

static void complete(struct master *m, struct master_agent *a)
{
    struct master_drain done = a->drain_written;
    done.state = MU_DRAINED;
    master_log(m, MU_INFO, "agent drained: agent=%s host=%s after_ms=%" PRId64,
               a->info.id.s, a->info.hostname, m->now.wall_ms - a->drain.began_ms);
    master_drain_store(m, a, &done, 0);
}

/* The maintenance of the agent's machine begins. Frameworks will now replace the agent's
 * tasks. The agent would not notice that and would keep the tasks running, so it must
 * shut down. */
static void take_down(struct master *m, struct master_agent *a)
{
    if (!master_agent_is_registered(a) && a->state != AGENT_RECOVERED) {
        /* The registry is storing a change, or the agent is unreachable or gone. */
        return;
    }
    master_agent_expel(m, a->peer.link, "Machine is `DOWN`");
    master_agent_remove(m, a, "its machine is down for maintenance");
}

static void settle(struct master *m, struct master_agent *a)
{
    if (master_machine_is_down(m->leadership, &a->info)) {
        take_down(m, a);
        return;
    }
    a->has_lease = a->has_lease && a->lease_end_ms > m->now.mono_ms;
    if (a->has_lease) {
        master_timer_set(m, &a->lease_timer, TIMER_DRAIN,
                         a->lease_end_ms - m->now.mono_ms);
    }
    settle_offers(m, a);
    master_report_host(m, a);
    /* Read mark_gone from drain_written, because a pending write may be reactivating the
     * agent. */
    if (a->drain.state == MU_DRAINED && a->drain_written.mark_gone) {
        master_agent_mark_gone(m, a, 0);
        return;
    }
    if (a->state != AGENT_ACTIVE) {
        return; /* the drain continues when the agent is back */
    }
    tell(m, a);
    master_timer_stop(m, &a->drain_timer); /* empty() sets it again */
    if (!master_agent_is_draining(a) && !a->unavailable.is_set) {
        master_agent_end_inverse(m, a);
        return;
    }
    empty(m, a);
    rescind_unwanted(m, a);
    if (a->drain.state == MU_DRAINING && a->drain_written.state == MU_DRAINING &&
        master_agent_is_empty(a)) {
        complete(m, a);
    }
}

void master_drains_settle(struct master *m)
{
    struct leadership *l = m->leadership;
    if (l->failover.is_over && !l->leaving.saw_failover_end) {
        l->leaving.saw_failover_end = true;
        /* From now on, way_of() does not wait for frameworks to subscribe. So check all
         * agents again. */
        mu_map_foreach (e, &l->agents) {
            master_leaving_mark_if_affected(m, e->value);
        }
    }
    struct mu_list *node;
    while ((node = mu_list_pop(&l->leaving.agents)) != NULL) {
        settle(m, mu_list_entry(node, struct master_agent, leaving));
    }
}
