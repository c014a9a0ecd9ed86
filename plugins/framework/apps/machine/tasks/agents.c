/* See agents.h. */
#include "machine/tasks/agents.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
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
    MU_ASSERT(a->shares.count == 0);
    MU_VEC_RELEASE(&a->shares);
    free(a);
}

/* Returns false if the app has no share. Then *out_at is the place for it. */
static bool
find_share(const struct sched_agent *a, const struct sched_app *app, size_t *out_at)
{
    size_t low = 0, high = a->shares.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if ((uintptr_t)a->shares.v[middle].app < (uintptr_t)app) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *out_at = low;
    return low < a->shares.count && a->shares.v[low].app == app;
}

void agents_count_task(const struct sched_task *t, bool is_added)
{
    if (t->counted_leaving || t->counted_class == CLASS_KILLING ||
        t->counted_class == CLASS_INACTIVE) {
        return;
    }
    struct sched_agent *a = t->agent;
    size_t at;
    if (!find_share(a, t->app, &at)) {
        const struct agent_share empty = {.app = t->app};
        MU_VEC_INSERT(&a->shares, at, empty);
    }
    uint32_t *n = a->shares.v[at].n;
    if (is_added) {
        n[t->counted_old]++;
        return;
    }
    MU_ASSERT(n[t->counted_old] > 0);
    n[t->counted_old]--;
    if (n[0] + n[1] == 0) {
        MU_VEC_REMOVE(&a->shares, at);
    }
}

struct agent_share agents_share(const struct scheduler *s,
                                const struct mu_agent_id *id,
                                const struct sched_app *app)
{
    const struct sched_agent *a = agents_get(s, id);
    size_t at;
    return a != NULL && find_share(a, app, &at) ? a->shares.v[at]
                                                : (struct agent_share){.app = app};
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
    return is_bound_to_agent(t) &&
           ((t->agent->state & MU_HOST_HAS_OTHERS) != 0 || has_moving_tasks(t->agent));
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
