/* See launch_time.h. */
#include "machine/tasks/launch_time.h"

#include "machine/launch/launches.h"
#include "machine/machine.h"
#include "machine/releases/faults.h"
#include "machine/states.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"
#include "machine/timers.h"

uint64_t launch_time_start(const struct sched_task *t)
{
    uint64_t progress_ms = task_rare(t)->progress_ms;
    return progress_ms > t->launched_ms ? progress_ms : t->launched_ms;
}

uint64_t launch_time_end(const struct scheduler *s, const struct sched_task *t)
{
    if (t->state != MU_TASK_STAGING && t->state != MU_TASK_STARTING) {
        return MU_NEVER_MS;
    }
    uint64_t from_ms = launch_time_start(t);
    uint64_t launch = later_ms(later_ms(from_ms, task_rare(t)->next_report_ms),
                               s->cfg.launch_timeout_ms);
    uint64_t confirm = later_ms(from_ms, s->cfg.launch_confirm_timeout_ms);
    /* The agent confirms the launch when it reports a state after TASK_STAGING. Until
     * then, launch_confirm_timeout_ms limits the wait too. */
    return t->state == MU_TASK_STAGING && confirm < launch ? confirm : launch;
}

void launch_time_begin_anew(const struct scheduler *s, struct sched_task *t)
{
    /* A running task can only start again after it was unreachable. */
    if (t->state != MU_TASK_RUNNING) {
        task_edit_rare(t)->progress_ms = s->now.mono_ms;
    }
}

void launch_time_on_progress(const struct scheduler *s,
                             struct sched_task *t,
                             const char *doing,
                             uint64_t next_ms)
{
    if (t == NULL || t->phase != TASK_LAUNCHED || t->state != MU_TASK_STARTING) {
        return;
    }
    /* Leave the task's timer as it is. When the timer fires, timeouts.c sets it to the
     * new deadline. */
    launch_time_begin_anew(s, t);
    task_edit_rare(t)->next_report_ms = next_ms;
    /* A version that keeps crashing may pull its image at each start. */
    if (!t->is_old && failure_tolerated(t->app) == NULL) {
        release_progress(s, t->app, next_ms);
    }
    mu_text_set(&task_edit_rare(t)->doing, doing[0] != '\0' ? doing : NULL);
}
