/* See tallies.h. */
#include "master/tallies.h"

#include <inttypes.h>

#include <muster/request_counts.h>

#include "apps/task_key.h"
#include "base/map.h"
#include "interfaces/connection_counts.h"
#include "kit/alloc.h"
#include "master/history.h"

/* In place of a definition's last_config_ms: the requests that found no instance. */
#define REFUSED (-1)
/* Likewise: the connections to TCP ports. */
#define CONNECTIONS (-2)
/* Refusals that are reported this soon after an instance's start happened before it. */
#define REPORTED_MS 15000

struct mst_tallies {
    struct mst *m;
    struct mu_watch *watch;
    struct mu_map by_definition; /* struct kept_tally */
    int64_t first_event_ms;      /* of this leadership; 0: none */
    bool has_recalled;
};

struct kept_tally {
    struct mst_tally tally;
    int64_t used_ms;
};

static struct kept_tally *
find_tally(struct mst_tallies *t, const char *id, int64_t config_ms, bool may_add)
{
    struct mu_map *map = &t->by_definition;
    mu_auto_free char *key = plug_format("%" PRId64 "%s", config_ms, id);
    struct kept_tally *k = mu_map_get(map, key);
    if (!may_add) {
        return k;
    }
    int64_t now_ms = t->m->host->wall_ms(t->m->host);
    /* Each new tally checks two others, so idle ones go without a timer or a walk. */
    for (int i = 0; k == NULL && i < 2 && map->first != NULL; i++) {
        mu_auto_free char *first = plug_strdup(map->first->key);
        mu_auto_free struct kept_tally *old = mu_map_remove(map, first);
        if (now_ms - old->used_ms < MST_CRASHES_MS) {
            (void)mu_map_add(map, first, mu_steal(&old));
        }
    }
    if (k == NULL) {
        k = PLUG_NEW(struct kept_tally);
        (void)mu_map_add(map, key, k);
    }
    k->used_ms = now_ms;
    return k;
}

static void forget_tallies(struct mst_tallies *t)
{
    mu_map_foreach (e, &t->by_definition) {
        free(e->value);
    }
    mu_map_release(&t->by_definition);
    t->first_event_ms = 0;
    t->has_recalled = false;
}

static void count_crash(void *arg, const struct mu_event *ev)
{
    struct mst_tallies *t = arg;
    t->first_event_ms = t->first_event_ms != 0 ? t->first_event_ms : ev->wall_ms;
    if (ev->type == MU_EV_LEADERSHIP_LOST) {
        forget_tallies(t);
    } else if (ev->type == MU_EV_STATUS_UPDATE && ev->has_crashed) {
        struct kept_tally *k =
            find_tally(t, ev->task->app_id, ev->task->app->last_config_ms, true);
        mst_tally_crash(&k->tally, ev->wall_ms, ev->lacked_memory);
    }
}

static void take_task_config(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_task_row *)row)->app;
    *(int64_t *)arg = app != NULL ? app->last_config_ms : 0;
}

static void count_requests(void *arg, const struct mu_request_count *c)
{
    struct mst_tallies *t = arg;
    const struct mu_core *core = t->m->core;
    struct plug_task_key key;
    int64_t config_ms = REFUSED;
    /* The definition of an instance that has ended is not known. */
    if (c->task_id == NULL ||
        core->query(core, MU_Q_APP_TASKS, plug_task_key(c->task_id, &key),
                    take_task_config, &config_ms) > 0 ||
        core->query(core, MU_Q_POD_INSTANCES, key.s, take_task_config, &config_ms) > 0) {
        struct kept_tally *k = find_tally(t, c->app_id, config_ms, true);
        mst_tally_requests(&k->tally, k->used_ms, c->requests, c->bad);
    }
}

static void count_connections(void *arg, const struct mu_request_count *c)
{
    struct kept_tally *k = find_tally(arg, c->app_id, CONNECTIONS, true);
    mst_tally_requests(&k->tally, k->used_ms, c->requests, c->bad);
}

static void take_app_config(void *arg, const void *row)
{
    *(int64_t *)arg = ((const struct mu_app_row *)row)->app->last_config_ms;
}

/* Count a crash that an earlier leader has seen. */
static void recall_crash(void *arg, const char *id, int64_t at_ms, bool lacked_memory)
{
    struct mst_tallies *t = arg;
    const struct mu_core *core = t->m->core;
    int64_t config_ms = 0, age_ms = t->m->host->wall_ms(t->m->host) - at_ms;
    if (age_ms < MST_CRASHES_MS - MST_CRASHES_MS / MST_PERIODS &&
        (t->first_event_ms == 0 || at_ms < t->first_event_ms) &&
        (core->query(core, MU_Q_APPS, id, take_app_config, &config_ms) > 0 ||
         core->query(core, MU_Q_PODS, id, take_app_config, &config_ms) > 0) &&
        at_ms > config_ms) {
        mst_tally_crash(&find_tally(t, id, config_ms, true)->tally, at_ms, lacked_memory);
    }
}

static const struct mst_tally *
tally_of(struct mst_tallies *t, const struct mu_app *app, int64_t config_ms)
{
    const struct kept_tally *k = find_tally(t, app->id, config_ms, false);
    return k != NULL ? &k->tally : NULL;
}

static bool lacks_server(const struct mst_app_facts *f)
{
    return f->crowd == NULL || f->crowd->serving == 0;
}

/* Return the tally REFUSED or CONNECTIONS, unless its failures are from before the start
 * of an instance that may be serving. */
static const struct mst_tally *
refusals_of(struct mst_tallies *t, const struct mst_app_facts *f, int64_t kind)
{
    const struct mst_tally *refused = tally_of(t, f->row->app, kind);
    if (refused == NULL || lacks_server(f) || f->symptoms.counts[MST_CRASHING] > 0) {
        return refused;
    }
    return refused->bad.last_ms > f->crowd->started_ms + REPORTED_MS ? refused : NULL;
}

static void judge_error_rate(struct mst_tallies *t, struct mst_app_facts *f)
{
    if (mst_is_first_release(f)) {
        return;
    }
    const struct mu_app *app = f->row->app;
    const struct mst_tally *newest = tally_of(t, app, app->last_config_ms);
    const struct mst_tally *oldest = f->crowd != NULL && f->crowd->oldest_config_ms != 0
                                         ? tally_of(t, app, f->crowd->oldest_config_ms)
                                         : newest;
    struct mst_symptoms *s = &f->symptoms;
    s->outage = mst_outage_of_tallies(oldest, newest, refusals_of(t, f, REFUSED),
                                      lacks_server(f), f->now_ms);
    if (s->outage.bad == 0) {
        s->outage = mst_outage_of_tallies(NULL, NULL, refusals_of(t, f, CONNECTIONS),
                                          lacks_server(f), f->now_ms);
        s->is_tcp = s->outage.bad > 0;
    }
}

void mst_tallies_judge(struct mst_tallies *t, struct mst_app_facts *f)
{
    const struct mu_app *app = f->row->app;
    if (t == NULL || app->instances == 0) {
        return;
    }
    t->has_recalled = t->has_recalled || mst_history_each_failure(t->m, recall_crash, t);
    if (t->by_definition.count == 0) {
        return;
    }
    /* A deployment is about to replace the older instances. A rollback may keep them. */
    bool is_settled = f->crowd != NULL && f->deployment == NULL;
    const int64_t configs[] = {app->last_config_ms, is_settled
                                                        ? f->crowd->oldest_config_ms
                                                        : app->last_config_ms};
    const struct kept_tally *refused =
        is_settled ? find_tally(t, app->id, REFUSED, false) : NULL;
    bool refuses =
        refused != NULL && refused->used_ms > f->crowd->started_ms + REPORTED_MS;
    for (size_t i = configs[0] == configs[1]; i < 2 && mst_symptom(&f->symptoms) == NULL;
         i++) {
        const struct kept_tally *k = find_tally(t, app->id, configs[i], false);
        f->symptoms = mst_symptoms_of(k != NULL ? &k->tally : NULL,
                                      refuses && i == 1 ? &refused->tally : NULL,
                                      app->instances, f->now_ms);
    }
    judge_error_rate(t, f);
}

static void listen_to_counts(struct mst *m, const char *name, mu_request_count_cb cb)
{
    void *instance;
    const struct mu_request_count_calls *calls =
        m->host->find_interface(m->host, name, &instance);
    if (calls != NULL) {
        calls->listen(instance, cb, m->tallies);
    }
}

void mst_tallies_start(struct mst *m)
{
    if ((m->roles & MU_ROLE_SCHEDULER) != 0) {
        m->tallies = PLUG_NEW(struct mst_tallies);
        m->tallies->m = m;
        m->tallies->watch = m->core->watch(m->core, count_crash, m->tallies);
        listen_to_counts(m, MU_REQUEST_COUNTS_INTERFACE, count_requests);
        listen_to_counts(m, PLUG_CONNECTION_COUNTS_INTERFACE, count_connections);
    }
}

void mst_tallies_stop(struct mst *m)
{
    if (m->tallies != NULL) {
        listen_to_counts(m, MU_REQUEST_COUNTS_INTERFACE, NULL);
        listen_to_counts(m, PLUG_CONNECTION_COUNTS_INTERFACE, NULL);
        if (m->tallies->watch != NULL) {
            m->core->unwatch(m->tallies->watch);
        }
        forget_tallies(m->tallies);
        free(mu_steal(&m->tallies));
    }
}
