/* See rights.h.
 *
 * The check of an app's role has no counterpart. A job names no role, so it has the one
 * that its group gives. */
#include "rights.h"

#include <string.h>

#include "containers/images/rights.h"
#include "definitions/jobs/codec_job.h"
#include "kit/texts.h"
#include "rights/commands.h"
#include "rights/job_rights.h"
#include "rights/walls.h"

static bool may_change_path(const struct plug_viewer *v, const char *path)
{
    return plug_may(v, MU_ACTION_VIEW_APPS, path) &&
           plug_may(v, MU_ACTION_CHANGE_APPS, path);
}

bool jap_may_see(const struct plug_viewer *v, const char *id)
{
    char path[JOB_ID_MAX + 2];
    job_path(id, path);
    return v->sees_apps || plug_may(v, MU_ACTION_VIEW_APPS, path);
}

int jap_change_refusal(const struct plug_viewer *v, const char *id, struct mu_buf *out)
{
    char path[JOB_ID_MAX + 2];
    job_path(id, path);
    if (may_change_path(v, path)) {
        return 0;
    }
    (void)mu_buf_printf(
        out, "You may not change the job '%s'. It has the rules of the app '%s'.", id,
        path);
    return 403;
}

/* ---- the apps whose releases run a job ---- */

static void on_releasing_app(void *arg, const void *row)
{
    struct jap_releases *r = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (app->jobs_before.count > 0) {
        MU_VEC_PUSH(&r->apps, mu_app_ref(app));
    }
}

void jap_releases_release(struct jap_releases *r)
{
    for (size_t i = 0; i < r->apps.count; i++) {
        mu_app_unref(r->apps.v[i]);
    }
    MU_VEC_RELEASE(&r->apps);
}

/* A job with neither `like` nor an image runs like each app that names it. */
static int check_releases(const struct plug_viewer *v,
                          const struct plug_job_row *job,
                          const struct plug_job_row *had,
                          struct jap_releases *r,
                          struct mu_buf *out)
{
    if (!r->is_read) {
        int rc = v->core->query(v->core, MU_Q_APPS, NULL, on_releasing_app, r);
        if (rc < 0 && rc != MU_E_UNSUPPORTED) {
            (void)mu_buf_puts(out, "The leader has not loaded the apps yet. Try again.");
            return 503;
        }
        r->is_read = true;
    }
    int status = 0;
    for (size_t i = 0; i < r->apps.count && status == 0; i++) {
        const struct mu_app *app = r->apps.v[i];
        if (!plug_is_listed(&app->jobs_before, job->id)) {
            continue;
        }
        if (!may_change_path(v, app->id)) {
            (void)mu_buf_printf(out,
                                "The job '%s' would run like an app that names it in "
                                "'release.before', and you may not change that app. Give "
                                "the job an image of its own.",
                                job->id);
            return 403;
        }
        status = plug_job_refusal(v, job, had, app, out);
    }
    return status;
}

/* ---- the whole job ---- */

/* Otherwise, the scheduler's answer and the job's runs would tell about a hidden job. */
static int check_parents(const struct plug_viewer *v,
                         const struct job *job,
                         const struct job *stored,
                         struct mu_buf *out)
{
    for (size_t i = 0; i < job->dependencies.count; i++) {
        const char *parent = job->dependencies.v[i];
        if (!jap_may_see(v, parent) &&
            (stored == NULL || !plug_is_listed(&stored->dependencies, parent))) {
            (void)mu_buf_printf(
                out, "You may not see the job '%s', so '%s' cannot depend on it.", parent,
                job->id);
            return 403;
        }
    }
    return 0;
}

/* No person is checked when such a job starts, and the app may have another user by then.
 */
static int
check_own_user(const struct plug_viewer *v, const struct job *job, struct mu_buf *out)
{
    bool starts_alone = job->schedule.id != NULL || job->dependencies.count > 0;
    if (!starts_alone || job->like == NULL || job->task->user != NULL ||
        plug_may(v, MU_ACTION_RUN_TASKS, NULL)) {
        return 0;
    }
    (void)mu_buf_printf(out,
                        "The job '%s' starts by itself, with whichever user the app '%s' "
                        "has then, but you may not run tasks as every user. Set "
                        "'run.user'.",
                        job->id, job->like);
    return 403;
}

int jap_job_refusal(const struct plug_viewer *v,
                    const struct job *job,
                    const struct job *stored,
                    bool is_dry_run,
                    struct jap_releases *releases,
                    struct mu_buf *out)
{
    const struct plug_job_row row = {.id = job->id, .like = job->like, .task = job->task};
    const struct job *old = stored != NULL ? stored : job;
    const struct plug_job_row old_row = {
        .id = old->id, .like = old->like, .task = old->task};
    const struct plug_job_row *had = stored != NULL ? &old_row : NULL;
    char path[JOB_ID_MAX + 2];
    job_path(job->id, path);
    int rc = jap_change_refusal(v, job->id, out);
    rc = rc != 0
             ? rc
             : plug_images_refusal(v->host, path, job->task,
                                   stored != NULL ? stored->task : NULL, is_dry_run, out);
    rc = rc != 0 ? rc : check_parents(v, job, stored, out);
    rc = rc != 0 ? rc : plug_job_refusal(v, &row, had, NULL, out);
    if (rc != 0 || plug_is_administrator(v) ||
        (stored != NULL && job_same(job, stored))) {
        return rc;
    }
    if (plug_is_walled(v)) {
        return plug_wall_job_refusal(v, &row, had, out);
    }
    /* An app can name only a job that is stored. */
    rc = stored != NULL && job->like == NULL && job->task->image == NULL
             ? check_releases(v, &row, had, releases, out)
             : check_own_user(v, job, out);
    return rc != 0 ? rc : plug_job_versions_refusal(v, &row, had, out);
}

struct job *jap_job_signed(const struct plug_viewer *v, const struct job *job)
{
    struct job *copy = job_clone(job);
    copy->is_walled |= plug_is_walled(v);
    return copy;
}

void jap_write_definition(struct mu_jw *w,
                          const struct plug_viewer *v,
                          const struct job *job,
                          bool has_schedules)
{
    PLUG_AUTO_APP *task = plug_app_shown(v, job->task);
    /* The job of a backup has a command from the service's file. */
    if (job->like != NULL && !plug_sees_variables(v, task->id)) {
        plug_hide_commands(task);
    }
    struct job shown = *job; /* borrows all members */
    shown.task = task;
    mrt_job_write(w, &shown, has_schedules);
}

/* ---- sentences ---- */

const char *jap_visible_wait(const struct plug_viewer *v, const struct job_row *row)
{
    const struct mu_strings *parents = &row->job->dependencies;
    for (size_t i = 0; row->waits_for != NULL && i < parents->count; i++) {
        /* The scheduler's sentence tells which of them have succeeded. */
        if (!jap_may_see(v, parents->v[i])) {
            return "The job waits for its dependencies.";
        }
    }
    return row->waits_for;
}

char *jap_visible_sentence(const struct plug_viewer *v,
                           const struct job_run_row *run,
                           const char *text)
{
    bool has_quota = v->sees_reasons && run->quota != NULL && run->quota[0] != '\0' &&
                     text[0] != '\0' &&
                     text == (run->waits_for != NULL ? run->waits_for : run->reason);
    return has_quota ? mu_xasprintf("%.*s%s.", (int)strlen(text) - 1, text, run->quota)
                     : mu_xstrdup(text);
}
