/* See survey.h. */
#include "survey.h"

#include <errno.h>

#include "apps/applying/project_keys.h"
#include "apps/compose/wording.h"
#include "apps/compose_service.h"
#include "definitions/app_id.h"
#include "interfaces/projects.h"
#include "kit/first_clause.h"
#include "kit/texts.h"
#include "rights/walls.h"

bool prj_is_of_compose(const struct mu_app *app)
{
    return plug_is_of_compose(app);
}

char *prj_path_of(const char *id)
{
    char path[JOB_ID_MAX + 2];
    if (id[0] == '/') {
        return mu_xstrdup(id);
    }
    job_path(id, path);
    return mu_xstrdup(path);
}

bool prj_may_see(const struct plug_viewer *v, const char *id)
{
    mu_auto_free char *path = prj_path_of(id);
    return plug_may(v, MU_ACTION_VIEW_APPS, path);
}

bool prj_may_change(const struct plug_viewer *v, const char *id)
{
    mu_auto_free char *path = prj_path_of(id);
    return plug_may(v, MU_ACTION_VIEW_APPS, path) &&
           plug_may(v, MU_ACTION_CHANGE_APPS, path);
}

int prj_job_authorize(const struct plug_viewer *v,
                      struct job *job,
                      const struct job *stored,
                      struct mu_buf *out_why)
{
    void *unused;
    const struct plug_job_rights_calls *rights =
        v->host->find_interface(v->host, PLUG_JOB_RIGHTS_INTERFACE, &unused);
    if (rights == NULL) {
        (void)mu_buf_puts(out_why, "The leader needs 'jobs' in --api to change jobs.");
        return 501;
    }
    int status = rights->refusal(v, job, stored, out_why);
    job->is_walled |= plug_is_walled(v);
    return status;
}

bool prj_is_secret_of(const char *project, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("/%s", name);
    return mrt_is_below(path, project);
}

void prj_projects_around(const char *id, struct mu_strings *out)
{
    mu_auto_free char *path = prj_path_of(id);
    for (char *slash = strchr(path + 1, '/');
         slash != NULL && out->count < PRJ_DEPTH_MAX && slash - path <= PRJ_ID_MAX;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mu_strings_add(out, path);
        *slash = '/';
    }
}

char *prj_innermost_project(const char *id)
{
    struct mu_strings around = {0};
    prj_projects_around(id, &around);
    char *project = around.count > 0 ? mu_xstrdup(around.v[around.count - 1]) : NULL;
    mu_strings_release(&around);
    return project;
}

/* ---- one project ---- */

struct surveying {
    const char *project;
    struct prj_survey s;
    size_t member_count;
};

/* The view shows a version that crashes after its deployment as failed. */
static bool is_unready_version(const struct mu_app_row *row)
{
    bool has_ended =
        row->release == MU_RELEASE_SUCCEEDED || row->release == MU_RELEASE_FAILED;
    return row->ended_unready ||
           (has_ended && !row->is_known_good && row->app->instances > 0);
}

static void survey_version(void *arg, const void *data)
{
    struct prj_app *a = arg;
    const struct mu_app_row *row = data;
    const struct mu_release_failure *f = row->release_failure;
    const struct prj_version v = {
        .app = mu_app_ref(row->app),
        .number = row->number,
        .result = row->release,
        .is_known_good = row->is_known_good,
        .ended_unready = row->ended_unready,
        .is_unready = is_unready_version(row),
        .is_undo = row->is_undo,
        .is_kept_for_data = row->is_kept_for_data,
        .is_behind_data = row->is_behind_data,
        .went_back_by_itself = row->rollback == MU_ROLLBACK_AUTOMATIC,
        .author = mu_xstrdup(row->author),
        .made_by = mu_xstrdup(row->made_by),
        .reason = f != NULL ? mu_xasprintf("%s: %.*s.", plug_app_name(row->app),
                                           plug_first_clause(f->reason), f->reason)
                            : NULL,
        .rollback_id = f != NULL ? mu_xstrdup(f->rollback_id) : NULL};
    MU_VEC_PUSH(&a->versions, v);
}

static void survey_app(void *arg, const void *data)
{
    struct surveying *w = arg;
    const struct mu_app_row *row = data;
    if (mrt_is_below(row->app->id, w->project) && ++w->member_count <= PRJ_MEMBERS_MAX) {
        const struct prj_app a = {.now = mu_app_ref(row->app),
                                  .instances = row->app->instances,
                                  .running = row->running - row->unknown,
                                  .ended = row->ended,
                                  .given_up = row->given_up,
                                  .is_deploying = row->deployment_count > 0};
        MU_VEC_PUSH(&w->s.apps, a);
    }
}

static void survey_job(void *arg, const struct job_row *row)
{
    struct surveying *w = arg;
    if (mrt_is_below(row->job->task->id, w->project)) {
        w->member_count += !row->job->is_once;
        MU_VEC_PUSH(&w->s.jobs, ((struct prj_job){job_ref(row->job), row->active_count}));
    }
}

/* The jobs of a group are neighbours, because the scheduler sorts them by id. */
static int survey_jobs(const struct prj_sources *from, struct surveying *w)
{
    enum { AT_ONCE = 16 };
    mu_auto_free char *prefix = mu_xasprintf("%s.", w->project + 1);
    for (char *slash = prefix; (slash = strchr(slash, '/')) != NULL;) {
        *slash = '.';
    }
    int rc = 0;
    for (size_t asked = 0; from->jobs != NULL && w->s.jobs.count == asked &&
                           w->member_count <= PRJ_MEMBERS_MAX;
         asked += AT_ONCE) {
        rc = from->jobs->jobs(from->scheduler,
                              asked > 0 ? w->s.jobs.v[asked - 1].now->id : prefix,
                              AT_ONCE, survey_job, w);
    }
    return rc;
}

static void survey_deployment(void *arg, const void *data)
{
    struct surveying *w = arg;
    const struct mu_deployment_row *row = data;
    struct prj_deployment d = {.version_ms = row->version_ms, .phase = row->phase};
    for (size_t i = 0; i < row->affected_count; i++) {
        if (mrt_is_below(row->affected[i], w->project)) {
            mu_strings_add(&d.affected, row->affected[i]);
        }
    }
    if (d.affected.count > 0) {
        d.id = mu_xstrdup(row->id);
        d.author = mu_xstrdup(row->author);
        d.undoes = mu_xstrdup(row->undoes);
        d.has_others = d.affected.count < row->affected_count;
        MU_VEC_PUSH(&w->s.deployments, d);
    }
}

static void survey_group(void *arg, const void *data)
{
    struct surveying *w = arg;
    const char *id = ((const struct mu_group_row *)data)->id;
    w->s.has_group |= strcmp(id, w->project) == 0 || mrt_is_below(id, w->project);
}

static int compare_surveyed_apps(const void *a, const void *b)
{
    return strcmp(((const struct prj_app *)a)->now->id,
                  ((const struct prj_app *)b)->now->id);
}

int prj_survey_take(const struct prj_sources *from,
                    const char *project,
                    struct prj_survey *out)
{
    const struct mu_core *core = from->core;
    struct surveying w = {.project = project};
    mu_auto_free char *below = mu_xasprintf(PLUG_KEY_BELOW "%s", project);
    int rc = core->query(core, MU_Q_APPS_BELOW, project, survey_app, &w);
    rc = rc < 0 ? rc : core->query(core, MU_Q_PODS, below, survey_app, &w);
    rc = rc < 0 ? rc : survey_jobs(from, &w);
    rc = w.member_count > PRJ_MEMBERS_MAX ? -E2BIG : rc;
    rc = rc < 0 ? rc : core->query(core, MU_Q_DEPLOYMENTS, below, survey_deployment, &w);
    rc = rc < 0 ? rc : core->query(core, MU_Q_GROUPS, NULL, survey_group, &w);
    for (size_t i = 0; rc >= 0 && i < w.s.apps.count; i++) {
        struct prj_app *a = &w.s.apps.v[i];
        rc =
            core->query(core, a->now->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS,
                        a->now->id, survey_version, a);
        MU_ASSERT(rc != 0);
        /* The row of an app with `everyHost` has the number of hosts as its instances. */
        if (rc > 0) {
            mu_app_unref(a->now);
            a->now = mu_app_ref(a->versions.v[0].app);
        }
    }
    if (rc < 0) {
        prj_survey_release(&w.s);
        return rc;
    }
    if (w.s.apps.count > 1) {
        qsort(w.s.apps.v, w.s.apps.count, sizeof(*w.s.apps.v), compare_surveyed_apps);
    }
    *out = w.s;
    return 0;
}

void prj_app_release(struct prj_app *a)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        struct prj_version *v = &a->versions.v[i];
        mu_app_unref(v->app);
        free(v->author);
        free(v->made_by);
        free(v->reason);
        free(v->rollback_id);
    }
    MU_VEC_RELEASE(&a->versions);
    mu_app_unref(a->now);
}

void prj_survey_release(struct prj_survey *s)
{
    for (size_t i = 0; i < s->apps.count; i++) {
        prj_app_release(&s->apps.v[i]);
    }
    for (size_t i = 0; i < s->jobs.count; i++) {
        job_unref(s->jobs.v[i].now);
    }
    for (size_t i = 0; i < s->deployments.count; i++) {
        struct prj_deployment *d = &s->deployments.v[i];
        free(d->id);
        free(d->author);
        free(d->undoes);
        mu_strings_release(&d->affected);
    }
    MU_VEC_RELEASE(&s->apps);
    MU_VEC_RELEASE(&s->jobs);
    MU_VEC_RELEASE(&s->deployments);
}

static void note_deploying(void *app, const void *row)
{
    ((struct prj_app *)app)->is_deploying =
        ((const struct mu_app_row *)row)->deployment_count > 0;
}

bool prj_app_find(const struct prj_sources *from, const char *id, struct prj_app *out)
{
    const struct mu_core *core = from->core;
    *out = (struct prj_app){0};
    if (core->query(core, MU_Q_APPS, id, note_deploying, out) > 0) {
        (void)core->query(core, MU_Q_APP_VERSIONS, id, survey_version, out);
    } else if (core->query(core, MU_Q_PODS, id, note_deploying, out) > 0) {
        (void)core->query(core, MU_Q_POD_VERSIONS, id, survey_version, out);
    }
    out->now = out->versions.count > 0 ? mu_app_ref(out->versions.v[0].app) : NULL;
    return out->now != NULL;
}

static void keep_found_job(void *out, const struct job_row *row)
{
    *(struct prj_job *)out = (struct prj_job){job_ref(row->job), row->active_count};
}

int prj_job_find(const struct prj_sources *from, const char *id, struct prj_job *out)
{
    *out = (struct prj_job){0};
    int rc = from->jobs != NULL
                 ? from->jobs->job(from->scheduler, id, keep_found_job, out)
                 : MU_E_UNSUPPORTED;
    return rc < 0 && rc != MU_E_NOT_FOUND ? rc : 0;
}

static void list_secret_version(void *versions, const void *row)
{
    mu_strings_add(versions, ((const struct mu_secret_row *)row)->version);
}

char *prj_secret_current(const struct prj_sources *from, const char *name)
{
    struct mu_strings versions = {0};
    (void)from->core->query(from->core, MU_Q_SECRETS, name, list_secret_version,
                            &versions);
    char *current = versions.count > 0 ? mu_xstrdup(versions.v[0]) : NULL;
    mu_strings_release(&versions);
    return current;
}

bool prj_secret_has_version(const struct prj_sources *from,
                            const char *name,
                            const char *version)
{
    struct mu_strings versions = {0};
    (void)from->core->query(from->core, MU_Q_SECRETS, name, list_secret_version,
                            &versions);
    bool has = plug_is_listed(&versions, version);
    mu_strings_release(&versions);
    return has;
}

static int compare_id_to_surveyed_app(const void *id, const void *app)
{
    return strcmp(id, ((const struct prj_app *)app)->now->id);
}

const struct prj_app *prj_survey_app(const struct prj_survey *s, const char *id)
{
    return s->apps.count > 0 ? bsearch(id, s->apps.v, s->apps.count, sizeof(*s->apps.v),
                                       compare_id_to_surveyed_app)
                             : NULL;
}

const struct mu_app *
prj_survey_version(const struct prj_survey *s, const char *id, int64_t version_ms)
{
    const struct prj_app *a = prj_survey_app(s, id);
    for (size_t i = 0; a != NULL && i < a->versions.count; i++) {
        if (a->versions.v[i].app->version_ms == version_ms) {
            return a->versions.v[i].app;
        }
    }
    return NULL;
}

const struct job *prj_survey_job(const struct prj_survey *s, const char *id)
{
    for (size_t i = 0; i < s->jobs.count; i++) {
        if (!s->jobs.v[i].now->is_once && strcmp(s->jobs.v[i].now->id, id) == 0) {
            return s->jobs.v[i].now;
        }
    }
    return NULL;
}

/* ---- all projects ---- */

struct counting {
    const struct plug_viewer *v;
    struct mu_omap *census;
};

void prj_tally_app(struct prj_tally *t, const struct mu_app *app, uint32_t running)
{
    t->is_compose |= prj_is_of_compose(app);
    if (!app->holds_only) {
        t->services++;
        t->retired += plug_only_owns_volumes(app);
        t->wanted += app->instances > 0;
        t->active += running > 0;
    }
}

static void
count_member(const struct counting *c, const char *id, const struct mu_app_row *row)
{
    struct mu_strings around = {0};
    if (prj_may_see(c->v, id)) {
        prj_projects_around(id, &around);
    }
    for (size_t i = 0; i < around.count; i++) {
        struct prj_tally *t = mu_omap_get(c->census, around.v[i]);
        if (t == NULL) {
            t = MU_NEW(struct prj_tally);
            (void)mu_omap_put(c->census, around.v[i], t);
        }
        t->jobs += id[0] != '/';
        if (row != NULL) {
            prj_tally_app(t, row->app, row->running - row->unknown);
        }
    }
    mu_strings_release(&around);
}

static void count_app(void *arg, const void *row)
{
    count_member(arg, ((const struct mu_app_row *)row)->app->id, row);
}

static void count_job(void *arg, const struct job_row *row)
{
    if (!row->job->is_once) {
        count_member(arg, row->job->id, NULL);
    }
}

static void count_group(void *arg, const void *row)
{
    mu_auto_free char *inside =
        mu_xasprintf("%s/any", ((const struct mu_group_row *)row)->id);
    count_member(arg, inside, NULL);
}

int prj_census_take(const struct prj_sources *from,
                    const struct plug_viewer *v,
                    struct mu_omap *out)
{
    const struct mu_core *core = from->core;
    struct counting c = {v, out};
    int rc = core->query(core, MU_Q_APPS, NULL, count_app, &c);
    rc = rc < 0 ? rc : core->query(core, MU_Q_PODS, NULL, count_app, &c);
    rc = rc < 0 ? rc : core->query(core, MU_Q_GROUPS, NULL, count_group, &c);
    return rc < 0 || from->jobs == NULL
               ? rc
               : from->jobs->jobs(from->scheduler, NULL, SIZE_MAX, count_job, &c);
}

void prj_census_release(struct mu_omap *census)
{
    mu_omap_foreach (e, census) {
        free(e->value);
    }
    mu_omap_release(census);
}
