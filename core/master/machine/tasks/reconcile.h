/* Answers RECONCILE, the message in which a framework asks for the states of its tasks.
 *
 * The master does not always answer about a task that it does not know. After a failover,
 * the task may still run on an agent that has not re-registered yet. If the master
 * reported the task as lost, the scheduler would start a second copy. So the master gives
 * no answer until the agent has re-registered or has been marked unreachable.
 *
 * The registry may not list all agents: it may have been empty after the failover, or it
 * may exist only in the memory of this process. In these cases any unknown agent may
 * still re-register. So the master also gives no answer about tasks on unknown agents
 * until agent_reregister_timeout has expired. A framework that got its id during this
 * leadership does not wait for such agents, because it cannot have older tasks. */
#ifndef MU_MASTER_MACHINE_TASKS_RECONCILE_H
#define MU_MASTER_MACHINE_TASKS_RECONCILE_H

#include "master/machine/structs.h"

void master_on_reconcile(struct master *m,
                         struct master_framework *f,
                         const struct mu_msg *msg);
/* Send the next part of the answers to a framework that asked for all its tasks. */
void master_answer_some(struct master *m, struct master_framework *f);
/* Tell f the state of one task, unless an agent may still report the task (see the top of
 * this file). agent_id can be empty. */
void master_answer_about(struct master *m,
                         struct master_framework *f,
                         const struct mu_task_id *task_id,
                         const struct mu_agent_id *agent_id);

#endif
