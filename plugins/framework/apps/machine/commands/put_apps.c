/* See put_apps.h. */
#include "machine/commands/put_apps.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_confinement.h"
#include "apps/app_secrets.h"
#include "apps/applying/manual.h"
#include "apps/applying/old_passwords.h"
#include "apps/compose/derive.h"
#include "apps/secret_names.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "base/vec.h"
#include "domain/app/app.h"
#include "domain/pattern.h"
#include "launch/network.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/apps/same_task.h"
#include "machine/apps/service_ports.h"
#include "machine/apps/wanted.h"
#include "machine/commands/pod_check.h"
#include "machine/commands/proposal.h"
#include "machine/commands/resident_check.h"
#include "machine/commands/role_check.h"
#include "machine/commands/version_check.h"
#include "machine/deployments/deployments.h"
#include "machine/health/on_mesos.h"
#include "machine/machine.h"
#include "machine/releases/before.h"
#include "machine/releases/probation.h"
#include "machine/releases/runs.h"
#include "machine/secrets/pins.h"
#include "services/traffic/site.h"

/* A deployer's new image under the same tag is a change too. */
static bool keeps_exemption(const struct mu_app *old, const struct mu_app *app)
{
    return plug_app_needs_confinement(app) ? app_same_task(old, app)
                                           : app_same_task_by_tag(old, app);
}

/* Set the timestamps of `app`, which replaces `old` at the time `now`. `old` is NULL for
 * a new app. */
static void stamp(struct mu_app *app, const struct mu_app *old, int64_t now)
{
    app->version_ms = now;
    app->last_scaling_ms = now;
    app->last_config_ms = now;
    app->may_run_unconfined =
        old != NULL && old->may_run_unconfined && keeps_exemption(old, app);
    /* Clients consider a task outdated if it is older than last_config_ms. So keep
     * last_config_ms if the running tasks need not be replaced. */
    if (old != NULL && app_same_task(old, app)) {
        app->last_config_ms = old->last_config_ms;
    }
    if (old != NULL && old->instances == app->instances &&
        app_same_scheduling(old, app)) {
        app->last_scaling_ms = old->last_scaling_ms; /* only `expose` has changed */
    }
}

/* Refuse invalid regular expressions. No agent or disk would match such an expression, so
 * the app would wait for ever. */
static int check_expressions(const struct mu_constraint *v,
                             size_t count,
                             const char *path,
                             struct outcome *o)
{
    for (size_t i = 0; i < count; i++) {
        struct mu_error err;
        if ((v[i].op != MU_OP_LIKE && v[i].op != MU_OP_UNLIKE) || v[i].value == NULL) {
            continue;
        }
        struct pattern *p = pattern_create(v[i].value, &err);
        pattern_destroy(p);
        if (p == NULL) {
            o->path = path;
            return mu_fail(&o->err, MU_E_INVALID,
                           "'%.64s' is not a valid regular expression: %s", v[i].value,
                           err.text);
        }
    }
    return 0;
}

static int check_constraints(const struct mu_app *app, struct outcome *o)
{
    int rc =
        check_expressions(app->constraints, app->constraint_count, "/constraints", o);
    for (size_t i = 0; i < app->disk_count && rc == 0; i++) {
        rc = check_expressions(app->disks[i].constraints, app->disks[i].constraint_count,
                               app->pod != NULL ? "/volumes" : "/container/volumes", o);
    }
    return rc;
}

/* Persistent volumes need reserved resources, and nothing can be reserved for the role
 * "*". If the master is a Muster master in this process, the configured role may still be
 * "*": the scheduler then adds a second role for the volumes (link.c). A master in
 * another process may be a Mesos master, so the configured role must not be "*" in that
 * case. */
static int
check_role(const struct scheduler *s, const struct mu_app *app, struct outcome *o)
{
    bool has_role = !s->cfg.has_remote_master || strcmp(s->cfg.role, "*") != 0;
    if (app->disk_count == 0 || has_role) {
        return 0;
    }
    o->path = "/role";
    return mu_fail(&o->err, MU_E_INVALID,
                   "Resident apps cannot have the role *. Start the app scheduler with "
                   "--mesos_role=NAME");
}

/* While an app is being deleted, a user can define it again and keep its data. The new
 * definition is then checked like an update of the deleted definition. */
static int check_volumes(const struct scheduler *s,
                         const struct mu_app *old,
                         const struct mu_app *given,
                         struct outcome *o)
{
    const struct sched_app *a = app_get(s, given->id);
    bool is_leaving = old == NULL && a != NULL && a->deployment != NULL;
    if (!is_leaving) {
        return resident_check(s, old, given, o);
    }
    int rc = resident_check(s, a->deployment->changes[a->change].from, given, o);
    return rc == 0 ? 0
                   : mu_wrap(&o->err, rc, "app '%s' is still being deleted", given->id);
}

/* Refuse checks that nobody could run on Mesos. A stored app that has such checks can
 * still be changed and scaled. Pods do not run on Mesos at all. */
static int check_runners(const struct scheduler *s,
                         const struct mu_app *old,
                         const struct mu_app *app,
                         struct outcome *o)
{
    const char *old_path = NULL;
    if (!s->is_master_of_mesos || app->pod != NULL ||
        (old != NULL && on_mesos_refuse(old, &old_path, NULL) < 0)) {
        return 0;
    }
    return on_mesos_refuse(app, &o->path, &o->err);
}

/* The leading master builds the table of services from the apps in its own process. */
static int check_exposed(const struct scheduler *s,
                         const struct mu_app *old,
                         const struct mu_app *app,
                         struct outcome *o)
{
    bool has_new_expose =
        app->exposed_count > 0 && (old == NULL || !app_same_exposed(old, app));
    if (!s->cfg.has_remote_master || (!has_new_expose && app->aliases.count == 0)) {
        return 0;
    }
    o->path = has_new_expose ? "/expose" : "/aliases";
    return mu_fail(
        &o->err, MU_E_INVALID,
        "'%s' has no effect here, because this app scheduler runs apart from the "
        "master. Leave it out, or send the app to the scheduler inside 'muster master'.",
        o->path + 1);
}

/* Only the master of this process reports silent hosts. */
static int check_quick_failover(const struct scheduler *s,
                                const struct mu_app *old,
                                const struct mu_app *app,
                                struct outcome *o)
{
    if (!s->cfg.has_remote_master || !app->quick_failover ||
        (old != NULL && old->quick_failover)) {
        return 0;
    }
    o->path = "/quickFailover";
    return mu_fail(
        &o->err, MU_E_INVALID,
        "'quickFailover' cannot work here, because this app scheduler runs apart from "
        "the master and does not learn that a host is unresponsive. Leave it out.");
}

/* Mesos' executor ends an unhealthy task by itself, and reports no wait status. */
static int
check_end_rules(const struct scheduler *s, const struct mu_app *app, struct outcome *o)
{
    if (!s->is_master_of_mesos ||
        (!app->has_max_restarts && app->when_unhealthy == MU_UNHEALTHY_AS_MARATHON)) {
        return 0;
    }
    o->path = app->has_max_restarts ? "/maxRestarts" : "/whenUnhealthy";
    return mu_fail(&o->err, MU_E_INVALID,
                   "'%s' cannot work on agents of Mesos. Leave it out.", o->path + 1);
}

/* Turn the `instances` of an app with `everyHost` into the stored 0 or 1. A definition
 * that is sent back has the number of hosts, which may be 0. */
static int settle_every_host(const struct scheduler *s,
                             const struct mu_app *old,
                             struct mu_app *app,
                             struct outcome *o)
{
    bool was_on = old != NULL && old->every_host;
    if (!app->every_host) {
        return 0;
    }
    if (s->cfg.has_remote_master && !was_on) {
        o->path = "/everyHost";
        return mu_fail(&o->err, MU_E_INVALID,
                       "'everyHost' cannot work here, because this app scheduler runs "
                       "apart from the master and does not know all hosts. Use "
                       "'instances' with the constraint hostname UNIQUE.");
    }
    if (slots_are_wanted(old) && app->instances == slots_count(s, old)) {
        app->instances = 1;
    }
    if (was_on && app->instances > 1 && mu_app_same_config(old, app)) {
        return put_apps_refuse_scaling(app->id, o);
    }
    app->instances = app->instances > 0;
    return 0;
}

/* One request to a remote master launches up to 100 instances, each with all files, and
 * has at most 8 MiB. */
static int
check_remote_files(const struct scheduler *s, const struct mu_app *app, struct outcome *o)
{
    if (!s->cfg.has_remote_master || plug_files_bytes(app) <= (size_t)32 * 1024) {
        return 0;
    }
    o->path = "/files";
    return mu_fail(&o->err, MU_E_INVALID,
                   "'files' may have only 32 KiB here, because this app scheduler runs "
                   "apart from the master. Download larger files with 'fetch'.");
}

static int check_jobs(const struct scheduler *s,
                      const struct proposal *p,
                      const struct mu_app *old,
                      const struct mu_app *app,
                      struct outcome *o)
{
    int rc = runs_check(s, old, app, p->command->dry_run, &o->err);
    if (rc != 0) {
        o->path = "/release/before";
    }
    return rc;
}

/* A deployment that was stopped may have left tasks of another configuration, or jobs
 * that have not run. The same definition then needs another deployment. */
static bool is_left_unfinished(const struct sched_app *a)
{
    return a->deployment == NULL &&
           (wanted_has_outdated_tasks(a, a->def) || before_is_stalled(a) ||
            probation_needs_deployment(a));
}

static bool has_limit_or_headers(const struct mu_app *app)
{
    bool has = false;
    for (size_t i = 0; app != NULL && !has && i < app->exposed_count; i++) {
        has = plug_site_get(app, i, "requestsPerMinute") != NULL ||
              plug_site_get(app, i, "responseHeaders") != NULL;
    }
    return has;
}

static int check_given(struct scheduler *s,
                       struct proposal *p,
                       const struct mu_app *old,
                       const struct mu_app *given,
                       struct outcome *o)
{
    int rc = check_constraints(given, o);
    rc = rc == 0 ? pod_check(given, &o->path, &o->err) : rc;
    rc = rc == 0 ? check_role(s, given, o) : rc;
    rc = rc == 0 ? launch_network_check(s->cfg.network, old, given, &o->path, &o->err)
                 : rc;
    rc = rc == 0 ? check_exposed(s, old, given, o) : rc;
    if (rc == 0 && has_limit_or_headers(given) && !has_limit_or_headers(old)) {
        rc = version_check(s, "0.7.0", "'requestsPerMinute' and 'responseHeaders'",
                           "/expose", o);
    }
    if (rc == 0 && before_is_stop_first(given) && !before_is_stop_first(old)) {
        rc = version_check(s, "0.7.0", "migrations of a service with 'order: stop-first'",
                           "/compose/stopsBeforeJobs", o);
    }
    rc = rc == 0 ? check_quick_failover(s, old, given, o) : rc;
    rc = rc == 0 ? check_end_rules(s, given, o) : rc;
    rc = rc == 0 ? check_volumes(s, old, given, o) : rc;
    rc = rc == 0 ? check_runners(s, old, given, o) : rc;
    rc = rc == 0 ? check_remote_files(s, given, o) : rc;
    return rc == 0 ? check_jobs(s, p, old, given, o) : rc;
}

/* All routes that edit an app end here, so none of them has to know about owners. */
static void
settle_owners(const struct scheduler *s, const struct mu_app *old, struct mu_app *app)
{
    if (app->sets_owners || old == NULL) {
        app->sets_owners = false;
        return;
    }
    /* A client's rollback is a whole definition that asks for a version's secrets. */
    const struct mu_app *restored =
        app->restores_ms != 0 ? app_version(app_get(s, app->id), app->restores_ms) : NULL;
    plug_manual_record(app, old, restored);
}

static int put_app(struct scheduler *s,
                   struct proposal *p,
                   const struct mu_app *given,
                   struct service_port_plan *ports,
                   struct outcome *o)
{
    const struct mu_app *old = app_definition(s, given->id);
    /* An app cannot become a pod, and a pod cannot become an app. Clients list apps and
     * pods separately, so the service would seem to disappear. */
    bool is_other_kind = old != NULL && (old->pod != NULL) != (given->pod != NULL);
    if (old != NULL && (p->command->create_only || is_other_kind)) {
        return mu_fail(&o->err, MU_E_EXISTS, "%s with id [%s] already exists.",
                       old->pod != NULL ? "A pod" : "An app", given->id);
    }
    if (proposal_has_app(p, given->id)) {
        o->path = "/id";
        return mu_fail(&o->err, MU_E_INVALID, "app '%s' is given twice", given->id);
    }
    int rc = check_given(s, p, old, given, o);
    if (rc != 0) {
        return rc;
    }
    struct mu_app *app = mu_app_clone(given);
    app_pod_collect_checks(app);
    mu_app_set_compose(app, plug_compose_admit(app, old));
    settle_owners(s, old, app);
    app->is_private = launch_network_admits(s->cfg.network, old, given);
    /* Choose the service ports before the comparison. Otherwise an app that lets Muster
     * choose its ports would look changed in every request. */
    rc = service_ports_assign(s, app, old, ports, &o->err);
    o->limit = rc == MU_E_LIMIT ? MU_LIMIT_SERVICE_PORTS : MU_LIMIT_OTHER;
    rc = rc == 0 ? role_settle_app(s, p, old, app, o) : rc;
    rc = rc == 0 ? pins_choose(s, old, app, &o->err) : rc;
    if (p->command->dry_run) {
        pins_imagine(given, &app);
    }
    rc = rc == 0 ? settle_every_host(s, old, app, o) : rc;
    digests_choose(s, given, app);
    plug_old_passwords_keep(old, app);
    app->image_choice = MU_IMAGE_KEEP;
    if (app->restores_ms != 0) {
        mu_map_put(&p->restoring, given->id, p);
    }
    app->restores_ms = 0;
    if (rc == 0 && put_apps_changes_nothing(old, app)) {
        const struct sched_app *a = app_get(s, old->id);
        MU_VEC_PUSH(&p->results, mu_app_ref(old));
        if (is_left_unfinished(a)) {
            proposal_deploy_again(p, old);
        }
        proposal_note_under_way(s, p, old->id);
    } else if (rc == 0) {
        stamp(app, old, p->deployment->version_ms);
        proposal_add_change(p, app->id, old, app);
        MU_VEC_PUSH(&p->results, mu_app_ref(app));
    }
    mu_app_unref(app);
    return rc;
}

/* The client has based its change on these versions. */
static int
check_expected(const struct scheduler *s, const struct mu_pairs *all, struct outcome *o)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_app *now = app_definition(s, all->v[i].key);
        mu_auto_free char *version =
            mu_xasprintf("%lld", now != NULL ? (long long)now->version_ms : 0);
        if (strcmp(all->v[i].value, version) != 0) {
            return mu_fail(&o->err, MU_E_CONFLICT,
                           "Somebody has changed %.300s in the meantime.", all->v[i].key);
        }
    }
    return 0;
}

void put_apps(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    /* The command may still be refused, so work on a copy. */
    struct service_port_plan ports = {
        .uses = mu_xmemdup(s->ports.uses, s->ports.range * sizeof(*ports.uses))};
    int rc = check_expected(s, &c->expected, o);
    for (size_t i = 0; i < c->apps.count && rc == 0; i++) {
        rc = put_app(s, p, c->apps.v[i], &ports, o);
        o->app_id = rc != 0 ? c->apps.v[i]->id : NULL;
    }
    free(ports.uses);
    free(ports.of_orphans);
    if (rc != 0) {
        o->refuses_tree = rc != MU_E_EXISTS;
        o->status = rc;
    }
}

int put_apps_refuse_scaling(const char *id, struct outcome *o)
{
    o->path = "/instances";
    return mu_fail(&o->err, MU_E_INVALID,
                   "%s has 'everyHost', so the number of matching hosts sets its "
                   "instances. Scale it to 0 to suspend it and to 1 to resume it, change "
                   "its constraints, or set 'everyHost' to false.",
                   id);
}

bool put_apps_changes_nothing(const struct mu_app *old, const struct mu_app *app)
{
    return old != NULL && old->instances == app->instances &&
           mu_app_same_config(old, app) && !plug_compose_is_news(app, old) &&
           mu_strings_equal(&old->manual_settings, &app->manual_settings) &&
           mu_pairs_equal(&old->image_digests, &app->image_digests);
}
