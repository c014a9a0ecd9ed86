/* See agents.h. */
#include "machine/tasks/agents.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

struct sched_agent *agents_get(const struct scheduler *s, const struct mu_agent_id *id)
{
    return mu_map_get(&s->agents, id->s);
}

static const struct sched_host *host_of(struct sched_agent *a,
                                        const char *name,
                                        const char *ip,
                                        const struct mu_pairs *attributes)
{
    for (const struct sched_host *h = a->hosts; h != NULL; h = h->older) {
        if (strcmp(h->name, name) == 0 && texts_equal(h->ip, ip) &&
            texts_pairs_same_order(&h->attributes, attributes)) {
            return h;
        }
    }
    struct sched_host *h = MU_NEW(struct sched_host);
    h->name = mu_xstrdup(name);
    h->ip = mu_xstrdup(ip);
    mu_pairs_copy(&h->attributes, attributes);
    h->older = a->hosts;
    a->hosts = h;
    return h;
}

void agents_add_task(struct scheduler *s,
                     struct sched_task *t,
                     const struct mu_agent_id *id,
                     const char *host,
                     const char *ip,
                     const struct mu_pairs *attributes)
{
    struct sched_agent *a = agents_get(s, id);
    if (a == NULL) {
        a = MU_NEW(struct sched_agent);
        a->id = *id;
        const struct known_host *known = mu_omap_get(&s->hosts.all, id->s);
        a->state = known != NULL ? known->state : 0;
        mu_list_init(&a->tasks);
        mu_map_put(&s->agents, id->s, a);
    }
    t->agent = a;
    t->host = host_of(a, host, ip, attributes);
    mu_list_append(&a->tasks, &t->on_agent);
}

void agents_remove_task(struct scheduler *s, struct sched_task *t)
{
    struct sched_agent *a = t->agent;
    mu_list_remove(&t->on_agent);
    if (!mu_list_empty(&a->tasks)) {
        return;
    }
    while (a->hosts != NULL) {
        struct sched_host *h = a->hosts;
        a->hosts = h->older;
        free(h->name);
        free(h->ip);
        mu_pairs_release(&h->attributes);
        free(h);
    }
    (void)mu_map_remove(&s->agents, a->id.s);
    free(a);
}

static bool is_bound_to_agent(const struct sched_task *t)
{
    return t->def->disk_count + t->def->borrows.count > 0;
}

/* Instances of apps with `everyHost` do not move, and end last of all. */
static bool has_moving_tasks(const struct sched_agent *a)
{
    mu_list_each (const struct sched_task, t, &a->tasks, on_agent) {
        if (t->is_counted && t->is_leaving && !is_bound_to_agent(t) &&
            t->app->slots.def == NULL) {
            return true;
        }
    }
    return false;
}

bool agents_must_outlast_others(const struct sched_task *t)
{
    return is_bound_to_agent(t) && has_moving_tasks(t->agent);
}

void agents_task_has_left(struct scheduler *s, const struct sched_task *t)
{
    if (is_bound_to_agent(t) || has_moving_tasks(t->agent)) {
        return;
    }
    mu_list_each (const struct sched_task, other, &t->agent->tasks, on_agent) {
        if (other->is_counted) {
            app_mark_dirty(s, other->app);
        }
    }
}
