/* See hosts.h. */
#include "machine/hosts/hosts.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/hosts/slots.h"
#include "machine/machine.h"
#include "machine/moves/rebalance.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tasks.h"
#include "views/runtimes.h"

static void tell_apps(struct scheduler *s, const char *id, const struct known_host *h)
{
    mu_omap_foreach (e, &s->hosts.apps) {
        slots_take_host(s, e->value, id, h);
        app_mark_dirty(s, e->value);
    }
}

static bool is_native(const struct known_host *h)
{
    return (h->all.runtimes & MU_RUNTIME_NATIVE) != 0;
}

void hosts_reconsider_native(struct scheduler *s)
{
    if (s->hosts.native_count == 0) {
        return;
    }
    s->demand.new_work = true;
    mu_omap_foreach (e, &s->hosts.all) {
        if (is_native(e->value)) {
            tell_apps(s, e->key, e->value);
        }
    }
}

static void tell_tasks(struct scheduler *s, const struct mu_agent_id *id, uint32_t state)
{
    struct sched_agent *agent = agents_get(s, id);
    if (agent == NULL) {
        return;
    }
    uint32_t changed = agent->state ^ state;
    agent->state = state;
    if ((changed & (MU_HOST_IS_SILENT | MU_HOST_SEEMS_DEAD | MU_HOST_HAS_OTHERS)) != 0) {
        mu_list_each (struct sched_task, t, &agent->tasks, on_agent) {
            task_touch(s, t);
        }
    }
    /* The master does not know the tasks of an awaited agent, so it only answers
     * questions: that they are unreachable, or that the agent has returned without them.
     */
    if ((changed & (MU_HOST_IS_OVERDUE | MU_HOST_IS_AWAITED)) != 0) {
        reconcile_agent(s, agent);
    }
}

static void take_return(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_agent_row *)row)->reregistered_ms != 0;
}

/* A host that is no newcomer has been away for as long as this leader knows. */
static struct known_host *add_host(struct scheduler *s, const char *id)
{
    bool has_returned = false;
    if (s->cfg.query_master != NULL) {
        (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, id, take_return,
                                  &has_returned);
    }
    struct known_host *h = MU_NEW(struct known_host);
    h->closed_ms = has_returned ? 1 : 0;
    mu_omap_put(&s->hosts.all, id, h);
    return h;
}

static void note_presence(struct scheduler *s, struct known_host *h)
{
    bool is_open = (h->state & MU_HOST_TAKES_TASKS) != 0 && !h->all.unavailable.is_set;
    if (is_open && h->closed_ms != 0) {
        rebalance_on_return(s, h->closed_ms);
        h->closed_ms = 0;
    } else if (!is_open && h->closed_ms == 0) {
        h->closed_ms = s->now.mono_ms;
    }
}

void hosts_on_message(struct scheduler *s, const struct mu_msg *m)
{
    const struct mu_offer *o = m->offers;
    if (m->offer_count == 0) {
        s->hosts.is_complete = true;
        mu_omap_foreach (e, &s->hosts.apps) {
            app_mark_dirty(s, e->value);
        }
    }
    if (m->offer_count != 1 || o->hostname == NULL) {
        return;
    }
    tell_tasks(s, &o->agent_id, m->latest_state);
    if ((m->latest_state & MU_HOST_IS_AWAITED) != 0) {
        return;
    }
    struct known_host *h = mu_omap_get(&s->hosts.all, o->agent_id.s);
    bool is_other = h == NULL ? plug_has_engine(o->runtimes)
                              : h->all.runtimes != o->runtimes ||
                                    !mu_pairs_equal(&h->all.attributes, &o->attributes);
    if (h == NULL) {
        h = add_host(s, o->agent_id.s);
    }
    s->hosts.native_count -= is_native(h);
    mu_offer_release(&h->all);
    mu_offer_copy(&h->all, o);
    s->hosts.native_count += is_native(h);
    h->state = m->latest_state;
    h->subscription = s->subscriptions;
    note_presence(s, h);
    tell_apps(s, o->agent_id.s, h);
    if (is_other) {
        hosts_reconsider_native(s);
    }
}

void hosts_forget(struct scheduler *s, const char *agent_id)
{
    struct known_host *h = mu_omap_get(&s->hosts.all, agent_id);
    if (h != NULL) {
        tell_apps(s, agent_id, NULL);
        s->hosts.native_count -= is_native(h);
        (void)mu_omap_remove(&s->hosts.all, h->all.agent_id.s);
        mu_offer_release(&h->all);
        free(h);
    }
}

void hosts_forget_stale(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->hosts.all) {
        const struct known_host *h = e->value;
        if (h->subscription != s->subscriptions) {
            hosts_forget(s, e->key);
        }
    }
}

void hosts_clear(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->hosts.all) {
        hosts_forget(s, e->key);
    }
    mu_omap_release(&s->hosts.all);
    mu_omap_release(&s->hosts.apps);
}
