/* See removal.h. */
#include "removal.h"

#include <muster/time.h>

#include "apps/app_borrows.h"
#include "apps/app_secrets.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "apps/mounts/mounts.h"
#include "apps/project_secrets.h"
#include "apps/retention.h"
#include "apps/secret_names.h"
#include "definitions/app_id.h"
#include "interfaces/projects.h"
#include "kit/texts.h"

struct removal {
    const struct prj *p;
    const struct prj_project *j;
    const struct plug_viewer *v;
    struct prj_plan *plan;
    struct mu_strings lenders, secrets; /* of the project, which others need */
    const char *unkept_path;            /* a relative one whose host may keep nothing */
};

struct secret_listing {
    const char *project;
    struct mu_strings *out;
};

static bool is_secret_of(const char *name, const char *project)
{
    size_t len = strlen(project + 1);
    return strncmp(name, project + 1, len) == 0 && name[len] == '/';
}

static void list_secret(void *arg, const void *row)
{
    const struct secret_listing *l = arg;
    const char *name = ((const struct mu_secret_row *)row)->name;
    if (is_secret_of(name, l->project)) {
        mu_strings_add(l->out, name);
    }
}

void prj_secrets_list(const struct prj *p, const char *project, struct mu_strings *out)
{
    (void)p->from.core->query(p->from.core, MU_Q_SECRETS, NULL, list_secret,
                              &(struct secret_listing){project, out});
    plug_texts_sort(out); /* each value has a row */
}

void prj_images_list(const struct prj *p,
                     const char *project,
                     bool only_own,
                     struct mu_pairs *out)
{
    void *instance;
    const struct plug_group_images_calls *images =
        p->host->find_interface(p->host, PLUG_GROUP_IMAGES_INTERFACE, &instance);
    if (images != NULL) {
        images->list(instance, project, only_own, out);
    }
}

/* ---- what others need ---- */

static void need_lender(struct removal *r, const char *id)
{
    if (prj_survey_app(&r->j->survey, id) != NULL && !plug_is_listed(&r->lenders, id)) {
        mu_strings_add(&r->lenders, id);
    }
}

static void note_needs_of(struct removal *r, const struct mu_app *app)
{
    struct mu_strings sources = {0};
    struct plug_secret_name name;
    for (size_t i = 0; i < app->borrows.count; i++) {
        need_lender(r, plug_borrow_at(app, i).lender);
    }
    plug_app_secrets(app, PLUG_SECRETS_NAMED, &sources);
    for (size_t i = 0; i < sources.count; i++) {
        if (plug_secret_name(sources.v[i], &name) && is_secret_of(name.s, r->j->id)) {
            mu_strings_add(&r->secrets, name.s);
        }
    }
    mu_strings_release(&sources);
}

static void note_other_app(void *arg, const void *row)
{
    struct removal *r = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (!mrt_is_below(app->id, r->j->id)) {
        note_needs_of(r, app);
    }
}

static void note_other_job(void *arg, const struct job_row *row)
{
    struct removal *r = arg;
    const struct job *job = row->job;
    if (mrt_is_below(job->task->id, r->j->id) ||
        (job->is_once && row->active_count == 0)) {
        return;
    }
    note_needs_of(r, job->task);
    if (job->has_like_volumes && job->like != NULL) {
        need_lender(r, job->like);
    }
}

static int find_needs(struct removal *r)
{
    const struct prj_sources *from = &r->p->from;
    int rc = from->core->query(from->core, MU_Q_APPS, NULL, note_other_app, r);
    rc = rc < 0 ? rc : from->core->query(from->core, MU_Q_PODS, NULL, note_other_app, r);
    rc = rc < 0 || from->jobs == NULL
             ? rc
             : from->jobs->jobs(from->scheduler, NULL, SIZE_MAX, note_other_job, r);
    /* The list grows, because a lender that stays needs its own lenders. */
    for (size_t i = 0; i < r->lenders.count; i++) {
        note_needs_of(r, prj_survey_app(&r->j->survey, r->lenders.v[i])->now);
    }
    return rc;
}

bool prj_lends_volumes(const struct prj *p, const struct prj_project *j)
{
    struct removal r = {.p = p, .j = j};
    bool lends = find_needs(&r) >= 0 && r.lenders.count > 0;
    mu_strings_release(&r.lenders);
    mu_strings_release(&r.secrets);
    return lends;
}

/* ---- data ---- */

/* The relative bind mount whose data is in this volume, or NULL. */
static const char *written_path_of(const struct prj_app *owner, const char *volume)
{
    bool is_copy = false;
    const char *path =
        owner != NULL ? plug_project_path_of(owner->now, volume, &is_copy) : NULL;
    return is_copy ? NULL : path;
}

/* The user has never written the name of a holder. */
static const char *name_of_data_owner(const struct mu_app *app)
{
    return app->holds_only && plug_has_project(app) ? "the project" : plug_app_name(app);
}

static const char *owner_name(const struct prj_project *j, const struct mu_home_row *h)
{
    const struct prj_app *owner = prj_survey_app(&j->survey, h->app_id);
    return owner != NULL ? name_of_data_owner(owner->now) : h->app_id;
}

/* The relative bind mount that has become this volume, or NULL. */
static const char *bind_mount_of(const struct prj_project *j,
                                 const struct mu_home_row *h,
                                 const struct mu_local_volume *volume)
{
    const struct prj_app *owner = prj_survey_app(&j->survey, h->app_id);
    return owner != NULL ? plug_volume_path(owner->now, volume->container_path) : NULL;
}

bool prj_name_retention(const struct prj *p,
                        const struct prj_project *j,
                        const struct mu_home_row *h,
                        const struct mu_local_volume *volume,
                        struct prj_plan *plan)
{
    struct plug_retention retention;
    char until[MU_TIME_TEXT];
    const char *path = bind_mount_of(j, h, volume);
    const struct prj_app *owner = prj_survey_app(&j->survey, h->app_id);
    mu_auto_free char *written =
        plug_volume_name(owner != NULL ? owner->now : NULL, volume->container_path);
    mu_auto_free char *name =
        path != NULL ? mu_xasprintf("the bind mount %s", path)
                     : mu_xasprintf("the volume %s of %s", written, owner_name(j, h));
    plug_retention_of(p->from.core, h->agent_id, h->host, &retention);
    if (!retention.is_known || retention.ms == 0) {
        prj_plan_warn(plan, mu_xasprintf("%s may not keep the data of %s. %s", h->host,
                                         name, retention.why_not));
        return false;
    }
    mu_time_format(p->host->wall_ms(p->host) + (int64_t)retention.ms, until);
    prj_plan_keep(plan, "data", volume->persistence_id,
                  mu_xasprintf("%s keeps the data of %s until %.16sZ, "
                               "for 'muster volume restore'.",
                               h->host, name, until));
    return true;
}

static void name_home(void *arg, const void *row)
{
    struct removal *r = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        const struct mu_local_volume *volume = &h->volumes[i];
        if (plug_sized_volume_meaning(NULL, volume->container_path, volume->size_milli)
                .kind == MU_COMPOSE_PIN) {
            continue;
        }
        const struct prj_app *owner = prj_survey_app(&r->j->survey, h->app_id);
        prj_plan_remove_volume(r->plan, h->app_id, owner != NULL ? owner->now : NULL,
                               volume->container_path);
        /* Docker Compose never removes such a path, so its users do not expect this. */
        const char *path = written_path_of(owner, volume->container_path);
        if (path != NULL) {
            prj_plan_warn(r->plan,
                          mu_xasprintf("What the services have written to %s goes with "
                                       "%s. Docker Compose would keep it.",
                                       path, owner_name(r->j, h)));
        }
        if (!prj_name_retention(r->p, r->j, h, volume, r->plan) && path != NULL) {
            r->unkept_path = path;
        }
    }
}

void prj_name_foreign_data(const struct prj_project *j,
                           const struct mu_app *app,
                           struct prj_plan *plan)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (m->kind == PLUG_MOUNT_HOST_PATH) {
            prj_plan_keep(plan, "path", m->source,
                          mu_xasprintf("The host path %s stays.", m->source));
        } else if (m->kind == PLUG_MOUNT_UNKNOWN) {
            prj_plan_keep(plan, "path", m->target,
                          mu_xasprintf("Any data that %s mounts at '%s' stays.",
                                       plug_app_name(app), m->target));
        } else if (m->kind == PLUG_MOUNT_EXTERNAL ||
                   m->kind == PLUG_MOUNT_ENGINE_VOLUME) {
            prj_plan_keep(plan, "external", m->source,
                          mu_xasprintf("The external volume %s stays.", m->source));
        } else if (m->is_borrowed && !mrt_is_below(m->owner, j->id)) {
            prj_plan_keep(plan, "lent", m->owner,
                          mu_xasprintf("The volume %s stays, because it belongs to %s.",
                                       m->source, m->owner));
        }
    }
}

/* ---- the plan ---- */

static void plan_app_removal(struct removal *r, const struct mu_app *app)
{
    prj_name_foreign_data(r->j, app, r->plan);
    if (app->backup_json != NULL) {
        prj_plan_keep(r->plan, "backup", app->id,
                      mu_xasprintf("The backups of %s stay at their target.",
                                   name_of_data_owner(app)));
    }
    if (!plug_is_listed(&r->lenders, app->id)) {
        (void)prj_plan_app(r->plan, PRJ_VERB_DELETE, app, NULL);
        (void)r->p->from.core->query(r->p->from.core, MU_Q_HOMES, app->id, name_home, r);
        return;
    }
    if (!app->holds_only && app->instances + app->jobs_before.count > 0) {
        prj_plan_retire(r->plan, app);
    }
    prj_plan_keep(r->plan, "lent", app->id,
                  mu_xasprintf("%s stays with its volumes and without a task, because it "
                               "shares a volume with another project.",
                               plug_app_name(app)));
}

void prj_plan_app_deletion(const struct prj *p,
                           const struct prj_project *j,
                           const struct mu_app *app,
                           struct prj_plan *plan)
{
    plan_app_removal(&(struct removal){.p = p, .j = j, .plan = plan}, app);
}

static char *kept_secret_text(const char *name, const char *why)
{
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    if (secret.kind != PLUG_SECRET_VARIABLE) {
        return mu_xasprintf("The secret %s stays, because %s.", name, why);
    }
    return mu_xasprintf("The stored variable %s stays. To delete it: muster compose -p "
                        "%.*s variables rm %s",
                        secret.key, secret.project_len, name, secret.key);
}

static void plan_secret_removal(struct removal *r)
{
    struct mu_strings names = {0};
    prj_secrets_list(r->p, r->j->id, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.v[i];
        mu_auto_free char *as_app = mu_xasprintf("/%s", name);
        enum plug_secret_kind kind = plug_project_secret_parse(name).kind;
        /* The first stays with its variables. The plugin `secrets` deletes the second. */
        if (kind == PLUG_SECRET_ENV_FILE || kind == PLUG_SECRET_RUN_COPY) {
            continue;
        }
        const char *why =
            mu_pairs_get(&r->j->book.secrets, name) == NULL &&
                    !plug_is_registry_secret(name)
                ? "it was set by hand, or before the project's records began"
            : plug_is_listed(&r->secrets, name) ? "an app or job that stays names it"
            : !plug_may(r->v, MU_ACTION_SET_SECRETS, name) ? "you may not delete it"
                                                           : NULL;
        if (why == NULL) {
            mu_pairs_add(&r->plan->removed, "secret", name);
        } else if (prj_may_see(r->v, as_app)) {
            prj_plan_keep(r->plan, "secret", name, kept_secret_text(name, why));
        }
    }
    mu_strings_release(&names);
}

static void plan_image_removal(struct removal *r)
{
    struct mu_pairs images = {0};
    prj_images_list(r->p, r->j->id, true, &images);
    for (size_t i = 0; i < images.count; i++) {
        if (prj_may_change(r->v, images.v[i].value) &&
            !plug_is_listed(&r->lenders, images.v[i].value)) {
            mu_pairs_add(&r->plan->removed, "image", images.v[i].key);
        }
    }
    mu_pairs_release(&images);
}

/* A Compose file has no subgroups. So the user of /team does not mean /team/shop. */
int prj_check_inner_projects(const struct prj_project *j, struct mu_error *err)
{
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        size_t len = (size_t)(strrchr(app->id, '/') - app->id);
        if (len > strlen(j->id) && prj_is_of_compose(app)) {
            return mu_fail(err, MU_E_CONFLICT,
                           "The project %.*s is inside this one. Remove it first.",
                           (int)len, app->id);
        }
    }
    return 0;
}

int prj_plan_removal(const struct prj *p,
                     const struct prj_project *j,
                     const struct plug_viewer *v,
                     bool forces,
                     struct prj_plan *plan,
                     struct mu_error *err)
{
    struct removal r = {.p = p, .j = j, .v = v, .plan = plan};
    plan->selects_all = plan->removes_project = true;
    int rc = prj_check_inner_projects(j, err);
    if (rc == 0 && find_needs(&r) < 0) {
        rc = mu_fail(err, MU_E_UNAVAILABLE, "The leader has changed. Try again.");
    }
    for (size_t i = 0; rc == 0 && i < j->survey.jobs.count; i++) {
        prj_plan_doom_job(plan, j->survey.jobs.v[i].now);
        prj_name_foreign_data(j, j->survey.jobs.v[i].now->task, plan);
    }
    for (size_t i = 0; rc == 0 && i < j->survey.apps.count; i++) {
        plan_app_removal(&r, j->survey.apps.v[i].now);
    }
    if (rc == 0 && r.unkept_path != NULL && !forces) {
        rc = mu_fail(err, MU_E_CONFLICT,
                     "Nothing is changed, because the data in %.60s could be lost for "
                     "good. If you mean that, repeat the command with --allow-data-loss.",
                     r.unkept_path);
    }
    if (rc == 0) {
        plan_secret_removal(&r);
        plan_image_removal(&r);
        /* Otherwise the scheduler keeps the group of the last app, as an empty one. */
        plan->removes_group =
            (j->survey.has_group || plan->apps.count > 0) && r.lenders.count == 0;
    }
    mu_strings_release(&r.lenders);
    mu_strings_release(&r.secrets);
    return rc;
}

void prj_plan_down(const struct prj_project *j, struct prj_plan *plan)
{
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        const struct mu_app *app = j->survey.apps.v[i].now;
        if (app->disk_count > 0) {
            prj_plan_keep(
                plan, "volume", app->id,
                mu_xasprintf(
                    "The volumes of %s keep their data until somebody deletes them.",
                    name_of_data_owner(app)));
        }
        for (size_t k = 0; k < app->exposed_count; k++) {
            const struct mu_exposed *e = &app->exposed[k];
            mu_auto_free char *name = e->host != NULL
                                          ? mu_xasprintf("name %s", e->host)
                                          : mu_xasprintf("port %u", e->public_port);
            if (e->host != NULL || e->public_port != 0) {
                prj_plan_keep(plan, "address", name,
                              mu_xasprintf("The %s stays reserved for %s.", name,
                                           plug_app_name(app)));
            }
        }
    }
}
