/* See forecast.h. */
#include "machine/commands/forecast.h"

#include <string.h>

#include "base/alloc.h"
#include "base/arena.h"
#include "base/map.h"
#include "base/vec.h"
#include "domain/app/app.h"
#include "launch/matcher.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/rolling.h"
#include "machine/emit.h"
#include "machine/holdups.h"
#include "machine/homes/homes.h"
#include "machine/hosts/hosts.h"
#include "machine/hosts/request.h"
#include "machine/machine.h"
#include "machine/releases/before.h"
#include "machine/states.h"
#include "machine/store/records.h"
#include "machine/tasks/agents.h"
#include "machine/tasks/tasks.h"

/* The comparisons of an instance with a host. The client and all later changes wait for
 * them, so a larger change is judged only by its first instances. */
enum { FORECAST_TRIES = 100000, TASKS_AT_ONCE = 64 };

struct forecast_host {
    struct mu_offer agent;
    struct mu_resources free;
    size_t taken_by; /* the number of the last app that keeps an instance here */
};

/* A task that will be replaced. */
struct forecast_task {
    struct mu_app *def;
    struct forecast_host *host; /* NULL: it takes no tasks */
    uint16_t *ports;
    size_t port_count;
};

enum forecast_phase {
    PHASE_NEXT_APP,
    PHASE_SORT,
    PHASE_EVERY_HOST,
    PHASE_RESIDENT,
    PHASE_ROLL,
    PHASE_END_OLD,
};

/* One app, while its part of the deployment is played. */
struct forecast_app {
    enum forecast_phase phase;
    const char *id;
    struct mu_app *def; /* `disk` includes the volumes; NULL: it has no instances */
    size_t index;       /* of its result */
    const struct mu_app *given; /* NULL: it is deleted */
    struct mu_strings *replaced;
    bool follows;             /* it restarts with an app that it depends on */
    struct mu_task_id sorted; /* the last task that PHASE_SORT has seen */
    MU_VEC(struct forecast_task) old;
    size_t kept;
    MU_VEC(struct constraint_place) placed;
    /* PHASE_ROLL counts new instances. PHASE_EVERY_HOST counts hosts. */
    size_t done, missing, up, canaries, min_up, full;
    /* The refusal of the host that came closest. */
    int closeness; /* -1: none has refused */
    char refusal[sizeof(((struct match_result *)NULL)->text)];
    const char *refused_by; /* the id of that agent */
    uint16_t missed_port;
    bool lacks_secrets_dir, needs_engine;
};

struct forecast {
    const struct scheduler *s;
    struct scheduler_reply reply;
    struct mu_arena arena;
    MU_VEC(struct forecast_host *) hosts;
    MU_VEC(struct mu_pairs *) attributes; /* of the places */
    struct mu_map of_agent;               /* id -> struct forecast_host */
    struct mu_map of_app;                 /* id -> element of reply.apps */
    size_t next_step, next_action, next_host, tries, app_number;
    struct mu_prng prng;
    struct forecast_app app;
    char **misfits;
    uint32_t *misfit_kinds;
};

struct forecast *forecast_create(const struct scheduler *s, struct scheduler_reply *r)
{
    struct forecast *f = MU_NEW(struct forecast);
    f->s = s;
    mu_prng_seed(&f->prng, 1);
    f->reply = *r;
    f->reply.steps = emit_copy_steps(&f->arena, r->steps, r->step_count);
    *r = (struct scheduler_reply){0};
    f->misfits = mu_xcalloc(f->reply.app_count + 1, sizeof(*f->misfits));
    f->misfit_kinds = mu_xcalloc(f->reply.app_count + 1, sizeof(*f->misfit_kinds));
    for (size_t i = 0; i < f->reply.app_count; i++) {
        mu_map_put(&f->of_app, f->reply.apps[i]->id, &f->reply.apps[i]);
    }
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
    mu_offer_copy(&h->agent, &known->all);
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

static void give_back(const struct forecast_task *t)
{
    const struct mu_app *def = t->def;
    struct forecast_host *h = t->host;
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
    struct match_request in = hosts_request(f->s, a->def, &h->agent);
    in.placed = a->placed.v;
    in.placed_count = a->placed.count;
    in.free = &h->free;
    in.is_tied = a->phase == PHASE_RESIDENT;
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
    int closeness =
        reason < 0 ? -1 : (int)match_relevance(&in, &m) * MATCH_REASON_COUNT + reason;
    if (closeness > a->closeness) {
        a->closeness = closeness;
        a->needs_engine = m.needs_engine;
        memcpy(a->refusal, m.text, sizeof(a->refusal));
        a->refused_by = h->agent.agent_id.s;
        a->missed_port = m.missed_port;
        a->lacks_secrets_dir = m.missed_ability == MU_CAN_SECRETS;
    }
    match_result_release(&m);
    return reason;
}

static bool try_all_hosts(struct forecast *f, struct forecast_app *a)
{
    a->closeness = -1;
    for (size_t i = 0; i < f->hosts.count; i++) {
        struct forecast_host *h = f->hosts.v[f->next_host++ % f->hosts.count];
        if (f->tries > FORECAST_TRIES || try_host(f, a, h) < 0) {
            MU_VEC_PUSH(&a->placed, ((struct constraint_place){h->agent.hostname,
                                                               &h->agent.attributes}));
            return true;
        }
    }
    return false;
}

/* Returns the task's host. */
static struct forecast_host *end_one_old(struct forecast_app *a)
{
    struct forecast_task *t = &a->old.v[--a->old.count];
    give_back(t);
    mu_app_unref(t->def);
    free(t->ports);
    return t->host;
}

static void release_app(struct forecast_app *a)
{
    for (size_t i = 0; i < a->old.count; i++) {
        mu_app_unref(a->old.v[i].def);
        free(a->old.v[i].ports);
    }
    mu_app_unref(a->def);
    MU_VEC_RELEASE(&a->old);
    MU_VEC_RELEASE(&a->placed);
    *a = (struct forecast_app){0};
}

/* End the app with the sentence that begins with `misfit`, and free that. */
static void refuse_app(const struct forecast *f, struct forecast_app *a, char *misfit)
{
    MU_AUTO_BUF(advice, 512);
    if (a->missed_port != 0) {
        (void)holdups_put_unoffered(f->s, a->refused_by, a->missed_port, "; ", &advice);
    }
    f->misfit_kinds[a->index] =
        a->lacks_secrets_dir ? MU_MISFIT_SECRETS_DIR : MU_MISFIT_OTHER;
    f->misfits[a->index] = mu_xasprintf(
        "%s (%s%s).", misfit, f->hosts.count > 0 ? a->refusal : "no agent accepts tasks",
        mu_buf_str(&advice));
    free(misfit);
    release_app(a);
}

/* Only constraints look at the places. */
static void
add_place(struct forecast *f, const char *host, const struct mu_pairs *attributes)
{
    if (f->app.def->constraint_count > 0) {
        struct mu_pairs *copy = MU_ARENA_NEW(&f->arena, struct mu_pairs);
        mu_pairs_copy(copy, attributes);
        MU_VEC_PUSH(&f->attributes, copy);
        MU_VEC_PUSH(&f->app.placed,
                    ((struct constraint_place){mu_arena_strdup(&f->arena, host), copy}));
    }
}

/* ---- the phases of an app. Each function does one small step. ---- */

static void begin_roll(struct forecast_app *a, size_t missing)
{
    struct rolling_limits limits;
    a->phase = PHASE_ROLL;
    a->missing = missing;
    a->up = a->kept + a->old.count;
    a->canaries = a->old.count > 0 ? a->def->release.canaries : 0;
    rolling_limits(a->def->instances, &a->def->upgrade, app_is_tied(a->def),
                   (uint32_t)a->up, &limits);
    a->min_up = limits.min_healthy;
}

/* Start the missing instances on any hosts, and end the old ones as early as allowed. */
static void play_roll(struct forecast *f, struct forecast_app *a)
{
    if (a->done == a->missing || f->tries > FORECAST_TRIES) {
        a->phase = PHASE_END_OLD;
    } else if (a->done >= a->canaries && a->old.count > 0 && a->up > a->min_up) {
        (void)end_one_old(a);
        a->up--;
    } else if (try_all_hosts(f, a)) {
        a->done++;
        a->up++;
    } else {
        const char *beside =
            a->old.count == 0 ? ""
            : a->done < a->canaries
                ? " beside the old ones, which canaries need"
                : " beside the old ones that 'minimumHealthCapacity' keeps";
        refuse_app(f, a,
                   mu_xasprintf("%zu of %zu new instance%s would fit%s", a->done,
                                a->missing, a->missing == 1 ? "" : "s", beside));
    }
}

static void play_every_host(struct forecast *f, struct forecast_app *a)
{
    if (a->old.count > 0) {
        (void)end_one_old(a);
    } else if (a->done < f->hosts.count && f->tries <= FORECAST_TRIES) {
        struct forecast_host *h = f->hosts.v[a->done++];
        a->full += h->taken_by != f->app_number && try_host(f, a, h) >= MATCH_CPUS;
    } else if (a->full > 0) {
        refuse_app(f, a,
                   mu_xasprintf("%zu host%s would have no capacity", a->full,
                                a->full == 1 ? "" : "s"));
    } else {
        a->phase = PHASE_END_OLD;
    }
}

/* An instance with persistent volumes stays on its host. Only further ones are placed. */
static void play_resident(struct forecast *f, struct forecast_app *a)
{
    if (a->old.count > 0) {
        struct forecast_host *h = end_one_old(a);
        a->closeness = -1;
        int reason = h != NULL && f->tries <= FORECAST_TRIES ? try_host(f, a, h) : -1;
        if (reason >= MATCH_CPUS || (reason >= 0 && a->needs_engine)) {
            refuse_app(f, a, mu_xstrdup("An instance must stay with its volumes"));
        }
        return;
    }
    size_t homes = 0;
    for (const struct sched_home *h = homes_first(f->s, a->id); h != NULL;
         h = homes_next(f->s, h)) {
        if (h->state != HOME_GIVEN_UP) {
            add_place(f, h->host, &h->attributes);
            homes++;
        }
    }
    begin_roll(a, a->def->instances > homes ? a->def->instances - homes : 0);
}

static void sort_task(struct forecast *f,
                      struct forecast_app *a,
                      const struct sched_task *t,
                      bool is_replaced)
{
    struct forecast_task one = {mu_app_ref(t->def),
                                mu_map_get(&f->of_agent, t->agent->id.s),
                                (uint16_t *)(uintptr_t)task_ports(t), /* only read */
                                t->port_count};
    if (is_replaced) {
        one.ports = t->port_count > 0
                        ? mu_xmemdup(task_ports(t), t->port_count * sizeof(uint16_t))
                        : NULL;
        MU_VEC_PUSH(&a->old, one);
        return;
    }
    if (t->phase != TASK_ENDED && t->kill == KILL_NONE && a->def != NULL &&
        a->kept < a->def->instances) {
        a->kept++;
        if (one.host != NULL) {
            one.host->taken_by = f->app_number;
        }
        if (a->def->disk_count == 0 && !a->def->every_host) {
            add_place(f, t->host->name, &t->host->attributes);
        }
    } else if (t->phase == TASK_LAUNCHED && t->home == NULL) {
        give_back(&one);
    }
    mu_app_unref(one.def);
}

static void sort_tasks(struct forecast *f, struct forecast_app *a)
{
    const struct sched_app *app = app_get(f->s, a->id);
    const struct mu_omap_entry *e =
        app != NULL ? mu_omap_upper_bound(&app->tasks, a->sorted.s) : NULL;
    struct wanted_memo memo = {0};
    for (size_t left = TASKS_AT_ONCE; e != NULL; e = e->next) {
        const struct sched_task *t = e->value;
        bool is_replaced = a->given != NULL && t->phase == TASK_LAUNCHED &&
                           (wanted_is_outdated(&memo, t, a->given) ||
                            (a->follows && t->kill == KILL_NONE));
        if (is_replaced) {
            mu_strings_add(a->replaced, t->id);
        }
        if (f->tries <= FORECAST_TRIES) {
            sort_task(f, a, t, is_replaced);
        }
        if (--left == 0) {
            a->sorted = task_id_of(t);
            return;
        }
    }
    if (a->def == NULL || f->tries > FORECAST_TRIES) {
        a->phase = PHASE_END_OLD;
    } else if (a->def->every_host) {
        a->phase = PHASE_EVERY_HOST;
    } else if (a->def->disk_count > 0) {
        a->phase = PHASE_RESIDENT;
    } else {
        begin_roll(a, a->def->instances - a->kept);
    }
}

/* A restart that no outdated task and no other deployment explains. */
static bool is_follower(const struct scheduler *s, const struct mu_app *def)
{
    const struct sched_app *a = app_get(s, def->id);
    return a != NULL && a->deployment == NULL && !before_is_stalled(a) &&
           mu_omap_get(&s->followers, def->id) != NULL &&
           !wanted_has_outdated_tasks(a, def);
}

static void begin_app(struct forecast *f, const struct mu_deployment_action *action)
{
    const struct mu_app **given = mu_map_get(&f->of_app, action->app_id);
    if (given != NULL && action->kind == MU_ACTION_START) {
        return; /* it launches nothing */
    }
    struct forecast_app *a = &f->app;
    *a =
        (struct forecast_app){.phase = PHASE_SORT, .id = action->app_id, .closeness = -1};
    f->app_number++;
    a->follows =
        given != NULL && action->kind == MU_ACTION_RESTART && is_follower(f->s, *given);
    if (given == NULL) {
        return; /* it is deleted */
    }
    a->given = *given;
    a->replaced = &f->reply.replaced[given - f->reply.apps];
    a->index = (size_t)(given - f->reply.apps);
    if ((*given)->instances > 0) {
        a->def = mu_app_clone(*given);
        a->def->disk_milli = disk_with_volumes(*given);
    }
}

/* Returns false if all actions have been played. */
static bool next_app(struct forecast *f)
{
    if (f->next_step == f->reply.step_count) {
        return false;
    }
    const struct mu_deployment_step *step = &f->reply.steps[f->next_step];
    if (f->next_action < step->count) {
        begin_app(f, &step->actions[f->next_action++]);
    } else {
        f->next_step++;
        f->next_action = 0;
    }
    return true;
}

bool forecast_step(struct forecast *f)
{
    struct forecast_app *a = &f->app;
    switch (a->phase) {
    case PHASE_NEXT_APP:
        return next_app(f);
    case PHASE_SORT:
        sort_tasks(f, a);
        break;
    case PHASE_EVERY_HOST:
        play_every_host(f, a);
        break;
    case PHASE_RESIDENT:
        play_resident(f, a);
        break;
    case PHASE_ROLL:
        play_roll(f, a);
        break;
    case PHASE_END_OLD:
        if (a->old.count > 0) {
            (void)end_one_old(a);
        } else {
            release_app(a);
        }
        break;
    }
    return true;
}

void forecast_lacks_agents(struct forecast *f)
{
    f->tries = FORECAST_TRIES + 1;
}

const struct scheduler_reply *forecast_reply(const struct forecast *f)
{
    return &f->reply;
}

const char *const *forecast_misfits(const struct forecast *f)
{
    return (const char *const *)f->misfits;
}

const uint32_t *forecast_misfit_kinds(const struct forecast *f)
{
    return f->misfit_kinds;
}

void forecast_destroy(struct forecast *f)
{
    release_app(&f->app);
    for (size_t i = 0; i < f->hosts.count; i++) {
        mu_offer_release(&f->hosts.v[i]->agent);
        mu_resources_release(&f->hosts.v[i]->free);
        free(f->hosts.v[i]);
    }
    for (size_t i = 0; i < f->attributes.count; i++) {
        mu_pairs_release(f->attributes.v[i]);
    }
    for (size_t i = 0; i < f->reply.app_count; i++) {
        free(f->misfits[i]);
    }
    free(f->misfits);
    free(f->misfit_kinds);
    MU_VEC_RELEASE(&f->hosts);
    MU_VEC_RELEASE(&f->attributes);
    mu_map_release(&f->of_agent);
    mu_map_release(&f->of_app);
    scheduler_reply_release(&f->reply);
    mu_arena_release(&f->arena);
    free(f);
}
