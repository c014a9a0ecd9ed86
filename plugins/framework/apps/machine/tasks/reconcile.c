/* Asks the master for the state of tasks. The scheduler sends RECONCILE in two
 * situations.
 *
 * Right after each subscription the scheduler asks about the tasks whose state is not
 * confirmed. It repeats this with growing pauses, because a master does not answer about
 * agents that have not registered again yet. In a large cluster, such questions would
 * only slow down the return of the agents. So there the scheduler first asks for the
 * tasks that the master has already, and names tasks only while no agents return.
 *
 * After reconcile_initial_ms, and then every reconcile_interval_ms, the scheduler asks
 * about all tasks, with at most SLICE tasks per message. Then it sends a RECONCILE that
 * names no task. The master answers with the state of all tasks of the framework, so the
 * scheduler also learns of tasks that are missing from its own tables. */
#include "machine/tasks/reconcile.h"

#include <stdio.h>
#include <string.h>

#include "base/map.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

/* Number of tasks in one RECONCILE message, and the pause before the next message. */
#define SLICE 250u
#define SLICE_PAUSE_MS 3u
/* While tasks are launched, their updates keep the scheduler busy. The answers to whole
 * slices would pile up behind them, with 3 kB each. */
#define BUSY_SLICE 16u
#define BUSY_AFTER_LAUNCH_MS 1000
#define MANY_TASKS 1000u
/* reconcile_soon() waits this long, so that many callers share one round. */
#define SOON_MS 5000u

static void ask_about(struct mu_msg *m, const struct sched_task *t)
{
    struct mu_task_status st = {
        .task_id = task_id_of(t), .agent_id = t->agent->id, .state = t->state};
    if (t->containers.count == 0) {
        mu_msg_add_status(m, &st);
    }
    /* Do not ask about containers that have ended, because the master may have forgotten
     * them. */
    for (size_t i = 0; i < t->containers.count; i++) {
        const struct scheduler_container *c = &t->containers.v[i];
        if (!mu_task_state_is_terminal(c->state)) {
            container_task_id(t->id, c->name, &st.task_id);
            st.state = c->state;
            mu_msg_add_status(m, &st);
        }
    }
}

/* Return the first task of the list and move it to the end. NULL: the list is empty. */
static struct mu_list *next_of(struct mu_list *waiting)
{
    struct mu_list *n = mu_list_first(waiting);
    if (n != NULL) {
        mu_list_remove(n);
        mu_list_append(waiting, n);
    }
    return n;
}

static void ask_about_none(struct scheduler *s)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    emit_send(s, &m);
}

/* The master of this process announces the tasks of each agent that returns. A remote
 * master may be one of Mesos, which does not. */
static bool awaits_many(const struct scheduler *s)
{
    return !s->cfg.has_remote_master && s->unheard_count > MANY_TASKS;
}

static void ask_later(struct scheduler *s)
{
    s->reconcile.has_news = false;
    timer_set(s, &s->reconcile.unsure_timer,
              later_ms(s->now.mono_ms, RECONCILE_RETRY_MS));
}

void reconcile_on_news(struct scheduler *s, const struct mu_task_status *st)
{
    /* The answers to a round must not hold up that round. */
    if (s->reconcile.to_ask == 0 || strcmp(st->reason, "REASON_RECONCILIATION") != 0) {
        s->reconcile.has_news = true;
    }
}

void reconcile_unsure(struct scheduler *s)
{
    if (s->link != LINK_SUBSCRIBED || s->unheard_count == 0) {
        s->reconcile.to_ask = 0;
        return; /* the next subscription or unconfirmed task sets the timer again */
    }
    s->reconcile.is_patient = s->reconcile.has_news;
    if (awaits_many(s) && s->reconcile.has_news) {
        ask_later(s);
        return;
    }
    s->reconcile.to_ask =
        s->reconcile.to_ask == 0 ? s->unheard_count : s->reconcile.to_ask;
    /* A round asks about each task once. It may need several messages. */
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    while (s->reconcile.to_ask > 0 && m.status_count < SLICE) {
        const struct mu_list *n = next_of(&s->unheard);
        s->reconcile.to_ask = n != NULL ? s->reconcile.to_ask - 1 : 0;
        if (n != NULL) {
            ask_about(&m, mu_list_entry(n, struct sched_task, unheard));
        }
    }
    emit_send(s, &m);
    if (s->reconcile.to_ask > 0) {
        timer_set(s, &s->reconcile.unsure_timer,
                  later_ms(s->now.mono_ms, SLICE_PAUSE_MS));
        return;
    }
    timer_set(s, &s->reconcile.unsure_timer,
              later_ms(s->now.mono_ms, s->reconcile.unsure_delay_ms));
    uint64_t next = s->reconcile.unsure_delay_ms * 2;
    s->reconcile.unsure_delay_ms =
        next < s->cfg.reconcile_initial_ms ? next : s->cfg.reconcile_initial_ms;
}

void reconcile_begin(struct scheduler *s)
{
    s->reconcile.to_ask_all = 0;
    s->reconcile.to_ask = 0;
    s->reconcile.unsure_delay_ms = RECONCILE_RETRY_MS;
    timer_set(s, &s->reconcile.all_timer,
              later_ms(s->now.mono_ms, s->cfg.reconcile_initial_ms));
    if (awaits_many(s)) {
        ask_about_none(s);
        ask_later(s);
    } else {
        reconcile_unsure(s);
    }
}

void reconcile_agent(struct scheduler *s, const struct sched_agent *agent)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    mu_list_each (const struct sched_task, t, &agent->tasks, on_agent) {
        if (t->phase == TASK_LAUNCHED) {
            ask_about(&m, t);
        }
    }
    if (m.status_count > 0) {
        emit_send(s, &m);
    }
}

void reconcile_soon(struct scheduler *s)
{
    uint64_t at_ms = later_ms(s->now.mono_ms, SOON_MS);
    const struct mu_heap_node *next = &s->reconcile.all_timer.node;
    if (!mu_heap_has(next) || at_ms < next->key) {
        timer_set(s, &s->reconcile.all_timer, at_ms);
    }
}

static void ask_about_home(struct mu_msg *m, const struct sched_home *h)
{
    struct mu_task_status st = {.agent_id = h->agent_id, .state = MU_TASK_STAGING};
    (void)snprintf(st.task_id.s, sizeof(st.task_id.s), "volumes.%s", h->id.s);
    mu_msg_add_status(m, &st);
}

void reconcile_guarded(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    mu_omap_foreach (e, &s->homes.guarded) {
        const struct sched_home *h = e->value;
        if (s->link == LINK_SUBSCRIBED && strcmp(h->agent_id.s, agent_id->s) == 0) {
            struct mu_msg m;
            mu_msg_init(&m, MU_MSG_RECONCILE);
            if (h->task != NULL && h->task->phase == TASK_LAUNCHED) {
                ask_about(&m, h->task);
            }
            ask_about_home(&m, h);
            emit_send(s, &m);
        }
    }
}

/* If an operator marks an agent as gone while no task of ours runs there, the master
 * sends no update. The scheduler would then wait for the volumes on that agent for ever.
 * So invent a task on each agent that has a home (homes/homes.h) without a task,
 * and ask about that task. If the agent is gone, the master answers
 * TASK_GONE_BY_OPERATOR. The answer applies to all homes on the agent, so one question
 * for each agent is enough. */
static void ask_about_homes(struct scheduler *s)
{
    struct mu_map asked; /* agent id -> one of its homes */
    mu_map_init(&asked, s->cfg.seed);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    mu_omap_foreach (e, &s->homes.all) {
        struct sched_home *h = e->value;
        if (h->task != NULL || mu_map_put(&asked, h->agent_id.s, h) != NULL) {
            continue;
        }
        ask_about_home(&m, h);
        if (m.status_count == SLICE) {
            emit_send(s, &m);
            mu_msg_init(&m, MU_MSG_RECONCILE);
        }
    }
    mu_map_release(&asked);
    if (m.status_count > 0) {
        emit_send(s, &m);
    } else {
        mu_msg_release(&m);
    }
}

void reconcile_all(struct scheduler *s)
{
    if (s->link != LINK_SUBSCRIBED) {
        return;
    }
    if (awaits_many(s) && s->reconcile.is_patient) {
        timer_set(s, &s->reconcile.all_timer,
                  later_ms(s->now.mono_ms, RECONCILE_RETRY_MS));
        return;
    }
    s->reconcile.to_ask_all =
        s->reconcile.to_ask_all == 0 ? s->tasks.count : s->reconcile.to_ask_all;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    int64_t quiet_ms = s->now.wall_ms - s->launches.last_task_ms;
    size_t most = quiet_ms >= 0 && quiet_ms < BUSY_AFTER_LAUNCH_MS ? BUSY_SLICE : SLICE;
    for (size_t i = 0; s->reconcile.to_ask_all > 0 && i < most; i++) {
        const struct mu_list *n = next_of(&s->known);
        const struct sched_task *t =
            n != NULL ? mu_list_entry(n, struct sched_task, known) : NULL;
        s->reconcile.to_ask_all = t != NULL ? s->reconcile.to_ask_all - 1 : 0;
        /* Skip tasks whose ACCEPT has not been sent, because the master does not know
         * them yet. Also skip tasks that have ended. */
        if (t != NULL && t->phase == TASK_LAUNCHED) {
            ask_about(&m, t);
        }
    }
    if (m.status_count > 0) {
        emit_send(s, &m);
    }
    if (s->reconcile.to_ask_all > 0) {
        timer_set(s, &s->reconcile.all_timer, later_ms(s->now.mono_ms, SLICE_PAUSE_MS));
        return;
    }
    ask_about_homes(s);
    ask_about_none(s);
    timer_set(s, &s->reconcile.all_timer,
              later_ms(s->now.mono_ms, s->cfg.reconcile_interval_ms));
}
