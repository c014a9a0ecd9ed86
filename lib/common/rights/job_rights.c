/* See job_rights.h. */
#include "common/rights/job_rights.h"

#include <stdlib.h>
#include <string.h>

#include "common/app_secrets.h"

static void on_default_user(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_scheduler_row *)row)->user);
}

/* user is NULL for the default: --mesos_user, or else the agent's user, which is root. */
static int check_job_user(const struct plug_viewer *v,
                          const struct plug_job_row *job,
                          const char *user,
                          struct mu_buf *out)
{
    char *fallback = NULL;
    if (user == NULL) {
        (void)v->core->query(v->core, MU_Q_SCHEDULER, NULL, on_default_user, &fallback);
        user = fallback != NULL && fallback[0] != '\0' ? fallback : "root";
    }
    bool may = plug_may(v, MU_ACTION_RUN_TASKS, user);
    if (!may) {
        (void)mu_buf_printf(out,
                            "You may not run tasks as the user '%.200s'. The job '%s' "
                            "would run as that user (its member 'run.user').",
                            user, job->id);
    }
    free(fallback);
    return may ? 0 : 403;
}

/* A task can print its secrets, so naming a secret is as good as reading it. `had` has
 * secrets that are in use already, and may be NULL. */
static int check_job_secrets(const struct plug_viewer *v,
                             const struct plug_job_row *job,
                             const struct mu_app *app,
                             const struct mu_app *had,
                             struct mu_buf *out)
{
    struct mu_strings named = {0}, kept = {0};
    int rc = 0;
    plug_app_secrets(app, PLUG_SECRETS_NAMED, &named);
    if (had != NULL) {
        plug_app_secrets(had, PLUG_SECRETS_NAMED, &kept);
    }
    for (size_t i = 0; i < named.count && rc == 0; i++) {
        bool is_new = !plug_secrets_have(&kept, named.v[i]);
        if (!plug_may(v, is_new ? MU_ACTION_USE_SECRETS : MU_ACTION_KEEP_SECRETS,
                      named.v[i])) {
            (void)mu_buf_printf(
                out,
                "You may not use the secret '%.200s', which the job '%s' would get. An "
                "administrator can allow it with a rule for 'use_secrets' in --acls.",
                named.v[i], job->id);
            rc = 403;
        }
    }
    mu_strings_release(&named);
    mu_strings_release(&kept);
    return rc;
}

static void on_like_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

/* Find the app that a run would be like. *out_app stays NULL if there is none. */
static int find_like_app(const struct plug_viewer *v,
                         const struct plug_job_row *job,
                         const struct mu_app *release,
                         struct mu_app **out_app,
                         struct mu_buf *out)
{
    if (release != NULL && (job->like != NULL ? strcmp(job->like, release->id) == 0
                                              : job->task->image == NULL)) {
        *out_app = mu_app_ref(release);
        return 0;
    }
    if (job->like == NULL) {
        return 0;
    }
    if (!plug_may(v, MU_ACTION_VIEW_APPS, job->like) ||
        !plug_may(v, MU_ACTION_CHANGE_APPS, job->like)) {
        (void)mu_buf_printf(
            out, "You may not change the app '%s', so the job '%s' cannot be like it.",
            job->like, job->id);
        return 403;
    }
    if (v->core->query(v->core, MU_Q_APPS, job->like, on_like_app, out_app) ==
            MU_E_UNAVAILABLE &&
        !plug_is_administrator(v)) {
        (void)mu_buf_puts(out, "The leader has not loaded the apps yet. Try again.");
        return 503;
    }
    return 0;
}

/* A run gets the app's user and secrets. So the person needs what it would take to change
 * the app's command. */
int plug_job_refusal(const struct plug_viewer *v,
                     const struct plug_job_row *job,
                     const struct mu_app *had,
                     const struct mu_app *release,
                     struct mu_buf *out)
{
    struct mu_app *like = NULL;
    int rc = find_like_app(v, job, release, &like, out);
    const char *user =
        job->task->user == NULL && like != NULL ? like->user : job->task->user;
    rc = rc != 0 ? rc : check_job_user(v, job, user, out);
    rc = rc != 0 ? rc : check_job_secrets(v, job, job->task, had, out);
    rc = rc != 0 || like == NULL ? rc : check_job_secrets(v, job, like, like, out);
    mu_app_unref(like);
    return rc;
}
