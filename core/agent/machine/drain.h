/* Draining: an operator moves all tasks off this agent. The master kills the tasks. The
 * agent only refuses new tasks, and sets REASON_AGENT_DRAINING in the updates of the
 * killed tasks.
 *
 * The agent does not journal the drain, because the master sends DRAIN again after each
 * registration. */
#ifndef MU_AGENT_MACHINE_DRAIN_H
#define MU_AGENT_MACHINE_DRAIN_H

#include "agent/machine/structs.h"

/* Handle the message DRAIN, which starts the drain, changes its settings, or ends it. */
void agent_drain_on_message(struct agent *a, const struct mu_msg *m);
/* Forget the drain after a registration. The master sends DRAIN again if it still
 * applies. */
void agent_drain_forget(struct agent *a);
/* s is a new update of t. If s reports a kill during a drain, set its reason. With
 * mark_gone, TASK_KILLED also becomes TASK_GONE_BY_OPERATOR for a partition-aware
 * framework. */
void agent_drain_explain(const struct agent *a,
                         const struct task *t,
                         struct mu_task_status *s);

#endif
