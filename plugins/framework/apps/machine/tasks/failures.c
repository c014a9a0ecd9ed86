/* See failures.h. */
#include "machine/tasks/failures.h"

#include "base/alloc.h"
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
    /* Users only see the last failure, so the new failure replaces the previous one. */
    failure_release(t->app->failure);
    t->app->failure = f;
    store_failure(s, t->app->id);
}
