/* Sends the health checks of tasks to agents, when a framework has changed the checks or
 * when an agent lacks them. The results come back as updates (updates.h). */
#ifndef MU_MASTER_MACHINE_TASKS_CHECKS_H
#define MU_MASTER_MACHINE_TASKS_CHECKS_H

#include "master/machine/structs.h"

void master_on_set_checks(struct master *m,
                          struct master_framework *f,
                          const struct mu_msg *msg);
/* The agent is back. Send it the checks of each running task for which it reported no
 * check results. */
void master_agent_resend_checks(struct master *m, struct master_agent *a);

#endif
