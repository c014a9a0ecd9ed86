/* See adopt.h. */
#include "machine/orphans/adopt.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "containers/images/pins.h"
#include "domain/reservation.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/resolving.h"
#include "machine/emit.h"
#include "machine/health/results.h"
#include "machine/homes/numbers.h"
#include "machine/homes/restore.h"
#include "machine/machine.h"
#include "machine/orphans/delete.h"
#include "machine/orphans/ended.h"
#include "machine/orphans/likeness.h"
#include "machine/orphans/wait.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tasks.h"

/* How often an app with outdated tasks is checked for whether it may be deployed. */
#define REDEPLOY_PAUSE_MS 250u

/* ---- what stands in the way ---- */

static const char *refusal_of_home(const struct scheduler *s, const struct orphan *o)
{
    const struct sched_home *h = home_find(s, o->app_id, &o->home_id);
    const struct orphan *home = orphan_home_of(s, o);
    if (h != NULL ? h->state == HOME_GIVEN_UP || h->is_being_given_up
                  : home != NULL && home->is_being_deleted) {
        return "Its volumes were deleted, and are removed when it stops.";
    }
    if (h != NULL && h->task != NULL) {
        return "The registry has another task in its volumes.";
    }
    return o->is_used ? "A task that is an orphan too uses it." : NULL;
}

/* Return why an app with the goal g cannot adopt o even if it has room, or NULL. */
static const char *
refusal(const struct scheduler *s, const struct orphan *o, const struct goal *g)
{
    if (g->def == NULL || g->mode == GOAL_STOP) {
        return app_definition(s, o->app_id) == NULL
                   ? "Its app is not defined."
                   : "The deployment has not reached its app yet.";
    }
    if (o->is_being_deleted || o->state == MU_TASK_KILLING) {
        return "It is ending.";
    }
    if (o->host->is_asked) {
        return "The master has not described the tasks of its host yet.";
    }
    if (!o->is_home && o->parts.count == 0) {
        return "An app scheduler outside the master's process cannot adopt tasks.";
    }
    const struct mu_executor_info *e = o->is_home ? NULL : o->parts.v[0].info->executor;
    bool is_pod = e != NULL && e->type == MU_EXECUTOR_GROUP;
    if (!o->is_home && is_pod != (g->def->pod != NULL)) {
        return g->def->pod != NULL
                   ? "It is the task of an app, but its id is a pod's."
                   : "It is the instance of a pod, but its id is an app's.";
    }
    if (o->is_home && !orphan_has_volumes(o)) {
        return "It has no volumes, and only reserves resources.";
    }
    if (!o->is_home && g->def->holds_only) {
        return "Its app only holds volumes.";
    }
    if (!likeness_has_volumes_of(o, g->def)) {
        return "Its app is defined with other persistent volumes.";
    }
    return MU_ID_EMPTY(o->home_id) ? NULL : refusal_of_home(s, o);
}

const char *orphan_why(const struct scheduler *s, const struct orphan *o)
{
    const struct sched_app *a = app_get(s, o->app_id);
    struct goal g = {0};
    if (a != NULL) {
        goal_of(a, &g);
    }
    const char *why = refusal(s, o, &g);
    return why != NULL ? why : "Its app has all its instances.";
}

static bool
is_current(const struct scheduler *s, struct orphan *o, const struct mu_app *def)
{
    /* The answer may change when def gets its digests. */
    int64_t key_ms = plug_images_are_pending(def) ? -def->version_ms : def->version_ms;
    if (o->compared_ms != key_ms) {
        o->compared_ms = key_ms;
        o->is_current = likeness_runs(&s->cfg, o, def);
    }
    return o->is_current;
}

/* ---- homes ---- */

static void
take_ports(struct sched_home *h, const struct orphan *o, const struct mu_app *def)
{
    struct ports_pick ports = {0};
    /* If ports are missing, homes/resize.h reserves them before the next launch. */
    if (likeness_pick_ports(o, def, &ports)) {
        free(h->ports);
        h->port_count = ports.count;
        h->ports = mu_steal(&ports.host);
    }
    ports_pick_release(&ports);
}

/* o is the home, or the task that uses it: a task has all resources of its home. */
static struct sched_home *
adopt_home(struct scheduler *s, const struct orphan *o, const struct mu_app *def)
{
    struct sched_home *h = orphan_make_home(s, o);
    take_ports(h, o, def);
    emit_log(s, MU_INFO, "adopted persistent volumes: app=%s host=%s home=%s", h->app_id,
             h->host, h->id.s);
    return h;
}

/* A home beyond the app's instances is kept without an instance, as after scaling down.
 * But if the app has made an empty home since the registry was lost, the app may use
 * that home in place of o. A person must see that, so o stays in the list. */
static bool
has_room_for_home(const struct scheduler *s, const struct orphan *o, const struct goal *g)
{
    uint32_t homes = 0;
    bool has_new = false;
    for (const struct sched_home *h = homes_first(s, o->app_id); h != NULL;
         h = homes_next(s, h)) {
        if (h->state != HOME_GIVEN_UP) {
            homes++;
            has_new =
                has_new || (h->resources.count > 0 &&
                            strstr(h->resources.v[0].role, s->framework_id.s) != NULL);
        }
    }
    return homes < g->count || !(has_new && o->is_inherited);
}

static void
adopt_idle_homes(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    for (struct orphan *o = orphans_first(s, a->id), *next; o != NULL; o = next) {
        next = orphans_next(s, o);
        if (o->is_home && refusal(s, o, g) == NULL && has_room_for_home(s, o, g)) {
            /* homes_settle() decides whether an instance starts there. */
            store_home(s, adopt_home(s, o, g->def));
            orphan_remove(s, o);
            s->demand.new_work = true;
        }
    }
}

/* ---- tasks ---- */

/* The registry lacks the task's own version. wanted.c treats a task as outdated if its
 * version has no record and is older than the last change of the configuration. */
static int64_t outdated_version(const struct sched_app *a,
                                const struct orphan *o,
                                const struct mu_app *def)
{
    int64_t ms =
        o->staged_ms < def->last_config_ms ? o->staged_ms : def->last_config_ms - 1;
    while (app_version(a, ms) != NULL) {
        ms--;
    }
    return ms;
}

void orphans_note_if_outdated(struct scheduler *s, const struct sched_task *t)
{
    const struct mu_app *def = t->app->def;
    if (def != NULL && t->is_old && t->def->version_ms != t->version_ms &&
        t->staged_ms < def->last_config_ms) {
        mu_omap_put(&s->orphans.outdated, t->app->id, s);
        if (!mu_heap_has(&s->orphans.redeploy_timer.node)) {
            timer_set(s, &s->orphans.redeploy_timer, s->now.mono_ms + 1);
        }
    }
}

/* A task lacks the volumes that its app has dropped. */
static void add_dropped(struct sched_home *h, const struct mu_resources *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resources one = {.v = &all->v[i], .count = 1, .cap = 1};
        if (reservation_is_volume(one.v->role) &&
            mu_resources_find(&h->resources, one.v->name, one.v->role) == NULL) {
            int rc = mu_resources_add(&h->resources, &one, NULL);
            MU_ASSERT(rc == 0); /* the home has no such resource yet */
        }
    }
}

static void move_in(struct scheduler *s, struct sched_task *t, const struct orphan *o)
{
    struct sched_home *h = home_find(s, o->app_id, &o->home_id);
    if (h == NULL) {
        h = adopt_home(s, o, t->def);
    } else {
        /* Since its record was saved, h may have been resized, or have got kept data. */
        mu_resources_copy(&h->resources, &o->resources);
        take_ports(h, o, t->def);
    }
    if (orphan_home_of(s, o) != NULL) {
        add_dropped(h, &orphan_home_of(s, o)->resources);
    }
    if (h->number == HOME_NO_NUMBER && o->parts.count > 0) {
        h->number = numbers_of_task(o->parts.v[0].info);
    }
    if (t->state == MU_TASK_RUNNING) {
        restore_end(s, h);
    }
    if (h->state == HOME_ASKED) {
        home_move(s, h, HOME_MADE);
    }
    h->is_wanted = h->has_data = true;
    h->last_staged_ms =
        t->staged_ms > h->last_staged_ms ? t->staged_ms : h->last_staged_ms;
    h->task = t;
    t->home = h;
    store_home(s, h);
}

/* Take the containers and the results of the checks. */
static void take_parts(struct sched_task *t, const struct orphan *o)
{
    if (t->def->pod == NULL) {
        mu_check_results_copy(&t->results, &o->parts.v[0].results);
    }
    for (size_t i = 0; t->def->pod != NULL && i < o->parts.count; i++) {
        const struct scheduler_container c = {
            .name = mu_xstrdup(strrchr(o->parts.v[i].info->id.s, '.') + 1),
            .state = o->parts.v[i].state,
            .since_ms = t->started_ms != 0 ? t->started_ms : t->staged_ms};
        (void)containers_add(&t->containers, c);
        struct mu_check_results all = {0};
        containers_merge_results(t->def, &c, &o->parts.v[i].results, &t->results, &all);
        mu_check_results_release(&t->results);
        t->results = all;
    }
    results_restore(t);
}

static void adopt_task(struct scheduler *s,
                       struct sched_app *a,
                       struct orphan *o,
                       const struct mu_app *def)
{
    const struct mu_agent_info *agent = &o->host->info;
    bool runs = o->state == MU_TASK_RUNNING;
    struct sched_task *t = task_add(s, a, o->id);
    agents_add_task(s, t, &agent->id, orphan_host_name(o->host), agent->ip,
                    &agent->attributes);
    t->def = mu_app_ref(def);
    t->version_ms = is_current(s, o, def) ? def->version_ms : outdated_version(a, o, def);
    t->staged_ms = o->staged_ms;
    t->started_ms = !runs ? 0 : o->started_ms != 0 ? o->started_ms : o->staged_ms;
    t->state = (uint8_t)o->state;
    t->phase = TASK_LAUNCHED;
    t->launched_ms = s->now.mono_ms;
    t->running_ms = runs ? s->now.mono_ms : 0;
    t->ip = o->ip[0] != '\0' ? mu_xstrdup(o->ip) : NULL;
    size_t port_count = 0;
    mu_auto_free uint16_t *ports = likeness_ports_of(o, &port_count);
    task_set_ports(t, ports, port_count);
    t->is_old = wanted_is_old(t);
    t->is_leaving = leaving_is_due(s, &agent->id);
    take_parts(t, o);
    if (!MU_ID_EMPTY(o->home_id)) {
        move_in(s, t, o);
    }
    store_task(s, t, false);
    /* t is not confirmed. The master's answer brings what has happened since o was
     * described. */
    s->reconcile.unsure_delay_ms = RECONCILE_RETRY_MS;
    timer_set(s, &s->reconcile.unsure_timer, s->now.mono_ms + 1);
    task_touch(s, t);
    orphans_note_if_outdated(s, t);
    queue_places_changed(s, a);
    s->orphans.adopted_tasks++;
    emit_log(s, t->is_old ? MU_WARN : MU_INFO,
             t->is_old ? "adopted a task that differs from the definition of its app: "
                         "task=%s host=%s"
                       : "adopted a task: task=%s host=%s",
             t->id, t->host->name);
    /* Load balancers learn of the task from this event. */
    emit_task_event(s, t, "");
}

/* If the agent of o was late, this leader has started another task in place of o. Kill
 * the youngest such task, so that o has room. A task with volumes stays, because it has
 * data of its own by now. */
static void
kill_stand_in(struct scheduler *s, struct sched_app *a, const struct orphan *o)
{
    struct sched_task *youngest = NULL;
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        bool stands_in = t->is_of_this_leader && t->home == NULL &&
                         t->kill == KILL_NONE && t->phase != TASK_ENDED;
        if (stands_in && (youngest == NULL || t->staged_ms > youngest->staged_ms)) {
            youngest = t;
        }
    }
    if (youngest != NULL) {
        emit_log(s, MU_INFO,
                 "killing a task, because the instance that it replaced still runs: "
                 "task=%s instance=%s",
                 youngest->id, o->id);
        task_kill(s, youngest, false);
    }
}

static bool has_room(const struct sched_app *a, const struct goal *g)
{
    /* An app with `everyHost` kills the tasks that are on the wrong hosts afterwards. */
    return slots_are_wanted(g->def) || tally_alive(&a->tally) < g->count;
}

/* Adopt the tasks that match the definition, or those that do not. */
static void
adopt_tasks(struct scheduler *s, struct sched_app *a, const struct goal *g, bool current)
{
    for (struct orphan *o = orphans_first(s, a->id), *next; o != NULL; o = next) {
        next = orphans_next(s, o);
        if (o->is_home || (o->is_seen && !has_room(a, g)) || refusal(s, o, g) != NULL ||
            is_current(s, o, g->def) != current) {
            continue;
        }
        if (current && !o->is_seen && !has_room(a, g) && o->state == MU_TASK_RUNNING) {
            kill_stand_in(s, a, o);
        }
        o->is_seen = true;
        /* A restart makes room by killing, and would kill an outdated orphan next. */
        bool is_doomed = !current && g->mode == GOAL_RESTART && MU_ID_EMPTY(o->home_id);
        if (!has_room(a, g) || is_doomed) {
            continue;
        }
        struct orphan *home = orphan_home_of(s, o);
        adopt_task(s, a, o, g->def);
        if (home != NULL) {
            next = next == home ? orphans_next(s, home) : next;
            orphan_remove(s, home);
        }
        orphan_remove(s, o);
    }
}

static void
learn_digests(struct scheduler *s, struct sched_app *a, const struct orphan *o)
{
    for (size_t i = 0; i < plug_image_count(a->def); i++) {
        for (size_t k = 0; k < o->parts.count; k++) {
            const struct mu_task_info *info = o->parts.v[k].info;
            if (a->def->pod == NULL || strcmp(strrchr(info->id.s, '.') + 1,
                                              plug_image_at(a->def, i).part) == 0) {
                resolving_learn(s, a, i, info->container.image);
            }
        }
    }
}

/* An orphan that matches a pending version waits for its digests. If the app is defined
 * anew, the version gets those of the orphan, so that no instance restarts. */
static bool awaits_digests(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    struct orphan *o = plug_images_are_pending(g->def) ? orphans_first(s, a->id) : NULL;
    while (o != NULL &&
           (o->is_home || refusal(s, o, g) != NULL || !is_current(s, o, g->def))) {
        o = orphans_next(s, o);
    }
    if (o != NULL && g->def == a->def && a->tasks.count == 0 && a->restart_ms == 0) {
        learn_digests(s, a, o);
    }
    return o != NULL && g->def->instances > 0;
}

void orphans_adopt(struct scheduler *s, struct sched_app *a)
{
    /* Without the framework id, the next leader would drop the records of the tasks. */
    if (orphans_first(s, a->id) == NULL || s->link != LINK_SUBSCRIBED ||
        !s->framework_stored) {
        return;
    }
    struct goal g;
    goal_of(a, &g);
    if (g.def != NULL && !awaits_digests(s, a, &g)) {
        adopt_tasks(s, a, &g, true);
        adopt_tasks(s, a, &g, false);
        adopt_idle_homes(s, a, &g);
    }
}

/* ---- outdated tasks ---- */

void orphans_redeploy(struct scheduler *s)
{
    if (!s->orphans.may_redeploy) {
        return;
    }
    s->orphans.may_redeploy = false;
    /* Behind another command, ours could undo what that command changes. And while
     * launches wait, a deployment could only stop tasks. */
    bool may_begin =
        !s->commands.in_flight && s->commands.count == 0 && !orphans_hold_launches(s);
    struct app_versions apps = {0};
    mu_omap_foreach_safe (e, &s->orphans.outdated) {
        const struct sched_app *a = app_get(s, e->key);
        if (a == NULL || a->def == NULL || !wanted_has_outdated_tasks(a, a->def) ||
            (a->deployment != NULL &&
             a->deployment->states[a->change].kind == MU_ACTION_RESTART)) {
            (void)mu_omap_remove(&s->orphans.outdated, e->key);
        } else if (a->deployment == NULL && may_begin) {
            MU_VEC_PUSH(&apps, mu_app_ref(a->def));
        }
    }
    if (apps.count > 0) {
        /* put_apps.c replaces outdated tasks when it gets an unchanged definition. */
        const struct mu_command_request again = {.struct_size = sizeof(again),
                                                 .type = MU_CMD_APPS_PUT,
                                                 .apps = apps.v,
                                                 .app_count = apps.count,
                                                 .client_ip = "",
                                                 .uri = ""};
        commands_add(s, SCHED_NO_TOKEN, &again);
    }
    app_versions_release(&apps);
    if (s->orphans.outdated.count > 0) {
        timer_set(s, &s->orphans.redeploy_timer,
                  later_ms(s->now.mono_ms, REDEPLOY_PAUSE_MS));
    }
}

/* ---- leaderships ---- */

void orphans_begin(struct scheduler *s)
{
    if (s->orphans.is_marked) {
        orphans_note_return(s);
    }
}

void orphans_clear(struct scheduler *s)
{
    orphans_forget_all(s);
    ended_clear(s);
    mu_omap_release(&s->orphans.outdated);
    mu_omap_release(&s->orphans.by_app);
    timer_set(s, &s->orphans.wait_timer, MU_NEVER_MS);
    timer_set(s, &s->orphans.redeploy_timer, MU_NEVER_MS);
    s->orphans.returned_ms = 0;
    s->orphans.is_prolonged = false;
    s->orphans.may_redeploy = s->orphans.has_held_back = s->orphans.is_marked = false;
}
