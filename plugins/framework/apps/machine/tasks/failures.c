/* See failures.h. */
#include "machine/tasks/failures.h"

#include "base/alloc.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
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
    }
    /* Users only see the last failure, so the new failure replaces the previous one. */
    failure_release(t->app->failure);
    t->app->failure = f;
    store_failure(s, t->app->id);
}

bool failure_take_finish(struct scheduler *s,
                         const struct sched_task *t,
                         const char *message)
{
    struct sched_app *a = t->app;
    /* A host that shuts down may stop a server before its agent does. */
    if (!t->def->may_finish || a->def == NULL || t->is_leaving) {
        return false;
    }
    const struct scheduler_failure_record *last = a->failure;
    int64_t config_ms = (t->is_old ? t->def : a->def)->last_config_ms;
    /* A straggler must not replace the count of a newer configuration. But a paused
     * release launches the old one again, and would do so without end if that did not
     * count. */
    bool is_straggler = last != NULL && last->finished_config_ms > config_ms &&
                        t->staged_ms < last->wall_ms;
    /* A leader may have stored the count, but not the task's end. */
    if (is_straggler || (last != NULL && texts_equal(last->task_id, t->id))) {
        return true;
    }
    failure_remember(s, t, MU_TASK_FINISHED, message);
    struct scheduler_failure_record *f = a->failure;
    f->finished = f->finished_config_ms == config_ms ? f->finished + 1 : 1;
    f->finished_config_ms = config_ms;
    return true;
}

uint32_t failure_finished(const struct sched_app *a, const struct mu_app *def)
{
    return def != NULL && def->may_finish && a->failure != NULL &&
                   a->failure->finished_config_ms == def->last_config_ms
               ? a->failure->finished
               : 0;
}

const struct scheduler_failure_record *failure_tolerated(const struct sched_app *a)
{
    const struct scheduler_failure_record *f = a->failure;
    return a->def != NULL && a->def->may_end_at_start && f != NULL &&
                   f->state == MU_TASK_FAILED && f->version_ms >= a->def->last_config_ms
               ? f
               : NULL;
}
