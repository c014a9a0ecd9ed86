/* How long a launched task may take until it runs.
 *
 * --task_launch_timeout is measured from the launch. The timeout starts again when the
 * agent reports that a download or an image pull makes progress. It also starts again
 * with the first update after the agent was unreachable, or after a failover. timeouts.c
 * gives up the task when the timeout expires. */
#ifndef MU_APPS_MACHINE_TASKS_LAUNCH_TIME_H
#define MU_APPS_MACHINE_TASKS_LAUNCH_TIME_H

#include "machine/tasks/tasks.h"

/* Return the monotonic time at which t will be given up, or MU_NEVER_MS if t is not
 * waiting to start. */
uint64_t launch_time_end(const struct scheduler *s, const struct sched_task *t);
/* Return the monotonic time at which the launch timeout of t last started. */
uint64_t launch_time_start(const struct sched_task *t);
void launch_time_begin_anew(const struct scheduler *s, struct sched_task *t);
/* Handle the agent's report on the progress of a launch. `doing` describes the agent's
 * current step. The agent sends its next report within next_ms. t may be NULL. */
void launch_time_on_progress(const struct scheduler *s,
                             struct sched_task *t,
                             const char *doing,
                             uint64_t next_ms);

#endif
