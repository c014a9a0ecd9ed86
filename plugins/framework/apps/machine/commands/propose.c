/* Works out what a command changes: it validates the request, assigns versions and
 * service ports, creates the new deployment, and finds the running deployments that
 * conflict with the new one. The state of the scheduler stays the same, except for
 * s->last_version_ms and the random number generator. */
#include "machine/commands/propose.h"

#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "apps/app_fields.h"
#include "apps/rollback/protection.h"
#include "base/check.h"
#include "base/vec.h"
#include "domain/uuid.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/apps/pruning.h"
#include "machine/apps/same_task.h"
#include "machine/commands/again.h"
#include "machine/commands/borrow_check.h"
#include "machine/commands/graces.h"
#include "machine/commands/group_limits.h"
#include "machine/commands/marks.h"
#include "machine/commands/proposal.h"
#include "machine/commands/put_apps.h"
#include "machine/commands/release_commands.h"
#include "machine/commands/resident_check.h"
#include "machine/commands/restore_volumes.h"
#include "machine/commands/role_check.h"
#include "machine/commands/tree_check.h"
#include "machine/commands/version_notes.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/steps.h"
#include "machine/guards/guards.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/secrets/pins.h"
#include "machine/secrets/setting.h"
#include "machine/states.h"
#include "machine/store/commits.h"
#include "machine/tasks/tasks.h"

/* ---- older versions ---- */

/* The command that stores older versions of an app, so that users can roll back to these
 * versions. Only the app's list of versions changes. */

/* Rules that concern other apps, such as free service ports, are not
 * checked here. A rollback sends the old definition as a new one, and put_apps() checks
 * these rules during the rollback. */

static int by_version(const void *a, const void *b)
{
    const struct mu_app *const *x = a, *const *y = b;
    return ((*x)->version_ms > (*y)->version_ms) - ((*x)->version_ms < (*y)->version_ms);
}

/* `before` is the next older version in the same request, or NULL. */
static int check_version(const struct sched_app *a,
                         const struct mu_app *version,
                         const struct mu_app *before,
                         struct outcome *o)
{
    char text[MU_TIME_TEXT], present[MU_TIME_TEXT];
    mu_time_format(version->version_ms, text);
    mu_time_format(a->def->version_ms, present);
    if (strcmp(version->id, a->id) != 0) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s belongs to app '%s', not '%s'",
                       text, version->id, a->id);
    }
    if ((version->pod != NULL) != (a->def->pod != NULL)) {
        return mu_fail(&o->err, MU_E_INVALID, "'%s' is %s, but version %s is %s", a->id,
                       a->def->pod != NULL ? "a pod" : "an app", text,
                       a->def->pod != NULL ? "not a pod" : "a pod");
    }
    /* A registry key contains the version as 20 digits, without a minus sign. */
    if (version->version_ms <= 0) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s is not after 1970", text);
    }
    if (version->version_ms >= a->def->version_ms) {
        return mu_fail(&o->err, MU_E_INVALID,
                       "version %s is not older than the current version, %s", text,
                       present);
    }
    if (before != NULL && before->version_ms == version->version_ms) {
        return mu_fail(&o->err, MU_E_INVALID, "version %s is given twice", text);
    }
    if (app_version(a, version->version_ms) != NULL) {
        return mu_fail(&o->err, MU_E_EXISTS, "App '%s' already has a version %s", a->id,
                       text);
    }
    return 0;
}

/* Add the given versions to p, or fill o with the reason why one of them is refused. */
static void add_versions(const struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    const char *id = c->ids.count > 0 ? c->ids.v[0] : "";
    const struct sched_app *a = app_get(s, id);
    if (a == NULL || a->def == NULL) {
        o->status = mu_fail(&o->err, MU_E_NOT_FOUND, "App '%s' does not exist", id);
        return;
    }
    if (c->apps.count == 0) {
        return;
    }
    qsort(c->apps.v, c->apps.count, sizeof(*c->apps.v), by_version);
    for (size_t i = 0; i < c->apps.count && o->status == 0; i++) {
        o->status = check_version(a, c->apps.v[i], i > 0 ? c->apps.v[i - 1] : NULL, o);
    }
    /* An app keeps at most max_versions versions, and its existing versions are not
     * removed. If the given versions do not all fit, add only the newest of them. */
    size_t max = s->cfg.max_versions;
    size_t room = max > a->versions.count ? max - a->versions.count : 0;
    size_t first = c->apps.count > room ? c->apps.count - room : 0;
    for (size_t i = first; i < c->apps.count && o->status == 0; i++) {
        /* The version comes from another cluster, and gets the present values. */
        struct mu_app *version = mu_app_clone(c->apps.v[i]);
        o->status = pins_choose(s, a->def, version, &o->err);
        MU_VEC_PUSH(&p->older, version);
        MU_VEC_PUSH(&p->results, mu_app_ref(version));
    }
}

/* ---- the other commands ---- */

/* Marathon's text, which clients may look for. */
static const char locked_text[] =
    "App is locked by one or more deployments. Override with the option '?force=true'. "
    "View details at '/v2/deployments/<DEPLOYMENT_ID>'.";

/* Return a new version. A version is normally the wall time, but it is always greater
 * than the previous version. */
static int64_t next_version(struct scheduler *s)
{
    int64_t next = s->last_version_ms + 1;
    s->last_version_ms = s->now.wall_ms > next ? s->now.wall_ms : next;
    return s->last_version_ms;
}

static struct deployment *new_deployment(struct scheduler *s,
                                         const struct queued_command *c)
{
    struct deployment *d = deployment_create();
    d->id = c->deployment_id;
    if (MU_ID_EMPTY(d->id)) {
        mu_uuid_draw(&s->prng, &d->id);
    }
    d->author = mu_xstrdup(c->principal);
    d->version_ms = next_version(s);
    return d;
}

/* ---- delete, restart ---- */

/* Restart the app: its tasks are replaced, although the configuration stays the same. */
static void
restart_app(const struct scheduler *s, struct proposal *p, const struct mu_app *old)
{
    struct mu_app *app = mu_app_clone(old);
    if (!p->command->keeps_images) {
        digests_renew(s, app);
    }
    app->version_ms = app->last_config_ms = p->deployment->version_ms;
    proposal_add_change(p, app->id, old, app);
    p->deployment->changes[p->deployment->change_count - 1].restart = true;
    mu_app_unref(app);
}

/* Delete or restart the apps that the command names. */
static void
propose_named(struct scheduler *s, struct proposal *p, bool deletes, struct outcome *o)
{
    for (size_t i = 0; i < p->command->ids.count; i++) {
        const char *id = p->command->ids.v[i];
        const struct mu_app *old = app_definition(s, id);
        if (old == NULL) {
            o->status = mu_fail(&o->err, MU_E_NOT_FOUND, "App '%s' does not exist", id);
            return;
        }
        /* The request may name an app twice. */
        if (proposal_has_app(p, id)) {
            continue;
        }
        if (deletes) {
            proposal_add_change(p, id, old, NULL);
        } else {
            restart_app(s, p, old);
        }
    }
}

/* ---- kill ---- */

static bool is_visible(const struct sched_task *t)
{
    /* Users see only launched tasks, as in show_tasks() in views.c. */
    return t != NULL && t->phase == TASK_LAUNCHED;
}

/* Find the home (the reserved resources and volumes of one instance, see homes/homes.h)
 * that a user has named. The part of id after the last '.' is the uuid of the home. */
static const struct sched_home *find_home(const struct scheduler *s, const char *id)
{
    const struct sched_home *found = NULL;
    const char *dot = strrchr(id, '.');
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        found = dot != NULL && strcmp(h->id.s, dot + 1) == 0 ? h : found;
    }
    return found;
}

static void propose_kill(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    p->wipes = p->command->wipe;
    if (p->wipes && p->command->ids.count == 1 && resident_propose_deletion(s, p, o)) {
        return;
    }
    /* A large kill is stored in parts, so that no step takes long. A wipe is not, because
     * the check of a later part could refuse it. */
    size_t open = p->command->ids.count - p->command->ids_done;
    if (!p->wipes && open > SCHED_STORE_PART_MAX) {
        p->ids_left = open - SCHED_STORE_PART_MAX;
    }
    for (size_t i = p->command->ids_done; i < p->command->ids.count - p->ids_left; i++) {
        const struct sched_task *t = task_get(s, p->command->ids.v[i]);
        if (p->command->wipe) {
            const struct sched_home *h =
                t != NULL ? t->home : find_home(s, p->command->ids.v[i]);
            if (h != NULL && h->state != HOME_GIVEN_UP) {
                mu_strings_add(&p->given_up, h->key);
            }
        }
        /* Store the kill even if the task is in KILL_DECIDED already. That decision is
         * not durable yet, so the next leader may decide differently. */
        if (is_visible(t) && t->kill != KILL_STORED) {
            MU_VEC_PUSH(&p->kills, task_id_of(t));
        }
    }
    o->status = borrow_check_given_up(s, p, o);
}

/* The command may name many tasks of the app. `scaled` has the new definitions so far. */
static void scale_down_by_one(struct scheduler *s,
                              struct proposal *p,
                              struct mu_map *scaled,
                              const char *id)
{
    struct mu_app *to = mu_map_get(scaled, id);
    if (to == NULL) {
        const struct mu_app *old = app_definition(s, id);
        to = mu_app_clone(old);
        /* The configuration stays the same, and so does last_config_ms. Otherwise the
         * other tasks would look outdated. */
        to->version_ms = to->last_scaling_ms = p->deployment->version_ms;
        proposal_add_change(p, id, old, to);
        mu_map_put(scaled, id, to);
    }
    to->instances -= to->instances > 0;
}

/* Add the task to the victims of the new deployment. Returns false if the task is a
 * victim already. */
static bool add_victim(struct proposal *p, const char *id)
{
    bool is_new = mu_omap_put(&p->victims, id, p) == NULL;
    if (is_new) {
        mu_strings_add(&p->deployment->victims, id);
    }
    return is_new;
}

static void
propose_kill_and_scale(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    struct mu_map scaled = {0};
    for (size_t i = 0; i < p->command->ids.count; i++) {
        const char *id = p->command->ids.v[i];
        const struct sched_task *t = task_get(s, id);
        if (!is_visible(t) || t->app->def == NULL) {
            continue;
        }
        if (t->app->def->every_host) {
            o->status = put_apps_refuse_scaling(t->app->id, o);
            break;
        }
        /* Clients repeat a request when they get no answer. So scale the app down only
         * once for each task. Otherwise other tasks would be killed too. */
        if (t->is_scaled) {
            proposal_note_under_way(s, p, t->app->id);
            continue;
        }
        if (add_victim(p, id)) {
            scale_down_by_one(s, p, &scaled, t->app->id);
        }
    }
    mu_map_foreach (e, &scaled) {
        mu_app_unref(e->value);
    }
    mu_map_release(&scaled);
}

/* ---- stop ---- */

/* `now` is NULL if the app is deleted. */
static void
go_back(struct proposal *p, const struct mu_app *now, const struct mu_app *old)
{
    if (now != NULL && put_apps_changes_nothing(now, old)) {
        /* The definition has not changed, so the deployment was a restart. The
         * restart may have killed instances without replacing them yet, so deploy the
         * app again. */
        proposal_deploy_again(p, now);
        return;
    }
    struct mu_app *to = mu_app_clone(old);
    to->version_ms = to->last_scaling_ms = to->last_config_ms = p->deployment->version_ms;
    if (now != NULL && app_same_task(now, to)) {
        /* The configuration stays the same, so no instance has to be replaced. */
        to->last_config_ms = old->last_config_ms;
    }
    proposal_add_change(p, old->id, now, to);
    mu_app_unref(to);
}

/* Undo a deployment: its apps get back the definitions that they had before. */
static void undo(struct scheduler *s, struct proposal *p, const struct deployment *d)
{
    const struct mu_strings *ids = &p->command->ids;
    /* Marathon's clients get the old definitions to the letter. */
    bool protects = p->command->is_automatic ||
                    (ids->count > 1 && strcmp(ids->v[1], PLUG_UNDO_PROTECTED) == 0);
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct mu_app *now = app_definition(s, c->app_id);
        const struct mu_app *old = release_old_version(c);
        if (p->command->is_automatic && !release_restores(d, c)) {
            continue;
        }
        if (old == NULL) {
            proposal_add_change(p, c->app_id, now, NULL);
            continue;
        }
        const struct mu_app *back =
            protects ? release_protected_version(d, c) : mu_app_ref(old);
        uint32_t count =
            p->command->is_automatic ? release_count_before_stop(s, d, c) : 0;
        if (count > 0) {
            struct mu_app *started = mu_app_clone(back);
            started->instances = count;
            mu_app_unref(back);
            back = started;
        }
        go_back(p, now, back);
        mu_app_unref(back);
    }
    if (p->command->is_automatic) {
        release_return_claims(p, d);
    }
}

static void propose_stop(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const char *id = p->command->ids.count > 0 ? p->command->ids.v[0] : "";
    const struct deployment *d = deployment_get(s, id);
    if (d == NULL || d->state != DEPLOYMENT_RUNNING) {
        o->status =
            mu_fail(&o->err, MU_E_NOT_FOUND, "DeploymentPlan %s does not exist", id);
        return;
    }
    MU_VEC_PUSH(&p->cancelled, d->id);
    if (!p->command->force) {
        undo(s, p, d);
    }
}

/* ---- steps that all changes of apps share ---- */

static bool is_cancelled(const struct proposal *p, const struct deployment *d)
{
    for (size_t i = 0; i < p->cancelled.count; i++) {
        if (strcmp(p->cancelled.v[i].s, d->id.s) == 0) {
            return true;
        }
    }
    return false;
}

/* The running deployment d will be cancelled. Its victims are the tasks that users asked
 * to kill. The new deployment takes those that belong to its own apps. */
static void
keep_victims(struct scheduler *s, struct proposal *p, const struct deployment *d)
{
    for (size_t i = 0; i < d->victims.count; i++) {
        const struct sched_task *t = task_get(s, d->victims.v[i]);
        if (t != NULL && t->app->deployment == d && proposal_has_app(p, t->app->id)) {
            (void)add_victim(p, t->id);
        }
    }
}

/* People cannot foresee when a plugin scales an app, so that must not lock them out. */
static bool is_scaling_of_owner(const struct deployment *d)
{
    return d->change_count == 1 && plug_author_yields(d->author) &&
           plug_instances_owner(d->changes[0].to) != NULL;
}

/* Find the running deployments of the same apps. With force, those deployments are
 * cancelled. Without force, the command is refused. */
static void find_conflicts(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    bool force = p->command->force || p->command->type == MU_CMD_DEPLOYMENT_STOP;
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        struct scheduler_change *c = &p->deployment->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        if (a == NULL || a->deployment == NULL) {
            continue;
        }
        /* A command that undoes a deployment must not complete that deployment's restart
         * or kill its victims. */
        if (p->command->type != MU_CMD_DEPLOYMENT_STOP) {
            /* If the command interrupts a restart, the new deployment completes the
             * restart. */
            c->restart = c->restart || (a->restart_ms != 0 && c->to != NULL &&
                                        c->to->last_config_ms == a->restart_ms);
        }
        if (is_cancelled(p, a->deployment)) {
            continue;
        }
        if (p->command->type != MU_CMD_DEPLOYMENT_STOP) {
            keep_victims(s, p, a->deployment);
        }
        MU_VEC_PUSH(&p->cancelled, a->deployment->id);
        if (!force && !is_scaling_of_owner(a->deployment) &&
            !release_yields(s, p, a->deployment)) {
            mu_strings_add(&o->conflicts, a->deployment->id.s);
        }
    }
    if (o->conflicts.count > 0) {
        o->status = mu_fail(&o->err, MU_E_CONFLICT, "%s", locked_text);
    }
}

/* Some apps in the command may already have the requested definition, and so have no
 * change in the new deployment. If the command cancels a deployment that is still rolling
 * out such an app, add the app to the new deployment, which finishes that work. */
static void take_over(struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->results.count; i++) {
        const struct mu_app *app = p->results.v[i];
        const struct sched_app *a = app_get(s, app->id);
        if (a != NULL && a->deployment != NULL && is_cancelled(p, a->deployment) &&
            !proposal_has_app(p, app->id)) {
            proposal_deploy_again(p, app);
        }
    }
    changes_sort(p->deployment->changes, p->deployment->change_count);
}

static void collect_pruned(struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        if (a != NULL && c->to != NULL) {
            size_t first = p->pruned.count;
            app_prunable(s, a, c, &p->pruned);
            version_notes_before_gaps(p, a, first);
        }
    }
}

static void finish_tree_change(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    struct deployment *d = p->deployment;
    changes_sort(d->changes, d->change_count);
    o->refuses_tree = true;
    /* An invalid change is refused even with force, so check this before looking for
     * conflicts. */
    int rc = tree_check(s, d->changes, d->change_count, &o->app_id, &o->path, &o->other,
                        &o->err);
    rc = rc == 0 ? borrow_check_changes(s, p, o) : rc;
    rc = rc == 0 ? group_limits_check_quotas(s, p, o) : rc;
    rc = rc == 0 ? guards_check(s, p, o) : rc;
    rc = rc == 0 ? version_notes_check(s, p, o) : rc;
    if (rc != 0) {
        o->status = rc;
        return;
    }
    find_conflicts(s, p, o);
    if (o->status != 0) {
        return;
    }
    take_over(s, p);
    graces_propose(p);
    release_prepare(s, p);
    deployment_plan(s, d);
    o->status = group_limits_check_deployments(s, p, o);
    collect_pruned(s, p);
}

/* A deployment that deletes an app gives up the app's volumes when the deployment ends. A
 * cancelled deployment never reaches its end. So give up the volumes here, unless the
 * command restores the app. */
static void give_up_deleted(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->cancelled.count; i++) {
        const struct deployment *d = deployment_get(s, p->cancelled.v[i].s);
        for (size_t k = 0; k < d->change_count; k++) {
            const char *id = d->changes[k].app_id;
            if (proposal_has_app(p, id) || app_definition(s, id) != NULL) {
                continue;
            }
            for (const struct sched_home *h = homes_first(s, id); h != NULL;
                 h = homes_next(s, h)) {
                mu_strings_add(&p->given_up, h->key);
            }
        }
    }
}

static bool changes_definitions(const struct queued_command *c)
{
    switch (c->type) {
    case MU_CMD_TASKS_KILL:
        return c->scale;
    case MU_CMD_DEPLOYMENT_STOP:
        return !c->force;
    case MU_CMD_CALLBACK_ADD:
    case MU_CMD_CALLBACK_REMOVE:
    case MU_CMD_APP_VERSIONS_ADD:
    case MU_CMD_VOLUME_RESTORE:
    case MU_CMD_SECRET_DELETE:
    case MU_CMD_QUOTA_SET:
    case MU_CMD_SECRET_SELECT:
        return false;
    default:
        return true;
    }
}

void propose(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    /* The sender has repeated a command whose outcome it did not learn. */
    if (!MU_ID_EMPTY(c->deployment_id) && deployment_get(s, c->deployment_id.s) != NULL) {
        o->status = mu_fail(&o->err, MU_E_CONFLICT, "This deployment has begun already.");
        return;
    }
    p->changes_tree = changes_definitions(c);
    if (p->changes_tree) {
        /* Create the deployment even if it will have no steps, because the changes take
         * their version from it. */
        p->deployment = new_deployment(s, c);
    }
    switch ((enum mu_command_type)c->type) {
    case MU_CMD_APPS_PUT:
        role_index_groups(p);
        put_apps(s, p, o);
        /* Delete the apps that the new version of a group leaves out. */
        if (o->status == 0) {
            propose_named(s, p, true, o);
        }
        break;
    case MU_CMD_APP_DELETE:
        propose_named(s, p, true, o);
        break;
    case MU_CMD_APP_RESTART:
        propose_named(s, p, false, o);
        break;
    case MU_CMD_TASKS_KILL:
        if (!c->scale) {
            propose_kill(s, p, o);
        } else {
            propose_kill_and_scale(s, p, o);
        }
        break;
    case MU_CMD_DEPLOYMENT_STOP:
        propose_stop(s, p, o);
        break;
    case MU_CMD_CALLBACK_ADD:
    case MU_CMD_CALLBACK_REMOVE:
    case MU_CMD_QUOTA_SET:
        break; /* marks_propose() handles these */
    case MU_CMD_APP_VERSIONS_ADD:
        add_versions(s, p, o);
        break;
    case MU_CMD_VOLUME_RESTORE:
        restore_propose(s, p, o);
        break;
    case MU_CMD_SECRET_SET:
    case MU_CMD_SECRET_STAGE:
        secrets_propose_set(s, p, o);
        break;
    case MU_CMD_SECRET_SELECT:
        secrets_propose_select(s, p, next_version(s), o);
        break;
    case MU_CMD_SECRET_DELETE:
        secrets_propose_delete(s, p, o);
        break;
    case MU_CMD_DEPLOYMENT_PROMOTE:
    case MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS:
    case MU_CMD_RELEASE_OUTPUT:
    case MU_CMD_RELEASE_JUDGE:
    case MU_CMD_QUEUE_RESET:
    case MU_CMD_ORPHANS_DELETE:
    case MU_CMD_ABDICATE:
    case MU_CMD_HOME_HOLD:
    case MU_CMD_HOME_PLACE:
    case MU_CMD_REBALANCE:
        MU_NEVER("commands.c does not pass this command on");
    }
    if (o->status == 0 && p->changes_tree) {
        again_propose(s, p);
        finish_tree_change(s, p, o);
    }
    if (o->status == 0) {
        give_up_deleted(s, p);
        marks_propose(s, p, o);
        version_notes_propose(s, p);
    }
}
