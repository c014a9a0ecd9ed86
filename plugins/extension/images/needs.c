/* See needs.h. */
#include "needs.h"

#include <muster/jobs.h>

#include "interfaces/active_runs.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"

#define NEEDS_PATH IMG_PATH "/agents/need"
enum { NEED_NAME_SIZE = 1024, NEED_NAMES_MAX = 256 };

/* ---- on the leader ---- */

struct need_search {
    struct mu_strings names;
    struct mu_strings ids; /* of the apps or pods */
    bool is_needed;
};

static void search_definition(void *arg, const char *path, const struct mu_app *app)
{
    struct need_search *s = arg;
    (void)path;
    s->is_needed = s->is_needed || (app != NULL && img_names_build(app, &s->names));
}

static void search_app(void *arg, const void *data)
{
    struct need_search *s = arg;
    const struct mu_app_row *row = data;
    search_definition(s, NULL, row->app);
    mu_strings_add(&s->ids, row->app->id);
}

static void search_job(void *arg, const struct mu_job_row *row)
{
    search_definition(arg, NULL,
                      !row->is_once || row->active_count > 0 ? row->task : NULL);
}

static int search_with_versions(const struct mu_core *core,
                                uint32_t view,
                                uint32_t versions_view,
                                struct need_search *s)
{
    int rc = core->query(core, view, NULL, search_app, s);
    for (size_t i = 0; rc >= 0 && !s->is_needed && i < s->ids.count; i++) {
        struct img_versions all = {0};
        rc = img_versions_read(core, versions_view, s->ids.v[i], &all);
        /* An old instance may also run after a release has failed without a rollback. */
        img_judge_versions(all.v, all.count, true);
        for (size_t k = 0; k < all.count; k++) {
            search_definition(s, NULL,
                              all.v[k].need >= IMG_WAY_BACK ? all.v[k].app : NULL);
        }
        img_versions_release(&all);
    }
    mu_strings_release(&s->ids);
    return rc;
}

/* Returns false if a definition may be missing. */
static bool search_all_definitions(const struct img_records *r, struct need_search *s)
{
    const struct mu_host *host = r->env->host;
    const struct mu_core *core = r->env->core;
    if (!r->store.is_loaded || img_records_blindness(r) != NULL) {
        return false;
    }
    void *instance;
    const struct mu_jobs_interface *jobs = host->find_interface(host, "jobs", &instance);
    int rc = jobs->each(instance, search_job, s);
    const struct plug_runs_calls *runs =
        host->find_interface(host, PLUG_RUNS_INTERFACE, &instance);
    rc = rc < 0 || runs == NULL ? rc : runs->each(instance, search_definition, s);
    rc = rc < 0 ? rc : search_with_versions(core, MU_Q_APPS, MU_Q_APP_VERSIONS, s);
    rc = rc < 0 ? rc : search_with_versions(core, MU_Q_PODS, MU_Q_POD_VERSIONS, s);
    /* The rollback of a project also brings back earlier jobs and deleted services. */
    const struct plug_project_calls *projects = plug_projects_find(host, &instance);
    if (projects != NULL) {
        projects->each_copy(instance, search_definition, s);
    }
    return rc >= 0;
}

static void
on_need_asked(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct img_records *r = arg;
    const struct mu_host *host = r->env->host;
    struct need_search s = {0};
    char name[NEED_NAME_SIZE];
    while (s.names.count < NEED_NAMES_MAX &&
           mu_http_query_get(req->query, "name", s.names.count, name, sizeof(name)) > 0) {
        mu_strings_add(&s.names, name);
    }
    if (s.names.count == 0 || s.names.count == NEED_NAMES_MAX) {
        plug_refuse(host, x, 400, "The query needs the image's ID and names as 'name'.");
    } else if (search_all_definitions(r, &s)) {
        const char *word = s.is_needed ? "yes" : "no";
        host->http_reply(x, 200, NULL, 0, word, strlen(word));
    } else {
        plug_refuse(host, x, 503, "The leader does not know all apps and jobs.");
    }
    mu_strings_release(&s.names);
}

int img_needs_serve(struct img_records *r, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", NEEDS_PATH, MU_ACTION_REGISTER_AGENTS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_need_asked},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = r};
    return plug_routes_add(&r->env->routes, &table, err);
}

/* ---- on an agent ---- */

struct need_question {
    struct img_env *env;
    plug_need_cb cb;
    void *arg;
};

static void on_need_answer(void *arg, const struct mu_http_answer *answer)
{
    mu_auto_free struct need_question *q = arg;
    q->env->busy--;
    if (answer->status != 200) {
        q->cb(q->arg, PLUG_NEED_UNKNOWN);
    } else {
        q->cb(q->arg, strcmp(answer->body, "no") == 0 ? PLUG_UNNEEDED : PLUG_NEEDED);
    }
}

bool img_needs_ask(struct img_env *env,
                   const struct mu_strings *names,
                   plug_need_cb cb,
                   void *arg)
{
    MU_AUTO_BUF(path, (size_t)NEED_NAMES_MAX * NEED_NAME_SIZE);
    (void)mu_buf_puts(&path, NEEDS_PATH);
    /* A query may contain every character of an image's name. */
    for (size_t i = 0; i < names->count; i++) {
        (void)mu_buf_printf(&path, "%cname=%s", i == 0 ? '?' : '&', names->v[i]);
    }
    if (env->is_stopping || !mu_buf_ok(&path)) {
        return false;
    }
    env->busy++;
    (void)plug_ask_leader(
        &env->calls, &(struct plug_question){.path = mu_buf_str(&path)}, on_need_answer,
        plug_copy(&(struct need_question){env, cb, arg}, sizeof(struct need_question)));
    return true;
}
