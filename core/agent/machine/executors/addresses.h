/* The addresses of executors and schedulers that speak the v0 protocol
 * (plugins/api/mesos_v0/wire).
 *
 * Such an executor does not look for a restarted agent. The agent has to contact the
 * executor. So the agent journals the executor's address before the executor gets a task.
 *
 * The messages of an executor go directly to its scheduler if the master has sent the
 * scheduler's address. All executors of a framework use the same scheduler address. */
#ifndef MU_AGENT_MACHINE_EXECUTORS_ADDRESSES_H
#define MU_AGENT_MACHINE_EXECUTORS_ADDRESSES_H

#include "agent/machine/structs.h"

/* e has subscribed from this address. The address is NULL if e uses the v1 API. */
void agent_address_set(struct agent *a, struct executor *e, const char *address);
/* e has ended. Tell the agent's driver (core/agent/driver) that the address of e is not
 * valid any more. */
void agent_address_dismiss(struct agent *a, const struct executor *e);
/* The agent was restarted, and the container of e still runs. Ask e to subscribe
 * again. */
void agent_address_recall(struct agent *a, const struct executor *e);

/* The master has sent this info, which has the newest address of the scheduler. */
void agent_address_on_framework(struct agent *a, const struct mu_framework_info *f);
/* Return the address of the scheduler of e. NULL: messages go through the master. */
const char *agent_address_of_scheduler(const struct agent *a, const struct executor *e);
/* Add the addresses of schedulers to a REREGISTER, so that the master can correct them.
 */
void agent_addresses_report(const struct agent *a, struct mu_msg *m);

void agent_addresses_replay(struct agent *a, const struct agent_record *r);
/* Write these records after the records of the tasks, because the replay of the task
 * records creates the executors. */
void agent_addresses_snapshot(const struct agent *a,
                              void (*cb)(void *arg, const struct agent_record *r),
                              void *arg);

#endif
