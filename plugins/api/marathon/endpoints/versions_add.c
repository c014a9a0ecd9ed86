/* See versions_add.h. `muster import` uses this request to copy the versions of an app
 * from another cluster. */
#include "endpoints/versions_add.h"

#include <stdio.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "definitions/codec_request.h"
#include "definitions/json/problems.h"
#include "endpoints/lookup.h"
#include "requests/answer.h"
#include "requests/calls.h"

/* Maximum number of versions in one request. Marathon keeps 50 versions of each app. */
enum { VERSIONS_MAX = 1000 };

/* The answer has the same form as the answer to GET, with the newest version first. */
static void answer_added(struct mrt_call *c, const struct mu_command_result *r)
{
    struct mu_jw w;
    mu_jw_init(&w, &c->body);
    mu_jw_object_begin(&w);
    mu_jw_key(&w, "versions");
    mu_jw_array_begin(&w);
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
    const struct mrt_app_source source = {.id = c->rq.id,
                                          .scheduler_role = c->rq.m->role};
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
