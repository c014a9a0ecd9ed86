/* Builds the scheduler's state from the records of the registry.
 *
 * The records of tasks come last, and all others in any order. A deployment that does not
 * fit the other records is
 * dropped, and the log says so. One damaged record must not stop everything else. */
#include "machine/store/load.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"
#include "machine/apps/apps.h"
#include "machine/apps/definition.h"
#include "machine/apps/releases.h"
#include "machine/apps/wanted.h"
#include "machine/commands/marks.h"
#include "machine/deployments/changes.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/steps.h"
#include "machine/emit.h"
#include "machine/guards/writing.h"
#include "machine/health/replacements.h"
#include "machine/health/results.h"
#include "machine/homes/homes.h"
#include "machine/homes/missing.h"
#include "machine/homes/settle.h"
#include "machine/launch/queue.h"
#include "machine/link.h"
#include "machine/machine.h"
#include "machine/orphans/adopt.h"
#include "machine/orphans/ended.h"
#include "machine/secrets/values.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/store/records.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/reconcile.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"
#include "records/migrate/descriptions.h"
#include "records/migrate/outcomes.h"

#define LOAD_RETRY_MS 1000u

static void load_app(struct scheduler *s, const struct mu_app *app)
{
    struct sched_app *a = app_make(s, app->id);
    /* An app has one current definition. A second definition means that the registry is
     * damaged. Keep the first definition. */
    if (a->def == NULL) {
        app_define(s, a, app);
    }
}

static void begin_tasks(struct scheduler *s);
static void resolve_task(struct scheduler *s,
                         struct sched_task *t,
                         const struct scheduler_task_record *r);

static void load_task(struct scheduler *s, const struct scheduler_task_record *r)
{
    /* Ignore a damaged record, because it must not stop everything else. */
    struct mu_task_id id;
    if (r->app_id == NULL || MU_ID_SET(&id, "task id", r->id.s, NULL) < 0 ||
        task_get(s, r->id.s) != NULL) {
        return;
    }
    begin_tasks(s);
    struct sched_task *t = task_add(s, app_make(s, r->app_id), r->id.s);
    t->version_ms = r->version_ms;
    t->staged_ms = r->staged_ms;
    /* The time in new task ids must not be earlier than the time in existing ids: see
     * make_id() in launch/placement.c. */
    s->launches.last_task_ms =
        r->staged_ms > s->launches.last_task_ms ? r->staged_ms : s->launches.last_task_ms;
    t->started_ms = r->started_ms;
    if (r->partner != NULL) {
        task_edit_rare(t)->partner = mu_xstrdup(r->partner);
    }
    agents_add_task(s, t, &r->agent_id, r->host != NULL ? r->host : "", NULL,
                    &r->attributes);
    /* The record does not say whether r->ip is the address of the host or of the
     * container. Store it in t->ip, which is correct in both cases: task_ip() returns
     * t->ip if it is set. */
    t->ip = r->ip[0] != '\0' ? mu_xstrdup(r->ip) : NULL;
    t->state = (uint8_t)(r->state < MU_TASK_STATE_COUNT ? r->state : MU_TASK_STAGING);
    /* The record does not say whether ACCEPT was sent. Assume that it was sent. If the
     * master does not know the task, the scheduler finds out during reconciliation. */
    t->phase = TASK_LAUNCHED;
    t->kill = r->killing ? KILL_STORED : KILL_NONE;
    if (r->grace.is_given) {
        task_edit_rare(t)->grace = r->grace;
    }
    /* The record has no monotonic times, because they mean nothing in another process. So
     * all time limits of the task begin now. */
    t->launched_ms = s->now.mono_ms;
    t->running_ms = t->state == MU_TASK_RUNNING ? s->now.mono_ms : 0;
    if (r->killing || t->state == MU_TASK_UNREACHABLE) {
        task_edit_rare(t)->kill_sent_ms = s->now.mono_ms;
        task_edit_rare(t)->unreachable_ms = s->now.mono_ms;
    }
    task_set_ports(t, r->ports, r->port_count);
    mu_check_results_copy(&t->results, &r->results);
    containers_copy(&t->containers, &r->containers);
    struct sched_task *displaced = homes_load_tenant(s, t, &r->home_id);
    if (displaced != NULL) {
        task_touch(s, displaced);
    }
    resolve_task(s, t, r);
}

static void load_deployment(struct scheduler *s,
                            const struct scheduler_deployment_record *r)
{
    struct deployment *d = deployment_create();
    d->id = r->id;
    d->version_ms = r->version_ms;
    d->release.undoes = r->undoes;
    d->author = mu_xstrdup(r->author);
    d->change_count = r->change_count;
    d->changes = mu_xcalloc(r->change_count, sizeof(*d->changes));
    /* Most records only name the versions. resolve_change() finds the definitions when
     * all records are loaded. */
    for (size_t i = 0; i < r->change_count; i++) {
        const struct scheduler_change *c = &r->changes[i];
        d->changes[i] = (struct scheduler_change){
            .from = c->from != NULL ? mu_app_ref(c->from) : NULL,
            .to = c->to != NULL ? mu_app_ref(c->to) : NULL,
            .app_id = mu_xstrdup(c->app_id),
            .restart = c->restart,
            .grace = c->grace,
            .from_ms = c->from_ms,
            .to_ms = c->to_ms,
            .is_release = c->is_release,
            .is_promoted = c->is_promoted,
            .former = c->former,
            .is_paused = c->is_release && c->is_paused,
            .back_ms = c->back_ms,
        };
        changes_copy_before(&d->changes[i].before, &c->before);
        changes_copy_baseline(&d->changes[i].baseline, &c->baseline);
    }
    mu_strings_copy(&d->victims, &r->victims);
    mu_list_append(&s->loading.deployments, &d->link);
    s->running_deployments++; /* the limit also applies to changes of open apps */
}

static void load_failure(struct scheduler *s, const struct scheduler_failure_record *r)
{
    struct sched_app *a = app_make(s, r->app_id);
    failure_release(a->failure);
    a->failure = failure_copy(r);
}

static void load_delay(struct scheduler *s, const struct scheduler_delay_record *r)
{
    struct launch_entry *e = &app_make(s, r->app_id)->launch;
    /* Keep the record for queue_restore(). It needs the app's definition, which may not
     * be loaded yet. */
    delay_release(e->loaded);
    e->loaded = MU_NEW(struct scheduler_delay_record);
    *e->loaded = *r;
    e->loaded->app_id = mu_xstrdup(r->app_id);
}

void load_entry(struct scheduler *s, const struct scheduler_record *r)
{
    /* Leadership was lost while the driver was reading the registry. */
    if (s->state != SCHED_LOADING || s->is_dropping) {
        return;
    }
    switch ((enum scheduler_record_kind)r->kind) {
    case SCHED_REC_FRAMEWORK:
        s->framework_id = r->framework_id;
        s->framework_stored = !MU_ID_EMPTY(r->framework_id);
        return;
    case SCHED_REC_APP:
        load_app(s, r->app);
        return;
    case SCHED_REC_VERSION:
        app_add_version(app_make(s, r->app->id), r->app);
        releases_note(app_get(s, r->app->id), r->app->version_ms, &r->note);
        return;
    case SCHED_REC_DEPLOYMENT:
        load_deployment(s, r->deployment);
        return;
    case SCHED_REC_TASK:
        load_task(s, r->task);
        return;
    case SCHED_REC_FAILURE:
        load_failure(s, r->failure);
        return;
    case SCHED_REC_DELAY:
        load_delay(s, r->delay);
        return;
    case SCHED_REC_MARK:
        if (r->mark->kind == MARK_ENDED) {
            ended_load(s, r->mark);
        } else if (r->mark->kind == MARK_ORPHANS) {
            s->orphans.is_marked = true;
        } else {
            marks_load(s, r->mark);
        }
        return;
    case SCHED_REC_HOME:
        homes_load(s, r->home);
        return;
    case SCHED_REC_SECRET:
        secrets_take_record(s, r);
        return;
    }
}

/* ---- connecting the records ---- */

static void see_version(struct scheduler *s, int64_t version_ms)
{
    if (version_ms > s->last_version_ms) {
        s->last_version_ms = version_ms;
    }
}

/* The definition that a change names, as a new reference. NULL: its record is lost. */
static const struct mu_app *
definition_of(const struct scheduler *s, const char *app_id, int64_t version_ms)
{
    const struct sched_app *a = app_get(s, app_id);
    const struct mu_app *def = a != NULL ? app_version(a, version_ms) : NULL;
    bool is_current =
        def == NULL && a != NULL && a->def != NULL && a->def->version_ms == version_ms;
    def = is_current ? a->def : def;
    return def != NULL ? mu_app_ref(def) : NULL;
}

/* Find the definitions of a change. If only the old version is lost, the deployment can
 * still bring the app to its new version, but it cannot be undone. */
static void resolve_change(struct scheduler *s, struct scheduler_change *c)
{
    if (c->to == NULL && c->to_ms != 0) {
        c->to = definition_of(s, c->app_id, c->to_ms);
    }
    if (c->from == NULL && c->from_ms != 0) {
        c->from = definition_of(s, c->app_id, c->from_ms);
        if (c->from == NULL && c->to != NULL) {
            emit_log(s, MU_ERROR,
                     "the old version of an app is lost, so its deployment cannot be "
                     "undone: app=%s version_ms=%lld",
                     c->app_id, (long long)c->from_ms);
            /* Without `from`, the planner would treat the app as new. `restart` makes the
             * deployment replace the tasks that run another configuration. */
            c->from = mu_app_ref(c->to);
            c->restart = true;
        }
    }
    if (c->to == NULL) {
        c->before.since_ms = 0; /* the registry may have lost the version */
    }
    if (c->back_ms != 0) {
        c->back = definition_of(s, c->app_id, c->back_ms);
    }
}

static struct migrate_history history_of(const struct sched_app *a)
{
    return (struct migrate_history){a->versions.v, a->versions.count,
                                    a->releases.count > 0 &&
                                        a->releases.v[0].number <= 1};
}

static void describe_service(struct scheduler *s, struct sched_app *a)
{
    struct {
        struct migrate_history *v;
        size_t count, cap;
    } siblings = {0};
    for (const struct mu_omap_entry *e = NULL;
         (e = writing_next_sibling(s, a->id, e)) != NULL;) {
        MU_VEC_PUSH(&siblings, history_of(e->value));
    }
    releases_settle(a); /* for their numbers */
    const struct migrate_history own = history_of(a);
    /* No view has shown the definition yet, so it may still change. */
    mu_app_set_compose((struct mu_app *)(uintptr_t)a->def,
                       migrate_describe(a->def, &own, siblings.v, siblings.count));
    MU_VEC_RELEASE(&siblings);
}

/* Connect the records other than those of tasks. */
static void begin_tasks(struct scheduler *s)
{
    if (s->loading.has_definitions) {
        return;
    }
    s->loading.has_definitions = true;
    s->reconcile.unsure_delay_ms = RECONCILE_RETRY_MS;
    mu_list_each (struct deployment, d, &s->loading.deployments, link) {
        see_version(s, d->version_ms);
        changes_sort(d->changes, d->change_count);
        for (size_t i = 0; i < d->change_count; i++) {
            resolve_change(s, &d->changes[i]);
        }
    }
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        for (size_t i = 0; i < a->versions.count; i++) {
            see_version(s, a->versions.v[i]->version_ms);
        }
        if (a->def != NULL && migrate_lacks_description(a->def)) {
            describe_service(s, a);
        }
    }
}

/* Return the definition that t was launched from. If that definition is lost, return
 * another version of the app, or NULL if there is none. */
static const struct mu_app *def_of_task(const struct scheduler *s,
                                        const struct sched_task *t)
{
    const struct mu_app *def = app_version(t->app, t->version_ms);
    if (def != NULL) {
        return def;
    }
    const struct mu_app *other = t->app->def;
    mu_list_each (const struct deployment, d, &s->loading.deployments, link) {
        size_t i = changes_find(d->changes, d->change_count, t->app->id);
        const struct mu_app *from = i < d->change_count ? d->changes[i].from : NULL;
        /* The record of a deployment may contain a definition that has no record of its
         * own. */
        if (from != NULL && def == NULL) {
            def = from->version_ms == t->version_ms ? from : NULL;
            other = other != NULL ? other : from;
        }
    }
    return def != NULL ? def : other;
}

static void resolve_task(struct scheduler *s,
                         struct sched_task *t,
                         const struct scheduler_task_record *r)
{
    const struct mu_app *def = def_of_task(s, t);
    if (def != NULL) {
        t->def = mu_app_ref(def);
    } else {
        /* The registry has no definition of the app. This means that the app was deleted,
         * and the task will be killed. */
        struct mu_app *stub = mu_app_create();
        stub->id = mu_xstrdup(t->app->id);
        stub->version_ms = t->version_ms;
        t->def = stub;
    }
    /* task_touch() sorts the task into a class by these values, so they come first. */
    t->is_old = wanted_is_old(t);
    see_version(s, t->version_ms);
    listeners_load(t, r);
    for (size_t i = 0; i < t->def->exposed_count; i++) {
        uint16_t port = migrate_answered_port(t->def, &t->def->exposed[i], r->answered.v,
                                              r->answered.count);
        if (port != 0) {
            port_set_add(&t->app->listeners.known, port);
        }
    }
    results_restore(t);
    task_touch(s, t);
    replacements_restore_task(t);
    /* The last leader may have ended between an adoption and its deployment. */
    orphans_note_if_outdated(s, t);
}

/* Does the app have the definition that the deployment gave it? It should, because a
 * later change of the app removes the deployment's record in the same commit. */
static bool is_current(const struct sched_app *a, const struct scheduler_change *c)
{
    const struct mu_app *def = a != NULL ? a->def : NULL;
    if (def == NULL || c->to == NULL) {
        return def == c->to;
    }
    return def->version_ms == c->to->version_ms;
}

/* Can the deployment continue with the records that were found? */
static bool is_sound(const struct scheduler *s, const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        const struct sched_app *a = app_get(s, c->app_id);
        bool is_lost = (c->from == NULL && c->from_ms != 0) ||
                       (c->to == NULL && (c->to_ms != 0 || c->is_release));
        /* Only one deployment at a time may change an app. */
        if ((a != NULL && a->deployment != NULL) || (c->from == NULL && c->to == NULL) ||
            is_lost || !is_current(a, c)) {
            return false;
        }
        /* The changes are sorted by app, so a duplicate change of an app would be
         * adjacent. */
        if (i > 0 && strcmp(d->changes[i - 1].app_id, c->app_id) == 0) {
            return false;
        }
    }
    return true;
}

static bool has_task_of(const struct sched_app *a, int64_t version_ms)
{
    mu_omap_foreach (e, &a->tasks) {
        if (((const struct sched_task *)e->value)->version_ms == version_ms) {
            return true;
        }
    }
    return false;
}

/* A task with the deployment's version proves that its step has begun. So the first
 * versions of the earlier steps have passed. Other watches may have outlasted their
 * steps, and begin again, unless the deployment is paused and a person decides. */
static void skip_passed_watches(const struct scheduler *s, struct deployment *d)
{
    size_t begun = 0;
    for (size_t i = 0; i < d->change_count; i++) {
        if (d->states[i].step > begun &&
            has_task_of(app_get(s, d->changes[i].app_id), d->version_ms)) {
            begun = d->states[i].step;
        }
    }
    for (size_t i = 0; i < d->change_count; i++) {
        d->states[i].watch.has_passed =
            d->states[i].step < begun &&
            (d->only_creates || d->release.halt == HALT_PAUSED);
    }
}

static void resume_deployments(struct scheduler *s)
{
    struct mu_list *n;
    while ((n = mu_list_pop(&s->loading.deployments)) != NULL) {
        struct deployment *d = mu_list_entry(n, struct deployment, link);
        s->running_deployments--; /* deployment_install() counts it again */
        if (!is_sound(s, d)) {
            emit_log(s, MU_ERROR,
                     "deployment dropped, because its stored records are inconsistent: "
                     "deployment=%s",
                     d->id.s);
            /* Remove the record too. Otherwise every new leader would find it again. */
            store_deployment_end(s, &d->id);
            deployment_free(d);
            continue;
        }
        emit_log(s, MU_INFO, "deployment continues: deployment=%s", d->id.s);
        deployment_plan(s, d);
        deployment_install(s, d);
        skip_passed_watches(s, d);
    }
}

/* A deleted app keeps its last version for the deployment that deletes it. Remove other
 * versions of deleted apps. They are left over from deployments that were cancelled. */
static void drop_leftovers(struct scheduler *s)
{
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        const struct deployment *d = a->deployment;
        const struct mu_app *kept = d != NULL ? d->changes[a->change].from : NULL;
        for (size_t i = 0; a->def == NULL && i < a->versions.count; i++) {
            const struct mu_app *v = a->versions.v[i];
            if (kept == NULL || kept->version_ms != v->version_ms) {
                store_version_removal(s, v->id, v->version_ms);
            }
        }
        /* The deployment holds its own reference to the version that it needs. The record
         * of that version is removed when the deployment ends. */
        if (a->def == NULL) {
            app_versions_release(&a->versions);
        }
        releases_settle(a);
    }
}

/* Forget the tasks if the registry has no framework id. The id is stored before any task
 * is launched, so tasks without a framework id mean that the registry is damaged. Without
 * the framework id, the scheduler cannot reach these tasks. */
static void drop_tasks_without_framework(struct scheduler *s)
{
    if (!MU_ID_EMPTY(s->framework_id) || s->tasks.count == 0) {
        return;
    }
    emit_log(s, MU_ERROR, "the framework id is lost, forgetting its tasks: tasks=%zu",
             s->tasks.count);
    mu_list_each (struct sched_task, t, &s->known, known) {
        task_end(s, t, MU_TASK_UNKNOWN);
        store_task(s, t, false);
    }
}

static void finish_apps(struct scheduler *s)
{
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        /* Users see the last failure of an app only while the app is defined. */
        if (a->def == NULL && a->failure != NULL) {
            failure_release(a->failure);
            a->failure = NULL;
            store_failure(s, a->id);
        }
        queue_restore(s, a);
        app_mark_dirty(s, a);
    }
}

/* ---- open apps ---- */

static bool is_being_deployed(const struct scheduler *s, const char *id)
{
    mu_list_each (const struct deployment, d, &s->loading.deployments, link) {
        if (changes_find(d->changes, d->change_count, id) < d->change_count) {
            return true;
        }
    }
    return false;
}

void load_open_app(struct scheduler *s, const char *id)
{
    if (s->state != SCHED_LOADING || load_is_open(s, id)) {
        return;
    }
    begin_tasks(s);
    struct sched_app *a = app_get(s, id);
    /* load_finished() has work to do for the remains of a deleted app, for homes and for
     * deployments. An app with `everyHost` needs the master's list of hosts. */
    if (!s->framework_stored || (a != NULL && (a->def == NULL || a->def->every_host)) ||
        homes_first(s, id) != NULL || is_being_deployed(s, id)) {
        return;
    }
    if (a != NULL) {
        queue_restore(s, a);
        releases_settle(a);
    }
    mu_omap_put(&s->loading.open, id, s);
}

bool load_is_open(const struct scheduler *s, const char *id)
{
    return id != NULL && mu_omap_get(&s->loading.open, id) != NULL;
}

/* ---- the end ---- */

void load_clear(struct scheduler *s)
{
    struct mu_list *n;
    while ((n = mu_list_pop(&s->loading.deployments)) != NULL) {
        deployment_free(mu_list_entry(n, struct deployment, link));
    }
    mu_omap_release(&s->loading.open);
    s->loading.has_definitions = false;
}

void load_finished(struct scheduler *s, int status, const char *text)
{
    if (s->state != SCHED_LOADING || s->is_dropping) {
        return;
    }
    if (status < 0) {
        MU_PRE(s->loading.open.count == 0); /* another attempt would drop commands */
        emit_log(s, MU_ERROR, "apps could not be loaded: reason=%s", text);
        /* After MU_E_FENCED another attempt is useless, because a newer leader has taken
         * over. */
        if (status != MU_E_FENCED) {
            timer_set(s, &s->load_timer, later_ms(s->now.mono_ms, LOAD_RETRY_MS));
        }
        return;
    }
    s->state = mu_sm_move(&sched_sm, s->state, SCHED_READY);
    begin_tasks(s);
    missing_begin(s);
    homes_set_timer(s);
    drop_tasks_without_framework(s);
    finish_apps(s);
    resume_deployments(s); /* only now, because their plans depend on the tasks */
    load_clear(s);
    drop_leftovers(s);
    orphans_begin(s);
    /* replacements_restore() needs to know which apps have a deployment. */
    mu_omap_foreach (e, &s->apps) {
        replacements_restore(e->value);
    }
    emit_log(s, MU_INFO, "apps loaded: apps=%zu tasks=%zu", s->tree.count,
             s->tasks.count);
    link_subscribe(s);
}
