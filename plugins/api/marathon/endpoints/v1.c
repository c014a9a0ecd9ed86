/* Marathon's API of 2014 (/v1). Ids have no slash at the front, tasks are grouped by app,
 * endpoints are text, and commands answer with an empty body. */
#include "endpoints/v1.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_request.h"
#include "definitions/json/problems.h"
#include "endpoints/app_view.h"
#include "endpoints/apps_write.h"
#include "endpoints/lookup.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "requests/pages.h"
#include "rights/walls.h"
#include "rows/app_row.h"

/* ---- lists ---- */

static void on_app(void *arg, const void *row)
{
    struct mrt_pages *p = arg;
    const struct mu_app_row *r = row;
    PLUG_AUTO_APP *shown = plug_app_shown(&p->viewer, r->app);
    struct mu_app *flat = mu_app_clone(shown);
    struct mu_jw w;
    /* The API of 2014 has ids without a slash at the front. */
    mu_text_set(&flat->id, r->app->id + 1);
    mrt_pages_separate(p);
    mu_jw_init(&w, &p->pieces.out);
    mrt_app_write(&w, flat, NULL);
    mu_app_unref(flat);
}

static int page_flat_app(struct mrt_pages *p, const char *app_id)
{
    int rc = plug_view(&p->viewer, MU_Q_APPS, app_id, on_app, p);
    return mrt_pages_written(rc);
}

/* Send all apps for which filter returns true, between the strings `before` and
 * `after`. */
static void send_all(struct mrt_request *rq,
                     struct mrt_pages *p,
                     const char *before,
                     const char *after,
                     mrt_app_filter filter,
                     const void *arg)
{
    mrt_pages_add_text(p, before);
    int rc = mrt_pages_add_apps(p, "/", filter, arg);
    mrt_pages_add_text(p, after);
    mrt_pages_conclude(rq, p, rc, NULL);
}

void mrt_v1_apps(struct mrt_request *rq)
{
    struct mrt_pages *p = mrt_pages_create(rq, MRT_JSON, page_flat_app);
    send_all(rq, p, "[", "]", NULL, NULL);
}

struct search {
    char id[256], cmd[256];
};

/* As in Marathon 0.6, an app is found if it matches either the parameter `id` or the
 * parameter `cmd`. In /v2/apps, it must match both. */
static bool search_takes(const void *arg, const struct mu_app *app)
{
    const struct search *s = arg;
    /* An empty string would match every app, so it is treated as not given. */
    bool by_id = s->id[0] != '\0' && strcasestr(app->id, s->id) != NULL;
    bool by_cmd =
        s->cmd[0] != '\0' && app->cmd != NULL && strcasestr(app->cmd, s->cmd) != NULL;
    return by_id || by_cmd;
}

void mrt_v1_search(struct mrt_request *rq)
{
    struct search s = {.id = "", .cmd = ""};
    struct mrt_pages *p = mrt_pages_create(rq, MRT_JSON, page_flat_app);
    if (mu_http_query_get(rq->http->query, "id", 0, s.id, sizeof(s.id)) < 0) {
        s.id[0] = '\0';
    }
    if (mu_http_query_get(rq->http->query, "cmd", 0, s.cmd, sizeof(s.cmd)) < 0) {
        s.cmd[0] = '\0';
    }
    send_all(rq, p, "[", "]", search_takes, &s);
}

void mrt_v1_tasks(struct mrt_request *rq)
{
    struct mrt_pages *p = mrt_pages_create(rq, MRT_JSON, mrt_page_tasks_by_app);
    send_all(rq, p, "{", "}", NULL, NULL);
}

/* Send the app in the URL between the strings `before` and `after`. Answer 404 if the app
 * does not exist. */
static void send_one(struct mrt_request *rq,
                     struct mrt_pages *p,
                     const char *before,
                     const char *after)
{
    struct mu_app *app = NULL;
    int rc = mrt_find_app(&rq->viewer, rq->id, &app);
    mrt_pages_add_text(p, before);
    mrt_pages_add_app(p, rq->id);
    mrt_pages_add_text(p, after);
    mrt_pages_conclude(rq, p, rc, app == NULL ? "App" : NULL);
    mu_app_unref(app);
}

void mrt_v1_app_tasks(struct mrt_request *rq)
{
    send_one(rq, mrt_pages_create(rq, MRT_JSON, mrt_page_tasks_by_app), "{", "}");
}

void mrt_v1_endpoints(struct mrt_request *rq)
{
    struct mrt_pages *p = mrt_pages_create(rq, MRT_TEXT, mrt_page_lines);
    p->v1 = true;
    if (rq->id[0] == '\0' || strcmp(rq->id, "/") == 0) {
        send_all(rq, p, "", "", NULL, NULL);
    } else {
        send_one(rq, p, "", "");
    }
}

/* ---- commands ---- */

static void answer_nothing(struct mrt_call *c, const struct mu_command_result *r)
{
    (void)r;
    mrt_answer_with(c->rq.m, c->rq.x, 204, NULL, NULL, NULL, 0);
}

void mrt_v1_start(struct mrt_call *c)
{
    mrt_submit_new_app(c, false, answer_nothing);
}

/* Copy the id of the body to c->rq.id. If the body has no id, or there is no such app,
 * the call has been answered, and this returns false. */
static bool take_app_id(struct mrt_call *c, const struct mrt_body *b)
{
    if (mrt_body_is_list(b) || !mrt_request_id(b, MRT_WHOLE, c->rq.id)) {
        struct mrt_problems problems = {0};
        mrt_problem_add(&problems, MRT_SHAPE, "/id", "error.path.missing");
        mrt_call_problems(c, &problems);
        mrt_problems_release(&problems);
        return false;
    }
    return mrt_call_require_app(c);
}

void mrt_v1_stop(struct mrt_call *c)
{
    struct mrt_body *b = mrt_call_body(c);
    if (b != NULL && take_app_id(c, b)) {
        const char *ids[] = {c->rq.id};
        /* The API of 2014 has no deployments that lock an app, so its commands always
         * override running deployments. */
        struct mu_command_request cmd = {
            .type = MU_CMD_APP_DELETE, .ids = ids, .id_count = 1, .force = true};
        mrt_call_submit(c, &cmd, answer_nothing);
    }
    mrt_body_free(b);
}

static void submit_scale(struct mrt_call *c, int64_t instances)
{
    struct mu_app *app = NULL;
    int rc = mrt_find_app(&c->rq.viewer, c->rq.id, &app);
    if (rc < 0 || app == NULL) {
        mrt_call_not_ready(c, rc < 0 ? rc : MU_E_UNAVAILABLE);
        return;
    }
    /* Other parts of the process share the definition, so change a copy. */
    struct mu_app *scaled = mu_app_clone(app);
    scaled->instances = (uint32_t)instances;
    const struct mu_app *apps[] = {scaled};
    struct mu_command_request cmd = {.type = MU_CMD_APPS_PUT,
                                     .apps = apps,
                                     .app_count = 1,
                                     .force = true,
                                     .keeps_guards =
                                         !mrt_query_flag(c->rq.http, "force", false)};
    mrt_call_submit(c, &cmd, answer_nothing);
    mu_app_unref(scaled);
    mu_app_unref(app);
}

void mrt_v1_scale(struct mrt_call *c)
{
    struct mrt_problems problems = {0};
    int64_t instances;
    struct mrt_body *b = mrt_call_body(c);
    if (b != NULL && take_app_id(c, b)) {
        if (mrt_request_instances(b, &instances, &problems)) {
            submit_scale(c, instances);
        } else {
            mrt_call_problems(c, &problems);
        }
    }
    mrt_problems_release(&problems);
    mrt_body_free(b);
}
