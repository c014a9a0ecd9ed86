/* See codec_starts.h. */
#include "definitions/own/codec_starts.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "definitions/app_id.h"
#include "definitions/codec_dependencies.h"
#include "definitions/json/codec_value.h"
#include "definitions/own/codec_release.h"
#include "kit/json_members.h"

enum { DEPENDS_ON_MAX = 1000 };

static const char *const order_conditions[] = {"started", "healthy", NULL};
/* In the order of enum mu_when_unhealthy, from MU_UNHEALTHY_KEEP on. */
static const char *const unhealthy_rules[] = {"keep", "replace", NULL};

bool mrt_is_start_member(const char *key)
{
    return strcmp(key, "dependsOn") == 0 || strcmp(key, "whenUnhealthy") == 0 ||
           strcmp(key, "maxRestarts") == 0 || strcmp(key, "rerun") == 0;
}

/* ---- dependsOn ---- */

static bool lacks_id(const struct mu_strings *ids, const char *id)
{
    for (size_t i = 0; id != NULL && i < ids->count; i++) {
        if (strcmp(ids->v[i], id) == 0) {
            return false;
        }
    }
    return id != NULL;
}

static void read_order_entry(const struct mrt_at *at, const json_t *o, struct mu_app *app)
{
    char group[MU_APP_ID_MAX + 4], app_id[MU_APP_ID_MAX], job_id[MU_APP_ID_MAX];
    mu_auto_free char *app_text = NULL;
    mu_auto_free char *job_text = NULL;
    bool is_required = true;
    int condition = mrt_read_enum(at, o, "condition", order_conditions);
    struct mu_dependency d = {.needs_health = condition == 1};
    d.app_id = mrt_read_word(at, o, "app", &app_text) ? app_id : NULL;
    d.job_id = mrt_read_word(at, o, "job", &job_text) ? job_id : NULL;
    (void)mrt_read_bool(at, o, "required", &is_required);
    (void)mrt_read_bool(at, o, "restart", &d.restarts);
    d.is_optional = !is_required;
    (void)snprintf(group, sizeof(group), "%s/..", app->id != NULL ? app->id : "");
    if (d.app_id == NULL && (d.job_id == NULL || condition >= 0 || d.restarts)) {
        mrt_refuse(at, "app",
                   "is missing. Without it, an entry has only 'job' and 'required'.");
    } else if (d.app_id != NULL &&
               mrt_app_id_normalise(app_text, group, app_id, sizeof(app_id)) < 0) {
        mrt_refuse(at, "app", "is too long");
    } else if (d.job_id != NULL && (!mrt_job_id_resolve(job_text, group, job_id) ||
                                    lacks_id(&app->jobs_before, job_id))) {
        mrt_refuse(at, "job", "must be one of the jobs in 'release.before'");
    } else {
        /* The checks of rights and of circles read `dependencies`. */
        if (lacks_id(&app->dependencies, d.app_id)) {
            mrt_app_id_check(app_id, at->path, at->problems);
            (void)mrt_dependencies_add(at->problems, app_id, &app->dependencies);
        }
        mu_app_add_depends_on(app, &d);
    }
}

void mrt_order_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "dependsOn");
    mu_app_clear_depends_on(app);
    if (json_array_size(list) > DEPENDS_ON_MAX) {
        mrt_refuse(at, "dependsOn", "may have at most 1000 entries");
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "dependsOn", i, path);
        if (json_is_object(json_array_get(list, i))) {
            read_order_entry(&(struct mrt_at){at->problems, path},
                             json_array_get(list, i), app);
        } else {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "must be an object, such as {\"app\": \"db\"}");
        }
    }
}

void mrt_order_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_app_clear_depends_on(app);
    for (size_t i = 0; i < stored->depends_on_count; i++) {
        const struct mu_dependency *d = &stored->depends_on[i];
        if (!lacks_id(&app->dependencies, d->app_id) &&
            !lacks_id(&app->jobs_before, d->job_id)) {
            mu_app_add_depends_on(app, d);
        }
    }
}

static void write_order_entry(struct mu_jw *w, const struct mu_dependency *d)
{
    mu_jw_object_begin(w);
    if (d->app_id != NULL) {
        mu_jw_kv_string(w, "app", d->app_id);
        mu_jw_kv_string(w, "condition", order_conditions[d->needs_health]);
    }
    if (d->job_id != NULL) {
        /* Without a dot or a slash, it would be read as a job of the app's group. */
        char text[MU_APP_ID_MAX];
        (void)snprintf(text, sizeof(text), "%s%s",
                       strchr(d->job_id, '.') == NULL ? "/" : "", d->job_id);
        mu_jw_kv_string(w, "job", text);
    }
    if (d->is_optional) {
        mu_jw_kv_bool(w, "required", false);
    }
    if (d->restarts) {
        mu_jw_kv_bool(w, "restart", true);
    }
    mu_jw_object_end(w);
}

void mrt_order_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->depends_on_count == 0) {
        return;
    }
    plug_kv_array(w, "dependsOn");
    for (size_t i = 0; i < app->depends_on_count; i++) {
        write_order_entry(w, &app->depends_on[i]);
    }
    mu_jw_array_end(w);
}

/* ---- whenUnhealthy ---- */

void mrt_unhealthy_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    int rule = mrt_read_enum(at, body, "whenUnhealthy", unhealthy_rules);
    app->when_unhealthy =
        rule < 0 ? MU_UNHEALTHY_AS_MARATHON : MU_UNHEALTHY_KEEP + (uint32_t)rule;
}

void mrt_unhealthy_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->when_unhealthy = stored->when_unhealthy;
}

void mrt_unhealthy_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->when_unhealthy != MU_UNHEALTHY_AS_MARATHON) {
        mu_jw_kv_string(w, "whenUnhealthy",
                        unhealthy_rules[app->when_unhealthy - MU_UNHEALTHY_KEEP]);
    }
}

/* ---- maxRestarts ---- */

void mrt_restarts_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    int64_t count = 0;
    app->has_max_restarts = mrt_read_int(at, body, "maxRestarts", 0, INT32_MAX, &count);
    app->max_restarts = (uint32_t)count;
    if (app->has_max_restarts && !app->may_finish) {
        mrt_refuse(at, "maxRestarts", "needs 'mayFinish'");
    }
}

void mrt_restarts_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->has_max_restarts = stored->has_max_restarts && app->may_finish;
    app->max_restarts = app->has_max_restarts ? stored->max_restarts : 0;
}

void mrt_restarts_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->has_max_restarts) {
        plug_kv_uint(w, "maxRestarts", app->max_restarts);
    }
}

/* ---- rerun ---- */

void mrt_rerun_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool value = false;
    app->reruns = mrt_read_bool(at, body, "rerun", &value) && value;
}

void mrt_rerun_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->reruns = stored->reruns;
}

void mrt_rerun_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->reruns) {
        mu_jw_kv_bool(w, "rerun", true);
    }
}

/* ---- all four ---- */

void mrt_starts_settle(struct mu_app *app)
{
    mrt_restarts_keep(app, app);
    if (app->depends_on_count > 0) {
        struct mu_app *before = mu_app_clone(app);
        mrt_order_keep(app, before);
        mu_app_unref(before);
    }
}
