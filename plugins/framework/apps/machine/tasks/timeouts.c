/* See timeouts.h. */
#include "machine/tasks/timeouts.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "machine/emit.h"
#include "machine/launch/bad_host.h"
#include "machine/launch/queue.h"
#include "machine/machine.h"
#include "machine/releases/faults.h"
#include "machine/states.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/kills.h"
#include "machine/tasks/launch_time.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/updates.h"
#include "machine/timers.h"

/* t has not started in time: report the failure and kill the task. */
static void give_up_launch(struct scheduler *s, struct sched_task *t)
{
    uint64_t waited_s = (s->now.mono_ms - launch_time_start(t)) / 1000;
    mu_auto_free char *why =
        task_rare(t)->doing != NULL
            ? mu_xasprintf("The task was killed, because its launch has made no progress "
                           "for %" PRIu64 " s. Its agent was %s",
                           waited_s, task_rare(t)->doing)
            : mu_xasprintf("The task was killed, because it did not start within %" PRIu64
                           " s",
                           waited_s);
    emit_log(s, MU_WARN,
             "replacing a task that did not start in time: task=%s state=%s reason=%s",
             t->id, mu_task_state_name(t->state), why);
    s->stats.failures++;
    queue_failed(s, t->app, t);
    if (!bad_host_moves_launch(s, t, why)) {
        /* Users see the reason as lastTaskFailure. */
        failure_remember(s, t, MU_TASK_FAILED, why);
        release_on_fault(s, t, NULL, "has not started", why);
    }
    task_kill(s, t, false);
}

static void give_up_unknown(struct scheduler *s, struct sched_task *t)
{
    /* No update will ever report the end of this task. So act as if the master had
     * reported TASK_GONE. */
    struct mu_task_status st = {
        .task_id = task_id_of(t),
        .agent_id = t->agent->id,
        .state = MU_TASK_GONE,
        .message = "the master does not know the task, and no agent has reported it"};
    task_on_update(s, &st, NULL);
}

static void on_unreachable_timer(struct scheduler *s, struct sched_task *t)
{
    /* The first time limit is inactiveAfterSeconds. The second one is
     * expungeAfterSeconds. */
    if (!t->inactive) {
        t->inactive = true;
        queue_places_changed(s, t->app);
        emit_log(s, MU_WARN, "replacing a task whose agent is unreachable: task=%s",
                 t->id);
        emit_instance_event(s, t);
        task_touch(s, t);
        return;
    }
    if (absence_spare(s, t)) {
        task_touch(s, t);
    } else {
        task_forget(s, t);
    }
}

void task_on_timer(struct scheduler *s, struct sched_task *t)
{
    /* The branches have the same order as in deadline() in tasks.c, which set the
     * timer. */
    if (absence_unknown_end_ms(s, t) <= s->now.mono_ms) {
        give_up_unknown(s, t);
    } else if (absence_excuses_end(s, t)) {
        task_send_kill(s, t);
        task_forget(s, t);
    } else if (t->kill != KILL_NONE) {
        task_send_kill(s, t);
        task_touch(s, t);
    } else if (t->confirmed && t->state == MU_TASK_UNREACHABLE) {
        on_unreachable_timer(s, t);
    } else if (t->confirmed && t->absence == ABSENCE_NONE &&
               t->state == MU_TASK_RUNNING) {
        t->settled = true;
        task_touch(s, t);
    } else if (!t->confirmed || t->absence != ABSENCE_NONE ||
               launch_time_end(s, t) > s->now.mono_ms) {
        /* ABSENCE_RETURNED is over, or since the timer was set, the launch has made
         * progress or the app has got `neverTwice`. So set the timer again. */
        task_touch(s, t);
    } else {
        give_up_launch(s, t);
    }
}
