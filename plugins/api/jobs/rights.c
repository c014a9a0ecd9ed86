/* See rights.h.
 *
 * Two checks of apps have no counterpart. A job has no ports, so it claims no host name
 * and no public port. And it names no role, so it has the one that its group gives. */
#include "rights.h"

#include <string.h>

#include "common/app_secrets.h"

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

static void on_default_user(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_scheduler_row *)row)->user);
}

/* user is NULL for the default: --mesos_user, or else the agent's user, which is root. */
static int check_job_user(const struct plug_viewer *v,
                          const struct job *job,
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
                             const struct job *job,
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

/* Otherwise, the scheduler's answer and the job's runs would tell about a hidden job. */
static int check_parents(const struct plug_viewer *v,
                         const struct job *job,
                         const struct job *stored,
                         struct mu_buf *out)
{
    for (size_t i = 0; i < job->dependencies.count; i++) {
        const char *parent = job->dependencies.v[i];
        bool is_kept = false;
        for (size_t k = 0; stored != NULL && k < stored->dependencies.count; k++) {
            is_kept = is_kept || strcmp(stored->dependencies.v[k], parent) == 0;
        }
        if (!is_kept && !jap_may_see(v, parent)) {
            (void)mu_buf_printf(
                out, "You may not see the job '%s', so '%s' cannot depend on it.", parent,
                job->id);
            return 403;
        }
    }
    return 0;
}

static void on_like_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

int jap_job_refusal(const struct plug_viewer *v,
                    const struct job *job,
                    const struct job *stored,
                    struct mu_buf *out)
{
    int rc = jap_change_refusal(v, job->id, out);
    rc = rc != 0 ? rc : check_parents(v, job, stored, out);
    if (rc != 0) {
        return rc;
    }
    if (job->like != NULL && !may_change_path(v, job->like)) {
        (void)mu_buf_printf(
            out, "You may not change the app '%s', so the job '%s' cannot be like it.",
            job->like, job->id);
        return 403;
    }
    /* A run gets the app's user and secrets. So the person needs what it would take to
     * change the app's command. */
    struct mu_app *like = NULL;
    if (job->like != NULL &&
        v->core->query(v->core, MU_Q_APPS, job->like, on_like_app, &like) ==
            MU_E_UNAVAILABLE &&
        !plug_is_administrator(v)) {
        (void)mu_buf_puts(out, "The leader has not loaded the apps yet. Try again.");
        return 503;
    }
    const char *user =
        job->task->user == NULL && like != NULL ? like->user : job->task->user;
    rc = check_job_user(v, job, user, out);
    rc = rc != 0 ? rc
                 : check_job_secrets(v, job, job->task,
                                     stored != NULL ? stored->task : NULL, out);
    rc = rc != 0 || like == NULL ? rc : check_job_secrets(v, job, like, like, out);
    mu_app_unref(like);
    return rc;
}

/* The details in parentheses may name another app's task, or the quota of a role. */
size_t jap_visible_length(const struct plug_viewer *v, const char *sentence)
{
    const char *task = v->sees_all ? NULL : strstr(sentence, " (held by task ");
    const char *role = v->sees_reasons ? NULL : strstr(sentence, " (role ");
    const char *cut = task == NULL || (role != NULL && role < task) ? role : task;
    return cut != NULL ? (size_t)(cut - sentence) : strlen(sentence);
}
