/* The rule: an instance that is ready must not wait while an agent has room for it.
 *
 * An instance is ready when its app wants it and has no launch delay. There is room if
 * the instance fits on an agent that the leader reaches, and the agent meets the app's
 * constraints. Resources that tasks use or that another framework has been offered are
 * not free, and neither are those held for another app's replacement. If an instance is
 * ready and there is room, the leader must send the instance to an agent within
 * START_WITHIN_MS. The time does not count while a fault prevents the launch: there is no
 * leader, or the leader does not reach the agent or the registry. */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "launch/matcher.h"
#include "machine/homes/resources.h"

#define START_WITHIN_MS 1000u
#define COMMIT_SOON_MS 100u /* a slower registry may delay the launch */
#define REFUSAL_MS 1000u    /* how long the scheduler waits when the registry is full */

/* ---- tasks that have a host, but are not sent yet ---- */

void sim_check_launch_chosen(struct sim *s, size_t k, const char *task, const char *host)
{
    free(mu_omap_put(&s->masters[k].chosen, task, mu_xstrdup(host)));
}

void sim_check_launch_over(struct sim *s, size_t k, const char *task)
{
    free(mu_omap_remove(&s->masters[k].chosen, task));
}

void sim_check_launches_lost(struct sim *s, size_t k)
{
    mu_omap_foreach (e, &s->masters[k].chosen) {
        free(e->value);
    }
    mu_omap_release(&s->masters[k].chosen);
}

/* ---- where instances are ---- */

struct places {
    const struct sim *s;
    const struct mu_app *app;
    size_t chosen;
    /* A task is unreachable, or an agent is being drained. So it is not certain which
     * tasks count for the constraints. */
    bool unsure;
    MU_VEC(struct constraint_place) all;
};

static const struct agent_node *agent_on(const struct sim *s, const char *host)
{
    const size_t len = strlen("agent");
    size_t i =
        strncmp(host, "agent", len) == 0 ? strtoul(host + len, NULL, 10) : SIZE_MAX;
    return i < s->agent_count ? &s->agents[i] : NULL;
}

static void add_place(struct places *p, const char *host)
{
    const struct agent_node *n = agent_on(p->s, host);
    MU_VEC_PUSH(&p->all,
                ((struct constraint_place){host, n != NULL ? &n->attributes : NULL}));
}

/* Constraints do not count the instances of an older configuration, and canaries take no
 * place from the old version. */
static void take_place(void *arg, const void *data)
{
    struct places *p = arg;
    const struct mu_app_task_row *row = data;
    bool is_extra = row->is_canary && row->version_ms > p->app->version_ms;
    if (row->version_ms >= p->app->last_config_ms && !is_extra) {
        add_place(p, row->host);
        p->unsure = p->unsure || row->state == MU_TASK_UNREACHABLE;
    }
}

static void take_drain(void *arg, const void *data)
{
    struct places *p = arg;
    p->unsure = p->unsure || ((const struct mu_agent_row *)data)->drain == MU_DRAINING;
}

/* An instance with volumes has a place even while it does not run. */
static void take_home(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    if (row->is_wanted) {
        add_place(arg, row->host);
    }
}

/* Add the hosts that the scheduler has chosen for tasks of this app. A task id is the
 * app's path with '_' for '/', then a dot and a unique part. */
static void take_chosen(struct places *p, size_t leader, const char *app_id)
{
    char prefix[64];
    (void)snprintf(prefix, sizeof(prefix), "%s.", app_id + 1);
    for (char *c = prefix; *c != '\0'; c++) {
        *c = *c == '/' ? '_' : *c;
    }
    for (const struct mu_omap_entry *e =
             mu_omap_lower_bound(&p->s->masters[leader].chosen, prefix);
         e != NULL && strncmp(e->key, prefix, strlen(prefix)) == 0; e = e->next) {
        add_place(p, e->value);
        p->chosen++;
    }
}

/* ---- is there room? ---- */

struct room {
    const struct sim *s;
    size_t leader;
    const struct places *places;
    bool found;
};

static bool is_reached(const struct room *r, const struct agent_node *n)
{
    return n != NULL && n->up && n->conn.open && n->conn.master == r->leader &&
           n->silent_until <= r->s->now.mono_ms &&
           !sim_apart(r->s, r->leader, SIM_AGENT((size_t)(n - r->s->agents)));
}

struct held {
    const struct sim *s;
    const char *agent_id;
    struct mu_resources *free;
};

static void take_held(void *arg, const void *data)
{
    struct held *h = arg;
    const struct mu_offer_row *row = data;
    if (strcmp(row->agent_id, h->agent_id) == 0 &&
        sim_is_foreign(h->s, row->framework_id)) {
        int status = mu_resources_subtract(h->free, row->resources, NULL);
        MU_ASSERT(status == 0); /* the master never offers resources that a task uses */
    }
}

static bool fits(const struct match_request *in, struct mu_prng *prng)
{
    struct home_match m = {0};
    if (in->app->disk_count == 0) {
        match_offer(in, prng, &m.result);
    } else {
        const struct home_owner owner = {"marathon", NULL, "any", "any", NULL};
        home_match_offer(in, &owner, prng, &m);
    }
    bool matched = m.result.matched;
    home_match_release(&m);
    return matched;
}

static void look_for_room(void *arg, const void *data)
{
    struct room *r = arg;
    const struct mu_agent_row *row = data;
    if (r->found || !row->active || !is_reached(r, agent_on(r->s, row->hostname))) {
        return;
    }
    struct mu_resources free = {0};
    mu_resources_copy(&free, row->total);
    if (mu_resources_subtract(&free, row->used, NULL) == 0) {
        struct held held = {r->s, row->id, &free};
        (void)master_query(r->s->masters[r->leader].master, MU_Q_OFFERS, NULL, take_held,
                           &held);
        struct mu_prng prng;
        mu_prng_seed(&prng, 1); /* only used to choose ports; any free port will do */
        struct match_request in = {.app = r->places->app,
                                   .role = "*",
                                   .placed = r->places->all.v,
                                   .placed_count = r->places->all.count,
                                   .free = &free,
                                   .abilities = MU_ABILITIES,
                                   .place = {row->hostname, row->attributes}};
        r->found = fits(&in, &prng);
    }
    mu_resources_release(&free);
}

/* ---- instances that wait ---- */

/* The waiting instances of each app, in the order of sim.apps. */
struct wishes {
    const struct sim *s;
    size_t leader;
    const char *only; /* the app to check; NULL: all apps without volumes */
    size_t fitting[APPS_MAX], lacking[APPS_MAX];
};

static bool is_asked_for(const struct wishes *w, const char *app_id)
{
    /* By default, skip apps with volumes. Their instances may have to wait for their
     * volumes or for their host. */
    return w->only != NULL ? strcmp(w->only, app_id) == 0 : !sim_is_resident(app_id);
}

static void take_wish(void *arg, const void *data)
{
    struct wishes *w = arg;
    const struct mu_queue_row *row = data;
    const char *id = row->app->id;
    /* After a disaster (disaster.c), launches wait for the other agents. */
    bool is_held = w->s->has_had_disaster && row->waiting_for != NULL &&
                   strstr(row->waiting_for, "which the registry lacks") != NULL;
    if (row->delay_left_ms > 0 || is_held || !is_asked_for(w, id) ||
        sim_is_moving(w->s, w->leader, id)) {
        return;
    }
    const struct master_node *n = &w->s->masters[w->leader];
    struct places places = {.s = w->s, .app = row->app};
    struct room r = {.s = w->s, .leader = w->leader, .places = &places};
    if (sim_is_resident(id)) {
        (void)scheduler_query(n->scheduler, &w->s->now, MU_Q_HOMES, id, take_home,
                              &places);
    } else {
        (void)scheduler_query(n->scheduler, &w->s->now, sim_view(id, MU_Q_APP_TASKS), id,
                              take_place, &places);
        take_chosen(&places, w->leader, id);
    }
    if (row->app->constraint_count > 0) {
        (void)master_query(n->master, MU_Q_AGENTS, NULL, take_drain, &places);
    }
    bool yields = row->waiting_for != NULL &&
                  strstr(row->waiting_for, "held for another app") != NULL;
    if (!yields && (!places.unsure || row->app->constraint_count == 0)) {
        (void)master_query(n->master, MU_Q_AGENTS, NULL, look_for_room, &r);
    }
    free(places.all.v);
    for (size_t i = 0; i < w->s->app_count; i++) {
        if (strcmp(w->s->apps[i].id, id) == 0) {
            *(r.found ? &w->fitting[i] : &w->lacking[i]) = row->count;
        }
    }
}

static void look_at_queue(struct wishes *w)
{
    (void)scheduler_query(w->s->masters[w->leader].scheduler, &w->s->now, MU_Q_QUEUE,
                          NULL, take_wish, w);
}

bool sim_lacks_room(const struct sim *s, const char *app_id)
{
    struct wishes w = {.s = s, .leader = sim_ready(s), .only = app_id};
    if (w.leader != MASTERS_MAX) {
        look_at_queue(&w);
    }
    size_t lacking = 0;
    for (size_t i = 0; i < s->app_count; i++) {
        lacking += w.lacking[i];
    }
    return lacking > 0;
}

/* ---- how long instances wait ---- */

static void take_connected(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_scheduler_row *)row)->connected;
}

static bool can_launch(const struct sim *s, size_t k)
{
    const struct master_node *n = &s->masters[k];
    bool was_slow = n->answered_at == s->now.mono_ms && n->answered_in > COMMIT_SOON_MS;
    bool is_slow =
        was_slow || (n->commits.count > 0 &&
                     s->now.mono_ms - n->commits.v[0]->submitted_at > COMMIT_SOON_MS);
    bool is_full = n->refused_at != 0 && s->now.mono_ms - n->refused_at <= REFUSAL_MS;
    bool connected = false;
    (void)scheduler_query(n->scheduler, &s->now, MU_Q_SCHEDULER, NULL, take_connected,
                          &connected);
    return connected && !is_slow && !is_full;
}

static void check_app(struct sim *s, struct app_waits *w, size_t waiting)
{
    waiting = waiting < WAITS_MAX ? waiting : WAITS_MAX;
    if (waiting < w->count) { /* assume that the oldest have started */
        memmove(w->since, &w->since[w->count - waiting], waiting * sizeof(w->since[0]));
    }
    for (size_t i = w->count; i < waiting; i++) {
        w->since[i] = s->now.mono_ms;
    }
    w->count = waiting;
    if (waiting > 0 && s->now.mono_ms - w->since[0] > START_WITHIN_MS) {
        sim_fail(
            s,
            "an instance of %s is ready and fits on an agent, but has waited for %llu ms",
            s->apps[w - s->waits].id, (unsigned long long)(s->now.mono_ms - w->since[0]));
    }
}

void sim_check_waiting(struct sim *s)
{
    size_t k = sim_ready(s);
    bool can = k != MASTERS_MAX && can_launch(s, k);
    struct wishes w = {.s = s, .leader = k};
    if (can) {
        look_at_queue(&w);
    }
    for (size_t i = 0; i < s->app_count; i++) {
        struct places chosen = {.s = s};
        if (can && !sim_is_resident(s->apps[i].id)) {
            take_chosen(&chosen, k, s->apps[i].id);
        }
        free(chosen.all.v);
        check_app(s, &s->waits[i], w.fitting[i] + chosen.chosen);
    }
}
