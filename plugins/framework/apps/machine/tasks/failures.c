/* See failures.h. */
#include "machine/tasks/failures.h"

#include "apps/compose_service.h"
#include "base/alloc.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/apps/same_task.h"
#include "machine/apps/workers.h"
#include "machine/machine.h"
#include "machine/store/batch.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"

void failure_remember(struct scheduler *s,
                      const struct sched_task *t,
                      uint32_t state,
                      const char *message)
{
    /* Users do not see a deleted app, so its record would be useless. */
    if (t->app->def == NULL) {
        return;
    }
    struct scheduler_failure_record *f = MU_NEW(struct scheduler_failure_record);
    f->app_id = mu_xstrdup(t->app->id);
    f->task_id = mu_xstrdup(t->id);
    f->host = mu_xstrdup(t->host->name);
    f->message = mu_xstrdup(message);
    f->agent_id = t->agent->id;
    f->state = state;
    f->wall_ms = s->now.wall_ms;
    f->version_ms = t->version_ms;
    if (t->app->failure != NULL) {
        f->finished = t->app->failure->finished;
        f->finished_config_ms = t->app->failure->finished_config_ms;
        f->restarts = t->app->failure->restarts;
        f->given_up = t->app->failure->given_up;
    }
    /* Users only see the last failure, so the new failure replaces the previous one. */
    failure_release(t->app->failure);
    t->app->failure = f;
    store_failure(s, t->app->id);
}

static bool may_end(const struct sched_task *t)
{
    /* A host that shuts down may stop a server before its agent does. */
    return t->def->may_finish && t->app->def != NULL && !t->is_leaving;
}

/* Remember the end of t. Returns the record in which to count it, or NULL. */
static struct scheduler_failure_record *open_counts(struct scheduler *s,
                                                    const struct sched_task *t,
                                                    uint32_t state,
                                                    const char *message)
{
    struct sched_app *a = t->app;
    const struct scheduler_failure_record *last = a->failure;
    int64_t config_ms = (t->is_old ? t->def : a->def)->last_config_ms;
    /* A straggler must not replace the count of a newer configuration. But a paused
     * release launches the old one again, and would do so without end if that did not
     * count. */
    bool is_straggler = last != NULL && last->finished_config_ms > config_ms &&
                        t->staged_ms < last->wall_ms;
    /* A leader may have stored the count, but not the task's end. */
    if (is_straggler || (last != NULL && texts_equal(last->task_id, t->id))) {
        return NULL;
    }
    failure_remember(s, t, state, message);
    struct scheduler_failure_record *f = a->failure;
    if (f->finished_config_ms != config_ms) {
        f->finished = f->restarts = f->given_up = 0;
    }
    f->finished_config_ms = config_ms;
    return f;
}

bool failure_take_finish(struct scheduler *s,
                         const struct sched_task *t,
                         const char *message)
{
    if (!may_end(t)) {
        return false;
    }
    struct scheduler_failure_record *f = open_counts(s, t, MU_TASK_FINISHED, message);
    if (f != NULL) {
        f->finished++;
    }
    return true;
}

/* A script that sets something up often fails when it finds its work done. Nobody has
 * asked for it to be repeated without end. */
static bool is_repetition(const struct sched_task *t, const struct mu_app *def)
{
    const struct scheduler_failure_record *f = t->app->failure;
    if (!def->reruns || def->may_end_at_start || f == NULL || f->finished == 0) {
        return false;
    }
    const struct mu_app *ended = app_version(t->app, f->finished_config_ms);
    return ended != NULL && app_same_task_by_tag(ended, def);
}

bool failure_has_limit(const struct sched_app *a, const struct mu_app *def)
{
    return def->has_max_restarts ||
           (def->compose != NULL && def->compose->restarts_only_as_server &&
            def->may_finish && !def->may_end_at_start && workers_include(a, def));
}

void failure_take_crash(struct scheduler *s,
                        const struct sched_task *t,
                        const char *message)
{
    const struct mu_app *def = t->is_old ? t->def : t->app->def;
    if (!may_end(t) || !(failure_has_limit(t->app, def) || is_repetition(t, def))) {
        failure_remember(s, t, MU_TASK_FAILED, message);
        return;
    }
    struct scheduler_failure_record *f = open_counts(s, t, MU_TASK_FAILED, message);
    if (f != NULL && f->restarts < (uint64_t)def->max_restarts * def->instances) {
        f->restarts++;
    } else if (f != NULL) {
        f->finished++;
        f->given_up++;
    }
}

uint32_t failure_finished(const struct sched_app *a, const struct mu_app *def)
{
    return def != NULL && def->may_finish && a->failure != NULL &&
                   a->failure->finished_config_ms == def->last_config_ms
               ? a->failure->finished
               : 0;
}

uint32_t failure_given_up(const struct sched_app *a)
{
    return failure_finished(a, a->def) > 0 ? a->failure->given_up : 0;
}

bool failure_has_ended(const struct sched_app *a)
{
    uint32_t ended = failure_finished(a, a->def);
    return ended > 0 && ended >= a->def->instances;
}

bool failure_may_be_tolerated(const struct sched_app *a)
{
    const struct mu_app *def = a->def;
    return def->may_end_at_start || (def->may_finish && !failure_has_limit(a, def) &&
                                     plug_is_compose_service(def));
}

const struct scheduler_failure_record *failure_tolerated(const struct sched_app *a)
{
    const struct scheduler_failure_record *f = a->failure;
    if (a->def == NULL || f == NULL || !failure_may_be_tolerated(a)) {
        return NULL;
    }
    return f->state == MU_TASK_FAILED && f->version_ms >= a->def->last_config_ms ? f
                                                                                 : NULL;
}
