/* Starts and ends executors, and handles their calls. A "custom" executor is a program of
 * a framework that runs in a container. For groups of tasks, the agent itself acts as the
 * executor. README.md describes the states of an executor. */
#ifndef MU_AGENT_MACHINE_EXECUTORS_EXECUTORS_H
#define MU_AGENT_MACHINE_EXECUTORS_EXECUTORS_H

#include "agent/machine/structs.h"

/* Handle the message RUN_GROUP, or a RUN_TASK that names an executor. */
void agent_executor_on_run(struct agent *a, const struct mu_msg *m);
/* Handle the message SHUTDOWN_EXECUTOR. */
void agent_executor_on_shutdown(struct agent *a, const struct mu_msg *m);
/* Pass a framework's EXECUTOR_DATA on to its executor. */
void agent_executor_on_data(struct agent *a, const struct mu_msg *m);

/* Handle AGENT_EV_SUBSCRIBED, _UNSUBSCRIBED, _CALLED or _SCHEDULER_DATA. */
void agent_executor_on_event(struct agent *a, const struct agent_event *ev);
/* The journal has the address of e, so its tasks need not wait any longer. */
void agent_executor_on_address_durable(struct agent *a, struct executor *e);
/* TIMER_SUBSCRIBE has expired: the executor in this container has not subscribed in
 * time. */
void agent_executor_on_silence(struct agent *a, struct task *container);

/* The containerizers have recovered. Resume the executors that the journal contains. */
void agent_executors_recover(struct agent *a);
/* The journal works again, so acknowledge the journalled updates to the custom
 * executors. */
void agent_executors_confirm_all(struct agent *a);
/* Shut all executors down. */
void agent_executors_shut_down(struct agent *a);
/* Advance the state of each executor that was marked as changed. Call this after each
 * event. */
void agent_executors_settle(struct agent *a);

#endif
