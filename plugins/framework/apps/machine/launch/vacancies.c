/* See vacancies.h. */
#include "machine/launch/vacancies.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/reservation.h"
#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/machine.h"
#include "machine/releases/release.h"
#include "machine/tasks/tasks.h"

static const char *const held_names[] = {"cpus", "mem", "disk", "gpus"};

struct amounts {
    int64_t milli[MU_COUNT_OF(held_names)];
};

struct vacancy_list {
    struct mu_list all; /* the oldest first */
    uint32_t count;
    char id[];
};

struct vacancy {
    const struct sched_app *app;
    struct vacancy_list *of_app, *of_agent;
    struct mu_list in_app, in_agent;
    struct amounts size;
    uint64_t held_until_ms; /* monotonic */
    bool is_contested;      /* another app has had to yield */
};

static struct amounts amounts_of_app(const struct mu_app *def)
{
    return (struct amounts){
        {def->cpus_milli, def->mem_milli, def->disk_milli, (int64_t)def->gpus * 1000}};
}

static struct amounts amounts_of_offer(const struct sched_offer *o)
{
    struct amounts sum = {0};
    for (size_t i = 0; i < o->free.count; i++) {
        const struct mu_resource *r = &o->free.v[i];
        for (size_t k = 0; k < MU_COUNT_OF(held_names); k++) {
            if (strcmp(r->name, held_names[k]) == 0 && !reservation_is_dynamic(r->role)) {
                sum.milli[k] += r->scalar_milli;
            }
        }
    }
    return sum;
}

static bool amounts_fit(const struct amounts *need, const struct amounts *there)
{
    for (size_t k = 0; k < MU_COUNT_OF(held_names); k++) {
        if (need->milli[k] > 0 && need->milli[k] > there->milli[k]) {
            return false;
        }
    }
    return true;
}

/* ---- the table ---- */

static struct vacancy_list *
enter_list(struct mu_omap *lists, const char *id, struct mu_list *node)
{
    struct vacancy_list *l = mu_omap_get(lists, id);
    if (l == NULL) {
        l = mu_xcalloc(1, sizeof(*l) + strlen(id) + 1);
        memcpy(l->id, id, strlen(id) + 1);
        mu_list_init(&l->all);
        mu_omap_put(lists, id, l);
    }
    mu_list_init(node);
    mu_list_append(&l->all, node);
    l->count++;
    return l;
}

static void
leave_list(struct mu_omap *lists, struct vacancy_list *l, struct mu_list *node)
{
    mu_list_remove(node);
    if (--l->count == 0) {
        free(mu_omap_remove(lists, l->id));
    }
}

void vacancies_retry(struct scheduler *s)
{
    s->vacancies.retries++;
    s->demand.new_work = true;
    timer_set(s, &s->vacancies.timer, MU_NEVER_MS);
}

static void vacancy_destroy(struct scheduler *s, struct vacancy *v)
{
    if (v->is_contested) {
        vacancies_retry(s);
    }
    leave_list(&s->vacancies.by_app, v->of_app, &v->in_app);
    leave_list(&s->vacancies.by_agent, v->of_agent, &v->in_agent);
    free(v);
}

static struct vacancy *oldest_vacancy(const struct scheduler *s,
                                      const struct sched_app *a)
{
    const struct vacancy_list *l = mu_omap_get(&s->vacancies.by_app, a->id);
    return l != NULL ? mu_list_entry(l->all.next, struct vacancy, in_app) : NULL;
}

static struct vacancy *vacancy_on(const struct vacancy_list *of_agent,
                                  const struct sched_app *a)
{
    if (of_agent == NULL) {
        return NULL;
    }
    mu_list_each (struct vacancy, v, &of_agent->all, in_agent) {
        if (v->app == a) {
            return v;
        }
    }
    return NULL;
}

void vacancies_note_task(struct scheduler *s, struct sched_task *t)
{
    /* The hold begins with the kill. The master can offer a task's resources before the
     * scheduler has got its last update. */
    bool had_vacated = t->has_vacated;
    t->has_vacated = t->phase == TASK_ENDED || t->counted_class == CLASS_KILLING ||
                     t->counted_class == CLASS_INACTIVE;
    if (had_vacated || !t->has_vacated || t->def->disk_count > 0) {
        return;
    }
    struct vacancy *v = MU_NEW(struct vacancy);
    v->app = t->app;
    v->size = amounts_of_app(t->def);
    v->held_until_ms = later_ms(s->now.mono_ms, VACANCY_HOLD_MS);
    v->of_app = enter_list(&s->vacancies.by_app, t->app->id, &v->in_app);
    v->of_agent = enter_list(&s->vacancies.by_agent, t->agent->id.s, &v->in_agent);
}

static uint32_t count_missing(const struct sched_app *a, const struct goal *g)
{
    if (g == NULL || g->def == NULL || g->mode == GOAL_STOP) {
        return 0;
    }
    uint32_t staying = tally_alive(&a->tally);
    if (g->mode == GOAL_RESTART) {
        staying = tally_present(&a->tally, 0) - a->tally.n[0][CLASS_KILLING];
    }
    return g->count > staying ? g->count - staying : 0;
}

void vacancies_settle(struct scheduler *s,
                      const struct sched_app *a,
                      const struct goal *g)
{
    for (struct vacancy *v;
         (v = oldest_vacancy(s, a)) != NULL && v->of_app->count > count_missing(a, g);) {
        vacancy_destroy(s, v);
    }
}

bool vacancies_exist(const struct scheduler *s, const struct sched_app *a)
{
    return oldest_vacancy(s, a) != NULL;
}

void vacancies_on_placed(struct scheduler *s, const struct sched_task *t)
{
    struct vacancy *oldest = oldest_vacancy(s, t->app);
    if (oldest == NULL) {
        return;
    }
    struct vacancy *here =
        vacancy_on(mu_omap_get(&s->vacancies.by_agent, t->agent->id.s), t->app);
    vacancy_destroy(s, here != NULL ? here : oldest);
}

/* ---- holds ---- */

static bool is_held_against(const struct scheduler *s,
                            const struct vacancy *v,
                            const struct sched_app *a)
{
    if (v->app == a || v->held_until_ms <= s->now.mono_ms) {
        return false;
    }
    if (a->deployment == NULL || a->deployment != v->app->deployment) {
        return true;
    }
    /* One deployment may move capacity between its apps, or swap their hosts. And the
     * replacement may be waiting for `a`. */
    return !vacancies_exist(s, a) && !release_is_early(v->app);
}

static void
await_holds(struct scheduler *s, struct sched_app *a, const struct vacancy_list *of_agent)
{
    struct sched_timer *timer = &s->vacancies.timer;
    a->launch.awaited_retry = s->vacancies.retries + 1;
    mu_list_each (struct vacancy, v, &of_agent->all, in_agent) {
        if (!is_held_against(s, v, a)) {
            continue;
        }
        v->is_contested = true;
        if (!mu_heap_has(&timer->node) || v->held_until_ms < timer->node.key) {
            timer_set(s, timer, v->held_until_ms);
        }
    }
}

bool vacancies_refuse(struct scheduler *s,
                      struct sched_app *a,
                      const struct sched_offer *o)
{
    const struct vacancy_list *of_agent =
        mu_omap_get(&s->vacancies.by_agent, o->offer.agent_id.s);
    if (of_agent == NULL) {
        return false;
    }
    s->offers.work_left -= of_agent->count;
    const struct amounts need = amounts_of_app(a->launch.def);
    const struct vacancy *own = vacancy_on(of_agent, a);
    if (own != NULL && amounts_fit(&need, &own->size)) {
        return false;
    }
    struct amounts left = amounts_of_offer(o);
    if (!amounts_fit(&need, &left)) {
        return false; /* the matcher says what the offer lacks */
    }
    mu_list_each (const struct vacancy, v, &of_agent->all, in_agent) {
        if (!is_held_against(s, v, a)) {
            continue;
        }
        for (size_t k = 0; k < MU_COUNT_OF(held_names); k++) {
            left.milli[k] -= v->size.milli[k];
        }
    }
    if (amounts_fit(&need, &left)) {
        return false;
    }
    await_holds(s, a, of_agent);
    return true;
}

bool vacancies_keep_waiting(const struct scheduler *s, const struct sched_app *a)
{
    return a->launch.awaited_retry > s->vacancies.retries;
}
