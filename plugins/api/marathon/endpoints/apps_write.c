/* POST, PUT, PATCH and DELETE of apps. Each handler checks the request against the newest
 * accepted state (see requests/calls.h) and turns it into one command. */
#include "endpoints/apps_write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "definitions/codec_app.h"
#include "definitions/codec_request.h"
#include "definitions/json/problems.h"
#include "endpoints/lookup.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "requests/defaults.h"
#include "rows/app_row.h"

/* Maximum number of apps in one request, and of changes of one app. Each change copies
 * the whole app. */
enum { APPS_MAX = 5000, REPEATS_MAX = 100 };

static struct mu_command_request
put_command(const struct mrt_call *c, const struct mu_app *const *apps, size_t count)
{
    return (struct mu_command_request){
        .type = MU_CMD_APPS_PUT,
        .apps = apps,
        .app_count = count,
        .force = mrt_query_flag(c->rq.http, "force", false),
    };
}

/* ---- create ---- */

static void write_no_tasks(void *arg, struct mu_jw *w, const char *app_id)
{
    (void)arg;
    (void)w;
    (void)app_id;
}

static void answer_created(struct mrt_call *c, const struct mu_command_result *r)
{
    struct mu_buf body;
    struct mu_jw w;
    struct mu_http_header extra[2];
    size_t n = 0;
    if (r->app_count == 0) { /* the core did not return what it stored */
        mrt_call_answer_result(c, r);
        return;
    }
    const struct mu_app_row row = {
        .app = r->apps[0],
        .deployments = &r->deployment_id,
        .deployment_count = r->deployment_id != NULL ? 1 : 0,
    };
    /* Marathon up to 1.4 also has `tasks` in this answer. The list is empty, because a
     * new app has no tasks yet. */
    const struct mrt_app_parts parts = {.row = &row,
                                        .counts = true,
                                        .deployments = true,
                                        .own_members = mrt_wants_own_members(c->rq.http),
                                        .write_tasks = write_no_tasks};
    mu_buf_init(&body, 16 * 1024 * 1024);
    mu_jw_init(&w, &body);
    mrt_app_write(&w, r->apps[0], &parts);
    extra[n++] = (struct mu_http_header){"Location", c->location};
    if (r->deployment_id != NULL) {
        extra[n++] = (struct mu_http_header){"Marathon-Deployment-Id", r->deployment_id};
    }
    mrt_answer_with(c->rq.m, c->rq.x, 201, MRT_JSON, &body, extra, n);
    mu_buf_release(&body);
}

void mrt_submit_new_app(struct mrt_call *c,
                        bool force,
                        void (*done)(struct mrt_call *c,
                                     const struct mu_command_result *r))
{
    struct mrt_problems problems = {0};
    const struct mrt_app_source source = {.stored = mrt_nothing_kept(c),
                                          .scheduler_role = c->rq.m->role};
    struct mrt_body *b = mrt_call_body(c);
    if (b == NULL) {
        return;
    }
    struct mu_app *app = mrt_request_app(b, MRT_WHOLE, &source, &problems);
    if (!mrt_problems_any(&problems) &&
        mrt_query_flag(c->rq.http, "musterDefaults", false)) {
        mrt_defaults_add(mrt_request_defaults(b, app),
                         mrt_has_own_master(c->rq.viewer.core), NULL, app);
    }
    mrt_body_free(b);
    if (mrt_problems_any(&problems)) {
        mrt_call_problems(c, &problems);
    } else {
        const struct mu_app *apps[] = {app};
        struct mu_command_request cmd = put_command(c, apps, 1);
        mrt_call_remarks(c, &problems);
        /* With create_only, the core refuses the command if the id is already in use. The
         * client then gets 409. */
        cmd.create_only = true;
        cmd.force = force;
        c->status = 201;
        mrt_call_set_location(c, "/v2/apps", app->id);
        mrt_call_submit(c, &cmd, done);
    }
    mrt_problems_release(&problems);
    mu_app_unref(app);
}

void mrt_apps_create(struct mrt_call *c)
{
    mrt_submit_new_app(c, mrt_query_flag(c->rq.http, "force", false), answer_created);
}

/* ---- one update ---- */

/* One element of a request, and the stored app that it changes. */
struct update {
    struct mrt_call *c;
    struct mrt_body *body;
    size_t index;
    const char *id;
    const struct mu_app *stored; /* NULL: the app does not exist */
    struct mrt_problems *problems;
};

/* Handle the body {"version": T}: return the app's definition in version T. If this
 * returns NULL, the call has been answered. */
static struct mu_app *roll_back(const struct update *u, const char *version)
{
    int64_t version_ms;
    struct mu_app *old = NULL;
    if (!mrt_read_version(&u->c->rq, version, &version_ms)) {
        mrt_call_end(u->c);
        return NULL;
    }
    if (u->stored == NULL) {
        mrt_call_refuse(u->c, 404, "App '%s' does not exist", u->id);
        return NULL;
    }
    int rc = mrt_find_version(&u->c->rq.viewer, u->id, version_ms, &old);
    if (rc == MU_E_NOT_FOUND) {
        mrt_call_refuse(u->c, 404, "App '%s' does not exist in version %s", u->id,
                        version);
    } else if (rc < 0) {
        mrt_call_not_ready(u->c, rc);
    }
    struct mu_app *app = old != NULL ? mu_app_clone(old) : NULL;
    if (app != NULL) {
        app->restores_ms = version_ms;
    }
    mu_app_unref(old);
    return app;
}

/* Clients that read an app, change it and send it back include its `version`. That is
 * fine while the app still has this version. Otherwise another client has changed the app
 * in the meantime, and the update would overwrite that change. */
static bool version_is_stale(const struct update *u, const char *version)
{
    int64_t version_ms;
    return u->stored != NULL && (mu_time_parse(version, &version_ms, NULL) < 0 ||
                                 version_ms != u->stored->version_ms);
}

/* Return the new definition. Problems are added to u->problems. If this returns NULL, the
 * call has been answered. */
static struct mu_app *make_update(const struct update *u)
{
    const char *version;
    /* As in Marathon, members that the body leaves out keep their values, unless the
     * client sends ?partialUpdate=false. */
    bool partial = mrt_query_flag(u->c->rq.http, "partialUpdate", true);
    switch (mrt_request_version(u->body, u->index, &version)) {
    case MRT_VERSION_ALONE:
        return roll_back(u, version);
    case MRT_VERSION_BESIDE:
        if (version_is_stale(u, version)) {
            mrt_problem_add(u->problems, MRT_MODEL, "/",
                            "The 'version' field may only be combined with the 'id' "
                            "field, unless it is the app's current version. Leave it out "
                            "to change the app whatever its version is.");
        }
        break;
    case MRT_VERSION_NONE:
        break;
    }
    const struct mrt_app_source source = {
        /* Without a base, members that the body leaves out get Marathon's defaults. */
        .base = partial ? u->stored : NULL,
        .stored = mrt_stored_of(u->c),
        .id = u->id,
        .scheduler_role = u->c->rq.m->role,
    };
    return mrt_request_app(u->body, u->index, &source, u->problems);
}

static void submit_one(struct mrt_call *c, const struct mu_app *app, bool created)
{
    const struct mu_app *apps[] = {app};
    struct mu_command_request cmd = put_command(c, apps, 1);
    if (created) {
        c->status = 201;
        mrt_call_set_location(c, "/v2/apps", app->id);
    }
    mrt_call_submit(c, &cmd, mrt_call_answer_result);
}

static void update_one(struct mrt_call *c, bool may_create)
{
    struct mrt_problems problems = {0};
    struct mu_app *stored = NULL;
    /* Look up the app first. For PATCH, an unknown app is a 404 whatever the body
     * contains. */
    int rc = mrt_find_app(&c->rq.viewer, c->rq.id, &stored);
    if (rc < 0) {
        mrt_call_not_ready(c, rc);
        return;
    }
    if (stored == NULL && !may_create) {
        mrt_call_refuse(c, 404, "App '%s' does not exist", c->rq.id);
        return;
    }
    struct mrt_body *b = mrt_call_body(c);
    if (b != NULL) {
        const struct update u = {c, b, MRT_WHOLE, c->rq.id, stored, &problems};
        struct mu_app *app = make_update(&u);
        if (app != NULL) { /* otherwise c is gone */
            mrt_read_secrets_of(&c->rq, app, &problems);
        }
        if (app != NULL && mrt_problems_any(&problems)) {
            mrt_call_problems(c, &problems);
        } else if (app != NULL) {
            mrt_call_remarks(c, &problems);
            submit_one(c, app, stored == NULL);
        }
        mu_app_unref(app);
    }
    mrt_body_free(b);
    mrt_problems_release(&problems);
    mu_app_unref(stored);
}

void mrt_app_put(struct mrt_call *c)
{
    update_one(c, true);
}

void mrt_app_patch(struct mrt_call *c)
{
    update_one(c, false);
}

/* ---- many updates: one deployment ---- */

/* The results of the elements so far, in the order of the request. A later element for
 * the same id is applied on top of the earlier result. */
struct results {
    struct mrt_apps apps;
    uint16_t *by_id;  /* indices of `apps`, sorted by the apps' ids */
    uint8_t *repeats; /* for each of `apps`: further elements with its id */
};

/* Return the place in by_id where the id is, or where it belongs. */
static size_t find_place(const struct results *r, const char *id)
{
    size_t low = 0, high = r->apps.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(r->apps.v[r->by_id[middle]]->id, id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Add the change of one element to apps. If this returns false, the call has been
 * answered. */
static bool add_update(struct mrt_call *c,
                       struct mrt_body *b,
                       size_t index,
                       bool may_create,
                       struct results *r,
                       struct mrt_problems *problems)
{
    struct mrt_apps *apps = &r->apps;
    char id[MU_APP_ID_MAX];
    struct mu_app *stored = NULL;
    if (!mrt_request_id(b, index, id)) {
        mrt_call_refuse(c, 422, "App Update must have app id set");
        return false;
    }
    size_t place = find_place(r, id);
    bool is_again = place < apps->count && strcmp(apps->v[r->by_id[place]]->id, id) == 0;
    size_t at = is_again ? r->by_id[place] : apps->count;
    if (is_again && ++r->repeats[at] == REPEATS_MAX) {
        mrt_call_refuse(c, 422, "The list changes '%s' more than %d times.", id,
                        (int)REPEATS_MAX);
        return false;
    }
    int rc = 0;
    /* The same app may occur twice. The second change must not undo the first change. */
    if (is_again) {
        stored = mu_app_ref(apps->v[at]);
    } else {
        rc = mrt_find_base(c, id, &stored);
    }
    if (rc < 0) {
        mrt_call_not_ready(c, rc);
        return false;
    }
    if (stored == NULL && !may_create) {
        mrt_call_refuse(c, 404, "App '%s' does not exist", id);
        return false;
    }
    const struct update u = {c, b, index, id, stored, problems};
    struct mu_app *app = make_update(&u);
    /* Replace the result of the earlier element, so that the command has each app only
     * once. */
    bool is_valid = app != NULL && !mrt_problems_any(problems);
    if (is_valid && is_again) {
        mu_app_unref(apps->v[at]);
        apps->v[at] = mu_app_ref(app);
    } else if (is_valid) {
        memmove(&r->by_id[place + 1], &r->by_id[place],
                (at - place) * sizeof(r->by_id[0]));
        r->by_id[place] = (uint16_t)at;
        r->repeats[at] = 0;
        mrt_apps_add(apps, app);
    }
    bool ok = app != NULL;
    mu_app_unref(app);
    mu_app_unref(stored);
    return ok;
}

static void submit_many(struct mrt_call *c, const struct mrt_apps *apps)
{
    /* The list may be empty. Marathon accepts that, and answers with a deployment that
     * has no steps. */
    const struct mu_app **list = plug_alloc_array(apps->count + 1, sizeof(void *));
    for (size_t i = 0; i < apps->count; i++) {
        list[i] = apps->v[i];
    }
    struct mu_command_request cmd = put_command(c, list, apps->count);
    mrt_call_submit(c, &cmd, mrt_call_answer_result);
    free(list);
}

/* The state of a call between its slices. */
struct many {
    struct mrt_body *body;
    size_t done, count; /* elements */
    struct results results;
    struct mrt_problems problems;
};

static void destroy_many(void *state)
{
    struct many *all = state;
    mrt_apps_release(&all->results.apps);
    free(all->results.by_id);
    free(all->results.repeats);
    mrt_problems_release(&all->problems);
    mrt_body_free(all->body);
    free(all);
}

static struct many *create_many(struct mrt_body *b)
{
    struct many *all = PLUG_NEW(struct many);
    all->body = b;
    if (!mrt_body_is_list(b)) {
        mrt_problem_add(&all->problems, MRT_SHAPE, "/", "error.expected.jsarray");
    } else if (mrt_body_count(b) > APPS_MAX) {
        mrt_problem_add(&all->problems, MRT_MODEL, "/",
                        "got %zu apps, expected %d or less", mrt_body_count(b),
                        (int)APPS_MAX);
    } else {
        all->count = mrt_body_count(b);
        all->results.by_id = plug_alloc_array(APPS_MAX, sizeof(*all->results.by_id));
        all->results.repeats = plug_alloc_array(APPS_MAX, sizeof(*all->results.repeats));
    }
    return all;
}

static void update_many(struct mrt_call *c, bool may_create)
{
    /* The call may end in any step, so it owns the state only during a pause. */
    struct many *all = c->state;
    c->state = NULL;
    if (all == NULL) {
        struct mrt_body *b = mrt_call_body(c);
        if (b == NULL) {
            return;
        }
        all = create_many(b);
    }
    bool open = true; /* not answered yet */
    while (open && all->done < all->count && mrt_problems_spend(&all->problems, 0)) {
        open = add_update(c, all->body, all->done++, may_create, &all->results,
                          &all->problems);
        if (open && mrt_call_pauses(c)) {
            c->state = all;
            c->destroy_state = destroy_many;
            return;
        }
    }
    open = open && !mrt_call_starts_again(c);
    if (open && mrt_problems_any(&all->problems)) {
        mrt_call_problems(c, &all->problems);
    } else if (open) {
        mrt_call_remarks(c, &all->problems);
        submit_many(c, &all->results.apps);
    }
    destroy_many(all);
}

void mrt_apps_put(struct mrt_call *c)
{
    update_many(c, true);
}

void mrt_apps_patch(struct mrt_call *c)
{
    update_many(c, false);
}

/* ---- delete, restart ---- */

/* Submit a command for the app in the URL. */
static void submit_about_app(struct mrt_call *c, uint32_t type, bool force)
{
    const char *ids[] = {c->rq.id};
    struct mu_command_request cmd = {
        .type = type, .ids = ids, .id_count = 1, .force = force};
    if (type == MU_CMD_APP_RESTART && mrt_query_flag(c->rq.http, "keepImages", false)) {
        cmd.keeps_images = true;
    }
    if (mrt_call_require_app(c)) {
        mrt_call_submit(c, &cmd, mrt_call_answer_result);
    }
}

void mrt_app_delete(struct mrt_call *c)
{
    /* As in Marathon, deleting an app overrides its running deployments by default. */
    submit_about_app(c, MU_CMD_APP_DELETE, mrt_query_flag(c->rq.http, "force", true));
}

void mrt_app_restart(struct mrt_call *c)
{
    submit_about_app(c, MU_CMD_APP_RESTART, mrt_query_flag(c->rq.http, "force", false));
}

/* `muster import` uses this request to copy the versions of an app
 * from another cluster. */

/* Maximum number of versions in one request. Marathon keeps 50 versions of each app. */
enum { VERSIONS_MAX = 1000 };

/* The answer has the same form as the answer to GET, with the newest version first. */
static void answer_added(struct mrt_call *c, const struct mu_command_result *r)
{
    struct mu_jw w;
    mu_jw_init(&w, &c->body);
    mu_jw_object_begin(&w);
    plug_kv_array(&w, "versions");
    for (size_t i = r->app_count; i > 0; i--) {
        char text[MU_TIME_TEXT];
        mu_time_format(r->apps[i - 1]->version_ms, text);
        mu_jw_string(&w, text);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    mrt_answer(c->rq.m, c->rq.x, 200, &c->body);
}

/* Read the timestamp in `version`. mrt_request_app() ignores it, because in all other
 * requests the core sets the times of a definition. */
static void read_times(const struct mrt_body *b,
                       size_t index,
                       struct mu_app *app,
                       struct mrt_problems *problems)
{
    const char *text;
    char path[64];
    (void)snprintf(path, sizeof(path), "/(%zu)/version", index);
    (void)mrt_request_version(b, index, &text);
    if (text == NULL) {
        mrt_problem_add(problems, MRT_SHAPE, path, "error.path.missing");
    } else if (mu_time_parse(text, &app->version_ms, NULL) < 0) {
        mrt_problem_add(problems, MRT_MODEL, path,
                        "'%.64s' is not a time such as 2014-09-12T17:32:13.123Z", text);
    }
    app->last_scaling_ms = app->last_config_ms = app->version_ms;
}

static void read_versions(const struct mrt_call *c,
                          const struct mrt_body *b,
                          struct mrt_apps *out,
                          struct mrt_problems *problems)
{
    if (!mrt_body_is_list(b)) {
        mrt_problem_add(problems, MRT_SHAPE, "/", "error.expected.jsarray");
        return;
    }
    if (mrt_body_count(b) > VERSIONS_MAX) {
        mrt_problem_add(problems, MRT_MODEL, "/", "got %zu versions, expected %d or less",
                        mrt_body_count(b), (int)VERSIONS_MAX);
        return;
    }
    const struct mrt_app_source source = {
        .id = c->rq.id, .stored = mrt_nothing_kept(c), .scheduler_role = c->rq.m->role};
    for (size_t i = 0; i < mrt_body_count(b); i++) {
        struct mu_app *app = mrt_request_app(b, i, &source, problems);
        read_times(b, i, app, problems);
        mrt_apps_add(out, app);
        mu_app_unref(app);
    }
}

void mrt_app_versions_add(struct mrt_call *c)
{
    struct mrt_problems problems = {0};
    struct mrt_apps versions = {0};
    if (!mrt_call_require_app(c)) {
        return;
    }
    struct mrt_body *b = mrt_call_body(c);
    if (b == NULL) {
        return;
    }
    read_versions(c, b, &versions, &problems);
    if (mrt_problems_any(&problems)) {
        mrt_call_problems(c, &problems);
    } else {
        const char *ids[] = {c->rq.id};
        struct mu_command_request cmd = {.type = MU_CMD_APP_VERSIONS_ADD,
                                         .ids = ids,
                                         .id_count = 1,
                                         .apps = (const struct mu_app *const *)versions.v,
                                         .app_count = versions.count};
        mrt_call_remarks(c, &problems);
        mrt_call_submit(c, &cmd, answer_added);
    }
    mrt_apps_release(&versions);
    mrt_problems_release(&problems);
    mrt_body_free(b);
}
