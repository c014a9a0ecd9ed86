/* See selection.h. */
#include "selection.h"

#include "apps/app_borrows.h"
#include "apps/applying/guards.h"
#include "apps/applying/owners.h"
#include "apps/compose/derive.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "definitions/app_id.h"
#include "kit/texts.h"
#include "removal.h"
#include "rights/walls.h"

struct selection {
    const struct prj *p;
    const struct prj_project *j;
    const struct plug_viewer *v;
    const struct prj_order *order;
    struct prj_plan *plan;
    /* What the remaining apps and jobs need: */
    struct mu_pairs used;        /* owner -> volume */
    struct mu_strings unchanged; /* apps that must keep their definitions */
    struct mu_strings jobs;
};

/* The volumes of one app. */
struct division {
    const struct selection *s;
    const struct mu_app *app;
    struct mu_strings kept;  /* names */
    int64_t last_kept_milli; /* the size of the last of them */
    struct mu_pairs deleted; /* id -> name */
};

static bool is_selected(const struct selection *s, const char *id)
{
    return s->order->has_services ? plug_is_listed(&s->order->services, id)
                                  : mrt_is_below(id, s->j->id);
}

/* No file names an app that only owns volumes, so it follows its volumes. */
static bool is_in_reach(const struct selection *s, const struct mu_app *app)
{
    return is_selected(s, app->id) ||
           (plug_only_owns_volumes(app) && mrt_is_below(app->id, s->j->id) &&
            strchr(app->id + strlen(s->j->id) + 1, '/') == NULL &&
            prj_may_change(s->v, app->id));
}

static bool selects_everything(const struct selection *s)
{
    const struct prj_survey *all = &s->j->survey;
    bool does = prj_may_change(s->v, s->j->id);
    for (size_t i = 0; i < all->apps.count; i++) {
        does &= is_in_reach(s, all->apps.v[i].now);
    }
    for (size_t i = 0; i < all->jobs.count; i++) {
        does &=
            all->jobs.v[i].now->is_once || is_selected(s, all->jobs.v[i].now->task->id);
    }
    return does;
}

/* ---- what the remaining apps and jobs need ---- */

static void note_borrowed(struct selection *s, const struct mu_app *app)
{
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        if (mrt_is_below(b.lender, s->j->id)) {
            mu_pairs_add(&s->used, b.lender, b.volume);
        }
    }
}

static void note_remaining(struct selection *s, const struct mu_app *app)
{
    note_borrowed(s, app);
    for (size_t i = 0; i < app->jobs_before.count; i++) {
        mu_strings_add(&s->jobs, app->jobs_before.v[i]);
    }
}

static void note_remaining_app(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (!is_in_reach(arg, app)) {
        note_remaining(arg, app);
    }
}

static bool is_job_removed(const struct selection *s, const struct job *job)
{
    return !job->is_once && is_selected(s, job->task->id) &&
           !plug_is_listed(&s->jobs, job->id);
}

static void note_remaining_job(void *arg, const struct job_row *row)
{
    struct selection *s = arg;
    const struct job *job = row->job;
    bool is_stopped = s->plan->selects_all && mrt_is_below(job->task->id, s->j->id);
    if (job->is_once ? row->active_count == 0 || is_stopped : is_job_removed(s, job)) {
        return;
    }
    note_remaining(s, job->task);
    const struct prj_app *model =
        job->like != NULL ? prj_survey_app(&s->j->survey, job->like) : NULL;
    if (model != NULL && job->has_like_volumes) {
        mu_strings_add(&s->unchanged, job->like);
        note_remaining(s, model->now);
    }
}

static int find_remaining(struct selection *s)
{
    const struct prj_sources *from = &s->p->from;
    int rc = from->core->query(from->core, MU_Q_APPS, NULL, note_remaining_app, s);
    if (rc >= 0) {
        rc = from->core->query(from->core, MU_Q_PODS, NULL, note_remaining_app, s);
    }
    if (rc >= 0 && from->jobs != NULL) {
        rc = from->jobs->jobs(from->scheduler, NULL, SIZE_MAX, note_remaining_job, s);
    }
    return rc;
}

/* ---- the volumes of one app ---- */

static bool is_volume_used(const struct division *d, const char *name)
{
    const struct mu_pairs *used = &d->s->used;
    for (size_t i = 0; i < used->count; i++) {
        if (strcmp(used->v[i].key, d->app->id) == 0 &&
            strcmp(used->v[i].value, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns NULL for a volume that is deleted. The caller frees the sentence. */
static char *
why_volume_stays(const struct division *d, const char *name, const char *host)
{
    uint32_t kind = plug_volume_meaning(d->app, name).kind;
    if (kind == MU_COMPOSE_PIN) {
        return mu_xasprintf("%s keeps its place on %s for the next 'up'.",
                            plug_app_name(d->app), host);
    }
    mu_auto_free char *written = plug_volume_name(d->app, name);
    if (plug_compose_is_bind(kind)) {
        return mu_xasprintf("The bind mount %s keeps its data on %s for the next 'up'.",
                            written, host);
    }
    if (!plug_is_listed(&d->s->order->volumes, name)) {
        return mu_xasprintf("The volume %s stays, because no selected service mounts it.",
                            written);
    }
    if (is_volume_used(d, name)) {
        return mu_xasprintf(
            "The volume %s stays, because another service or job uses it.", written);
    }
    return NULL;
}

static void divide_home(void *arg, const void *row)
{
    struct division *d = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        const char *name = h->volumes[i].container_path;
        char *why = why_volume_stays(d, name, h->host);
        if (why == NULL) {
            mu_pairs_add(&d->deleted, h->volumes[i].persistence_id, name);
        } else {
            mu_strings_add(&d->kept, name);
            d->last_kept_milli = h->volumes[i].size_milli;
            prj_plan_keep(d->s->plan, "volume", d->app->id, why);
        }
    }
    /* The row lacks the volumes of a restore that waits for capacity. */
    for (size_t i = 0; i < h->restore->count; i++) {
        mu_strings_add(&d->kept, h->restore->v[i].key);
    }
}

static int divide_volumes(struct division *d)
{
    const struct mu_core *core = d->s->p->from.core;
    /* Others may wait for a volume that does not exist yet. */
    for (size_t i = 0; i < d->app->disk_count; i++) {
        if (is_volume_used(d, d->app->disks[i].container_path)) {
            mu_strings_add(&d->kept, d->app->disks[i].container_path);
        }
    }
    return core->query(core, MU_Q_HOMES, d->app->id, divide_home, d);
}

/* The definition claims no address, and names no job or volume that may be deleted. */
static struct mu_app *owner_of_kept_volumes(const struct division *d)
{
    struct mu_app *owner = mu_app_clone(d->app);
    mu_app_clear_disks(owner);
    for (size_t i = 0; i < d->app->disk_count; i++) {
        if (plug_is_listed(&d->kept, d->app->disks[i].container_path)) {
            prj_copy_disk(owner, &d->app->disks[i]);
        }
    }
    mu_text_set(&owner->volume_order, NULL);
    if (owner->disk_count == 0) {
        mu_text_set(&owner->backup_json, NULL);
    }
    if (owner->holds_only) {
        /* A holder must declare a volume, even if only dropped ones remain. */
        if (owner->disk_count == 0) {
            *mu_app_add_disk(owner) = (struct mu_persistent_volume){
                .container_path = mu_xstrdup(d->kept.v[d->kept.count - 1]),
                .disk = MU_DISK_ROOT,
                .size_milli = d->last_kept_milli};
        }
        return owner;
    }
    owner->instances = 0;
    plug_compose_retire(owner);
    mu_volumes_release(&owner->volumes);
    mu_pairs_release(&owner->borrows);
    mu_strings_release(&owner->jobs_before);
    mu_app_clear_depends_on(owner);
    mu_app_clear_exposed(owner);
    mu_strings_release(&owner->loopback_ports);
    return owner;
}

static void name_retained_volumes(void *arg, const void *row)
{
    const struct division *d = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        if (mu_pairs_get(&d->deleted, h->volumes[i].persistence_id) != NULL) {
            (void)prj_name_retention(d->s->p, d->s->j, h, &h->volumes[i], d->s->plan);
        }
    }
}

static void plan_owner(struct division *d)
{
    struct prj_plan *plan = d->s->plan;
    if (plug_only_owns_volumes(d->app) && d->deleted.count == 0) {
        return;
    }
    PLUG_AUTO_APP *owner = owner_of_kept_volumes(d);
    if (owner->instances != d->app->instances || !mu_app_same_config(owner, d->app)) {
        (void)prj_plan_app(plan, PRJ_VERB_STRIP, d->app, owner);
    }
    prj_name_foreign_data(d->s->j, d->app, plan);
    for (size_t i = 0; i < d->deleted.count; i++) {
        prj_plan_remove_volume(plan, d->app->id, d->app, d->deleted.v[i].value);
        mu_pairs_add(&plan->dropped, d->deleted.v[i].key, d->app->id);
    }
    const struct mu_core *core = d->s->p->from.core;
    (void)core->query(core, MU_Q_HOMES, d->app->id, name_retained_volumes, d);
}

/* ---- the plan ---- */

static void plan_unchanged_volumes(struct prj_plan *plan, const struct mu_app *app)
{
    if (!app->holds_only && app->instances + app->jobs_before.count > 0) {
        prj_plan_retire(plan, app);
    }
    prj_plan_keep(plan, "lent", app->id,
                  mu_xasprintf("%s stays with all its volumes and without a task, "
                               "because some are still needed.",
                               plug_app_name(app)));
}

/* Only a Compose file would restore the rest of the definition. */
static bool can_be_stripped(const struct mu_app *app)
{
    return app->pod == NULL && prj_is_of_compose(app);
}

static bool keeps_a_volume(const struct selection *s, const struct mu_app *app)
{
    struct prj_plan unused = {0};
    struct selection trial = *s;
    trial.plan = &unused;
    struct division d = {.s = &trial, .app = app};
    bool keeps = divide_volumes(&d) < 0 || d.kept.count > 0;
    mu_strings_release(&d.kept);
    mu_pairs_release(&d.deleted);
    prj_plan_release(&unused);
    return keeps;
}

/* A selected app that keeps its definition still borrows, so its lenders stay in turn. */
static void find_unchanged_borrowers(struct selection *s)
{
    size_t known;
    do {
        known = s->unchanged.count;
        for (size_t i = 0; i < s->j->survey.apps.count; i++) {
            const struct mu_app *app = s->j->survey.apps.v[i].now;
            if (app->borrows.count > 0 && !can_be_stripped(app) && is_in_reach(s, app) &&
                !plug_is_listed(&s->unchanged, app->id) && keeps_a_volume(s, app)) {
                mu_strings_add(&s->unchanged, app->id);
                note_borrowed(s, app);
            }
        }
    } while (s->unchanged.count > known);
}

static int plan_selected_app(const struct selection *s, const struct mu_app *app)
{
    if (plug_is_listed(&s->unchanged, app->id)) {
        plan_unchanged_volumes(s->plan, app);
        return 0;
    }
    struct division d = {.s = s, .app = app};
    int rc = divide_volumes(&d);
    if (d.kept.count == 0) {
        prj_plan_app_deletion(s->p, s->j, app, s->plan);
    } else if (can_be_stripped(app)) {
        plan_owner(&d);
    } else {
        plan_unchanged_volumes(s->plan, app);
    }
    mu_strings_release(&d.kept);
    mu_pairs_release(&d.deleted);
    return rc;
}

static void plan_selected_job(const struct selection *s, const struct job *job)
{
    if (is_job_removed(s, job)) {
        prj_plan_doom_job(s->plan, job);
    } else if (!job->is_once && is_selected(s, job->task->id)) {
        prj_plan_keep(
            s->plan, "job", job->id,
            mu_xasprintf("The job %s stays, because another service depends on it.",
                         plug_has_project(job->task) ? plug_app_name(job->task)
                                                     : job->id));
    }
}

static bool leaves_nothing(const struct selection *s)
{
    const struct prj_survey *all = &s->j->survey;
    bool does = s->plan->selects_all && s->plan->apps.count == all->apps.count;
    for (size_t i = 0; i < s->plan->apps.count; i++) {
        does &= s->plan->apps.v[i].verb == PRJ_VERB_DELETE;
    }
    for (size_t i = 0; i < all->jobs.count; i++) {
        does &= !plug_is_listed(&s->jobs, all->jobs.v[i].now->id);
    }
    return does;
}

int prj_plan_selection(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       const struct prj_order *order,
                       struct prj_plan *plan,
                       struct mu_error *err)
{
    int rc = order->has_services ? prj_check_named_services(j, &order->services, err)
                                 : prj_check_inner_projects(j, err);
    if (rc < 0) {
        return rc;
    }
    struct selection s = {.p = p, .j = j, .v = v, .order = order, .plan = plan};
    plan->selects_all = selects_everything(&s);
    rc = find_remaining(&s);
    find_unchanged_borrowers(&s);
    for (size_t i = 0; rc >= 0 && i < j->survey.jobs.count; i++) {
        plan_selected_job(&s, j->survey.jobs.v[i].now);
    }
    for (size_t i = 0; rc >= 0 && i < j->survey.apps.count; i++) {
        if (is_in_reach(&s, j->survey.apps.v[i].now)) {
            rc = plan_selected_app(&s, j->survey.apps.v[i].now);
        }
    }
    bool is_whole = leaves_nothing(&s);
    mu_pairs_release(&s.used);
    mu_strings_release(&s.unchanged);
    mu_strings_release(&s.jobs);
    if (rc < 0) {
        return mu_fail(err, MU_E_UNAVAILABLE, "The leader has changed. Try again.");
    }
    if (!is_whole) {
        return 0;
    }
    prj_plan_release(plan);
    return prj_plan_removal(p, j, v, (order->allowed & PLUG_GUARD_DATA_LOSS) != 0, plan,
                            err);
}
