/* The extension `projects`: releases and actions of whole groups. See README.md. */
#include <muster/kind/extension.h>
#include <muster/locked/api.h>
#include <muster/locked/plugin.h>
#include <muster/store.h>

#include "chores.h"
#include "codec_maintenance.h"
#include "codec_records.h"
#include "codec_requests.h"
#include "codec_variable_uses.h"
#include "images/users.h"
#include "kit/openapi.h"
#include "notes.h"
#include "operation.h"
#include "previews/reaper.h"
#include "recorder.h"
#include "releases/codec_release_routes.h"
#include "releases/last_good.h"
#include "releases/names.h"
#include "releases/runner.h"
#include "setting_owners.h"

#include "extension_projects_openapi.h" /* NOLINT(include): the build makes it */

/* A new leader has more urgent work than the census. Requests do not wait for it. */
enum { CENSUS_DELAY_MS = 300, UNREADY_MS = 500, SLICE_PAUSE_MS = 10 };

static void take_census(struct prj *p)
{
    struct plug_viewer all;
    struct mu_omap census = {0};
    plug_viewer_init_all(&all, p->host, p->from.core);
    int rc = prj_census_take(&p->from, &all, &census);
    if (rc == MU_E_UNAVAILABLE || rc == MU_E_NOT_LEADER) {
        prj_look_within(p, NULL, UNREADY_MS);
    } else {
        p->has_census = true;
        mu_omap_foreach (e, &census) {
            (void)prj_project_get(p, e->key);
        }
        mu_omap_foreach (e, &p->projects) {
            prj_look_within(p, e->value, 0);
        }
    }
    prj_census_release(&census);
}

static void look_at(struct prj *p, struct prj_project *j)
{
    j->due_ms = 0;
    int rc = prj_catch_up(p, j);
    if (rc == MU_E_UNAVAILABLE) {
        prj_look_within(p, j, UNREADY_MS);
    } else if (rc == 0) {
        prj_chore_step(p, j);
        prj_reaper_step(p, j);
    }
    if (j->book.since_ms == 0 && j->due_ms == 0 && j->operation == NULL &&
        !j->is_at_chore) {
        prj_project_forget(p, j);
    }
}

static void on_projects_timer(void *arg)
{
    struct prj *p = arg;
    bool has_looked = false;
    p->timer = NULL;
    rel_runner_advance(p);
    mu_omap_foreach_safe (e, &p->projects) {
        struct prj_project *j = e->value;
        prj_operation_resume(j->operation);
        uint64_t now_ms = p->host->now_ms(p->host);
        if (j->due_ms > now_ms) {
            prj_look_within(p, NULL, j->due_ms - now_ms);
        } else if (j->due_ms != 0 && has_looked && !p->host->has_time(p->host)) {
            prj_look_within(p, NULL, SLICE_PAUSE_MS);
        } else if (j->due_ms != 0) {
            has_looked = true;
            look_at(p, j);
        }
    }
    if (!p->has_census) {
        take_census(p);
    }
    plug_records_save(&p->records, p->version);
    if (p->records.saved_version < p->version) {
        prj_look_within(p, NULL, UNREADY_MS);
    }
}

/* ---- the store ---- */

static void on_projects_loaded(void *arg, bool is_restored)
{
    struct prj *p = arg;
    p->restored_ms = is_restored ? p->host->wall_ms(p->host) : 0;
    p->watching_since_ms = p->host->wall_ms(p->host);
    prj_records_list(p);
    rel_runner_resume(p);
    prj_maintenance_announce(p);
    prj_look_within(p, NULL, CENSUS_DELAY_MS);
}

static void on_projects_saved(void *arg)
{
    struct prj *p = arg;
    prj_records_forget_saved(p, p->records.saved_version);
    prj_maintenance_announce(p);
    prj_look_within(p, NULL, 0);
}

static void on_projects_lost(void *arg)
{
    struct prj *p = arg;
    mu_omap_foreach_safe (e, &p->projects) {
        struct prj_project *j = e->value;
        prj_operation_abandon(j->operation);
        prj_project_forget(p, j);
    }
    rel_runner_abandon(p);
    prj_records_forget_saved(p, UINT64_MAX);
    p->host->timer_cancel(p->host, mu_steal(&p->timer));
    p->has_census = false;
}

static void each_project_copy(void *instance, plug_definition_cb cb, void *arg)
{
    struct prj *p = instance;
    mu_omap_foreach (e, &p->projects) {
        struct prj_project *j = e->value;
        (void)prj_records_read(p, j); /* then it has no copies */
        mu_omap_foreach (copy, &j->copies) {
            const struct prj_copy *c = copy->value;
            const struct mu_app *app = c->job != NULL ? c->job->task : c->app;
            if (app != NULL) {
                cb(arg, app->id, app);
            }
        }
    }
}

static void each_project_problem(void *instance, const struct mu_problem_reader *reader)
{
    rel_each_problem(instance, reader);
    prj_reaper_each_problem(instance, reader);
    prj_maintenance_each_note(instance, reader);
}

/* ---- the life cycle ---- */

static int projects_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    (void)values;
    (void)err;
    struct prj *p = MU_NEW(struct prj);
    *p = (struct prj){.host = host, .commands.host = host, .on_timer = on_projects_timer};
    *out_instance = p;
    return 0;
}

static void projects_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct prj *p = instance;
    p->from.core = core;
    plug_routes_init(&p->routes, p->host, core, roles);
    plug_openapi_add(p->host, "projects", openapi_part);
}

static int projects_start(void *instance, struct mu_error *err)
{
    struct prj *p = instance;
    const struct mu_locked_core *locked = mu_locked_core_of(p->from.core);
    const struct plug_records_user user = {.kinds = prj_record_kinds,
                                           .loaded = on_projects_loaded,
                                           .lost = on_projects_lost,
                                           .collect = prj_records_collect,
                                           .saved = on_projects_saved};
    p->from.jobs = locked->framework(locked, "jobs", &p->from.scheduler);
    int rc = prj_routes_add(p, err);
    rc = rc < 0 ? rc : rel_routes_add(p, err);
    rc = rc < 0 ? rc : plug_records_open(&p->records, p->host, &user, p, err);
    if (rc == 0) {
        p->watch = p->from.core->watch(p->from.core, prj_on_event, p);
    }
    return rc;
}

static void projects_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct prj *p = instance;
    plug_routes_stop(&p->routes);
    if (p->watch != NULL) {
        p->from.core->unwatch(mu_steal(&p->watch));
    }
    plug_records_close(&p->records);
    plug_jobs_wait(&p->commands, stopped_cb, arg);
}

static void projects_destroy(void *instance)
{
    plug_routes_release(&((struct prj *)instance)->routes);
    free(instance);
}

static const struct mu_api_ops projects_ops = {sizeof(projects_ops), projects_attach};
static const struct plug_project_calls project_calls = {
    sizeof(project_calls),     prj_on_applied,
    prj_on_job_changed,        each_project_copy,
    prj_complete_owners,       rel_is_changing_apps,
    prj_each_variable_use,     prj_images_choose_for_app,
    prj_images_choose_for_job, prj_images_check_one_off,
    prj_images_each_former};
static const struct mu_problem_calls release_problem_calls = {
    sizeof(release_problem_calls), NULL, each_project_problem};
static const struct job_last_good_calls last_good_calls = {
    sizeof(last_good_calls), rel_last_good_job, rel_last_good_secret,
    prj_images_find_for_run};
static const struct mu_release_name_calls release_name_calls = {
    sizeof(release_name_calls), rel_name_release};
static const struct mu_interface projects_offers[] = {
    {MU_RELEASE_NAMES_INTERFACE, &release_name_calls},
    {JOB_LAST_GOOD_INTERFACE, &last_good_calls},
    {PLUG_PROJECTS_INTERFACE, &project_calls},
    {PLUG_MAINTENANCE_INTERFACE, &prj_maintenance_calls},
    {MU_PROBLEMS_INTERFACE, &release_problem_calls},
    {0}};
static const struct mu_need projects_needs[] = {
    {MU_STORE_INTERFACE, 0}, {MU_APP_SCHEDULER_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_projects) = {
    MU_LOCKED_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "projects",
    .version = MU_PLUGIN_VERSION,
    .summary = "numbers the releases of each group, and stops, rolls back or removes it "
               "as a whole",
    .ops = &projects_ops,
    .create = projects_create,
    .start = projects_start,
    .stop = projects_stop,
    .destroy = projects_destroy,
    .interfaces = projects_offers,
    .roles = MU_ROLE_MASTER,
    .needs = projects_needs,
};
