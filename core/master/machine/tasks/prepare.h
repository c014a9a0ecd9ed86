/* Passes PREPARE from the app scheduler to an agent, and PREPARED back. The master keeps
 * nothing, because the scheduler repeats its message. plugins/extension/fetcher/ahead.h
 * describes both messages. */
#ifndef MU_MASTER_MACHINE_TASKS_PREPARE_H
#define MU_MASTER_MACHINE_TASKS_PREPARE_H

#include "master/machine/structs.h"

void master_on_prepare(struct master *m,
                       const struct master_framework *f,
                       const struct mu_msg *msg);
void master_on_prepared(struct master *m,
                        const struct master_agent *a,
                        const struct mu_msg *msg);

#endif
