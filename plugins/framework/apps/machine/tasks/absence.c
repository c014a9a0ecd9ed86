/* See absence.h. */
#include "machine/tasks/absence.h"

#include <string.h>

#include <muster/log.h>

#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/launch_time.h"
#include "machine/tasks/tasks.h"

/* Enough for the agent's updates, and for the proxies to use the task again. */
#define RETURN_MS 5000u
/* A return within CALM_MS of the last one keeps the surplus this many times longer. */
#define RELAPSE_FACTOR 4u
#define SURPLUS_MAX_MS 320000u
#define CALM_MS 900000u
#define SPARE_MS 5000u

static bool has_unshared_data(const struct mu_app *def)
{
    bool has = def->disk_count > 0 || def->borrows.count > 0;
    for (size_t i = 0; i < def->externals.count; i++) {
        has = has || !def->externals.v[i].is_shared;
    }
    return has;
}

static enum absence absence_on_dead_host(const struct sched_task *t)
{
    /* The current definition counts, because a change of it restarts nothing. But an
     * older version may have volumes that the current one has dropped. */
    const struct mu_app *def = t->app->def != NULL ? t->app->def : t->def;
    if (t->app->is_never_twice || def->never_twice || has_unshared_data(def) ||
        has_unshared_data(t->def)) {
        return ABSENCE_AWAITED;
    }
    if (app_wants_stand_ins(def)) {
        return ABSENCE_REPLACED;
    }
    if (def->every_host) {
        return ABSENCE_PASSED_OVER;
    }
    /* A deployment that goes on starts a successor while t may still run. */
    if (def->upgrade.max_over_ppm == 0) {
        return ABSENCE_AWAITED;
    }
    /* The host was probably dead before this launch, so there is nothing to wait for. */
    bool is_lost_launch = t->state == MU_TASK_STAGING && !def->unreachable.disabled &&
                          def->unreachable.inactive_after_ms == 0;
    return is_lost_launch ? ABSENCE_REPLACED : ABSENCE_PASSED_OVER;
}

static enum absence absence_now(const struct scheduler *s, const struct sched_task *t)
{
    if (t->phase != TASK_LAUNCHED) {
        return ABSENCE_NONE;
    }
    if ((t->agent->state & MU_HOST_SEEMS_DEAD) != 0) {
        return absence_on_dead_host(t);
    }
    if ((t->agent->state & MU_HOST_IS_SILENT) != 0) {
        return ABSENCE_AWAITED;
    }
    bool has_just_returned =
        t->absence == ABSENCE_REPLACED ||
        (t->absence == ABSENCE_RETURNED && s->now.mono_ms < task_rare(t)->trusted_ms);
    return has_just_returned ? ABSENCE_RETURNED : ABSENCE_NONE;
}

/* If a host comes and goes, the same stand-in serves for all its absences. */
static void note_return(const struct scheduler *s, struct sched_task *t)
{
    struct task_rare *r = task_edit_rare(t);
    bool is_relapse = r->trusted_ms != 0 && s->now.mono_ms < r->trusted_ms + CALM_MS;
    if (!is_relapse) {
        r->surplus_ms = RETURN_MS;
    } else if (r->surplus_ms < SURPLUS_MAX_MS) {
        r->surplus_ms *= RELAPSE_FACTOR;
    }
    r->trusted_ms = later_ms(s->now.mono_ms, RETURN_MS);
    uint64_t until_ms = later_ms(s->now.mono_ms, r->surplus_ms);
    if (until_ms > t->app->stand_ins_until_ms) {
        t->app->stand_ins_until_ms = until_ms;
    }
}

void absence_judge(struct scheduler *s, struct sched_task *t)
{
    enum absence was = t->absence, is = absence_now(s, t);
    t->absence = is;
    if (is == ABSENCE_REPLACED || was == ABSENCE_REPLACED) {
        t->inactive = is == ABSENCE_REPLACED;
    }
    if (is == was || t->phase != TASK_LAUNCHED) {
        return;
    }
    if (is == ABSENCE_REPLACED) {
        emit_log(s, MU_WARN, "a task on a silent host gets a stand-in: task=%s host=%s",
                 t->id, t->host->name);
        queue_places_changed(s, t->app);
    } else if (is == ABSENCE_RETURNED) {
        note_return(s, t);
    }
    if (absence_is_silent(was)) {
        launch_time_begin_anew(s, t);
    }
}

bool absence_excuses_end(const struct scheduler *s, const struct sched_task *t)
{
    /* The master must get the KILL, because it repeats it when the host returns. */
    return t->kill == KILL_STORED && absence_seems_dead(t->absence) &&
           s->link == LINK_SUBSCRIBED;
}

bool absence_spare(const struct scheduler *s, struct sched_task *t)
{
    const struct mu_app *def = t->app->def;
    if (def == NULL || !app_wants_stand_ins(def) ||
        tally_both(&t->app->tally, CLASS_UP) >= def->instances) {
        return false;
    }
    task_edit_rare(t)->spared_until_ms = later_ms(s->now.mono_ms, SPARE_MS);
    return true;
}

bool absence_has_agent_on(const struct scheduler *s, const char *hostname)
{
    mu_omap_foreach (e, &s->hosts.all) {
        const struct known_host *h = e->value;
        if ((h->state & MU_HOST_IS_CONNECTED) != 0 &&
            strcmp(h->all.hostname, hostname) == 0) {
            return true;
        }
    }
    return false;
}

uint64_t absence_unknown_end_ms(const struct scheduler *s, const struct sched_task *t)
{
    if (task_rare(t)->unknown_ms == 0) {
        return MU_NEVER_MS;
    }
    /* A registry can forget a host that is only cut off. `muster node remove` cannot name
     * such a host, so the user ends the wait by dropping `neverTwice` or the app. The
     * master repeats its answer, and each repetition leads here. */
    bool must_wait = t->app->def != NULL && t->app->is_never_twice && t->home == NULL &&
                     !absence_has_agent_on(s, t->host->name);
    return must_wait ? MU_NEVER_MS
                     : later_ms(task_rare(t)->unknown_ms, TASK_UNKNOWN_TIMEOUT_MS);
}
