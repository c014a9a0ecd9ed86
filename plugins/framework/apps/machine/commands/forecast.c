/* See forecast.h. */
#include "machine/commands/forecast.h"

#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "base/vec.h"
#include "domain/app/app.h"
#include "launch/matcher.h"
#include "machine/apps/apps.h"
#include "machine/deployments/rolling.h"
#include "machine/holdups.h"
#include "machine/homes/homes.h"
#include "machine/hosts/hosts.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/agents.h"
#include "machine/tasks/tasks.h"

/* The comparisons of an instance with a host. They block the leader, so a larger change
 * is judged only by its first instances. */
enum { FORECAST_TRIES = 100000 };

struct forecast_host {
    const struct mu_offer *agent;
    struct mu_resources free;
    size_t taken_by; /* the number of the last app that keeps an instance here */
};

struct forecast {
    const struct scheduler *s;
    MU_VEC(struct forecast_host *) hosts;
    struct mu_map of_agent; /* id -> struct forecast_host */
    size_t next_host, tries, app_number;
    struct mu_prng prng;
    MU_VEC(char *) misfits;
};

/* One app, while its part of the deployment is played. */
struct forecast_app {
    struct mu_app *def; /* `disk` includes the volumes */
    MU_VEC(const struct sched_task *) old, kept;
    MU_VEC(struct constraint_place) placed;
    /* The refusal of the host that came closest. */
    int reason;
    char refusal[sizeof(((struct match_result *)NULL)->text)];
    const char *refused_by; /* the id of that agent */
    uint16_t missed_port;
};

struct forecast *forecast_create(const struct scheduler *s)
{
    struct forecast *f = MU_NEW(struct forecast);
    f->s = s;
    mu_prng_seed(&f->prng, 1);
    return f;
}

void forecast_add_agent(void *forecast, const void *row)
{
    struct forecast *f = forecast;
    const struct mu_agent_row *a = row;
    const struct known_host *known = mu_omap_get(&f->s->hosts.all, a->id);
    if (known == NULL || (known->state & MU_HOST_TAKES_TASKS) == 0 || !a->connected) {
        return;
    }
    struct forecast_host *h = MU_NEW(struct forecast_host);
    h->agent = &known->all;
    mu_resources_copy(&h->free, a->total_detailed);
    /* An agent may have returned with less than its tasks use. */
    if (mu_resources_subtract(&h->free, a->used_detailed, NULL) < 0) {
        mu_resources_release(&h->free);
    }
    MU_VEC_PUSH(&f->hosts, h);
    mu_map_put(&f->of_agent, known->all.agent_id.s, h);
}

static int64_t disk_with_volumes(const struct mu_app *def)
{
    int64_t milli = def->disk_milli;
    for (size_t i = 0; i < def->disk_count; i++) {
        if (def->disks[i].disk == MU_DISK_ROOT &&
            __builtin_add_overflow(milli, def->disks[i].size_milli, &milli)) {
            return INT64_MAX / 2;
        }
    }
    return milli;
}

static struct forecast_host *host_of_task(const struct forecast *f,
                                          const struct sched_task *t)
{
    return mu_map_get(&f->of_agent, t->agent->id.s);
}

static void give_back(struct forecast *f, const struct sched_task *t)
{
    const struct mu_app *def = t->def;
    struct forecast_host *h = host_of_task(f, t);
    /* The scheduler does not remember the roles of a task's resources. */
    const char *role = def->disk_count == 0 && def->accepted_roles.count == 1
                           ? def->accepted_roles.v[0]
                           : "*";
    const struct {
        const char *name;
        int64_t milli;
    } amounts[] = {{"cpus", def->cpus_milli + def->executor_cpus_milli},
                   {"mem", def->mem_milli + def->executor_mem_milli},
                   {"disk", disk_with_volumes(def) + def->executor_disk_milli},
                   {"gpus", (int64_t)def->gpus * 1000}};
    int rc = h != NULL ? 0 : MU_E_NOT_FOUND;
    for (size_t i = 0; i < MU_COUNT_OF(amounts) && rc == 0; i++) {
        rc = mu_resources_add_scalar(&h->free, amounts[i].name, role, amounts[i].milli,
                                     NULL);
    }
    for (size_t i = 0; i < t->port_count && rc == 0; i++) {
        rc = mu_resources_add_range(&h->free, "ports", role, t->ports[i], t->ports[i],
                                    NULL);
    }
}

/* Returns -1 if the host has taken an instance, and otherwise the enum match_reason. */
static int try_host(struct forecast *f, struct forecast_app *a, struct forecast_host *h)
{
    struct match_result m;
    const struct match_request in = {
        .app = a->def,
        .role = f->s->cfg.role,
        .placed = a->placed.v,
        .placed_count = a->placed.count,
        .free = &h->free,
        .place = {h->agent->hostname, &h->agent->attributes},
        .abilities = h->agent->abilities,
        .version = h->agent->version,
    };
    f->tries += 1 + a->def->constraint_count * (1 + a->placed.count / 16);
    /* Each instance cuts a range of free ports in two, which slows the next comparison.
     */
    for (size_t i = 0; i < h->free.count; i++) {
        f->tries += h->free.v[i].range_count / 32;
    }
    match_offer(&in, &f->prng, &m);
    int reason = m.matched && mu_resources_subtract(&h->free, &m.resources, NULL) == 0
                     ? -1
                     : (int)m.reason;
    if (reason > a->reason) {
        a->reason = reason;
        memcpy(a->refusal, m.text, sizeof(a->refusal));
        a->refused_by = h->agent->agent_id.s;
        a->missed_port = m.missed_port;
    }
    match_result_release(&m);
    return reason;
}

static bool try_all_hosts(struct forecast *f, struct forecast_app *a)
{
    a->reason = -1;
    for (size_t i = 0; i < f->hosts.count; i++) {
        struct forecast_host *h = f->hosts.v[f->next_host++ % f->hosts.count];
        if (f->tries > FORECAST_TRIES || try_host(f, a, h) < 0) {
            MU_VEC_PUSH(&a->placed, ((struct constraint_place){h->agent->hostname,
                                                               &h->agent->attributes}));
            return true;
        }
    }
    return false;
}

/* Start `missing` instances on any hosts, and end the old ones as early as allowed. */
static char *play_roll(struct forecast *f, struct forecast_app *a, size_t missing)
{
    struct rolling_limits limits;
    size_t up = a->kept.count + a->old.count;
    size_t canaries = a->old.count > 0 ? a->def->release.canaries : 0;
    rolling_limits(a->def->instances, &a->def->upgrade, app_is_tied(a->def), (uint32_t)up,
                   &limits);
    for (size_t i = 0; i < missing && f->tries <= FORECAST_TRIES; i++, up++) {
        for (; i >= canaries && a->old.count > 0 && up > limits.min_healthy; up--) {
            give_back(f, a->old.v[--a->old.count]);
        }
        if (!try_all_hosts(f, a)) {
            const char *beside =
                a->old.count == 0 ? ""
                : i < canaries
                    ? " beside the old ones, which canaries need"
                    : " beside the old ones that 'minimumHealthCapacity' keeps";
            return mu_xasprintf("%zu of %zu new instance%s would find room%s", i, missing,
                                missing == 1 ? "" : "s", beside);
        }
    }
    return NULL;
}

static char *play_every_host(struct forecast *f, struct forecast_app *a)
{
    size_t full = 0;
    while (a->old.count > 0) {
        give_back(f, a->old.v[--a->old.count]);
    }
    for (size_t i = 0; i < f->hosts.count && f->tries <= FORECAST_TRIES; i++) {
        int reason =
            f->hosts.v[i]->taken_by == f->app_number ? -1 : try_host(f, a, f->hosts.v[i]);
        full += reason >= MATCH_CPUS;
    }
    if (full > 0) {
        return mu_xasprintf("%zu host%s would have no room", full, full == 1 ? "" : "s");
    }
    return NULL;
}

/* An instance with persistent volumes stays on its host. Only further ones are placed. */
static char *play_resident(struct forecast *f, struct forecast_app *a)
{
    size_t homes = 0;
    while (a->old.count > 0) {
        const struct sched_task *t = a->old.v[--a->old.count];
        struct forecast_host *h = host_of_task(f, t);
        give_back(f, t);
        a->reason = -1;
        if (h != NULL && f->tries <= FORECAST_TRIES && try_host(f, a, h) >= MATCH_CPUS) {
            return mu_xstrdup("An instance must stay with its volumes");
        }
    }
    for (const struct sched_home *h = homes_first(f->s, a->def->id); h != NULL;
         h = homes_next(f->s, h)) {
        if (h->state != HOME_GIVEN_UP) {
            MU_VEC_PUSH(&a->placed, ((struct constraint_place){h->host, &h->attributes}));
            homes++;
        }
    }
    return play_roll(f, a, a->def->instances > homes ? a->def->instances - homes : 0);
}

/* `replaced` is in the order of the app's tasks. For a deletion, `wanted` is 0. */
static void sort_tasks(struct forecast *f,
                       const char *id,
                       const struct mu_strings *replaced,
                       size_t wanted,
                       struct forecast_app *out)
{
    const struct sched_app *app = app_get(f->s, id);
    size_t next = 0;
    for (const struct mu_omap_entry *e = app != NULL ? app->tasks.first : NULL; e != NULL;
         e = e->next) {
        const struct sched_task *t = e->value;
        struct forecast_host *h = host_of_task(f, t);
        if (next < replaced->count && strcmp(replaced->v[next], t->id) == 0) {
            MU_VEC_PUSH(&out->old, t);
            next++;
        } else if (t->phase != TASK_ENDED && t->kill == KILL_NONE &&
                   out->kept.count < wanted) {
            MU_VEC_PUSH(&out->kept, t);
            if (h != NULL) {
                h->taken_by = f->app_number;
            }
        } else if (t->phase == TASK_LAUNCHED && t->home == NULL) {
            give_back(f, t);
        }
    }
}

/* Complete the sentence that begins with `misfit`, and free that. */
static char *
add_refusal(const struct forecast *f, const struct forecast_app *a, char *misfit)
{
    MU_AUTO_BUF(advice, 512);
    if (a->missed_port != 0) {
        (void)holdups_put_unoffered(f->s, a->refused_by, a->missed_port, "; ", &advice);
    }
    char *text = mu_xasprintf("%s (%s%s).", misfit,
                              f->hosts.count > 0 ? a->refusal : "no agent accepts tasks",
                              mu_buf_str(&advice));
    free(misfit);
    return text;
}

/* def is NULL for an app that is deleted. */
static char *play_app(struct forecast *f,
                      const char *id,
                      const struct mu_app *def,
                      const struct mu_strings *replaced)
{
    struct forecast_app a = {.reason = -1};
    char *misfit = NULL;
    f->app_number++;
    sort_tasks(f, id, replaced, def != NULL ? def->instances : 0, &a);
    if (def != NULL && def->instances > 0) {
        a.def = mu_app_clone(def);
        a.def->disk_milli = disk_with_volumes(def);
        for (size_t i = 0; i < a.kept.count && def->disk_count == 0 && !def->every_host;
             i++) {
            const struct sched_host *h = a.kept.v[i]->host;
            MU_VEC_PUSH(&a.placed, ((struct constraint_place){h->name, &h->attributes}));
        }
        misfit = def->every_host       ? play_every_host(f, &a)
                 : def->disk_count > 0 ? play_resident(f, &a)
                                       : play_roll(f, &a, def->instances - a.kept.count);
        misfit = misfit != NULL ? add_refusal(f, &a, misfit) : NULL;
    }
    for (size_t i = 0; i < a.old.count && misfit == NULL; i++) {
        give_back(f, a.old.v[i]);
    }
    mu_app_unref(a.def);
    MU_VEC_RELEASE(&a.old);
    MU_VEC_RELEASE(&a.kept);
    MU_VEC_RELEASE(&a.placed);
    return misfit;
}

const char *const *forecast_run(struct forecast *f, const struct scheduler_reply *r)
{
    struct mu_map places = {0}; /* id -> element of r->apps */
    for (size_t i = 0; i < r->app_count; i++) {
        MU_VEC_PUSH(&f->misfits, NULL);
        mu_map_put(&places, r->apps[i]->id, &r->apps[i]);
    }
    for (size_t i = 0; i < r->step_count; i++) {
        for (size_t k = 0; k < r->steps[i].count; k++) {
            const struct mu_deployment_action *action = &r->steps[i].actions[k];
            const struct mu_app **app = mu_map_get(&places, action->app_id);
            if (app == NULL) {
                free(play_app(f, action->app_id, NULL, &(struct mu_strings){0}));
            } else if (action->kind != MU_ACTION_START) { /* it launches nothing */
                char **misfit = &f->misfits.v[app - r->apps];
                free(*misfit);
                *misfit = play_app(f, action->app_id, *app, &r->replaced[app - r->apps]);
            }
        }
    }
    mu_map_release(&places);
    return (const char *const *)f->misfits.v;
}

void forecast_destroy(struct forecast *f)
{
    if (f == NULL) {
        return;
    }
    for (size_t i = 0; i < f->hosts.count; i++) {
        mu_resources_release(&f->hosts.v[i]->free);
        free(f->hosts.v[i]);
    }
    for (size_t i = 0; i < f->misfits.count; i++) {
        free(f->misfits.v[i]);
    }
    MU_VEC_RELEASE(&f->hosts);
    MU_VEC_RELEASE(&f->misfits);
    mu_map_release(&f->of_agent);
    free(f);
}
