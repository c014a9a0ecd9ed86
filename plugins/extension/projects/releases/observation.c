/* See observation.h. */
#include "releases/observation.h"

#include <inttypes.h>

#include "apps/applying/guards.h"
#include "codec_records.h"
#include "kit/texts.h"
#include "rights/walls.h"

void rel_observation_release(struct rel_observation *o)
{
    for (size_t i = 0; i < o->jobs.count; i++) {
        job_unref(o->jobs.v[i]);
    }
    MU_VEC_RELEASE(&o->jobs);
    mu_strings_release(&o->selections);
    mu_strings_release(&o->deleted_jobs);
    mu_pairs_release(&o->expected_jobs);
    mu_pairs_release(&o->watched);
    free(o->obstacle);
    free(o->problem);
}

static void note_conflict(struct rel_observation *o, const char *kind, const char *name)
{
    o->facts.has_conflict = true;
    free(o->obstacle);
    o->obstacle = mu_xasprintf("Somebody has just changed the %s %s.", kind, name);
}

/* ---- secrets ---- */

static void select_secret(struct rel_observation *o,
                          const char *name,
                          const char *from,
                          const char *to)
{
    mu_strings_add(&o->selections, name);
    mu_strings_add(&o->selections, from);
    mu_strings_add(&o->selections, to);
    o->facts.has_secrets_left = true;
}

/* The author may have chosen the old value, and an administrator's job may have begun to
 * use the secret since. No other permission is needed, because tokens expire. */
static int observe_secret_revert(const struct rel_record *r,
                                 const struct prj_secret_change *c,
                                 struct rel_observation *o)
{
    struct plug_viewer author;
    MU_AUTO_BUF(why, 4096);
    plug_viewer_init_person(&author, r->p->host, r->p->from.core, r->label.author);
    int refusal = plug_wall_secret_refusal(&author, c->name, &why);
    if (refusal == 503 && o->problem == NULL) {
        return MU_E_UNAVAILABLE;
    }
    if (refusal == 0 && prj_secret_has_version(&r->p->from, c->name, c->before)) {
        select_secret(o, c->name, c->after, c->before);
    } else if (o->problem == NULL) {
        o->problem =
            mu_xasprintf("The secret %s keeps its new value, because %s.", c->name,
                         refusal != 0 ? "only an administrator may set it now"
                                      : "the old one is not kept");
    }
    return 0;
}

static int observe_secrets(const struct rel_record *r, struct rel_observation *o)
{
    int rc = 0;
    for (size_t i = 0; i < r->changes.secrets.count && rc == 0; i++) {
        const struct prj_secret_change *c = &r->changes.secrets.v[i];
        mu_auto_free char *current = prj_secret_current(&r->p->from, c->name);
        bool is_selected = plug_same_text(current, c->after);
        if (r->state.phase == REL_REVERTING) {
            rc = is_selected ? observe_secret_revert(r, c, o) : 0;
        } else if (plug_same_text(current, c->before)) {
            select_secret(o, c->name, c->before, c->after);
        } else if (!is_selected) {
            note_conflict(o, "secret", c->name);
        }
    }
    return rc;
}

/* ---- jobs ---- */

/* Both jobs may be NULL, which stands for no job. */
static bool is_same_job(const struct job *a, const struct job *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    return job_same(a, b) || prj_jobs_are_alike(a, b, false);
}

/* Takes `wanted`. If that is NULL, the job is deleted. */
static void plan_job(struct rel_observation *o,
                     const char *id,
                     const struct job *now,
                     const struct job *wanted)
{
    prj_expect_version(&o->expected_jobs, id, now != NULL ? now->version_ms : 0);
    if (wanted != NULL) {
        MU_VEC_PUSH(&o->jobs, wanted);
    } else {
        mu_strings_add(&o->deleted_jobs, id);
    }
    o->facts.has_jobs_left = true;
}

static void observe_job_change(const struct rel_job *step,
                               const struct job *now,
                               struct rel_observation *o)
{
    /* A definition replaces the leftover of `muster job run`. */
    const struct job *defined = now != NULL && !now->is_once ? now : NULL;
    if (is_same_job(defined, step->after)) {
        return;
    }
    if (is_same_job(defined, step->before)) {
        plan_job(o, step->after->id, now, job_ref(step->after));
    } else {
        note_conflict(o, "job", step->after->id);
    }
}

/* The definition that takes the step back. NULL: the job goes. */
static struct job *create_reverted_job(const struct rel_job *step,
                                       const struct job *now,
                                       enum rel_result result)
{
    if (step->before == NULL && result == REL_REFUSED) {
        return NULL;
    }
    if (step->before == NULL) {
        struct job *retired = job_clone(now);
        prj_job_retire(retired);
        return retired;
    }
    struct job *job = job_clone(step->before);
    /* The rollback of a stopped project's `up` starts its last good version. */
    if (step->was_stopped && result == REL_ROLLED_BACK && job->schedule.id != NULL) {
        job->schedule.is_enabled = true;
    }
    /* Somebody has paused the job during the deployment. */
    if (step->after->schedule.is_enabled && !now->schedule.is_enabled) {
        job->schedule.is_enabled = false;
    }
    return job;
}

static void observe_job_revert(const struct rel_job *step,
                               const struct job *now,
                               enum rel_result result,
                               struct rel_observation *o)
{
    /* A job that somebody has edited or deleted since is theirs. */
    if (now == NULL || now->is_once || !prj_jobs_are_alike(step->after, now, true)) {
        return;
    }
    struct job *wanted = create_reverted_job(step, now, result);
    if (is_same_job(now, wanted)) {
        job_unref(wanted);
    } else {
        plan_job(o, now->id, now, wanted);
    }
}

static int observe_jobs(const struct rel_record *r, struct rel_observation *o)
{
    for (size_t i = 0; i < r->changes.jobs.count; i++) {
        const struct rel_job *step = &r->changes.jobs.v[i];
        struct prj_job found;
        int rc = prj_job_find(&r->p->from, step->after->id, &found);
        if (rc < 0) {
            return rc;
        }
        if (r->state.phase == REL_REVERTING) {
            observe_job_revert(step, found.now, r->state.result, o);
        } else {
            observe_job_change(step, found.now, o);
        }
        job_unref(found.now);
    }
    return 0;
}

/* A job that somebody has changed during the deployment stays. */
static bool
is_still_prunable(const struct rel_record *r, const struct job *now, const char *version)
{
    const struct rel_job *paused = rel_record_job(r, now->id);
    return paused != NULL ? is_same_job(now, paused->after)
                          : now->version_ms == prj_version_parse(version);
}

static int observe_pruned(const struct rel_record *r, struct rel_observation *o)
{
    for (size_t i = 0; i < r->pruned.count; i++) {
        struct prj_job found;
        int rc = prj_job_find(&r->p->from, r->pruned.v[i].key, &found);
        if (rc < 0) {
            return rc;
        }
        if (found.now != NULL && is_still_prunable(r, found.now, r->pruned.v[i].value)) {
            plan_job(o, found.now->id, found.now, NULL);
            bool stops_runs =
                (r->allowed & PLUG_GUARD_JOB_RUNS) != 0 && r->label.kind == PRJ_APPLY;
            if (found.active_count > 0 && !stops_runs && o->obstacle == NULL) {
                o->facts.has_running_job = true;
                o->obstacle =
                    mu_xasprintf("The release waits for a run of the job %s to finish.",
                                 found.now->id);
            }
        }
        job_unref(found.now);
    }
    return 0;
}

/* ---- apps ---- */

struct deployment_search {
    const char *id;
    bool is_running;
};

static void look_for_deployment(void *arg, const void *row)
{
    struct deployment_search *search = arg;
    search->is_running |=
        strcmp(((const struct mu_deployment_row *)row)->id, search->id) == 0;
}

static const struct prj_version *find_version_made_by(const struct prj_app *a,
                                                      const char *deployment)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        if (plug_same_text(a->versions.v[i].made_by, deployment)) {
            return &a->versions.v[i];
        }
    }
    return NULL;
}

/* Find out whether the apps have changed, and which versions the release has made. */
static void
observe_commit(const struct rel_record *r, bool is_running, struct rel_observation *o)
{
    struct mu_pairs under_way = {0};
    for (size_t i = 0; i < r->changes.ids.count; i++) {
        struct prj_app a;
        const char *id = r->changes.ids.v[i];
        if (prj_is_job(id) || !prj_app_find(&r->p->from, id, &a)) {
            continue;
        }
        const struct prj_version *own = find_version_made_by(&a, r->label.id.s);
        if (own != NULL) {
            prj_expect_version(&o->watched, id, own->app->version_ms);
        } else if (a.is_deploying) {
            prj_expect_version(&under_way, id, a.now->version_ms);
        }
        prj_app_release(&a);
    }
    o->is_adopted = !is_running && o->watched.count == 0;
    if (!o->is_adopted || r->progress.has_changed_apps) {
        o->facts.apps = REL_APPS_DEPLOYING;
    }
    if (o->is_adopted) {
        mu_pairs_copy(&o->watched, &under_way);
    }
    mu_pairs_release(&under_way);
}

/* A digest may be resolved only after the version was made. */
static bool runs_same_release(const struct mu_app *a, const struct mu_app *b)
{
    return a->last_config_ms == b->last_config_ms ||
           (mu_app_same_config(a, b) &&
            mu_pairs_equal(&a->image_digests, &b->image_digests));
}

static enum rel_fate
fate_of_app(const struct rel_record *r, const struct prj_app *a, int64_t version_ms)
{
    MU_VEC(struct rel_version) versions = {0};
    const struct prj_version *own = NULL;
    for (size_t i = a->versions.count; i-- > 0;) {
        const struct prj_version *v = &a->versions.v[i];
        if (v->app->version_ms == version_ms) {
            own = v;
        }
        if (own != NULL) {
            const struct rel_version row = {
                .has_succeeded = v->result == MU_RELEASE_SUCCEEDED,
                .is_undo = v->is_undo,
                .is_same = runs_same_release(own->app, v->app)};
            MU_VEC_PUSH(&versions, row);
        }
    }
    if (own == NULL) {
        /* The scheduler has dropped the version, because it keeps only a few. */
        return a->versions.v[0].is_undo && !r->is_adopted ? REL_APPS_BACK
                                                          : REL_APPS_REPLACED;
    }
    const struct rel_history history = {versions.v, versions.count, a->is_deploying,
                                        r->is_adopted};
    enum rel_fate fate = rel_fate_of(&history);
    MU_VEC_RELEASE(&versions);
    /* A user must not undo another user's secrets by cancelling an own deployment. */
    bool is_foreign = r->is_adopted && !plug_same_text(own->author, r->label.author);
    return fate == REL_APPS_BACK && is_foreign ? REL_APPS_REPLACED : fate;
}

static bool has_undone_deletion(const struct rel_record *r)
{
    bool has = false;
    for (size_t i = 0; i < r->changes.deleted_apps.count && !has; i++) {
        struct prj_app a;
        if (prj_app_find(&r->p->from, r->changes.deleted_apps.v[i], &a)) {
            has = a.versions.v[0].is_undo;
            prj_app_release(&a);
        }
    }
    return has;
}

static enum rel_fate fate_of_release(const struct rel_record *r)
{
    enum rel_fate all = REL_APPS_SUCCEEDED;
    size_t gone = 0;
    for (size_t i = 0; i < r->watched.count; i++) {
        struct prj_app a;
        enum rel_fate fate = REL_APPS_REPLACED;
        if (prj_app_find(&r->p->from, r->watched.v[i].key, &a)) {
            fate = fate_of_app(r, &a, prj_version_parse(r->watched.v[i].value));
            prj_app_release(&a);
        } else {
            gone++;
        }
        all = fate > all ? fate : all;
    }
    /* Cancelling a deployment deletes the apps that it has created. */
    bool is_cancelled = gone > 0 && gone == r->watched.count && !r->is_adopted;
    return is_cancelled || has_undone_deletion(r) ? REL_APPS_BACK : all;
}

static bool has_successor(const struct rel_record *r)
{
    for (size_t i = r->p->releases.count; i-- > 0 && r->p->releases.v[i] != r;) {
        const struct rel_record *later = r->p->releases.v[i];
        if (later->state.phase != REL_PRUNING && rel_records_collide(r, later)) {
            return true;
        }
    }
    return false;
}

int rel_observe(const struct rel_record *r, struct rel_observation *out)
{
    const struct prj *p = r->p;
    struct deployment_search own = {.id = r->label.id.s};
    *out = (struct rel_observation){
        .facts = {.is_stored = p->records.saved_version >= r->progress.store_version,
                  .cannot_be_stored = p->records.failure.code != 0}};
    memcpy(out->facts.was_refused, r->progress.was_refused,
           sizeof(r->progress.was_refused));
    /* If this query works, so do the others to the app scheduler. */
    int rc = p->from.core->query(p->from.core, MU_Q_DEPLOYMENTS, NULL,
                                 look_for_deployment, &own);
    if (rc < 0) {
        return rc;
    }
    if (r->state.phase == REL_DEPLOYING) {
        out->facts.apps = own.is_running ? REL_APPS_DEPLOYING : fate_of_release(r);
        out->facts.has_successor =
            (out->facts.apps == REL_APPS_BACK || out->facts.apps == REL_APPS_REPLACED) &&
            has_successor(r);
        return 0;
    }
    if (r->state.phase == REL_CHANGING && r->progress.may_have_changed_apps) {
        observe_commit(r, own.is_running, out);
    }
    rc = r->state.phase == REL_PRUNING ? observe_pruned(r, out) : observe_jobs(r, out);
    /* Waiting would not help, and would block each further change of the project. */
    if (rc == MU_E_CORRUPT || rc == MU_E_UNSUPPORTED) {
        out->problem =
            mu_xstrdup("The leader has no job scheduler, or its store is damaged.");
        out->facts.has_conflict = true;
        mu_text_set(&out->obstacle, out->problem);
    } else if (rc < 0) {
        return rc;
    }
    return r->state.phase == REL_PRUNING ? 0 : observe_secrets(r, out);
}
