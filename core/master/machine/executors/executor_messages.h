/* Messages about executors: from frameworks to executors, and from executors to
 * frameworks. */
#ifndef MU_MASTER_MACHINE_EXECUTORS_EXECUTOR_MESSAGES_H
#define MU_MASTER_MACHINE_EXECUTORS_EXECUTOR_MESSAGES_H

#include "master/machine/structs.h"

/* SHUTDOWN_EXECUTOR: the framework wants an executor and its tasks to end. */
void master_on_shutdown_executor(struct master *m,
                                 struct master_framework *f,
                                 const struct mu_msg *msg);
/* End the executor and its tasks. If the agent re-registers before the executor has
 * ended, the master repeats the message. */
void master_executor_shut_down(struct master *m, struct master_executor *e);
/* EXECUTOR_DATA from a framework. As in Mesos, the message is dropped if the agent is
 * away. */
void master_on_data_for_executor(struct master *m,
                                 struct master_framework *f,
                                 const struct mu_msg *msg);
/* EXECUTOR_DATA from an agent. As in Mesos, the message is dropped if the framework is
 * away. */
void master_on_data_from_executor(struct master *m,
                                  const struct master_agent *a,
                                  const struct mu_msg *msg);
void master_on_executor_exited(struct master *m,
                               struct master_agent *a,
                               const struct mu_msg *msg);

/* The framework is being removed, so end all its executors. */
void master_framework_end_executors(struct master *m, struct master_framework *f);
/* The agent is back. Repeat SHUTDOWN_EXECUTOR for all its executors that should end. */
void master_agent_resend_shutdowns(struct master *m, struct master_agent *a);

#endif
