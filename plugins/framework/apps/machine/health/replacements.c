/* See replacements.h. */
#include "machine/health/replacements.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/emit.h"
#include "machine/health/replacement_counts.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/releases/faults.h"
#include "machine/releases/migration.h"
#include "machine/states.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/tally.h"
#include "machine/tasks/tasks.h"

#define SHARE 10u /* one instance in ten may be replaced at a time */

/* ---- which instances are replaced now ---- */

/* The number of instances that may be replaced at a time. */
static uint32_t at_once(uint32_t instances)
{
    return instances > SHARE ? instances / SHARE : 1;
}

static bool is_full(const struct replacements *r)
{
    return r->under_way + r->owed >= at_once(r->instances);
}

void replacements_failed(struct scheduler *s, struct sched_task *t)
{
    struct replacements *r = &t->app->replacements;
    /* At the limit, t must wait. If t is itself a replacement, its failure frees a place
     * under the limit. Other failing instances get that place first, so t is replaced at
     * once only if no other instance is failing. */
    bool has_turn = !is_full(r) || (t->is_replacement && r->failing == 0);
    if (t->verdict.is_failing && has_turn && !mu_list_linked(&t->news)) {
        mu_list_append(&r->news, &t->news);
        app_mark_dirty(s, t->app);
    }
}

/* As in Marathon, killing an unhealthy instance is recorded as the app's last failure.
 * Otherwise users could not see why an app with failing checks never becomes healthy.
 * They would only see each new instance as "not healthy yet". */
static void remember(struct scheduler *s, struct sched_task *t, const char *cause)
{
    mu_auto_free char *message = cause[0] != '\0'
                                     ? mu_xasprintf("a health check failed (%s)", cause)
                                     : mu_xstrdup("a health check failed");
    t->has_crashed = true;
    failure_remember(s, t, MU_TASK_KILLED, message);
    release_on_fault(s, t, NULL, "was unhealthy", cause);
}

void replacements_take_end(struct scheduler *s,
                           struct sched_task *t,
                           const struct mu_task_status *status)
{
    /* The master's answers to RECONCILE only repeat the last health. */
    if (t->kill == KILL_NONE && status->state == MU_TASK_KILLED &&
        status->source == MU_SOURCE_EXECUTOR && status->has_healthy && !status->healthy) {
        remember(s, t, "Mesos has killed the task");
    }
}

static void replace(struct scheduler *s, struct sched_task *t)
{
    const struct mu_check_result *r = &t->results.v[t->verdict.failed];
    const char *cause = r->cause != NULL ? r->cause : "";
    emit_log(s, MU_WARN, "replacing an unhealthy task: task=%s failures=%u cause=%s",
             t->id, r->failures, cause);
    struct mu_event *ev = emit_task_news(s, MU_EV_HEALTH_KILL, t);
    ev->text = mu_arena_strdup(&s->arena, cause);
    queue_failed(s, t->app, t);
    remember(s, t, cause);
    replacement_counts_set(t, true);
    task_kill(s, t, false);
}

/* Log that unhealthy instances have to wait. The line is logged again only after the app
 * has had no failing instances. */
static void tell_limit(struct scheduler *s, struct sched_app *a)
{
    struct replacements *r = &a->replacements;
    if (r->failing > 0 && is_full(r) && !r->is_told) {
        r->is_told = true;
        emit_log(s, MU_WARN,
                 "replacement of unhealthy tasks is delayed, because the limit is "
                 "reached: app=%s waiting=%u "
                 "at_once=%u",
                 a->id, r->failing, at_once(r->instances));
    }
}

/* `owed` counts the replacements that must still be launched. Here it is higher by
 * `count` than the number of missing instances, so `count` of these replacements will
 * never be launched. This happens in a restart, which launches new instances before the
 * unhealthy instances are killed. So count the new instances that are not healthy yet as
 * the replacements. */
static void hand_over(struct sched_app *a, uint32_t count)
{
    a->replacements.owed -= count;
    for (struct mu_omap_entry *e = a->tasks.first; e != NULL && count > 0; e = e->next) {
        struct sched_task *t = e->value;
        bool is_coming =
            t->is_counted && !t->counted_old &&
            (t->counted_class == CLASS_STARTING || t->counted_class == CLASS_SETTLING);
        if (is_coming && !t->is_replacement && !t->is_failing) {
            replacement_counts_set(t, true);
            count--;
        }
    }
}

void replacements_settle(struct scheduler *s, struct sched_app *a, const struct goal *g)
{
    struct replacements *r = &a->replacements;
    uint32_t there = tally_present(&a->tally, 0);
    there += g->mode == GOAL_RESTART ? 0 : tally_present(&a->tally, 1);
    uint32_t missing = g->count > there ? g->count - there : 0;
    if (r->owed > missing) {
        hand_over(a, r->owed - missing);
    }
    r->instances = g->count;
    bool is_wanted = g->def != NULL && g->mode != GOAL_STOP;
    /* Once all new instances exist, a restart kills the old ones itself. Before that, an
     * unhealthy old instance may occupy the capacity that a new instance needs. */
    bool with_old = g->mode != GOAL_RESTART || missing > 0;
    struct mu_list *n;
    while ((n = mu_list_pop(&r->news)) != NULL) {
        struct sched_task *t = mu_list_entry(n, struct sched_task, news);
        if (!t->verdict.was_good && migration_blocks_rollback(a)) {
            continue; /* it may be migrating its data */
        }
        if (t->is_failing && is_wanted && !is_full(r) && (with_old || !t->counted_old)) {
            replace(s, t);
        }
    }
    r->is_told = r->is_told && r->failing > 0;
    tell_limit(s, a);
}

void replacements_waiting_for(const struct sched_app *a, struct mu_buf *out)
{
    const struct replacements *r = &a->replacements;
    if (r->failing > 0 && is_full(r)) {
        (void)mu_buf_printf(out,
                            ", %" PRIu32 " unhealthy to be replaced later, at most "
                            "%" PRIu32 " at a time",
                            r->failing, at_once(r->instances));
    }
}

/* ---- after a failover ---- */

static bool has_health_checks(const struct mu_app *def)
{
    bool yes = false;
    for (size_t i = 0; def != NULL && i < def->checks.count; i++) {
        yes = yes || def->checks.v[i].purpose == MU_CHECK_HEALTH;
    }
    return yes;
}

void replacements_restore_task(struct sched_task *t)
{
    bool was_killed = t->kill != KILL_NONE && t->verdict.is_failing;
    bool is_new = t->kill == KILL_NONE && !t->verdict.is_failing && !t->verdict.was_good;
    if (has_health_checks(t->def) && (was_killed || is_new)) {
        replacement_counts_set(t, true);
    }
}

void replacements_restore(struct sched_app *a)
{
    /* Count missing instances as owed replacements, except during a deployment, which may
     * not have launched them yet. */
    uint32_t there = tally_present(&a->tally, 0) + tally_present(&a->tally, 1);
    if (a->deployment == NULL && has_health_checks(a->def) && a->def->instances > there) {
        a->replacements.owed = a->def->instances - there;
    }
}
