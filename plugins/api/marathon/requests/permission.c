/* See permission.h.
 *
 * An app that the person may not see is refused in the same way whether it exists or
 * not. So a refusal does not reveal which apps exist. */
#include "requests/permission.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "apps/app_secrets.h"
#include "containers/images/rights.h"
#include "definitions/app_id.h"
#include "kit/alloc.h"
#include "requests/claim_rights.h"
#include "requests/task_users.h"
#include "rights/job_rights.h"
#include "rights/shared_networks.h"
#include "rights/walls.h"

/* A change needs both the permission to see the app and the permission to change it. */
static bool may_change(const struct plug_viewer *v, const char *id)
{
    return plug_may(v, MU_ACTION_VIEW_APPS, id) && plug_may(v, MU_ACTION_CHANGE_APPS, id);
}

static int refuse(struct mu_buf *out, const char *what, const char *id)
{
    (void)mu_buf_printf(out, "You may not change the %s '%s'.", what, id);
    return 403;
}

static int check_ids(const struct plug_viewer *v,
                     const char *const *ids,
                     size_t count,
                     const char *what,
                     struct mu_buf *out)
{
    for (size_t i = 0; i < count; i++) {
        if (!may_change(v, ids[i])) {
            return refuse(out, what, ids[i]);
        }
    }
    return 0;
}

/* ---- groups ---- */

struct group_search {
    const struct plug_viewer *v;
    const struct mu_command_request *cmd;
    bool is_refused;
};

static void on_group(void *arg, const void *row)
{
    struct group_search *s = arg;
    const char *id = ((const struct mu_group_row *)row)->id;
    for (size_t i = 0; i < s->cmd->gone_group_count; i++) {
        if (mrt_is_below(id, s->cmd->gone_groups[i]) && !may_change(s->v, id)) {
            s->is_refused = true;
        }
    }
}

/* The core deletes a group together with its subgroups. The command does not name
 * subgroups without apps, and they may be hidden from the person. So look them up in the
 * core and check each of them. */
static int check_subgroups(const struct plug_viewer *v,
                           const struct mu_command_request *cmd,
                           struct mu_buf *out)
{
    struct group_search s = {v, cmd, false};
    if (cmd->gone_group_count > 0) {
        (void)v->core->query(v->core, MU_Q_GROUPS, NULL, on_group, &s);
    }
    return s.is_refused ? refuse(out, "group", cmd->gone_groups[0]) : 0;
}

static int check_tree(const struct plug_viewer *v,
                      const struct mu_command_request *cmd,
                      struct mu_buf *out)
{
    for (size_t i = 0; i < cmd->app_count; i++) {
        if (!may_change(v, cmd->apps[i]->id)) {
            return refuse(out, "app", cmd->apps[i]->id);
        }
    }
    int rc = check_ids(v, cmd->ids, cmd->id_count, "app", out);
    rc = rc != 0 ? rc : check_ids(v, cmd->groups, cmd->group_count, "group", out);
    rc = rc != 0 ? rc
                 : check_ids(v, cmd->gone_groups, cmd->gone_group_count, "group", out);
    rc = rc != 0 ? rc
                 : check_ids(v, cmd->enforcing_groups, cmd->enforcing_group_count,
                             "group", out);
    rc = rc != 0
             ? rc
             : check_ids(v, cmd->lenient_groups, cmd->lenient_group_count, "group", out);
    return rc != 0 ? rc : check_subgroups(v, cmd, out);
}

/* ---- secrets ---- */

static void on_stored_app(void *arg, const void *row)
{
    plug_app_secrets(((const struct mu_app_row *)row)->app, PLUG_SECRETS_NAMED, arg);
}

/* A task can print its secrets, so naming a secret is as good as reading it. */
static int check_secrets(const struct plug_viewer *v,
                         const struct mu_command_request *cmd,
                         struct mu_buf *out)
{
    if (plug_may(v, MU_ACTION_USE_SECRETS, NULL)) {
        return 0;
    }
    int rc = 0;
    for (size_t i = 0; i < cmd->app_count && rc == 0; i++) {
        const struct mu_app *app = cmd->apps[i];
        struct mu_strings named = {0}, had = {0};
        plug_app_secrets(app, PLUG_SECRETS_NAMED, &named);
        if (named.count > 0) {
            (void)v->core->query(v->core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS,
                                 app->id, on_stored_app, &had);
        }
        for (size_t k = 0; k < named.count && rc == 0; k++) {
            bool is_new = !plug_secrets_have(&had, named.v[k]);
            if (!plug_may(v, is_new ? MU_ACTION_USE_SECRETS : MU_ACTION_KEEP_SECRETS,
                          named.v[k])) {
                (void)mu_buf_printf(
                    out,
                    "You may not use the secret '%.200s', which the %s '%s' "
                    "names. An administrator can allow it with %s.",
                    named.v[k], app->pod != NULL ? "pod" : "app", app->id,
                    plug_remedy(v, "a rule for 'use_secrets' in --acls", "your --apps"));
                rc = 403;
            }
        }
        mu_strings_release(&named);
        mu_strings_release(&had);
    }
    return rc;
}

static int check_lenders(const struct plug_viewer *v,
                         const struct mu_command_request *cmd,
                         struct mu_buf *out)
{
    int rc = 0;
    for (size_t i = 0; i < cmd->app_count && rc == 0; i++) {
        rc = plug_borrow_refusal(v, cmd->apps[i], out);
    }
    return rc;
}

/* ---- shared networks ---- */

static void on_joined_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

static int check_networks(const struct plug_viewer *v,
                          const struct mu_command_request *cmd,
                          struct mu_buf *out)
{
    int rc = 0;
    for (size_t i = 0; i < cmd->app_count && rc == 0; i++) {
        const struct mu_app *app = cmd->apps[i];
        PLUG_AUTO_APP *had = NULL;
        if (app->shared_networks.count > 0) {
            (void)v->core->query(v->core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS,
                                 app->id, on_joined_app, &had);
        }
        rc = plug_networks_refusal(v, app, had, out);
    }
    return rc;
}

/* ---- roles ---- */

struct role_search {
    const char *role;
    bool is_given; /* the app has the role already, or would get it without naming it */
};

static void on_own_role(void *arg, const void *row)
{
    struct role_search *s = arg;
    const char *own = ((const struct mu_scheduler_row *)row)->role;
    s->is_given = s->is_given || (own != NULL && strcmp(own, s->role) == 0);
}

static void on_stored_role(void *arg, const void *row)
{
    struct role_search *s = arg;
    const char *had = ((const struct mu_app_row *)row)->app->role;
    s->is_given = s->is_given || (had != NULL && strcmp(had, s->role) == 0);
}

/* The scheduler accepts the role of a group only for the apps in that group. */
static void on_group_role(void *arg, const void *row)
{
    struct role_search *s = arg;
    const struct mu_group_row *g = row;
    s->is_given = s->is_given || (g->enforces_role && strcmp(g->id + 1, s->role) == 0);
}

static int check_role(const struct plug_viewer *v, const char *role, struct mu_buf *out)
{
    if (plug_may(v, MU_ACTION_REGISTER_FRAMEWORKS, role)) {
        return 0;
    }
    (void)mu_buf_printf(
        out,
        "You may not use the role '%.200s'. An administrator can allow it "
        "with %s.",
        role,
        plug_remedy(v, "a rule for 'register_frameworks' in --acls", "the role admin"));
    return 403;
}

/* A role brings its quota and its reservations. The master does not check the roles of
 * its own app scheduler, so the rules for frameworks apply to the person who chooses one.
 */
static int check_roles(const struct plug_viewer *v,
                       const struct mu_command_request *cmd,
                       struct mu_buf *out)
{
    int rc = 0;
    for (size_t i = 0; i < cmd->enforcing_group_count && rc == 0; i++) {
        rc = check_role(v, cmd->enforcing_groups[i] + 1, out);
    }
    for (size_t i = 0; i < cmd->app_count && rc == 0; i++) {
        const struct mu_app *app = cmd->apps[i];
        struct role_search s = {.role = app->role};
        if (app->role == NULL || strcmp(app->role, "*") == 0 ||
            plug_may(v, MU_ACTION_REGISTER_FRAMEWORKS, app->role)) {
            continue;
        }
        (void)v->core->query(v->core, MU_Q_SCHEDULER, NULL, on_own_role, &s);
        (void)v->core->query(v->core, MU_Q_GROUPS, NULL, on_group_role, &s);
        (void)v->core->query(v->core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, app->id,
                             on_stored_role, &s);
        rc = s.is_given ? 0 : check_role(v, app->role, out);
    }
    return rc;
}

/* ---- the jobs of releases ---- */

struct job_search {
    const struct plug_viewer *v;
    const struct mu_app *app;
    const char *id;
    struct mu_buf *out;
    bool is_named;
    int status;
};

static void on_stored_jobs(void *arg, const void *row)
{
    struct job_search *s = arg;
    const struct mu_strings *jobs = &((const struct mu_app_row *)row)->app->jobs_before;
    for (size_t i = 0; i < jobs->count; i++) {
        s->is_named = s->is_named || strcmp(jobs->v[i], s->id) == 0;
    }
}

static void on_named_job(void *arg, const void *row)
{
    struct job_search *s = arg;
    const struct plug_job_row *job = row;
    s->status = plug_job_refusal(s->v, job, job, s->app, s->out);
}

/* A release starts its jobs, possibly with the app's image. So naming a job needs all
 * that it takes to change the job, unless the stored definition names it too. */
static int check_job(struct job_search *s)
{
    const struct mu_core *core = s->v->core;
    (void)core->query(core, s->app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, s->app->id,
                      on_stored_jobs, s);
    if (s->is_named) {
        return 0;
    }
    char *path = plug_format("/%s", s->id);
    for (char *dot = path; (dot = strchr(dot, '.')) != NULL;) {
        *dot = '/';
    }
    bool may = may_change(s->v, path);
    free(path);
    if (!may) {
        return refuse(s->out, "job", s->id);
    }
    /* The scheduler refuses the app if the job is missing. But a job that is not loaded
     * yet may be there when the command runs, and nobody would have checked it. */
    if (core->query(core, PLUG_Q_JOB, s->id, on_named_job, s) == MU_E_UNAVAILABLE) {
        (void)mu_buf_puts(s->out,
                          "The job scheduler is still loading its jobs. Try again.");
        return 503;
    }
    return s->status;
}

static int check_jobs(const struct plug_viewer *v,
                      const struct mu_command_request *cmd,
                      struct mu_buf *out)
{
    int rc = 0;
    for (size_t i = 0; i < cmd->app_count && rc == 0; i++) {
        const struct mu_app *app = cmd->apps[i];
        for (size_t k = 0; k < app->jobs_before.count && rc == 0; k++) {
            rc = check_job(&(struct job_search){
                .v = v, .app = app, .id = app->jobs_before.v[k], .out = out});
        }
    }
    return rc;
}

/* ---- the rest ---- */

static int check_tasks(const struct plug_viewer *v,
                       const struct mu_command_request *cmd,
                       struct mu_buf *out)
{
    struct plug_app_id app;
    for (size_t i = 0; i < cmd->id_count; i++) {
        if (!plug_app_of_task(cmd->ids[i], &app) || !may_change(v, app.s)) {
            return refuse(out, "task", cmd->ids[i]);
        }
    }
    return 0;
}

struct deployment_search {
    const struct plug_viewer *v;
    const char *id;
    bool is_visible, is_refused;
};

static void on_deployment(void *arg, const void *row)
{
    struct deployment_search *s = arg;
    const struct mu_deployment_row *d = row;
    for (size_t i = 0; i < d->affected_count && strcmp(d->id, s->id) == 0; i++) {
        s->is_visible =
            s->is_visible || plug_may(s->v, MU_ACTION_VIEW_APPS, d->affected[i]);
        s->is_refused = s->is_refused || !may_change(s->v, d->affected[i]);
    }
}

static int
check_deployment(const struct plug_viewer *v, const char *id, struct mu_buf *out)
{
    struct deployment_search s = {v, id, false, false};
    /* Query the core directly instead of using plug_view(), because the deployment may
     * also change apps that are hidden from the person. */
    (void)v->core->query(v->core, MU_Q_DEPLOYMENTS, NULL, on_deployment, &s);
    if (!s.is_visible) {
        (void)mu_buf_printf(out, "DeploymentPlan %s does not exist", id);
        return 404;
    }
    if (s.is_refused) {
        (void)mu_buf_puts(out, "The deployment changes apps that you may not change.");
        return 403;
    }
    return 0;
}

static int check_queued(const struct plug_viewer *v, const char *id, struct mu_buf *out)
{
    if (!plug_may(v, MU_ACTION_VIEW_APPS, id)) {
        (void)mu_buf_printf(out, "Application %s not found in tasks queue.", id);
        return 404;
    }
    return check_ids(v, &id, 1, "app", out);
}

static int check_objects(const struct plug_viewer *v,
                         const struct mu_command_request *cmd,
                         struct mu_buf *out_text)
{
    if (v->sees_apps && plug_may(v, MU_ACTION_CHANGE_APPS, NULL) && !plug_is_walled(v)) {
        return 0;
    }
    switch ((enum mu_command_type)cmd->type) {
    case MU_CMD_APPS_PUT:
    case MU_CMD_APP_DELETE:
    case MU_CMD_APP_RESTART:
    case MU_CMD_APP_VERSIONS_ADD:
        return check_tree(v, cmd, out_text);
    case MU_CMD_TASKS_KILL:
        return check_tasks(v, cmd, out_text);
    case MU_CMD_DEPLOYMENT_STOP:
        return check_deployment(v, cmd->ids[0], out_text);
    case MU_CMD_QUEUE_RESET:
        return check_queued(v, cmd->ids[0], out_text);
    case MU_CMD_CALLBACK_ADD:
    case MU_CMD_CALLBACK_REMOVE:
        if (!v->sees_apps || plug_is_walled(v)) {
            (void)mu_buf_puts(out_text, "A callback URL gets the events of all apps, and "
                                        "you may not see all of them.");
            return 403;
        }
        return 0;
    /* The permission check of the route is enough for this command. */
    case MU_CMD_ABDICATE:
        return 0;
    case MU_CMD_HOME_HOLD:
    case MU_CMD_HOME_PLACE:
    case MU_CMD_VOLUME_RESTORE: /* Marathon's API has no such requests */
    case MU_CMD_DEPLOYMENT_PROMOTE:
    case MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS:
    case MU_CMD_RELEASE_OUTPUT:
    case MU_CMD_RELEASE_JUDGE:
    case MU_CMD_ORPHANS_DELETE:
    case MU_CMD_SECRET_SET:
    case MU_CMD_SECRET_DELETE:
    case MU_CMD_SECRET_STAGE:
    case MU_CMD_SECRET_SELECT:
    case MU_CMD_REBALANCE:
    case MU_CMD_QUOTA_SET:
        break;
    }
    (void)mu_buf_puts(out_text, "You may not do this.");
    return 403;
}

static void keep_stored(void *arg, const void *row)
{
    *(const struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

static int check_images(const struct plug_viewer *v,
                        const struct mu_command_request *cmd,
                        struct mu_buf *out)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < cmd->app_count; i++) {
        const struct mu_app *app = cmd->apps[i], *had = NULL;
        int rc = 0;
        if (app->pod != NULL || plug_image_is_pushed(app->image) ||
            plug_files_have_blob(&app->files, NULL)) {
            rc = v->core->query(v->core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS,
                                app->id, keep_stored, &had);
        }
        /* Without the apps, the command is passed on to the leader, or waits. */
        status = rc < 0
                     ? 0
                     : plug_images_refusal(v->host, app->id, app, had, cmd->dry_run, out);
        mu_app_unref(had);
    }
    return status;
}

int mrt_refusal(const struct plug_viewer *v,
                const struct mu_command_request *cmd,
                struct mu_buf *out_text)
{
    int rc = check_objects(v, cmd, out_text);
    bool defines_apps =
        cmd->type == MU_CMD_APPS_PUT || cmd->type == MU_CMD_APP_VERSIONS_ADD;
    for (size_t i = 0; rc == 0 && defines_apps && i < cmd->app_count; i++) {
        rc = mrt_wall_refusal(v, cmd->apps[i], out_text);
    }
    rc = rc == 0 && defines_apps
             ? mrt_users_refusal(v, cmd->apps, cmd->app_count, out_text)
             : rc;
    rc = rc == 0 && defines_apps ? check_images(v, cmd, out_text) : rc;
    rc = rc == 0 && defines_apps ? check_jobs(v, cmd, out_text) : rc;
    rc = rc == 0 && defines_apps ? check_roles(v, cmd, out_text) : rc;
    rc = rc == 0 && defines_apps
             ? mrt_claims_refusal(v, cmd->apps, cmd->app_count, out_text)
             : rc;
    if (rc == 0 && cmd->type == MU_CMD_DEPLOYMENT_STOP && !cmd->force) {
        return mrt_undo_claims_refusal(v, cmd->ids[0], out_text);
    }
    /* A deletion can be undone, and until then nothing guards the app's secrets and data.
     */
    bool deletes = cmd->type == MU_CMD_APPS_PUT || cmd->type == MU_CMD_APP_DELETE;
    for (size_t i = 0; rc == 0 && deletes && i < cmd->id_count; i++) {
        rc = plug_wall_data_refusal(v, cmd->ids[i], out_text);
    }
    rc = rc == 0 && defines_apps ? check_lenders(v, cmd, out_text) : rc;
    rc = rc == 0 && defines_apps ? check_networks(v, cmd, out_text) : rc;
    return rc == 0 && defines_apps ? check_secrets(v, cmd, out_text) : rc;
}
