/* Answers queries and metrics from the scheduler's tables. A row is valid only during the
 * callback that receives it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/kind/api.h>

#include "apps/applying/project_keys.h"
#include "apps/home_keys.h"
#include "apps/job_view.h"
#include "apps/moves.h"
#include "apps/port_check.h"
#include "apps/prepared_view.h"
#include "apps/task_key.h"
#include "base/alloc.h"
#include "domain/app/verdict.h"
#include "launch/matcher.h"
#include "machine/apps/apps.h"
#include "machine/apps/known_good.h"
#include "machine/apps/releases.h"
#include "machine/apps/workers.h"
#include "machine/commands/marks.h"
#include "machine/commands/release_commands.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/handover.h"
#include "machine/deployments/resolving.h"
#include "machine/health/explain.h"
#include "machine/health/replacements.h"
#include "machine/holdups.h"
#include "machine/homes/homes.h"
#include "machine/homes/pauses.h"
#include "machine/homes/rows.h"
#include "machine/homes/sites.h"
#include "machine/homes/way_back.h"
#include "machine/launch/backoff.h"
#include "machine/launch/needs.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/moves/plan.h"
#include "machine/orphans/adopt.h"
#include "machine/releases/migration.h"
#include "machine/rows.h"
#include "machine/secrets/setting.h"
#include "machine/secrets/values.h"
#include "machine/states.h"
#include "machine/store/commits.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/waiting.h"

/* ---- what a leaving task waits for ---- */

/* Builds the message that explains to users what a task waits for before it can leave its
 * agent. This changes no state. */

/* The operator who drains the host may not own the app whose upgradeStrategy forbids the
 * move. So the message says how to unblock the move. */
#define FORBIDDEN                                                                        \
    "its app to change: upgradeStrategy allows no additional instance and no missing "   \
    "one. Set maximumOverCapacity to 1, or restart the app"

/* An instance with volumes must end before another instance can use its data. */
static void
explain_hold(const struct mu_app *def, const struct moves_plan *p, struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "the deadline of the drain, because %s has %s. %" PRIu32
        " %s up, and minimumHealthCapacity asks for %" PRIu32
        ". Set a lower minimumHealthCapacity, or drain the host with %s--force",
        def->id,
        def->disk_count > 0      ? "persistent volumes on this host"
        : def->borrows.count > 0 ? "shared volumes on this host"
                                 : "an external volume and must stop before it moves",
        p->up, p->up == 1 ? "instance is" : "instances are", p->min_up,
        def->disk_count + def->borrows.count > 0 ? "--move-volumes or " : "");
}

static void explain_replacement(const struct scheduler *s,
                                const struct sched_app *a,
                                uint64_t now_ms,
                                struct mu_buf *out)
{
    (void)mu_buf_puts(out, "its replacement on another host");
    if (a->launch.want > 0) {
        (void)mu_buf_puts(out, ": ");
        waiting_put_launch(s, a, now_ms, out);
    }
    waiting_put_on_its_way(a, now_ms, out);
    uint32_t settling = tally_both(&a->tally, CLASS_SETTLING);
    if (settling > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " not healthy or ready yet", settling);
        explain_put_checks(a, true, now_ms, out);
    }
}

/* Append a message such as "its replacement on another host: there is no offer yet", and
 * return true. Returns false and appends nothing if t does not have to leave, or waits
 * for something else first. */
static bool moves_explain(const struct scheduler *s,
                          const struct sched_task *t,
                          uint64_t now_ms,
                          struct mu_buf *out)
{
    const struct sched_app *a = t->app;
    if (!t->is_leaving || t->kill != KILL_NONE || !t->confirmed) {
        return false;
    }
    struct goal g;
    struct moves_plan p;
    goal_of(a, &g);
    moves_plan(&a->tally, g.def, g.count, &p);
    bool is_coming = a->launch.want > 0 || waiting_is_on_its_way(a) ||
                     tally_both(&a->tally, CLASS_SETTLING) > 0;
    if (s->link != LINK_SUBSCRIBED) {
        (void)mu_buf_puts(out, "the connection to a master");
    } else if (slots_are_wanted(g.def)) {
        (void)mu_buf_puts(out, "the other tasks of its host to stop");
    } else if (p.is_held &&
               (g.def->disk_count + g.def->borrows.count > 0 || g.mode != GOAL_RESTART)) {
        /* A restart cannot replace an instance with persistent volumes, because the new
         * task would need the same host. */
        explain_hold(g.def, &p, out);
    } else if (g.mode == GOAL_RESTART) {
        (void)mu_buf_puts(out, "its app's running deployment to replace it");
    } else if (agents_must_outlast_others(t)) {
        (void)mu_buf_puts(out,
                          "the other tasks of its host to move or finish, since they "
                          "may need it");
    } else if (p.is_forbidden) {
        (void)mu_buf_puts(out, FORBIDDEN);
    } else if (is_coming) {
        explain_replacement(s, a, now_ms, out);
    } else if (p.up <= p.min_up) {
        (void)mu_buf_printf(out,
                            "its turn: %" PRIu32 " %s of its app %s up, and "
                            "minimumHealthCapacity asks for %" PRIu32,
                            p.up, p.up == 1 ? "instance" : "instances",
                            p.up == 1 ? "is" : "are", p.min_up);
    } else {
        (void)mu_buf_puts(
            out, "its turn, because the app's instances are moved one at a time");
    }
    return true;
}

static int
query_moves(const struct scheduler *s, uint64_t now_ms, mu_row_cb cb, void *arg)
{
    for (size_t i = 0; i < s->rebalance.count; i++) {
        struct mu_move_row row = s->rebalance.moves[i].row;
        const struct sched_task *t = task_get(s, row.task_id);
        MU_AUTO_BUF(text, 1024);
        if (row.state == MU_MOVE_RUNNING && t != NULL && t->is_counted &&
            moves_explain(s, t, now_ms, &text)) {
            row.why = mu_buf_str(&text);
        }
        const struct mu_named *named; /* moves are only for people who see everything */
        mu_auto_free void *detail __attribute__((unused)) =
            holdups_reveal(s, &row.why, &named);
        cb(arg, &row);
    }
    return (int)s->rebalance.count;
}

/* ---- orphans ---- */

static void
tell(const struct scheduler *s, const struct orphan *o, mu_row_cb cb, void *arg)
{
    /* This home borrows everything. It only serves to list the volumes. */
    const struct sched_home home = {.app_id = o->app_id, .resources = o->resources};
    struct home_row volumes;
    home_row_make(&home, &volumes);
    const struct mu_orphan_row row = {
        .id = o->id,
        .app_id = o->app_id[0] != '\0' ? o->app_id : NULL,
        .agent_id = o->host->info.id.s,
        .host = orphan_host_name(o->host),
        .is_task = !o->is_home,
        .state = o->state,
        .staged_ms = o->staged_ms,
        .volumes = volumes.row.volumes,
        .volume_count = volumes.row.volume_count,
        .why = orphan_why(s, o),
    };
    cb(arg, &row);
    home_row_release(&volumes);
}

/* id is NULL for all orphans. Returns the number of rows. */
static int
orphans_query(const struct scheduler *s, const char *id, mu_row_cb cb, void *arg)
{
    if (id != NULL) {
        const struct orphan *o = orphan_get(s, id);
        if (o != NULL) {
            tell(s, o, cb, arg);
        }
        return o != NULL;
    }
    mu_omap_foreach (e, &s->orphans.by_app) {
        tell(s, e->value, cb, arg);
    }
    return (int)s->orphans.by_app.count;
}

/* ---- containers of pods ---- */

/* Describes the containers of one pod instance for a query: one row for each
 * container. */

struct container_rows {
    struct mu_container_row *v; /* in the order of the definition */
    size_t count;
    struct mu_task_id *ids; /* the rows' task_id members point into this array */
};

static void fill(const struct sched_task *t,
                 const struct scheduler_container *c,
                 const struct mu_pod_container *definition,
                 struct mu_container_row *out)
{
    *out = (struct mu_container_row){
        .definition = definition,
        .state = c->state,
        .since_ms = c->since_ms,
        .message = c->message,
    };
    out->has_exited = container_exit_status(c, &out->exit_status);
    struct check_slice slice = containers_checks_of(t->def->pod, definition);
    /* Checks run only while the container runs. */
    if (c->state != MU_TASK_RUNNING || slice.first + slice.count > t->results.count) {
        return;
    }
    const struct mu_check_results own = {
        .v = slice.count > 0 ? &t->results.v[slice.first] : NULL, .count = slice.count};
    out->checks = own.v;
    out->check_count = own.count;
    struct verdict v = verdict_of(&definition->checks, &own);
    out->has_healthy = v.health != HEALTH_UNKNOWN;
    out->healthy = v.health == HEALTH_GOOD;
}

/* The rows borrow from t. There are no rows if t is not a pod instance. */
static void container_rows_make(const struct sched_task *t, struct container_rows *out)
{
    const struct mu_pod *pod = t->def->pod;
    *out = (struct container_rows){0};
    /* The registry may have lost the definition of the pod. */
    if (t->containers.count == 0 || pod == NULL) {
        return;
    }
    out->v = mu_xcalloc(pod->container_count, sizeof(*out->v));
    out->ids = mu_xcalloc(pod->container_count, sizeof(*out->ids));
    for (size_t i = 0; i < pod->container_count; i++) {
        const struct scheduler_container *c =
            containers_find(&t->containers, pod->containers[i].name);
        if (c != NULL) {
            fill(t, c, &pod->containers[i], &out->v[out->count]);
            container_task_id(t->id, c->name, &out->ids[out->count]);
            out->v[out->count].task_id = out->ids[out->count].s;
            out->count++;
        }
    }
}

static void container_rows_release(struct container_rows *r)
{
    free(r->v);
    free(r->ids);
}

/* ---- queries ---- */

#define WAITING_TEXT_MAX 8192u

/* Marathon's count of running tasks includes the healthy and the unhealthy tasks. */
static uint32_t running_of(const uint32_t shown[SHOWN_COUNT])
{
    return shown[SHOWN_RUNNING] + shown[SHOWN_HEALTHY] + shown[SHOWN_UNHEALTHY];
}

static void fill_failure(const struct scheduler_failure_record *f,
                         struct mu_task_failure *out)
{
    *out = (struct mu_task_failure){
        .task_id = f->task_id,
        .host = f->host,
        .agent_id = f->agent_id.s,
        .message = f->message,
        .state = f->state,
        .wall_ms = f->wall_ms,
        .version_ms = f->version_ms,
    };
}

/* Returns out, or NULL if the release has not failed. */
static const struct mu_release_failure *
fill_release_failure(const struct release *r, struct mu_release_failure *out)
{
    const struct scheduler_release_failure *f = r->failure;
    if (f == NULL) {
        return NULL;
    }
    *out = (struct mu_release_failure){
        .reason = f->reason,
        .task_id = f->task_id,
        .agent_id = f->task_id != NULL ? f->agent_id.s : NULL,
        .host = f->host,
        .output = f->output,
        .wall_ms = f->wall_ms,
        .version_ms = r->version_ms,
        .rollback_id = MU_ID_EMPTY(f->rollback_id) ? NULL : f->rollback_id.s,
    };
    return out;
}

static const struct mu_evidence *evidence_of(const struct release *r)
{
    return r->evidence.is_set ? &r->evidence.v : NULL;
}

static const char *maker_of(const struct release *r)
{
    return MU_ID_EMPTY(r->made_by) ? NULL : r->made_by.s;
}

static void
show_app(const struct scheduler *s, const struct sched_app *a, mu_row_cb cb, void *arg)
{
    const uint32_t *shown = a->tally.shown;
    struct mu_task_failure failure;
    struct mu_release_failure of_release;
    /* At most one deployment at a time changes an app. */
    const char *deployment = a->deployment != NULL ? a->deployment->id.s : NULL;
    struct mu_app_row row = {
        .app = a->slots.shown != NULL ? a->slots.shown : a->def,
        .staged = shown[SHOWN_STAGED],
        .running = running_of(shown),
        .healthy = shown[SHOWN_HEALTHY],
        .unhealthy = shown[SHOWN_UNHEALTHY],
        .unknown = tally_unknown_running(&a->tally),
        .unknown_healthy = a->tally.unknown[SHOWN_HEALTHY],
        .unknown_unhealthy = a->tally.unknown[SHOWN_UNHEALTHY],
        .ended = failure_finished(a, a->def),
        .given_up = failure_given_up(a),
        .deployments = &deployment,
        .deployment_count = deployment != NULL ? 1 : 0,
        .number = a->releases.v[a->releases.count - 1].number,
        .release = releases_result(a, a->releases.count - 1),
        .release_failure = fill_release_failure(
            &a->releases.v[releases_latest(&a->releases)], &of_release),
        .made_by = maker_of(&a->releases.v[a->releases.count - 1]),
        .resolver_id = resolving_agent(s, a),
        .author = a->releases.v[a->releases.count - 1].author,
        .evidence = evidence_of(&a->releases.v[releases_latest(&a->releases)]),
        .is_known_good = known_good_as_target(a, a->releases.count - 1),
        .is_kept_for_data = migration_is_kept(a),
        .ended_unready = a->releases.v[a->releases.count - 1].marks.ended_unready,
        .dropped_port = a->releases.v[a->releases.count - 1].marks.dropped_port,
        .is_worker = workers_include(a, a->def),
    };
    if (a->failure != NULL &&
        (a->failure->state != MU_TASK_FINISHED || failure_finished(a, a->def) > 0)) {
        fill_failure(a->failure, &failure);
        row.last_failure = &failure;
    }
    cb(arg, &row);
}

/* A query lists either apps or pods, never both. A deleted app may still have tasks, but
 * users do not see it. */
static bool is_shown(const struct sched_app *a, bool pods)
{
    return a != NULL && a->def != NULL && (a->def->pod != NULL) == pods;
}

static int
query_app(const struct scheduler *s, const char *id, bool pods, mu_row_cb cb, void *arg)
{
    const struct sched_app *a = app_get(s, id);
    if (!is_shown(a, pods)) {
        return 0;
    }
    show_app(s, a, cb, arg);
    return 1;
}

/* Visit the apps or pods below a group, or all apps or pods if `group` is NULL. The apps
 * of a group are adjacent in s->apps, because that map is sorted by id. */
static int query_apps_below(
    const struct scheduler *s, const char *group, bool pods, mu_row_cb cb, void *arg)
{
    bool is_root = group == NULL || strcmp(group, "/") == 0;
    mu_auto_free char *prefix = mu_xasprintf("%s/", is_root ? "" : group);
    size_t len = strlen(prefix);
    int rows = 0;
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->apps, prefix);
         e != NULL && strncmp(e->key, prefix, len) == 0; e = e->next) {
        const struct sched_app *a = e->value;
        if (is_shown(a, pods)) {
            show_app(s, a, cb, arg);
            rows++;
        }
    }
    return rows;
}

static int query_all_versions(const struct scheduler *s, mu_row_cb cb, void *arg)
{
    int rows = 0;
    mu_omap_foreach (e, &s->apps) {
        const struct sched_app *a = e->value;
        for (size_t i = 0; i < a->versions.count; i++, rows++) {
            cb(arg, &(struct mu_app_row){.app = a->versions.v[i]});
        }
    }
    /* Only its deployment keeps the last version of a deleted app. */
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        for (size_t i = 0; i < d->change_count; i++) {
            if (d->changes[i].to == NULL && d->changes[i].from != NULL) {
                cb(arg, &(struct mu_app_row){.app = d->changes[i].from});
                rows++;
            }
        }
    }
    return rows;
}

static int
query_last_good(const struct scheduler *s, const char *id, mu_row_cb cb, void *arg)
{
    const struct sched_app *a = app_get(s, id);
    if (!is_shown(a, false)) {
        return MU_E_NOT_FOUND;
    }
    cb(arg, &(struct mu_app_row){.app = release_last_good(s, a)});
    return 1;
}

static int
query_prepared(const struct scheduler *s, const char *id, mu_row_cb cb, void *arg)
{
    struct plug_prepared_row row;
    if (!ahead_find(s, id, &row)) {
        return 0;
    }
    cb(arg, &row);
    return 1;
}

static int query_versions(
    const struct scheduler *s, const char *key, bool pods, mu_row_cb cb, void *arg)
{
    if (key != NULL && !pods && strcmp(key, PLUG_VERSIONS_ALL) == 0) {
        return query_all_versions(s, cb, arg);
    }
    size_t lead = strlen(PLUG_VERSION_GOOD);
    if (key != NULL && !pods && strncmp(key, PLUG_VERSION_GOOD, lead) == 0) {
        return query_last_good(s, key + lead, cb, arg);
    }
    lead = strlen(PLUG_VERSION_PREPARED);
    if (key != NULL && !pods && strncmp(key, PLUG_VERSION_PREPARED, lead) == 0) {
        return query_prepared(s, key + lead, cb, arg);
    }
    const struct sched_app *a = key != NULL ? app_get(s, key) : NULL;
    if (!is_shown(a, pods)) {
        return MU_E_NOT_FOUND;
    }
    /* The list begins with the oldest version, but the answer begins with the newest. */
    for (size_t i = a->versions.count; i > 0; i--) {
        const struct release *r = &a->releases.v[i - 1];
        struct mu_release_failure failure;
        struct mu_app_row row = {
            .app = a->versions.v[i - 1],
            .number = r->number,
            .release = releases_result(a, i - 1),
            .release_failure = fill_release_failure(r, &failure),
            .rollback = r->failure != NULL ? r->failure->rollback : 0,
            .made_by = maker_of(r),
            .is_undo = r->is_undo,
            .ended_unready = r->marks.ended_unready,
            .dropped_port = r->marks.dropped_port,
            .is_behind_data =
                migration_since(a, a->versions.v[i - 1]).state != MIGRATION_NONE,
            .author = r->author,
            .evidence = evidence_of(r),
            .is_known_good = known_good_as_target(a, i - 1),
            .is_kept_for_data = i == a->versions.count && migration_is_kept(a)};
        if (row.release == MU_RELEASE_SUCCEEDED &&
            r->marks.standing == STANDING_CRASHING) {
            row.release = MU_RELEASE_FAILED;
        }
        cb(arg, &row);
    }
    return (int)a->versions.count;
}

/* Return the error code for a query while the scheduler is not ready. MU_E_NOT_LEADER
 * means that another master may have the answer. MU_E_UNAVAILABLE means that this
 * scheduler is loading and can answer soon. */
static int not_ready(const struct scheduler *s)
{
    return s->state == SCHED_STOPPED ? MU_E_NOT_LEADER : MU_E_UNAVAILABLE;
}

/* A query about tasks. */
struct task_query {
    const struct scheduler *s;
    bool pods; /* only instances of pods; otherwise, only other tasks */
    uint64_t now_ms;
    mu_row_cb cb;
    void *arg;
};

static void show_task(const struct sched_task *t, const struct task_query *q)
{
    struct mu_app_task_row row;
    struct container_rows containers;
    MU_AUTO_BUF(text, WAITING_TEXT_MAX);
    row_of_task(t, &row);
    row.state = tally_shown_state(t);
    container_rows_make(t, &containers);
    row.containers = containers.v;
    row.container_count = containers.count;
    struct home_row home = {0};
    if (t->home != NULL) {
        home_row_make(t->home, &home);
        row.home = &home.row;
    }
    /* row_of_task() sets waiting_for only to strings that already exist. Explanations
     * that depend on the current time are built here, in `text`. */
    bool is_held = task_rare(t)->held_for != NULL;
    row.role_check = handover_role(q->s, t);
    row.awaits_turn = !is_held && handover_put_task(q->s, t, &text);
    if (row.awaits_turn || (!is_held && moves_explain(q->s, t, q->now_ms, &text))) {
        row.waiting_for = mu_buf_str(&text);
        row.wait = MU_WAIT_OTHER;
    } else if (!is_held && row.waiting_for != NULL &&
               explain_put_first_check(t, q->now_ms, &text)) {
        row.waiting_for = mu_buf_str(&text);
        row.wait = MU_WAIT_FIRST_CHECK;
    } else if (row.closed_port != 0 && !row.is_unknown) {
        (void)mu_buf_printf(&text, "its port to open: " PLUG_CLOSED_PORT_FORMAT,
                            row.closed_port);
        row.waiting_for = mu_buf_str(&text);
    }
    mu_auto_free void *detail __attribute__((unused)) =
        holdups_reveal(q->s, &row.waiting_for, &row.named);
    q->cb(q->arg, &row);
    home_row_release(&home);
    container_rows_release(&containers);
}

static bool is_asked_for(const struct sched_task *t, const struct task_query *q)
{
    return t->phase == TASK_LAUNCHED && (t->containers.count > 0) == q->pods;
}

/* A query about pods need not visit the tasks of apps. */
static const struct mu_omap_entry *first_task(const struct sched_app *a,
                                              const struct task_query *q)
{
    return q->pods && !a->has_had_pods ? NULL : a->tasks.first;
}

static int show_tasks(const struct sched_app *a, const struct task_query *q)
{
    int rows = 0;
    for (const struct mu_omap_entry *e = first_task(a, q); e != NULL; e = e->next) {
        if (is_asked_for(e->value, q)) {
            show_task(e->value, q);
            rows++;
        }
    }
    return rows;
}

static int query_one_task(const char *task_id, const struct task_query *q)
{
    struct mu_task_id id;
    struct scheduler_container *container;
    size_t len = strlen(task_id);
    if (len >= sizeof(id.s)) {
        return 0;
    }
    memcpy(id.s, task_id, len + 1);
    const struct sched_task *t = task_of_update(q->s, &id, &container);
    if (t == NULL || !is_asked_for(t, q)) {
        return 0;
    }
    show_task(t, q);
    return 1;
}

static int
query_tasks(const struct scheduler *s, const char *key, const struct task_query *q)
{
    if (plug_task_of_key(key) != NULL) {
        return query_one_task(plug_task_of_key(key), q);
    }
    if (key != NULL) {
        const struct sched_app *a = app_get(s, key);
        return a != NULL ? show_tasks(a, q) : 0;
    }
    int rows = 0;
    /* This table only has the apps with tasks, so the query is fast even if many apps
     * have no tasks. */
    mu_omap_foreach (e, &s->with_tasks) {
        rows += show_tasks(e->value, q);
    }
    return rows;
}

/* Visit up to *max tasks of one app, starting at `at`. Returns the next entry to visit,
 * or NULL at the end of the app's tasks. */
static const struct mu_omap_entry *show_some(const struct mu_omap_entry *at,
                                             const struct task_query *q,
                                             struct scheduler_task_place *place,
                                             size_t *max)
{
    const char *last = NULL;
    for (; at != NULL && *max > 0; at = at->next, (*max)--) {
        if (is_asked_for(at->value, q)) {
            show_task(at->value, q);
        }
        last = at->key;
    }
    if (last != NULL) {
        (void)snprintf(place->task_id, sizeof(place->task_id), "%s", last);
    }
    return at;
}

int scheduler_read_tasks(const struct scheduler *s,
                         const struct mu_now *now,
                         const char *app_id,
                         struct scheduler_task_place *place,
                         size_t max,
                         mu_row_cb cb,
                         void *arg)
{
    const struct task_query q = {
        .s = s, .pods = place->is_of_pods, .now_ms = now->mono_ms, .cb = cb, .arg = arg};
    if (s->state != SCHED_READY) {
        return not_ready(s);
    }
    /* Both tables are sorted by id, so reading can continue from the saved position even
     * if that app or task has been removed. */
    const struct mu_omap_entry *e =
        app_id != NULL ? mu_omap_find(&s->with_tasks, app_id)
                       : mu_omap_lower_bound(&s->with_tasks, place->app_id);
    while (e != NULL) {
        const struct sched_app *a = e->value;
        bool is_begun = strcmp(place->app_id, e->key) == 0;
        const struct mu_omap_entry *t = first_task(a, &q);
        if (t != NULL && is_begun) {
            t = mu_omap_upper_bound(&a->tasks, place->task_id);
        } else if (t != NULL) {
            (void)snprintf(place->app_id, sizeof(place->app_id), "%s", e->key);
            place->task_id[0] = '\0';
        }
        if (show_some(t, &q, place, &max) != NULL) {
            return 1;
        }
        e = app_id != NULL ? NULL : e->next;
    }
    return 0;
}

static bool home_has_word(const struct sched_home *h, const char *word)
{
    bool has = plug_has_word(h->key, word);
    for (size_t i = 0; !has && i < h->resources.count; i++) {
        has = plug_has_word(h->resources.v[i].role, word);
    }
    return has;
}

static bool
is_home_meant(const struct scheduler *s, const struct sched_home *h, const char *key)
{
    if (key != NULL && strcmp(key, MU_HOMES_ALL) == 0) {
        return true;
    }
    const char *word = plug_word_of_key(key);
    if (word != NULL) {
        return home_has_word(h, word);
    }
    return h->state != HOME_GIVEN_UP &&
           (key == NULL || strcmp(h->app_id, key) == 0 ||
            ((home_is_held(h) || h->is_lost) && strcmp(key, PLUG_HOMES_HELD) == 0) ||
            (strcmp(key, PLUG_HOMES_MISPLACED) == 0 && sites_is_misplaced(s, h)));
}

static int
query_homes(const struct scheduler *s, const char *key, mu_row_cb cb, void *arg)
{
    size_t len = strlen(PLUG_HOMES_STARTING);
    if (key != NULL && strncmp(key, PLUG_HOMES_STARTING, len) == 0) {
        return way_back_query(s, key + len, cb, arg);
    }
    int rows = 0;
    /* The homes of an app are adjacent, and come right after its id. */
    bool is_app = key != NULL && key[0] == '/';
    for (const struct mu_omap_entry *e =
             mu_omap_lower_bound(&s->homes.all, is_app ? key : "");
         e != NULL && (!is_app || home_key_is_of(e->key, key)); e = e->next) {
        const struct sched_home *h = e->value;
        if (is_home_meant(s, h, key)) {
            struct home_row r;
            home_row_make(h, &r);
            r.row.quiet = pauses_quiet(s, h);
            cb(arg, &r.row);
            home_row_release(&r);
            rows++;
        }
    }
    return rows;
}

/* Return NULL if the key names no group. */
static const char *group_of_key(const char *key)
{
    size_t len = strlen(PLUG_KEY_BELOW);
    return key != NULL && strncmp(key, PLUG_KEY_BELOW, len) == 0 ? key + len : NULL;
}

static bool affects_group(const struct deployment *d, const char *group)
{
    size_t len = strlen(group);
    for (size_t i = 0; i < d->plan.affected_count; i++) {
        const char *id = d->plan.affected[i];
        if (strncmp(id, group, len) == 0 && id[len] == '/') {
            return true;
        }
    }
    return false;
}

static int query_deployments(const struct scheduler *s,
                             const char *group,
                             uint64_t now_ms,
                             mu_row_cb cb,
                             void *arg)
{
    int rows = 0;
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        if (group != NULL && !affects_group(d, group)) {
            continue;
        }
        struct mu_deployment_row row;
        struct mu_buf text;
        mu_buf_init(&text, WAITING_TEXT_MAX);
        row_of_deployment(d, &row);
        /* The explanation is built anew for each query, because it contains times. */
        waiting_put_deployment(s, d, now_ms, &text, &row);
        row.waiting_for = mu_buf_str(&text);
        mu_auto_free void *detail __attribute__((unused)) =
            holdups_reveal(s, &row.waiting_for, &row.named);
        cb(arg, &row);
        mu_buf_release(&text);
        rows++;
    }
    return rows;
}

static void show_queue(const struct scheduler *s,
                       const struct sched_app *a,
                       uint64_t now_ms,
                       mu_row_cb cb,
                       void *arg)
{
    const struct launch_entry *e = &a->launch;
    struct offer_counts counts;
    needs_counts(e, &counts);
    MU_AUTO_BUF(text, WAITING_TEXT_MAX);
    /* With MU_QUEUE_WITH_STARTING, the query also lists apps that have no more instances
     * to launch. */
    if (e->want > 0) {
        waiting_put_launch(s, a, now_ms, &text);
    } else {
        (void)mu_buf_puts(&text, "nothing to launch");
    }
    waiting_put_on_its_way(a, now_ms, &text);
    replacements_waiting_for(a, &text);
    const struct mu_app *app = e->want > 0 ? e->def : a->def;
    struct mu_queue_row row = {
        .app = app == a->def && a->slots.shown != NULL ? a->slots.shown : app,
        .count = e->want,
        .overdue = backoff_left(&e->backoff, now_ms) == 0,
        .delay_left_ms = backoff_left(&e->backoff, now_ms),
        /* After a failover, an app may have starting instances that this leader never
         * queued. */
        .since_ms = e->since_ms != 0 ? e->since_ms : s->now.wall_ms,
        .offers_processed = counts.processed,
        .offers_unused = counts.unused,
        .last_unused_ms = counts.last_unused_ms,
        .last_used_ms = e->last_used_ms,
        .waiting_for = mu_buf_str(&text),
    };
    /* Marathon's summary names all reasons, even reasons that caused no offer to be
     * declined. */
    for (uint32_t i = 0; i < MATCH_REASON_COUNT; i++) {
        row.rejects[i].reason = match_reason_name(i);
        row.rejects[i].declined = counts.declined[i];
        row.rejects[i].processed = counts.checked[i];
    }
    mu_auto_free void *detail __attribute__((unused)) =
        holdups_reveal(s, &row.waiting_for, &row.named);
    cb(arg, &row);
}

static int query_queue(
    const struct scheduler *s, const char *key, uint64_t now_ms, mu_row_cb cb, void *arg)
{
    bool with_starting = key != NULL && strcmp(key, MU_QUEUE_WITH_STARTING) == 0;
    const struct mu_omap_entry *w = s->queue.waiting.first;
    const struct mu_omap_entry *t = with_starting ? s->with_tasks.first : NULL;
    int rows = 0;
    /* Merge the two tables. Both are sorted by id, so an app that is in both gives only
     * one row. */
    while (w != NULL || t != NULL) {
        int order = w == NULL ? 1 : t == NULL ? -1 : strcmp(w->key, t->key);
        const struct sched_app *a = order <= 0 ? w->value : t->value;
        if (order <= 0 || (a->def != NULL && waiting_is_on_its_way(a))) {
            show_queue(s, a, now_ms, cb, arg);
            rows++;
        }
        w = order <= 0 ? w->next : w;
        t = order >= 0 ? t->next : t;
    }
    return rows;
}

static void
self_waiting_for(const struct scheduler *s, uint64_t now_ms, struct mu_buf *out)
{
    /* Name only the first obstacle. Later obstacles do not matter yet. */
    uint64_t slow_ms = store_slow_ms(s, now_ms);
    if (s->state == SCHED_STOPPED) {
        (void)mu_buf_puts(out, "leadership: this master is on standby");
    } else if (s->state == SCHED_LOADING) {
        (void)mu_buf_puts(out, "the registry to load the apps");
        store_explain(s, out);
    } else if (slow_ms > 0) {
        (void)mu_buf_printf(out,
                            "the state store, which has not responded for %" PRIu64 " s",
                            slow_ms / 1000);
        store_explain(s, out);
    } else if (s->link != LINK_SUBSCRIBED) {
        (void)mu_buf_puts(out, "a connection to a master");
    } else if (s->unheard_count > 0) {
        (void)mu_buf_printf(out, "the status of %zu tasks after the failover",
                            s->unheard_count);
    }
}

/* Can this query be answered although tasks are still being loaded? */
static bool is_loaded(const struct scheduler *s, uint32_t type, const char *key)
{
    if (type == MU_Q_GROUPS || type == MU_Q_CALLBACKS) {
        return s->loading.open.count > 0;
    }
    if (key != NULL && strncmp(key, PLUG_VERSION_GOOD, strlen(PLUG_VERSION_GOOD)) == 0) {
        key += strlen(PLUG_VERSION_GOOD);
    }
    return (type == MU_Q_APPS || type == MU_Q_PODS || type == MU_Q_APP_VERSIONS ||
            type == MU_Q_POD_VERSIONS) &&
           load_is_open(s, key);
}

static int query_self(const struct scheduler *s,
                      const char *app_id,
                      uint64_t now_ms,
                      mu_row_cb cb,
                      void *arg)
{
    MU_AUTO_BUF(text, WAITING_TEXT_MAX);
    /* An empty text means that the scheduler works normally. */
    self_waiting_for(s, now_ms, &text);
    struct mu_scheduler_row row = {
        .framework_id = MU_ID_EMPTY(s->framework_id) ? NULL : s->framework_id.s,
        .connected = s->link == LINK_SUBSCRIBED,
        .recovered = s->state == SCHED_READY || load_is_open(s, app_id),
        .name = s->cfg.name,
        .role = s->cfg.role,
        .user = s->cfg.user,
        .waiting_for = text.len > 0 ? mu_buf_str(&text) : NULL,
    };
    cb(arg, &row);
    return 1;
}

int scheduler_query(const struct scheduler *s,
                    const struct mu_now *now,
                    uint32_t type,
                    const char *key,
                    mu_row_cb cb,
                    void *arg)
{
    /* This query works in every state, because its row explains why the scheduler cannot
     * answer other queries. */
    if (type == MU_Q_SCHEDULER) {
        return query_self(s, key, now->mono_ms, cb, arg);
    }
    if (s->state != SCHED_READY && !is_loaded(s, type, key)) {
        return not_ready(s);
    }
    bool pods =
        type == MU_Q_PODS || type == MU_Q_POD_VERSIONS || type == MU_Q_POD_INSTANCES;
    const struct task_query tasks = {
        .s = s, .pods = pods, .now_ms = now->mono_ms, .cb = cb, .arg = arg};
    switch (type) {
    case MU_Q_APPS:
    case MU_Q_PODS:
        return key != NULL && group_of_key(key) == NULL
                   ? query_app(s, key, pods, cb, arg)
                   : query_apps_below(s, group_of_key(key), pods, cb, arg);
    case MU_Q_APPS_BELOW:
        return query_apps_below(s, key, pods, cb, arg);
    case MU_Q_APP_VERSIONS:
    case MU_Q_POD_VERSIONS:
        return query_versions(s, key, pods, cb, arg);
    case MU_Q_APP_TASKS:
    case MU_Q_POD_INSTANCES:
        return query_tasks(s, key, &tasks);
    case MU_Q_HOMES:
        return query_homes(s, key, cb, arg);
    case MU_Q_SECRETS:
        return secrets_query(s, key, cb, arg);
    case MU_Q_MOVES:
        return query_moves(s, now->mono_ms, cb, arg);
    case MU_Q_ORPHANS:
        return orphans_query(s, key, cb, arg);
    case MU_Q_DEPLOYMENTS:
        return query_deployments(s, group_of_key(key), now->mono_ms, cb, arg);
    case MU_Q_QUEUE:
        return query_queue(s, key, now->mono_ms, cb, arg);
    case MU_Q_GROUPS:
    case MU_Q_CALLBACKS:
        return marks_query(s, type, cb, arg);
    default:
        return MU_E_UNSUPPORTED;
    }
}

void scheduler_metrics(const struct scheduler *s, mu_metric_cb cb, void *arg)
{
    uint32_t shown[SHOWN_COUNT] = {0};
    uint32_t wanted = 0, waiting = 0;
    mu_omap_foreach (e, &s->with_tasks) {
        const struct sched_app *a = e->value;
        for (size_t i = 0; i < SHOWN_COUNT; i++) {
            shown[i] += a->tally.shown[i];
        }
    }
    mu_omap_foreach (e, &s->apps) {
        const struct sched_app *a = e->value;
        wanted += a->launch.want;
        waiting += a->launch.want > 0;
    }
    uint32_t paused = 0;
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        paused += d->release.halt == HALT_PAUSED;
    }
    uint32_t service_ports = 0;
    for (size_t i = 0; i < s->ports.range; i++) {
        service_ports += s->ports.uses[i] > 0;
    }
    uint64_t silent_seconds = store_slow_ms(s, s->now.mono_ms) / 1000;
    /* The names have the form of Marathon's metrics, and some names are identical to
     * Marathon's. */
    const struct {
        const char *name;
        double value;
    } values[] = {
        {"marathon.apps.active.gauge", (double)s->tree.count},
        {"marathon.deployments.active.gauge", s->running_deployments},
        {"marathon.deployments.finished.counter", (double)s->stats.deployments_done},
        {"marathon.deployments.failed.counter", (double)s->stats.deployments_failed},
        {"marathon.releases.failed.counter", (double)s->stats.releases_failed},
        {"marathon.releases.rolled-back.counter", (double)s->stats.rollbacks},
        {"marathon.releases.paused.gauge", paused},
        {"marathon.instances.staged.gauge", shown[SHOWN_STAGED]},
        {"marathon.instances.running.gauge", running_of(shown)},
        {"marathon.instances.healthy.gauge", shown[SHOWN_HEALTHY]},
        {"marathon.instances.unhealthy.gauge", shown[SHOWN_UNHEALTHY]},
        {"marathon.instances.unconfirmed.gauge", s->unsure_count},
        {"marathon.instances.leaving.gauge", s->leaving.tasks},
        {"marathon.instances.adopted.counter", (double)s->orphans.adopted_tasks},
        {"marathon.orphans.tasks.gauge",
         (double)(s->orphans.by_id.count - s->orphans.homes)},
        {"marathon.orphans.volumes.gauge", (double)s->orphans.homes},
        {"marathon.launch-queue.apps.gauge", waiting},
        {"marathon.launch-queue.instances.gauge", wanted},
        {"marathon.launch-queue.matches.counter", (double)s->stats.matches},
        {"marathon.tasks.launched.counter", (double)s->stats.launches},
        {"marathon.tasks.killed.counter", (double)s->stats.kills},
        {"marathon.tasks.failed.counter", (double)s->stats.failures},
        {"marathon.tasks.updates.counter", (double)s->stats.updates},
        {"marathon.service-ports.used.gauge", service_ports},
        {"marathon.service-ports.limit.gauge", (double)s->ports.range},
        {"marathon.secrets.used.gauge", (double)s->secrets.by_name.count},
        {"marathon.secrets.limit.gauge", SECRETS_COUNT_MAX},
        {"marathon.secret-bytes.used.gauge", (double)s->secrets.sealed_bytes},
        {"marathon.secret-bytes.limit.gauge", SECRETS_BYTES_MAX},
        {"marathon.commands.waiting.gauge", (double)s->commands.count},
        {"marathon.registry.silent.seconds.gauge", (double)silent_seconds},
        {"marathon.subscribed.gauge", s->link == LINK_SUBSCRIBED},
        {"marathon.recovered.gauge", s->state == SCHED_READY},
    };
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        cb(arg, values[i].name, values[i].value);
    }
}
