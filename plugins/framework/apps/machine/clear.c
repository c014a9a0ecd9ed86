/* See clear.h. */
#include "machine/clear.h"

#include "machine/apps/apps.h"
#include "machine/apps/definition.h"
#include "machine/commands/marks.h"
#include "machine/deployments/deployments.h"
#include "machine/homes/homes.h"
#include "machine/launch/offers.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/moves/leaving.h"
#include "machine/orphans/adopt.h"
#include "machine/store/answers.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

static void clear_tasks(struct scheduler *s)
{
    mu_map_foreach_safe (e, &s->tasks) {
        task_free(s, e->value);
    }
}

static void clear_apps(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->apps) {
        struct sched_app *a = e->value;
        /* This also removes the app from s->tree, and frees its service ports. */
        if (a->def != NULL) {
            app_define(s, a, NULL);
        }
        queue_want(s, a, NULL, 0);
        app_free(s, a);
    }
}

void scheduler_clear(struct scheduler *s)
{
    struct sched_timer *const timers[] = {
        &s->reconcile.all_timer, &s->reconcile.unsure_timer, &s->scale_timer,
        &s->demand.timer,        &s->store.retry_timer,      &s->store.slow_timer,
        &s->load_timer};
    /* Forget the commits in progress. The registry's answers would refer to state that is
     * freed here. */
    answers_forget(s);
    offers_release(s);
    struct mu_list *n;
    while ((n = mu_list_pop(&s->deployments)) != NULL) {
        deployment_free(mu_list_entry(n, struct deployment, link));
    }
    mu_omap_foreach (e, &s->apps) {
        struct sched_app *a = e->value;
        a->deployment = NULL;
        /* The next leader needs the record of the app's launch delay. Clear the flag, so
         * that the calls below do not remove that record from the registry. */
        a->launch.is_recorded = false;
    }
    /* app_free() requires an app without tasks, so free the tasks first. */
    clear_tasks(s);
    clear_apps(s);
    homes_clear(s);
    orphans_clear(s);
    marks_clear(s);
    leaving_clear(s);
    /* A timer of the old state must not fire while the records are being loaded. */
    for (size_t i = 0; i < sizeof(timers) / sizeof(timers[0]); i++) {
        timer_set(s, timers[i], MU_NEVER_MS);
    }
    s->framework_id = (struct mu_framework_id){0};
    s->framework_stored = false;
    s->running_deployments = 0;
    s->demand.suppressed = false;
    s->demand.new_work = false;
    s->demand.revives = s->demand.revived_ms = s->demand.declines = 0;
    s->demand.offered_ms = 0;
    s->reconcile.to_ask_all = 0;
    s->reconcile.to_ask = 0;
    s->store.slow_pause_ms = 0;
    s->may_kill_surplus = false;
    s->launches.in_flight = 0;
    s->launches.paused_until_ms = 0;
    s->last_version_ms = 0;
}
