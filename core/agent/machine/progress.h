/* Reports the progress of slow launches, which download files or pull an image.
 *
 * The app scheduler gives up on a task that does not start in time. It must not give up
 * while the launch makes progress, because a new launch would download everything again.
 * So the agent reports TASK_STARTING after one second, as a normal update. Then it polls
 * the launch at growing intervals. The code calls each poll a "look". If the launch has
 * made progress, the agent sends a TASK_STARTING without a uuid, together with the time
 * until the next poll. Such an update is not acknowledged and not repeated. */
#ifndef MU_AGENT_MACHINE_PROGRESS_H
#define MU_AGENT_MACHINE_PROGRESS_H

#include "agent/machine/structs.h"

/* The preparation of the container has begun. */
void agent_progress_begin(struct agent *a, struct task *t);
/* The launch has succeeded, failed, or was stopped. */
void agent_progress_end(struct agent *a, struct task *t);
void agent_progress_on_timer(struct agent *a, struct task *t);
void agent_progress_on_seen(struct agent *a, const struct agent_event *ev);
/* The master has registered this agent. The master may be new, so report the launches
 * again. */
void agent_progress_tell_anew(struct agent *a);

#endif
