/* See outages.h. */
#include "outages/outages.h"

#include <string.h>

#include "apps/compose/wording.h"
#include "interfaces/last_backup.h"
#include "kit/alloc.h"
#include "views/problem_keys.h"

enum {
    OUTAGE_TEXT_MAX = 8192,
    OUTAGES_SHOWN = 10,
    /* If more agents are on their way back, the leader is probably busy with them. */
    RETURNING_MAX = 10,
    /* A host that is off for longer does not excuse the failures of other apps. */
    REBOOT_MS = 10 * 60 * 1000,
};

static void note_site(void *arg, const void *row)
{
    struct mu_map *sites = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    MU_AUTO_BUF(name, OUTAGE_TEXT_MAX);
    if (app->dependencies.count == 0 || app->instances == 0 ||
        !mst_put_site(app, &name)) {
        return;
    }
    for (size_t i = 0; i < app->dependencies.count; i++) {
        if (mu_map_get(sites, app->dependencies.v[i]) == NULL) {
            (void)mu_map_add(sites, app->dependencies.v[i],
                             plug_strdup(mu_buf_str(&name)));
        }
    }
}

const char *
mst_outages_site_of(struct mst_outages *l, const struct mst_cluster *c, const char *id)
{
    if (!l->has_read_sites) {
        l->has_read_sites = true;
        (void)plug_view(&c->viewer, MU_Q_APPS, NULL, note_site, &l->sites);
    }
    return mu_map_get(&l->sites, id);
}

struct need_search {
    const struct mst_cluster *c;
    struct mst_outage_facts *o;
    const char *id; /* outlives the row */
};

static void note_need(void *arg, const void *row)
{
    const struct need_search *s = arg;
    const struct mst_crowd *crowd = mst_index_find(&s->c->crowds, s->id);
    enum mst_need need = mst_need_of(row, crowd, s->c->now_ms);
    if (need > s->o->need) {
        s->o->need = need;
        s->o->needed_app = s->id;
        s->o->needed_host = crowd != NULL ? crowd->away.host : NULL;
    }
}

static void find_needed_app(const struct mst_cluster *c, struct mst_outage_facts *o)
{
    const struct mu_strings *needed = &o->app->row->app->dependencies;
    for (size_t i = 0; i < needed->count; i++) {
        struct need_search s = {c, o, needed->v[i]};
        if (plug_view(&c->viewer, MU_Q_APPS, s.id, note_need, &s) == 0) {
            (void)plug_view(&c->viewer, MU_Q_PODS, s.id, note_need, &s);
        }
    }
}

const char *mst_outages_lost_dependency(const struct mst_cluster *c,
                                        const struct mst_app_facts *f)
{
    struct mst_outage_facts o = {.app = f};
    find_needed_app(c, &o);
    return o.need == MST_NEED_AWAY ? o.needed_app : NULL;
}

struct backup_search {
    const struct mu_host *host;
    uint32_t number;
    int64_t found_ms;
};

static void note_last_backup(void *arg, const void *row)
{
    struct backup_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    void *instance;
    const struct plug_backups_calls *backups =
        s->host->find_interface(s->host, PLUG_BACKUPS_INTERFACE, &instance);
    if (app->backup_json != NULL) {
        s->found_ms = backups != NULL ? backups->newest_ms(instance, app, s->number)
                                      : PLUG_BACKUP_UNKNOWN;
    }
}

static int64_t last_backup_ms(const struct plug_viewer *v, const struct mst_stranded *s)
{
    struct backup_search search = {.host = v->host, .number = s->number};
    (void)plug_view(v, MU_Q_APPS, s->owner, note_last_backup, &search);
    return search.found_ms;
}

/* A host that shuts down ends its tasks first, and a host that dies leaves them unknown.
 * This also holds for a new leader, which has not heard of the shutdown. */
static bool was_stopped_in_order(const struct mst_app_facts *f)
{
    return mst_unknown_count(f) == 0 || mst_absence_of(f) == MST_SHUT_DOWN;
}

static bool is_expected(const struct mst_outages *l,
                        const struct mst_cluster *c,
                        const struct mst_app_facts *f,
                        enum mst_outage kind)
{
    if (kind == MST_NO_GATEWAY) {
        return l->has_stopped_gateway;
    }
    if (kind == MST_NO_PRIMARY) {
        /* These end with a switchover, unless a host dies meanwhile. */
        bool is_switching = f->deployment != NULL || c->has_drains;
        return c->has_shutdowns || (is_switching && was_stopped_in_order(f));
    }
    if (kind == MST_FAILS_REQUESTS) {
        /* A release may stop the old instance before it starts the new one. */
        bool is_replacing = f->deployment != NULL &&
                            (f->row->running == 0 || f->symptoms.is_tcp) &&
                            f->symptoms.counts[MST_CRASHING] == 0;
        return is_replacing || c->has_shutdowns;
    }
    bool may_return =
        mst_absence_of(f) == MST_REJOINING || mst_absence_of(f) == MST_UNHEARD;
    return was_stopped_in_order(f) || (may_return && c->away_count > RETURNING_MAX);
}

void mst_outages_note_gateway(struct mst_outages *l, const struct mu_finding *f)
{
    if (f->app_id != NULL) {
        free(mu_map_put(&l->gateways, f->app_id, plug_strdup(f->text)));
        l->has_stopped_gateway = f->cause != NULL;
    }
}

static const char *lost_host_of(const struct mst_outage_facts *o, enum mst_outage kind)
{
    if (kind == MST_NO_PRIMARY && o->app->crowd != NULL) {
        return o->app->crowd->lost_host;
    }
    return kind == MST_NO_GATEWAY ? o->gateway_host : mst_outage_host(o);
}

const char *mst_outages_judge(struct mst_outages *l,
                              const struct mst_cluster *c,
                              const struct mst_app_facts *f,
                              const char *missed_host)
{
    struct mst_outage_facts o = {.app = f,
                                 .missed_host = missed_host,
                                 .gateway_host =
                                     mu_map_get(&l->gateways, f->row->app->id)};
    enum mst_outage kind = mst_outage_of(&o);
    if (kind == MST_NO_OUTAGE) {
        return NULL;
    }
    o.dependent_site = mst_outages_site_of(l, c, f->row->app->id);
    find_needed_app(c, &o);
    if (kind == MST_DATA_DOWN) {
        o.backup_ms = last_backup_ms(&c->viewer, &f->stranded);
        l->has_planned_stop |= was_stopped_in_order(f) &&
                               f->stranded.absence != MST_REMOVED && f->queued != NULL &&
                               f->now_ms - f->queued->since_ms < REBOOT_MS;
    }
    MU_AUTO_BUF(text, OUTAGE_TEXT_MAX);
    mst_put_outage(&o, &text);
    MU_AUTO_BUF(headline, OUTAGE_TEXT_MAX);
    o.omits_last_resort = true;
    mst_put_outage(&o, &headline);
    MU_AUTO_BUF(effect, OUTAGE_TEXT_MAX);
    mst_put_outage_effect(&o, &effect);
    bool is_victim = kind == MST_FAILS_REQUESTS && o.need > MST_NEED_JUST_STARTED;
    const struct mu_task_failure *last = f->row->last_failure;
    const struct mst_down_app down = {
        .id = plug_strdup(f->row->app->id),
        .text = plug_strdup(mu_buf_str(&text)),
        .command = plug_strdup(plug_app_command(f->row->app, "why", f->row->app->id).s),
        .headline = plug_strdup(mu_buf_str(&headline)),
        .effect = plug_strdup(mu_buf_str(&effect)),
        .needed_app = is_victim ? plug_strdup(o.needed_app) : NULL,
        .is_site = mst_is_site(f->row->app),
        .sick_host = f->crowd != NULL ? plug_strdup(f->crowd->sick.host) : NULL,
        .failed_host = last != NULL ? plug_strdup(last->host) : NULL,
        .failed_ms = last != NULL ? last->wall_ms : 0,
        .host = plug_strdup(lost_host_of(&o, kind)),
        .is_early = mst_is_cut_off(f) && mst_absence_of(f) == MST_JUST_LEFT,
        .is_expected = is_expected(l, c, f, kind)};
    MU_VEC_PUSH(&l->by_kind[kind], down);
    l->count++;
    return down.text;
}

static const struct mst_down_app *outage_at(const struct mst_outages *l, size_t index)
{
    size_t kind = 0;
    while (index >= l->by_kind[kind].count) {
        index -= l->by_kind[kind++].count;
    }
    return &l->by_kind[kind].v[index];
}

size_t mst_outages_write(const struct mst_outages *l,
                         struct mu_jw *sentences,
                         struct mu_jw *apps)
{
    size_t shown = 0;
    /* Each kind has its own limit, so that many databases hide no site. */
    for (size_t kind = 0; kind < MST_NO_OUTAGE; kind++) {
        for (size_t i = 0; i < l->by_kind[kind].count && i < OUTAGES_SHOWN; i++) {
            mu_jw_string(sentences, l->by_kind[kind].v[i].text);
            mu_jw_string(apps, l->by_kind[kind].v[i].id);
            shown++;
        }
    }
    if (shown == l->count) {
        return shown;
    }
    mu_auto_free char *rest =
        plug_format("%zu apps are down in all: 'muster app list' shows them", l->count);
    mu_jw_string(sentences, rest);
    return shown + 1;
}

void mst_outages_report(const struct mst_outages *l, struct mst_findings *out)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct mst_down_app *down = outage_at(l, i);
        if (down->is_early) {
            continue;
        }
        mu_auto_free char *key = plug_format(MU_KEY_OUTAGE "%s", down->id + 1);
        mu_auto_free char *host_key =
            down->host != NULL ? plug_format("host/%s", down->host) : NULL;
        /* A site fails its requests while the host of its database reboots. */
        bool waits = down->is_expected || (down->host == NULL && l->has_planned_stop);
        const struct mu_finding f = {.key = key,
                                     .text = down->text,
                                     .command = down->command,
                                     .app_id = down->id,
                                     .cause = waits ? MU_CAUSE_EXPECTED : host_key};
        mst_findings_add(out, &f, MST_NO_LOSS);
        if (down->host != NULL) {
            mst_findings_name_victim(out, host_key, down->id);
        }
    }
}

void mst_outages_add_causes(const struct mst_outages *l, struct mst_causes *out)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct mst_down_app *down = outage_at(l, i);
        mu_auto_free char *key = plug_format(MU_KEY_OUTAGE "%s", down->id + 1);
        const char *host = down->host != NULL ? down->host : down->sick_host;
        mu_auto_free char *cause = host != NULL ? plug_format("host/%s", host) : NULL;
        if (cause == NULL && down->failed_host != NULL) {
            cause = plug_format(PLUG_KEY_ENGINE_RESTART "%s", down->failed_host);
        }
        const struct mst_problem p = {
            .f = {key, down->text, down->command, down->id, cause, down->failed_ms},
            .headline = down->headline,
            .effect = down->effect,
            .needed_app = down->needed_app,
            .is_site = down->is_site};
        mst_causes_add(out, &p);
    }
}

void mst_outages_release(struct mst_outages *l)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct mst_down_app *down = outage_at(l, i);
        free(down->id);
        free(down->text);
        free(down->command);
        free(down->host);
        free(down->headline);
        free(down->effect);
        free(down->needed_app);
        free(down->sick_host);
        free(down->failed_host);
    }
    for (size_t kind = 0; kind < MST_NO_OUTAGE; kind++) {
        free(l->by_kind[kind].v);
    }
    mu_map_foreach (e, &l->sites) {
        free(e->value);
    }
    mu_map_release(&l->sites);
    mu_map_foreach (e, &l->gateways) {
        free(e->value);
    }
    mu_map_release(&l->gateways);
}
