/* See tasks.h. */
#include "machine/tasks/tasks.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"
#include "containers/partners.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/emit.h"
#include "machine/health/announce.h"
#include "machine/health/docker_health.h"
#include "machine/health/replacement_counts.h"
#include "machine/homes/homes.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/launch_time.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/walk.h"
#include "machine/timers.h"

struct sched_task *task_get(const struct scheduler *s, const char *id)
{
    return task_index_get(&s->tasks, id);
}

struct sched_task *task_of_update(const struct scheduler *s,
                                  const struct mu_task_id *id,
                                  struct scheduler_container **out_container)
{
    struct sched_task *t = task_get(s, id->s);
    struct mu_task_id instance;
    *out_container = NULL;
    const char *name = t == NULL ? container_split_id(id, &instance) : NULL;
    struct sched_task *owner = name != NULL ? task_get(s, instance.s) : NULL;
    if (owner != NULL) {
        *out_container = containers_find(&owner->containers, name);
    }
    return *out_container != NULL ? owner : t;
}

struct sched_task *task_add(struct scheduler *s, struct sched_app *a, const char *id)
{
    struct mu_task_id checked;
    int rc = MU_ID_SET(&checked, "task id", id, NULL);
    MU_ASSERT(rc == 0);
    struct sched_task *t = MU_NEW(struct sched_task);
    t->app = a;
    t->timer.kind = TIMER_TASK;
    mu_list_init(&t->unheard);
    mu_list_init(&t->known);
    mu_list_init(&t->news);
    mu_list_append(&s->known, &t->known);
    /* with_tasks lists only the apps that have tasks, so that queries about tasks need
     * not visit the other apps. */
    if (a->tasks.count == 0) {
        mu_omap_put(&s->with_tasks, a->id, a);
    }
    mu_omap_put(&a->tasks, id, t);
    /* Ids begin with their time, so a new task is usually the last. */
    const struct mu_omap_entry *last = a->tasks.last;
    t->id = (last->value == t ? last : mu_omap_find(&a->tasks, id))->key;
    task_index_add(&s->tasks, t);
    replacement_counts_add(t);
    return t;
}

void task_set_ports(struct sched_task *t, const uint16_t *ports, size_t count)
{
    MU_PRE(t->port_count == 0);
    for (size_t i = 0; i < count; i++) {
        t->port_count += ports[i] != 0;
    }
    uint16_t *to = t->few_ports;
    if (t->port_count > MU_COUNT_OF(t->few_ports)) {
        to = t->many_ports = mu_xcalloc(t->port_count, sizeof(*ports));
    }
    for (size_t i = 0; i < count; i++) {
        if (ports[i] != 0) {
            *to++ = ports[i];
        }
    }
}

static void uncount(struct scheduler *s, struct sched_task *t)
{
    if (!t->is_counted) {
        return;
    }
    /* The task may have changed since it was counted. So use the class in which it was
     * counted. */
    t->app->tally.n[t->counted_old][t->counted_class]--;
    t->app->tally.leaving[t->counted_class] -= t->counted_leaving;
    t->app->tally.shown[t->counted_shown]--;
    t->app->tally.unknown[t->counted_shown] -= t->counted_unknown;
    s->leaving.tasks -= t->counted_leaving;
    s->unsure_count -= t->counted_class == CLASS_UNSURE;
    t->is_counted = false;
    agents_count_task(t, false);
}

static void set_unheard(struct scheduler *s, struct sched_task *t, bool unheard)
{
    if (unheard == mu_list_linked(&t->unheard)) {
        return;
    }
    if (unheard) {
        mu_list_append(&s->unheard, &t->unheard);
        s->unheard_count++;
        /* When this timer fires, reconcile_unsure() asks the master about t. */
        if (!mu_heap_has(&s->reconcile.unsure_timer.node)) {
            timer_set(s, &s->reconcile.unsure_timer,
                      later_ms(s->now.mono_ms, s->reconcile.unsure_delay_ms));
        }
    } else {
        mu_list_remove(&t->unheard);
        s->unheard_count--;
    }
}

void task_uses_home(struct scheduler *s, struct sched_task *t)
{
    if (t->home != NULL && !t->home->has_data) {
        t->home->has_data = true;
        store_home(s, t->home);
    }
}

/* Detach t from its home, so that the next task of the instance can start in that
 * home. */
static void leave_home(struct sched_task *t)
{
    if (t->home != NULL) {
        t->home->task = NULL;
        t->home = NULL;
    }
}

void task_free(struct scheduler *s, struct sched_task *t)
{
    uncount(s, t);
    announce_task(t, false);
    replacement_counts_end(t);
    set_unheard(s, t, false);
    leave_home(t);
    mu_list_remove(&t->known);
    timer_set(s, &t->timer, MU_NEVER_MS);
    task_index_remove(&s->tasks, t);
    (void)mu_omap_remove(&t->app->tasks, t->id); /* this frees the id */
    if (t->app->tasks.count == 0) {
        (void)mu_omap_remove(&s->with_tasks, t->app->id);
    }
    /* Without this task the app may want another instance, or a deleted app may be ready
     * to be freed. */
    app_mark_dirty(s, t->app);
    mu_app_unref(t->def);
    agents_remove_task(s, t);
    if (t->rare != NULL) {
        free(t->rare->left_home);
        free(t->rare->doing);
        free(t->rare->partner);
        free(t->rare->held_for);
        port_watch_release(&t->rare->listeners.watch);
        free(t->rare);
    }
    free(t->ip);
    if (t->port_count > MU_COUNT_OF(t->few_ports)) {
        free(t->many_ports);
    }
    mu_check_results_release(&t->results);
    containers_release(&t->containers);
    free(t);
}

/* ---- classes ---- */

/* Put t into its class, and update everything that is counted by class. */
static void recount(struct scheduler *s, struct sched_task *t)
{
    uncount(s, t);
    set_unheard(s, t, t->phase == TASK_LAUNCHED && !t->confirmed);
    announce_task(t, t->phase != TASK_ENDED);
    if (t->phase == TASK_ENDED) {
        replacement_counts_end(t);
        return;
    }
    t->counted_old = t->is_old || t->is_leaving;
    t->counted_leaving = t->is_leaving;
    t->counted_class = (uint8_t)tally_class_of(t);
    t->counted_shown = (uint8_t)tally_shown_as(t);
    t->counted_unknown = tally_is_unknown(t);
    t->is_counted = true;
    t->app->tally.n[t->counted_old][t->counted_class]++;
    t->app->tally.leaving[t->counted_class] += t->counted_leaving;
    t->app->tally.shown[t->counted_shown]++;
    t->app->tally.unknown[t->counted_shown] += t->counted_unknown;
    s->leaving.tasks += t->counted_leaving;
    s->unsure_count += t->counted_class == CLASS_UNSURE;
    replacement_counts_update(t);
    agents_count_task(t, true);
}

/* ---- time ---- */

/* Use the app's current definition, so that a user can change the strategy for tasks
 * whose agent is already unreachable. A deleted app has no current definition, so use the
 * task's definition in that case. */
static const struct mu_unreachable_strategy *strategy_of(const struct sched_task *t)
{
    static const struct mu_unreachable_strategy disabled = {.disabled = true};
    if (t->app->is_never_twice) {
        return &disabled;
    }
    return t->app->def != NULL ? &t->app->def->unreachable : &t->def->unreachable;
}

bool task_must_be_awaited(const struct sched_task *t)
{
    /* A user who wipes an instance has given up its data. */
    bool is_given_up = t->home != NULL && t->home->state == HOME_GIVEN_UP;
    return (t->app->is_never_twice || app_is_tied(t->def) || t->def->borrows.count > 0) &&
           strategy_of(t)->disabled && !is_given_up;
}

static uint64_t unreachable_deadline(const struct sched_task *t)
{
    const struct mu_unreachable_strategy *u = strategy_of(t);
    if (u->disabled) {
        return MU_NEVER_MS;
    }
    uint64_t after_ms = t->inactive ? u->expunge_after_ms : u->inactive_after_ms;
    if (slots_are_wanted(t->app->def) && after_ms < SLOTS_KEEP_LOST_MS) {
        after_ms = SLOTS_KEEP_LOST_MS;
    }
    uint64_t at_ms = later_ms(task_rare(t)->unreachable_ms, after_ms);
    return at_ms > task_rare(t)->spared_until_ms ? at_ms : task_rare(t)->spared_until_ms;
}

static bool lacks_health(const struct sched_task *t)
{
    return t->verdict.is_checked && t->verdict.health != HEALTH_GOOD;
}

static uint64_t settle_deadline(const struct sched_task *t)
{
    if (t->settled) {
        return MU_NEVER_MS;
    }
    uint64_t opened_ms = task_rare(t)->listeners.opened_ms;
    return opened_ms != 0 ? later_ms(opened_ms, SCHED_SETTLE_LISTENING_MS)
                          : later_ms(t->running_ms, SCHED_SETTLE_MS);
}

/* Return the time at which the timer of t must fire if no update arrives earlier.
 * task_on_timer() in timeouts.c decides what happens at that time. */
static uint64_t deadline(const struct scheduler *s, const struct sched_task *t)
{
    if (t->phase != TASK_LAUNCHED) {
        return MU_NEVER_MS;
    }
    uint64_t at = absence_unknown_end_ms(s, t);
    uint64_t other = MU_NEVER_MS;
    if (absence_excuses_end(s, t)) {
        other = s->now.mono_ms;
    } else if (t->kill != KILL_NONE) {
        /* Repeat KILL until the task has ended, because a message may get lost. */
        other = t->kill == KILL_STORED
                    ? later_ms(task_kill_leaves_ms(t), s->cfg.kill_retry_ms)
                    : MU_NEVER_MS;
    } else if (t->confirmed && t->state == MU_TASK_UNREACHABLE) {
        other = unreachable_deadline(t);
    } else if (t->absence != ABSENCE_NONE) {
        /* A launch on a silent host does not fail, because the app is not to blame. */
        other = t->absence == ABSENCE_RETURNED ? task_rare(t)->trusted_ms : MU_NEVER_MS;
    } else if (t->confirmed && t->state == MU_TASK_RUNNING) {
        other = settle_deadline(t);
    } else if (t->confirmed) {
        other = launch_time_end(s, t);
    } /* else: its agent may not have registered again yet, so wait */
    return at < other ? at : other;
}

/* The apps that may join a task of def must look at it again: see launch/partners.h. */
static void wake_joiners(struct scheduler *s, const struct mu_app *def)
{
    for (size_t i = 0; def != NULL && i < def->parameters.count; i++) {
        const struct mu_pair *p = &def->parameters.v[i];
        if (!plug_option_is_in(PLUG_OPTIONS_SHARE, p->key)) {
            continue;
        }
        const struct plug_app_id id = plug_sibling_id(def->id, p->value);
        struct sched_app *joiner = app_get(s, id.s);
        if (joiner != NULL) {
            app_mark_dirty(s, joiner);
            /* The master holds back the offers that were refused. */
            s->demand.new_work = s->demand.new_work || joiner->launch.is_ready;
        }
    }
}

void task_touch(struct scheduler *s, struct sched_task *t)
{
    t->app->has_had_pods = t->app->has_had_pods || t->containers.count > 0;
    absence_judge(s, t);
    t->is_excused = t->app->excuses_health && !t->is_old && t->settled &&
                    docker_health_of(t) == HEALTH_BAD;
    recount(s, t);
    vacancies_note_task(s, t);
    timer_set(s, &t->timer, deadline(s, t));
    wake_joiners(s, t->def);
    app_mark_dirty(s, t->app);
}

void task_stop_checks(struct scheduler *s, struct sched_task *t)
{
    if (s->cfg.has_remote_master && task_rare(t)->asked_in != 0) {
        task_edit_rare(t)->asked_in = 0;
        struct mu_msg m;
        mu_msg_init(&m, MU_MSG_SET_CHECKS);
        m.task_id = task_id_of(t);
        emit_send(s, &m);
    }
}

void task_end(struct scheduler *s, struct sched_task *t, uint32_t state)
{
    task_stop_checks(s, t);
    if (t->phase == TASK_LAUNCHED && !t->never_ran) {
        task_uses_home(s, t);
    }
    /* The commit that removes the task's record also stores this home (store/commits.c).
     */
    if (t->home != NULL && t->home->has_data && !t->home->is_data_stored) {
        task_edit_rare(t)->left_home = mu_xstrdup(t->home->key);
    }
    t->state = (uint8_t)state;
    t->phase = (uint8_t)mu_sm_move(&task_phase_sm, t->phase, TASK_ENDED);
    leave_home(t);
    /* Without this task, a constraint may allow an agent that was refused earlier. */
    queue_places_changed(s, t->app);
    task_touch(s, t);
    if (t->is_leaving) {
        agents_task_has_left(s, t);
    }
    /* Instances of apps with `everyHost` wait for the other tasks to leave. */
    for (const struct mu_omap_entry *e = s->hosts.apps.first; e != NULL && t->is_leaving;
         e = e->next) {
        app_mark_dirty(s, e->value);
    }
}

void task_judge_all(struct scheduler *s, struct sched_app *a)
{
    struct wanted_memo memo = {0};
    TASK_WALK(walk, a);
    for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        bool was_old = t->is_old;
        t->is_old = wanted_judge(&memo, t);
        /* The timer of a healthy task does not depend on the app. */
        if (t->is_old != was_old || t->state != MU_TASK_RUNNING || !t->is_counted ||
            t->absence != ABSENCE_NONE || lacks_health(t)) {
            task_touch(s, t);
        }
    }
    /* Constraints count only tasks of the wanted configuration. */
    queue_places_changed(s, a);
}
