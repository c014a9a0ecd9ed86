/* See versions.h. */
#include "versions.h"

#include <inttypes.h>

#include "apps/compose/wording.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_service_summary.h"
#include "kit/alloc.h"
#include "kit/first_clause.h"
#include "kit/texts.h"

enum { AGAIN_MS = 250, MEMBERS_SHOWN = 12 };

struct member_names {
    char text[700];
    size_t count;
};

static void on_difference(void *arg, const char *member, json_t *before, json_t *after)
{
    struct member_names *m = arg;
    size_t len = strlen(m->text);
    (void)before;
    (void)after;
    if (m->count++ <= MEMBERS_SHOWN) {
        (void)snprintf(m->text + len, sizeof(m->text) - len, "%s%s",
                       len > 0 ? ", " : ": ",
                       m->count > MEMBERS_SHOWN ? "and more" : member);
    }
}

/* A copy of a row of a view of versions. */
struct version {
    const struct mu_app *app;
    uint32_t number, release;
    char *author, *made_by, *rollback_id, *reason;
    int64_t failed_ms;
    bool is_automatic, has_evidence;
    struct mu_evidence evidence;
};

struct versions {
    struct version *v; /* newest first */
    size_t count, cap;
};

static void on_version(void *arg, const void *data)
{
    struct versions *all = arg;
    const struct mu_app_row *row = data;
    const struct mu_release_failure *f = row->release_failure;
    const char *unready =
        row->ended_unready ? "It was not ready when its deployment ended" : NULL;
    all->v = plug_grow(all->v, all->count, &all->cap, sizeof(*all->v));
    all->v[all->count++] = (struct version){
        .app = mu_app_ref(row->app),
        .number = row->number,
        .release = row->ended_unready ? MU_RELEASE_FAILED : row->release,
        .author = mu_xstrdup(row->author),
        .made_by = mu_xstrdup(row->made_by),
        .rollback_id = f != NULL ? mu_xstrdup(f->rollback_id) : NULL,
        .reason = mu_xstrdup(f != NULL ? f->reason : unready),
        .failed_ms = f != NULL ? f->wall_ms : 0,
        .is_automatic = row->rollback == MU_ROLLBACK_AUTOMATIC,
        .has_evidence = row->evidence != NULL,
        .evidence = row->evidence != NULL ? *row->evidence : (struct mu_evidence){0}};
}

static struct hst_entry
entry_of(const struct version *v, const char *kind, const char *key)
{
    return (struct hst_entry){.kind = kind,
                              .key = key,
                              .app = v->app->id,
                              .user = v->author,
                              .at_ms = v->app->version_ms,
                              .version_ms = v->app->version_ms,
                              .number = v->number};
}

/* Return ": " and the names of the changes, or "". NULL if a definition is too large. */
static char *
list_changes(const struct mu_app *old, const struct mu_app *a, size_t *out_count)
{
    if (plug_is_project_service(a)) {
        json_auto_t *keys = mrt_service_keys_of_apps(NULL, old, a);
        mu_auto_free char *summary = mrt_service_summary(keys, NULL);
        *out_count = json_array_size(keys);
        return keys != NULL ? plug_format("%s%s", *out_count > 0 ? ": " : "", summary)
                            : NULL;
    }
    struct member_names m = {0};
    json_auto_t *before = mrt_comparable_create(old), *after = mrt_comparable_create(a);
    if (before == NULL || after == NULL) {
        return NULL;
    }
    mrt_differences_each(before, after, on_difference, &m);
    *out_count = m.count;
    return mu_xstrdup(m.text);
}

static void
record_change(struct hst *h, const struct version *v, const struct version *old)
{
    const struct mu_app *a = v->app;
    mu_auto_free char *key = plug_format("%" PRId64 "%s", a->version_ms, a->id);
    const struct hst_entry e = entry_of(v, "change", key);
    const struct plug_phrase title = plug_app_title(a);
    if (old == NULL) {
        hst_record(&h->worker, &e, "%s was %s.", title.s,
                   v->number > 1 ? "changed" : "created");
        return;
    }
    bool is_rollback =
        old->rollback_id != NULL && plug_same_text(old->rollback_id, v->made_by);
    bool is_scaled =
        a->instances != old->app->instances && a->last_config_ms != a->version_ms;
    /* A comparison as JSON is slow, and one request can scale thousands of apps. */
    bool needs_names = is_rollback || !is_scaled || !mu_app_same_config(a, old->app);
    size_t count = 0;
    mu_auto_free char *changes = needs_names ? list_changes(old->app, a, &count) : NULL;
    bool is_compared = changes != NULL;
    const char *names = is_compared ? changes : "";
    if (is_rollback) {
        hst_record(&h->worker, &e, "%s was rolled back%s%s.", title.s,
                   old->is_automatic ? " automatically" : "", names);
    } else if (is_scaled && count <= 1 && plug_has_project(a) &&
               (a->instances == 0 || old->app->instances == 0)) {
        hst_record(&h->worker, &e, "%s was %s.", title.s,
                   a->instances == 0 ? "stopped" : "started");
    } else if (is_scaled && count <= 1) {
        hst_record(&h->worker, &e, "%s was scaled from %u to %u.", title.s,
                   old->app->instances, a->instances);
    } else if (!is_compared || count > 0) {
        hst_record(&h->worker, &e, "%s was changed%s.", title.s, names);
    } else if (a->last_config_ms == a->version_ms) {
        hst_record(&h->worker, &e, "%s was restarted%s.", title.s, names);
    } else if (!plug_is_project_service(a)) {
        /* A service gets such a version only to run its one-off jobs again. */
        hst_record(&h->worker, &e, "%s was changed%s.", title.s, names);
    }
}

/* ended_ms is 0 if the time is not known. */
static void record_outcome(struct hst *h, const struct version *v, int64_t ended_ms)
{
    static const char *const verdicts[] = {"Too little traffic to compare the versions",
                                           "No worse", "Worse"};
    const struct mu_evidence *n = &v->evidence;
    const char *state = v->release == MU_RELEASE_SUCCEEDED ? "succeeded"
                        : v->release == MU_RELEASE_FAILED  ? "failed"
                                                           : "cancelled";
    mu_auto_free char *key =
        plug_format("%" PRId64 "%s %s", v->app->version_ms, v->app->id, state);
    mu_auto_free char *reason =
        v->reason != NULL ? plug_format(" %.*s.", plug_first_clause(v->reason), v->reason)
                          : NULL;
    char evidence[300] = "";
    if (v->has_evidence && n->verdict < MU_COUNT_OF(verdicts)) {
        (void)snprintf(evidence, sizeof(evidence),
                       " %s (new: %" PRIu64 " of %" PRIu64 " requests failed, %" PRIu64
                       " slow; old: %" PRIu64 " of %" PRIu64 ", %" PRIu64 " slow).",
                       v->reason != NULL ? "Traffic" : verdicts[n->verdict], n->new_bad,
                       n->new_requests, n->new_slow, n->old_bad, n->old_requests,
                       n->old_slow);
    }
    struct hst_entry e = entry_of(v, "release", key);
    ended_ms = v->failed_ms != 0 ? v->failed_ms : ended_ms;
    e.at_ms = ended_ms > e.at_ms ? ended_ms : e.at_ms;
    e.state = state;
    e.is_bad = v->release == MU_RELEASE_FAILED;
    /* A service can still fail its release, by crashing soon after its deployment. */
    if (plug_has_project(v->app) && v->release == MU_RELEASE_SUCCEEDED) {
        hst_record(&h->worker, &e, "%s was deployed.%s", plug_app_title(v->app).s,
                   evidence);
        return;
    }
    /* A project counts its releases, so the version of its service would mislead. */
    const struct plug_phrase subject =
        plug_has_project(v->app)
            ? plug_app_title(v->app)
            : plug_phrase_format("version %u of %s", v->number, e.app);
    hst_record(&h->worker, &e, "The release of %s %s %s.%s%s", subject.s,
               v->release == MU_RELEASE_CANCELLED ? "was" : "has", state,
               reason != NULL ? reason : "", evidence);
}

/* Returns false if the time was not enough for all versions. */
/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static bool record_versions(struct hst *h, const char *id, bool is_live)
{
    struct versions all = {0};
    int64_t mark = plug_number(h->marks, id), first_mark = mark;
    if (h->core->query(h->core, MU_Q_APP_VERSIONS, id, on_version, &all) < 0) {
        (void)h->core->query(h->core, MU_Q_POD_VERSIONS, id, on_version, &all);
    }
    size_t i = all.count;
    while (i > 0 && (mark == first_mark || h->host->has_time(h->host))) {
        const struct version *v = &all.v[--i];
        int64_t own = 2 * v->app->version_ms;
        /* The user has not chosen this app, and the project's release has an entry. */
        if (v->app->holds_only && plug_has_project(v->app)) {
            continue;
        }
        if (own > mark) {
            record_change(h, v, i + 1 < all.count ? v + 1 : NULL);
            mark = own;
        }
        /* Scaling is no release. A paused release has failed, and may still succeed. */
        if (v->release > MU_RELEASE_RUNNING &&
            (mark == own || (is_live && mark == own + 1)) &&
            (v->app->last_config_ms == v->app->version_ms || v->reason != NULL)) {
            bool is_replaced = i > 0 && v->release != MU_RELEASE_SUCCEEDED;
            record_outcome(h, v,
                           is_replaced         ? v[-1].app->version_ms
                           : is_live && i == 0 ? h->host->wall_ms(h->host)
                                               : 0);
            mark = own + 1;
        }
    }
    if (all.count > 0) {
        json_object_set_new(h->marks, id, json_integer(mark));
    }
    for (size_t k = 0; k < all.count; k++) {
        mu_app_unref(all.v[k].app);
        free(all.v[k].author);
        free(all.v[k].made_by);
        free(all.v[k].rollback_id);
        free(all.v[k].reason);
    }
    free(all.v);
    return i == 0;
}

/* ---- which apps to look at ---- */

static void on_listed(void *arg, const void *data)
{
    struct hst *h = arg;
    const struct mu_app *a = ((const struct mu_app_row *)data)->app;
    if (plug_number(h->marks, a->id) <= 2 * a->version_ms &&
        json_object_get(h->changed, a->id) == NULL) {
        json_object_set_new(h->changed, a->id, json_false());
    }
}

static void note_live(struct hst *h, const char *id)
{
    if (!json_is_object(json_object_get(h->changed, id))) {
        json_object_set_new(h->changed, id, json_true());
    }
}

/* A deleted app has no versions, so only its deployment names the author. */
static void note_deletions(void *arg, const void *row)
{
    struct hst *h = arg;
    const struct mu_deployment_row *d = row;
    json_auto_t *deletion =
        json_pack("{s:I,s:o*}", "at", (json_int_t)d->version_ms, "user",
                  d->author != NULL ? plug_string(d->author) : NULL);
    for (size_t i = 0; i < d->step_count; i++) {
        for (size_t k = 0; k < d->steps[i].count; k++) {
            if (d->steps[i].actions[k].kind == MU_ACTION_STOP) {
                json_object_set(h->changed, d->steps[i].actions[k].app_id, deletion);
            }
        }
    }
}

static void on_versions_timer(void *arg)
{
    struct hst *h = arg;
    h->versions_timer = NULL;
    if (!h->has_listed && h->core->query(h->core, MU_Q_APPS, NULL, on_listed, h) >= 0) {
        (void)h->core->query(h->core, MU_Q_PODS, NULL, on_listed, h);
        (void)h->core->query(h->core, MU_Q_DEPLOYMENTS, NULL, note_deletions, h);
        h->has_listed = true;
    }
    /* The versions are stored, so they can wait until the queue has room. */
    bool must_wait = !h->has_listed || json_array_size(h->worker.entries) +
                                               json_array_size(h->worker.batch) >
                                           HST_ENTRIES_MAX * 3 / 4;
    for (int n = 0; !must_wait && json_object_size(h->changed) > 0 && n < 10 &&
                    (n == 0 || h->host->has_time(h->host));
         n++) {
        mu_auto_free char *id =
            mu_xstrdup(json_object_iter_key(json_object_iter(h->changed)));
        const json_t *why = json_object_get(h->changed, id);
        if (json_is_object(why)) {
            mu_auto_free char *key =
                plug_format("%" PRId64 "%s", plug_number(why, "at"), id);
            const struct hst_entry e = {
                .kind = "change",
                .key = key,
                .app = id,
                .at_ms = plug_number(why, "at"),
                .user = json_string_value(json_object_get(why, "user"))};
            hst_record(&h->worker, &e, "%s was deleted.", id);
            json_object_del(h->marks, id);
            json_object_set_new(h->changed, id, json_true()); /* it may exist again */
        } else if (record_versions(h, id, json_is_true(why))) {
            json_object_del(h->changed, id);
        }
    }
    if (must_wait || json_object_size(h->changed) > 0) {
        h->versions_timer =
            h->host->timer_start(h->host, must_wait ? AGAIN_MS : 1, on_versions_timer, h);
    }
}

static void look_soon(struct hst *h)
{
    if (h->marks != NULL && h->versions_timer == NULL) {
        h->versions_timer = h->host->timer_start(h->host, 0, on_versions_timer, h);
    }
}

void hst_versions_event(struct hst *h, const struct mu_event *ev)
{
    const struct mu_deployment_row *d = ev->deployment;
    bool begins = ev->type == MU_EV_DEPLOYMENT_INFO && d->current_step == 1;
    if (begins) {
        note_deletions(h, d);
    }
    if (begins || ev->type == MU_EV_DEPLOYMENT_SUCCESS ||
        ev->type == MU_EV_DEPLOYMENT_FAILED) {
        for (size_t i = 0; i < d->affected_count; i++) {
            note_live(h, d->affected[i]);
        }
        look_soon(h);
    } else if (ev->type == MU_EV_API_POST || ev->type == MU_EV_POD_UPDATED ||
               ev->type == MU_EV_RELEASE_FAILED) {
        note_live(h, ev->app_id);
        look_soon(h);
    }
}

static void on_marks(void *arg, json_t *out)
{
    struct hst *h = arg;
    if (h->is_leading && h->marks == NULL) {
        /* The marks only save work. The keys of the entries prevent doubles. */
        h->marks = out != NULL ? json_incref(out) : json_object();
        look_soon(h);
    }
}

void hst_versions_reset(struct hst *h)
{
    h->host->timer_cancel(h->host, mu_steal(&h->versions_timer));
    json_decref(mu_steal(&h->marks));
    h->has_listed = false;
    if (h->is_leading && h->watch != NULL) {
        hst_submit(&h->worker, hst_db_marks, NULL, on_marks, h);
    }
}
