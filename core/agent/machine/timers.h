/* The timers of all tasks. One heap holds the earliest timer of each task, so an event
 * costs little even with thousands of tasks. Setting a timer replaces its old time, and
 * MU_NEVER_MS turns it off. agent_timer_take() also turns off the timer that it
 * returns. */
#ifndef MU_AGENT_MACHINE_TIMERS_H
#define MU_AGENT_MACHINE_TIMERS_H

#include "agent/machine/structs.h"

void agent_timer_set(struct agent *a,
                     struct task *t,
                     enum task_timer which,
                     uint64_t at_ms);
/* Take a timer that is due. Returns false if there is none. */
bool agent_timer_take(struct agent *a, struct task **out_task, enum task_timer *out);
/* Remove the timers of a task that will be freed. */
void agent_timers_forget(struct agent *a, struct task *t);

#endif
