/* Whenever a task of an app changes, the scheduler examines the current state of the
 * app's tasks and decides again what to kill and to launch. The scheduler does not count
 * events. So a lost or repeated event cannot leave a deployment stuck. After a failover a
 * deployment starts with its first step again, and finds that the earlier steps are
 * already done. */
#include "machine/deployments/converge.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/map.h"
#include "base/vec.h"
#include "domain/app/app.h"
#include "domain/app/verdict.h"
#include "machine/apps/apps.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/deployments/handover.h"
#include "machine/deployments/rolling.h"
#include "machine/deployments/selection.h"
#include "machine/deployments/stops.h"
#include "machine/health/announce.h"
#include "machine/health/replacements.h"
#include "machine/homes/holders.h"
#include "machine/homes/lending.h"
#include "machine/homes/missing.h"
#include "machine/homes/resize.h"
#include "machine/homes/settle.h"
#include "machine/hosts/every_host.h"
#include "machine/launch/partners.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/moves/moves.h"
#include "machine/moves/plan.h"
#include "machine/releases/before.h"
#include "machine/releases/hold.h"
#include "machine/states.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"
#include "machine/timers.h"

static uint32_t missing(uint32_t wanted, uint32_t there)
{
    return wanted > there ? wanted - there : 0;
}

/* A restart scans ("walks") all tasks of an app to choose the next task to kill. If the
 * app has more than WALK_FREE tasks, the restart scans them at most once per
 * WALK_PAUSE_MS. */
#define WALK_FREE 500u
#define WALK_PAUSE_MS 50u

/* ---- kills ---- */

struct selection {
    struct selection_item *v;
    size_t count, cap;
};

/* Return the ids of the tasks that users asked the app's deployment to kill. The caller
 * must kill those that belong to the app. A kill is never taken back, so only the first
 * call for an app returns the ids. Later calls return an empty list. */
static const struct mu_strings *take_victims(struct sched_app *a)
{
    static const struct mu_strings none;
    struct change_state *st = &a->deployment->states[a->change];
    bool is_first = !st->has_killed_victims;
    st->has_killed_victims = true;
    return is_first ? &a->deployment->victims : &none;
}

/* Return the rank of t. Lower ranks are killed first: instances that do not run, then
 * unhealthy instances. If state and health are equal, an instance comes first if it is
 * outdated or must leave its agent. */
static uint32_t rank_of(const struct sched_task *t)
{
    static const uint32_t by_health[] = {
        [HEALTH_BAD] = 0, [HEALTH_UNKNOWN] = 1, [HEALTH_GOOD] = 2};
    uint32_t health = t->state == MU_TASK_RUNNING ? by_health[t->verdict.health] : 0;
    return (selection_rank(t->state) * 3 + health) * 2 +
           (t->is_old || t->is_leaving ? 0 : 1);
}

static void select_task(struct selection *sel, struct sched_task *t, bool listed)
{
    struct selection_item item = {
        .task = t,
        .id = t->id,
        .listed = listed,
        .rank = rank_of(t),
        .home_number = t->home != NULL && t->def->is_private ? t->home->number : 0,
        .started_ms = t->started_ms,
        .staged_ms = t->staged_ms,
        .host = t->host->name,
        .attributes = &t->host->attributes,
    };
    MU_VEC_PUSH(sel, item);
}

/* Instances on hosts that seem dead end first, even if that leaves the others uneven. */
static void list_silent(struct selection *sel, uint32_t keep)
{
    size_t left = 0;
    for (size_t i = 0; i < sel->count; i++) {
        left += !sel->v[i].listed;
    }
    for (size_t i = 0; i < sel->count && left > keep; i++) {
        const struct sched_task *t = sel->v[i].task;
        if (!sel->v[i].listed && t->counted_class == CLASS_SILENT) {
            sel->v[i].listed = true;
            left--;
        }
    }
}

/* With a role check, only one of the instances whose turn it is may stop, beside those
 * that users named. Drop the others from `sel`, and return how many of it must stay. */
static uint32_t
narrow_to_turn(struct handover_turn *turn, struct selection *sel, uint32_t keep)
{
    if (!turn->is_ordered) {
        return keep;
    }
    bool has_surplus = sel->count > keep;
    size_t count = 0;
    for (size_t i = 0; i < sel->count; i++) {
        if (sel->v[i].listed || handover_allows(turn, sel->v[i].task)) {
            sel->v[count++] = sel->v[i];
        }
    }
    sel->count = count;
    return missing((uint32_t)count, has_surplus ? 1 : 0);
}

/* Kill instances until only `keep` are left. The app's tasks in `named` are always
 * killed. `named` may be NULL. */
static void kill_surplus(struct scheduler *s,
                         struct sched_app *a,
                         const struct mu_app *def,
                         uint32_t keep,
                         const struct mu_strings *named)
{
    bool has_room = kills_have_room(s, a);
    if (!has_room && (named == NULL || named->count == 0)) {
        return;
    }
    struct handover_turn turn = handover_begin(s, a);
    struct selection sel = {0};
    MU_VEC_RESERVE(&sel, a->tasks.count);
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        bool listed = named != NULL && deployment_is_victim(named, t->id);
        bool is_alive =
            t->counted_class != CLASS_KILLING && t->counted_class != CLASS_INACTIVE;
        if (t->is_counted && (is_alive || listed)) {
            select_task(&sel, t, listed);
            handover_name(&turn, t);
        }
    }
    keep = narrow_to_turn(&turn, &sel, keep);
    /* A kill marks the app as dirty, so the rest of the surplus follows later. */
    uint32_t spared = missing((uint32_t)sel.count, has_room ? s->kills_left : 0);
    if (tally_both(&a->tally, CLASS_SILENT) > 0) {
        list_silent(&sel, keep > spared ? keep : spared);
    }
    size_t victims = selection_pick(def, sel.v, sel.count, keep > spared ? keep : spared);
    MU_ASSERT(victims <= sel.count);
    for (size_t i = 0; i < victims; i++) {
        kills_add(s, sel.v[i].task);
    }
    MU_VEC_RELEASE(&sel);
}

/* The holder of a role may have lost only its agent. Its kill would arrive when the agent
 * is back, whatever the state of the others is then. */
static bool serves_unseen(const struct scheduler *s, const struct sched_task *t)
{
    return t->home != NULL && handover_begin(s, t->app).is_ordered &&
           handover_role(s, t) == MU_ROLE_CHECK_PASSES;
}

static void kill_class(struct scheduler *s, struct sched_app *a, int old, uint32_t class)
{
    if (a->tally.n[old][class] == 0 || !kills_have_room(s, a)) {
        return;
    }
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->is_counted && t->counted_old == (old == 1) && t->counted_class == class &&
            resize_may_stop(t) && !serves_unseen(s, t)) {
            if (!kills_have_room(s, a)) {
                return;
            }
            kills_add(s, t);
        }
    }
}

/* Return true if the caller may scan all tasks of the app now. A restart chooses tasks to
 * kill whenever a new instance is up, which would take quadratic time for a large app. So
 * if the last scan of a large app was very recent, set a timer and return false. The
 * delayed scan then chooses several tasks at once. */
static bool begin_walk(struct scheduler *s, struct sched_app *a)
{
    uint64_t again_ms = later_ms(a->walked_ms, WALK_PAUSE_MS);
    if (a->tasks.count > WALK_FREE && a->walked_ms != 0 && again_ms > s->now.mono_ms) {
        timer_set(s, &a->walk_timer, again_ms);
        return false;
    }
    a->walked_ms = s->now.mono_ms;
    return true;
}

/* Kill all tasks of the app. The scan is needed even when all tasks are in CLASS_KILLING,
 * because that class includes tasks for which this scheduler has not sent KILL. But this
 * function runs after each change of a task, and a scan each time would take quadratic
 * time. So once no task counts as alive, begin_walk() limits how often the scan runs. */
static void kill_all(struct scheduler *s, struct sched_app *a)
{
    if (a->tasks.count == 0 || (tally_alive(&a->tally) == 0 && !begin_walk(s, a))) {
        return;
    }
    for (struct mu_omap_entry *e = a->tasks.first; e != NULL && kills_have_room(s, a);
         e = e->next) {
        kills_add(s, e->value);
    }
}

/* Count the running instances that are up, or, if `up` is false, the running instances
 * that are not up (tasks/tally.h). `old` is 0 to count instances of the wanted
 * configuration, and 1 to count outdated instances. */
static uint32_t running(const struct sched_app *a, int old, bool up)
{
    const uint32_t *n = a->tally.n[old];
    return up ? n[CLASS_UP] : n[CLASS_SICK] + n[CLASS_SETTLING] + n[CLASS_FRESH];
}

static bool runs(const struct sched_task *t, int old, bool up)
{
    bool is_other = t->counted_class == CLASS_SICK ||
                    t->counted_class == CLASS_SETTLING || t->counted_class == CLASS_FRESH;
    return t->is_counted && t->counted_old == (old == 1) &&
           (up ? t->counted_class == CLASS_UP : is_other);
}

/* Kill up to count of the instances that running() counts. Returns how many were
 * killed. */
static uint32_t kill_running(struct scheduler *s,
                             struct sched_app *a,
                             const struct mu_app *def,
                             int old,
                             bool up,
                             uint32_t count)
{
    uint32_t there = running(a, old, up);
    count = count < there ? count : there;
    if (count == 0 || !kills_have_room(s, a)) {
        return 0;
    }
    bool is_cut = count > s->kills_left;
    count = is_cut ? s->kills_left : count;
    struct handover_turn turn = handover_begin(s, a);
    struct selection sel = {0};
    MU_VEC_RESERVE(&sel, a->tasks.count);
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (runs(t, old, up)) {
            handover_name(&turn, t);
        }
        if (runs(t, old, up) && resize_may_stop(t)) {
            select_task(&sel, t, false);
        }
    }
    uint32_t keep = narrow_to_turn(&turn, &sel, missing((uint32_t)sel.count, count));
    size_t victims = selection_pick(def, sel.v, sel.count, keep);
    MU_ASSERT(victims <= sel.count);
    uint32_t held = 0;
    for (size_t i = 0; i < victims; i++) {
        if (old == 0 || ahead_may_stop(s, sel.v[i].task, held)) {
            kills_add(s, sel.v[i].task);
        } else {
            held++;
        }
    }
    MU_VEC_RELEASE(&sel);
    /* Other kills of this step may have left room only for victims that are held. */
    if (is_cut && s->kills_left < kills_per_step(s)) {
        s->kills_left = 0;
        (void)kills_have_room(s, a); /* this sets the timer */
    }
    return (uint32_t)victims - held;
}

/* ---- convergence, by goal ---- */

/* The number of instances that the app may keep. While instances leave their agents, this
 * number exceeds the app's instance count, because the replacements start before the
 * leaving instances are killed. */
static uint32_t allowed(const struct sched_app *a, const struct goal *g)
{
    struct moves_plan p;
    moves_plan(&a->tally, g->def, g->count, &p);
    return g->count + p.extra;
}

/* Must the stand-ins of a host that has returned stay? If so, look again later. */
static bool keeps_stand_ins(struct scheduler *s, struct sched_app *a)
{
    const struct mu_heap_node *next = &a->walk_timer.node;
    bool keeps = s->now.mono_ms < a->stand_ins_until_ms;
    if (keeps && (!mu_heap_has(next) || next->key > a->stand_ins_until_ms)) {
        timer_set(s, &a->walk_timer, a->stand_ins_until_ms);
    }
    return keeps;
}

/* A release can wait for its promotion for days, and kills no surplus meanwhile. So end
 * the stand-ins of both versions here, once the version is up without them. */
static void
end_held_stand_ins(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    if (a->stand_ins_until_ms == 0 || g->canaries == 0 || keeps_stand_ins(s, a) ||
        s->leaving.tasks > 0 || s->link != LINK_SUBSCRIBED) {
        return;
    }
    const uint32_t wanted[] = {g->canaries, g->def->instances};
    for (int old = 0; old <= 1; old++) {
        if (running(a, old, true) >= wanted[old]) {
            kill_class(s, a, old, CLASS_STARTING);
            (void)kill_running(s, a, g->def, old, false, UINT32_MAX);
            (void)kill_running(s, a, g->def, old, true,
                               running(a, old, true) - wanted[old]);
        }
    }
}

/* With GOAL_KEEP, no user has asked for fewer instances. So the scheduler kills surplus
 * instances only when it is certain that there are too many: the master is connected, the
 * state of all tasks is confirmed, and the time for agents to report after a start
 * (scale_apps_initial_ms) is over. */
static void converge_keep(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    bool sure = tally_both(&a->tally, CLASS_UNSURE) == 0 && s->may_kill_surplus &&
                s->link == LINK_SUBSCRIBED;
    if (sure && g->def == NULL) {
        kill_all(s, a); /* the app was deleted */
    } else if (sure && tally_both(&a->tally, CLASS_SILENT) == 0 &&
               !keeps_stand_ins(s, a)) {
        a->stand_ins_until_ms = 0;
        if (tally_alive(&a->tally) > allowed(a, g)) {
            kill_surplus(s, a, g->def, allowed(a, g), NULL);
        }
    }
    moves_settle(s, a, g);
}

static void converge_scale(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    /* A task whose state is not confirmed may have ended already, and then the app may
     * have no surplus. So until all tasks are confirmed, kill only the tasks that users
     * named. */
    bool sure = tally_both(&a->tally, CLASS_UNSURE) == 0 || g->count == 0;
    uint32_t keep = sure ? allowed(a, g) : UINT32_MAX;
    const struct mu_strings *victims = take_victims(a);
    if (tally_alive(&a->tally) > keep || victims->count > 0) {
        kill_surplus(s, a, g->def, keep, victims);
    }
    if (g->count == 0) {
        kill_class(s, a, 0, CLASS_INACTIVE);
        kill_class(s, a, 1, CLASS_INACTIVE);
    }
    moves_settle(s, a, g);
}

/* Count the instances that may be serving users: all instances that are up, and all old
 * instances that run.
 *
 * An old instance that is not up may still serve users: its health may not be known yet,
 * or its check may be wrong. So such instances count towards the minimum health capacity,
 * which limits how many of them may be killed. A restart still kills them before the
 * healthy instances. Marathon counts only healthy instances here. With Marathon's rule, a
 * deployment that is meant to repair unhealthy instances could get stuck here: the count
 * would be too low to allow any kill, and the old instances would leave no capacity for
 * new ones. */
static uint32_t serving(const struct sched_app *a)
{
    return tally_both(&a->tally, CLASS_UP) + running(a, 1, false);
}

static void
limits_of(const struct sched_app *a, const struct goal *g, struct rolling_limits *out)
{
    rolling_limits(g->count, &g->def->upgrade, app_is_tied(g->def), serving(a), out);
}

/* Count the surplus instances of the wanted configuration. There is a surplus when this
 * deployment has replaced a deployment that asked for more instances. */
static uint32_t new_surplus(const struct sched_app *a, const struct goal *g)
{
    const uint32_t *n = a->tally.n[0];
    /* An unsure instance may be dead, and the seeming surplus its stand-in. */
    uint32_t there = tally_present(&a->tally, 0) - n[CLASS_KILLING] - n[CLASS_UNSURE];
    return missing(there, g->count);
}

/* Kill the surplus instances of the wanted configuration: first those that do not run,
 * then those that are not up. Of the instances that are up, kill at most up_budget, so
 * that enough instances stay up. */
static void kill_new_surplus(struct scheduler *s,
                             struct sched_app *a,
                             const struct goal *g,
                             uint32_t up_budget)
{
    static const uint32_t absent[] = {CLASS_SILENT, CLASS_STARTING, CLASS_UNREACHABLE};
    uint32_t surplus = new_surplus(a, g);
    for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++) {
        uint32_t there = a->tally.n[0][absent[i]];
        if (there <= surplus) {
            kill_class(s, a, 0, absent[i]);
            surplus -= there;
        }
    }
    surplus -= kill_running(s, a, g->def, 0, false, surplus);
    surplus = surplus < up_budget ? surplus : up_budget;
    (void)kill_running(s, a, g->def, 0, true, surplus);
}

/* Kill instances of the old configuration. Instances that do not run are killed at once.
 * Running instances are killed only while enough others serve users, beginning with the
 * instances that are not up. A task whose state is not confirmed after a failover may be
 * up, so it stays. */
static void restart_kills(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    static const uint32_t absent[] = {CLASS_STARTING, CLASS_UNREACHABLE};
    struct rolling_limits l;
    limits_of(a, g, &l);
    for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++) {
        kill_class(s, a, 1, absent[i]);
    }
    /* An instance on a silent host may still serve users, so it ends last. */
    if (tally_unknown_running(&a->tally) == 0 || running(a, 0, true) >= g->count) {
        kill_class(s, a, 1, CLASS_INACTIVE);
        kill_class(s, a, 1, CLASS_SILENT);
    }
    uint32_t old = running(a, 1, true) + running(a, 1, false);
    bool has_victims = (l.kill_now > 0 && old > 0) || new_surplus(a, g) > 0;
    if (!has_victims || !begin_walk(s, a)) {
        return;
    }
    uint32_t up = tally_both(&a->tally, CLASS_UP), budget = l.kill_now;
    budget -= kill_running(s, a, g->def, 1, false, budget);
    /* The budget counts instances that are not up. Such an instance may have to stay for
     * now (resize_may_stop()), and then no instance that is up may end in its place. */
    budget = missing(budget, running(a, 1, false));
    budget -= kill_running(s, a, g->def, 1, true, budget);
    kill_new_surplus(s, a, g, budget);
    /* Falling below the minimum health here would be a bug, which scheduler_check()
     * reports in tests. */
    if (up >= l.min_healthy && tally_both(&a->tally, CLASS_UP) < l.min_healthy) {
        a->deployment->broke_min_health = true;
    }
}

static void kill_victims(struct scheduler *s, struct sched_app *a)
{
    const struct mu_strings *victims = take_victims(a);
    if (victims->count == 0) {
        return;
    }
    /* The list may have the victims of thousands of other apps too. */
    mu_omap_foreach_safe (e, &a->tasks) {
        struct sched_task *t = e->value;
        if (deployment_is_victim(victims, t->id)) {
            task_kill(s, t, false);
        }
    }
}

static void
converge_restart(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    kill_victims(s, a);
    /* Without the borrowed volumes, no successor could start. */
    if (!lending_must_wait(s, g->def)) {
        restart_kills(s, a, g);
    }
    /* The new version does its work and exits, so no instance will ever be up. */
    if (a->deployment->states[a->change].has_quit) {
        (void)kill_running(s, a, g->def, 1, false, UINT32_MAX);
        (void)kill_running(s, a, g->def, 1, true, UINT32_MAX);
    }
    struct rolling_limits l;
    limits_of(a, g, &l);
    if (handover_begin(s, a).is_ordered && l.max_capacity > g->count) {
        l.max_capacity = g->count + 1;
    }
    uint32_t of_new = missing(g->count, tally_present(&a->tally, 0));
    uint32_t room = missing(l.max_capacity,
                            tally_all_present(&a->tally) - a->tally.n[1][CLASS_SILENT]);
    queue_want(s, a, g->def, of_new < room ? of_new : room);
    a->launch.only_checks_room = false;
}

/* Kill the tasks whose home (homes/homes.h) is given up, because the volumes cannot be
 * destroyed while a task uses them. A kill command with `wipe` gives up the home, but can
 * leave such a task alive: if the task's launch was still being stored when the command
 * began, users could not see the task yet, so the command does not name it. */
static void kill_wiped(struct scheduler *s, struct sched_app *a)
{
    if (s->homes.given_up == 0) {
        return;
    }
    for (struct sched_home *h = homes_first(s, a->id); h != NULL; h = homes_next(s, h)) {
        if (h->state == HOME_GIVEN_UP && h->task != NULL) {
            task_kill(s, h->task, false);
        }
    }
}

static bool are_successors_ready(struct scheduler *s, struct sched_app *a)
{
    bool are_ready = true;
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if ((runs(t, 1, true) || runs(t, 1, false)) && !ahead_is_ready(s, t)) {
            are_ready = false;
        }
    }
    return are_ready;
}

/* As in a restart, a running instance stays until its host is ready for the successor. */
static void stop_for_jobs(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    static const uint32_t absent[] = {CLASS_STARTING, CLASS_UNREACHABLE, CLASS_SILENT,
                                      CLASS_INACTIVE};
    queue_want(s, a, NULL, 0);
    struct change_state *st = &a->deployment->states[a->change];
    st->is_ready_to_stop = !lending_must_wait(s, g->def) && are_successors_ready(s, a);
    if (!st->is_ready_to_stop || before_find_earlier_stop(s, a) != NULL) {
        return;
    }
    for (int old = 0; old <= 1; old++) {
        for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++) {
            kill_class(s, a, old, absent[i]);
        }
        (void)kill_running(s, a, g->def, old, false, UINT32_MAX);
        (void)kill_running(s, a, g->def, old, true, UINT32_MAX);
    }
}

static void pursue_goal(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    if (g->stops_for_jobs) {
        stop_for_jobs(s, a, g);
        return;
    }
    switch (g->mode) {
    case GOAL_KEEP:
        converge_keep(s, a, g);
        break;
    case GOAL_HOLD:
        end_held_stand_ins(s, a, g);
        hold_settle(s, a, g);
        break;
    case GOAL_SCALE:
        converge_scale(s, a, g);
        break;
    case GOAL_RESTART:
        converge_restart(s, a, g);
        break;
    case GOAL_STOP:
        kill_all(s, a);
        queue_want(s, a, NULL, 0);
        break;
    }
}

void converge_app(struct scheduler *s, struct sched_app *a)
{
    kill_wiped(s, a);
    if (a->def != NULL) {
        missing_guard(s, a->def);
    }
    struct goal g;
    goal_of(a, &g);
    a->is_held_back = g.is_held_back;
    handover_settle(s, a);
    if (partners_are_needed(g.def)) {
        partners_settle(s, a);
    }
    resize_settle(s, a, &g);
    bool holds_only = goal_only_holds(a);
    bool is_stop_held = stops_hold(s, a);
    if (!holds_only && !every_host_settle(s, a, &g)) {
        if (is_stop_held) {
            queue_want(s, a, NULL, 0);
        } else {
            pursue_goal(s, a, &g);
        }
    }
    if (g.def != NULL && g.def->disk_count > 0 && g.mode != GOAL_STOP) {
        lending_settle(s, g.def);
        missing_settle(s, a->id, g.count);
        homes_settle(s, a, g.count);
    } else if (g.def != NULL && g.def->disk_count == 0 && homes_first(s, a->id) != NULL) {
        /* The app has dropped its volumes. They keep their data, as after scaling down.
         */
        homes_settle(s, a, 0);
    }
    if (holds_only) {
        holders_settle(s, a, &g);
    }
    /* Replace unhealthy instances only now, because the code above may have killed some
     * of them already. */
    replacements_settle(s, a, &g);
    vacancies_settle(s, a, &g);
    announce_settle(s, a);
    if (a->deployment != NULL) {
        deployment_mark_dirty(s, a->deployment);
    }
}
