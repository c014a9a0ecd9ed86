/* Compares the executors that a returning agent reports with those that the master
 * knows. The master trusts the agent, so an executor that the agent does not report has
 * ended. */
#ifndef MU_MASTER_MACHINE_AGENTS_REPORTED_EXECUTORS_H
#define MU_MASTER_MACHINE_AGENTS_REPORTED_EXECUTORS_H

#include "master/machine/structs.h"

/* Part of master_take_reported_tasks(), which then counts the resources again. */
void master_take_reported_executors(struct master *m,
                                    struct master_agent *a,
                                    const struct mu_msg *msg);

#endif
