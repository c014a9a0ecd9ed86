/* See leaving.h. */
#include "machine/moves/leaving.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

#define NS_PER_MS 1000000

struct leaving_agent {
    struct mu_agent_id id;
    struct mu_offer_id offer_id; /* of the inverse offer */
    struct mu_unavailability when;
    bool is_due; /* the tasks must leave now */
};

/* ---- times ---- */

/* The wall time at which tasks begin to leave. This is --draining_seconds before the
 * agent becomes unavailable. */
static int64_t begin_ms(const struct scheduler *s, const struct mu_unavailability *u)
{
    int64_t start_ms = u->start_ns / NS_PER_MS;
    int64_t ahead_ms =
        s->cfg.draining_ms < INT64_MAX / 4 ? (int64_t)s->cfg.draining_ms : INT64_MAX / 4;
    return start_ms > INT64_MIN / 4 ? start_ms - ahead_ms : INT64_MIN / 4;
}

/* The wall time at which the agent is available again. */
static int64_t end_ms(const struct mu_unavailability *u)
{
    int64_t start_ms = u->start_ns / NS_PER_MS;
    uint64_t length_ms = u->duration_ns / NS_PER_MS;
    bool is_endless = u->duration_ns == 0 || length_ms > INT64_MAX / 4;
    return is_endless ? INT64_MAX : start_ms + (int64_t)length_ms;
}

/* Must tasks leave the agent at this moment? A request without a time applies at once. So
 * does the request for a drained agent, because its time is the beginning of the
 * drain. */
static bool is_due(const struct scheduler *s, const struct mu_unavailability *u)
{
    return !u->is_set || (begin_ms(s, u) <= s->now.wall_ms && s->now.wall_ms < end_ms(u));
}

static void set_timer(struct scheduler *s)
{
    int64_t next_ms = INT64_MAX;
    mu_omap_foreach (e, &s->leaving.agents) {
        const struct leaving_agent *l = e->value;
        int64_t at_ms = !l->when.is_set ? INT64_MAX
                        : l->is_due     ? end_ms(&l->when)
                                        : begin_ms(s, &l->when);
        /* Skip times in the past, because that maintenance is over. */
        if (at_ms > s->now.wall_ms && at_ms < next_ms) {
            next_ms = at_ms;
        }
    }
    timer_set(s, &s->leaving.timer,
              next_ms == INT64_MAX
                  ? MU_NEVER_MS
                  : later_ms(s->now.mono_ms, (uint64_t)(next_ms - s->now.wall_ms)));
}

/* ---- tasks ---- */

/* Set is_leaving of all tasks on the agent. Returns the number of these tasks. */
static size_t
mark_tasks(struct scheduler *s, const struct mu_agent_id *agent_id, bool is_leaving)
{
    const struct sched_agent *a = agents_get(s, agent_id);
    if (a == NULL) {
        return 0;
    }
    size_t count = 0;
    mu_list_each (struct sched_task, t, &a->tasks, on_agent) {
        count++;
        t->is_leaving = is_leaving;
        task_touch(s, t);
        /* Constraints ignore the tasks that leave. */
        queue_places_changed(s, t->app);
    }
    return count;
}

static void set_due(struct scheduler *s, struct leaving_agent *l, bool due)
{
    l->is_due = due;
    size_t count = mark_tasks(s, &l->id, due);
    emit_log(s, MU_INFO,
             due ? "moving tasks off an agent: agent=%s tasks=%zu"
                 : "stopped moving tasks off an agent: agent=%s tasks=%zu",
             l->id.s, count);
}

/* ---- agents ---- */

static void drop(struct scheduler *s, const char *id)
{
    struct leaving_agent *l = mu_omap_get(&s->leaving.agents, id);
    if (l == NULL) {
        return;
    }
    if (l->is_due) {
        set_due(s, l, false);
    }
    (void)mu_omap_remove(&s->leaving.agents, id);
    free(l);
}

static void add(struct scheduler *s, const struct mu_offer *o)
{
    struct leaving_agent *l = mu_omap_get(&s->leaving.agents, o->agent_id.s);
    if (l == NULL) {
        l = MU_NEW(struct leaving_agent);
        l->id = o->agent_id;
        mu_omap_put(&s->leaving.agents, o->agent_id.s, l);
    }
    l->offer_id = o->id;
    l->when = o->unavailable;
    /* The master repeats its request when this scheduler subscribes again. Then the tasks
     * are marked already. */
    if (l->is_due != is_due(s, &l->when)) {
        set_due(s, l, !l->is_due);
    }
}

/* Accept the inverse offers, which is a promise to leave the agents. If an app cannot
 * leave an agent, its tasks stay there, and explain.h shows users why. The master waits
 * for these tasks in any case. */
static void accept(struct scheduler *s, const struct mu_msg *m)
{
    struct mu_msg answer;
    mu_msg_init(&answer, MU_MSG_ACCEPT_INVERSE);
    /* The master repeats its request after this time, which is harmless. */
    answer.refuse_ms = s->cfg.decline_ms;
    for (size_t i = 0; i < m->offer_count; i++) {
        mu_msg_add_offer_id(&answer, &m->offers[i].id);
    }
    emit_send(s, &answer);
}

static void rescind(struct scheduler *s, const struct mu_offer_id *offer_id)
{
    mu_omap_foreach_safe (e, &s->leaving.agents) {
        const struct leaving_agent *l = e->value;
        if (strcmp(l->offer_id.s, offer_id->s) == 0) {
            drop(s, e->key);
        }
    }
}

void leaving_on_message(struct scheduler *s, const struct mu_msg *m)
{
    if (m->type == MU_MSG_INVERSE_OFFERS) {
        for (size_t i = 0; i < m->offer_count; i++) {
            add(s, &m->offers[i]);
        }
        accept(s, m);
    } else {
        for (size_t i = 0; i < m->offer_id_count; i++) {
            rescind(s, &m->offer_ids[i]);
        }
    }
    set_timer(s);
}

void leaving_forget(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    drop(s, agent_id->s);
    set_timer(s);
}

bool leaving_is_due(const struct scheduler *s, const struct mu_agent_id *agent_id)
{
    const struct leaving_agent *l = mu_omap_get(&s->leaving.agents, agent_id->s);
    return l != NULL && l->is_due;
}

bool leaving_takes_tasks(const struct scheduler *s, const struct known_host *h)
{
    return (h->state & MU_HOST_TAKES_TASKS) != 0 &&
           !(h->all.unavailable.is_set && is_due(s, &h->all.unavailable));
}

void leaving_on_timer(struct scheduler *s)
{
    mu_omap_foreach (e, &s->leaving.agents) {
        struct leaving_agent *l = e->value;
        if (l->is_due != is_due(s, &l->when)) {
            set_due(s, l, !l->is_due);
        }
    }
    set_timer(s);
}

bool leaving_refuses(struct scheduler *s, const struct mu_offer *o)
{
    if (o->unavailable.is_set) {
        return is_due(s, &o->unavailable);
    }
    /* The master never offers the resources of a drained agent. So if this agent is in
     * our table, an operator has reactivated it. RESCIND_INVERSE was lost, because the
     * scheduler had no connection at that time. */
    if (mu_omap_get(&s->leaving.agents, o->agent_id.s) != NULL) {
        leaving_forget(s, &o->agent_id);
    }
    return false;
}

void leaving_clear(struct scheduler *s)
{
    mu_omap_foreach (e, &s->leaving.agents) {
        free(e->value);
    }
    mu_omap_release(&s->leaving.agents);
    timer_set(s, &s->leaving.timer, MU_NEVER_MS);
}
