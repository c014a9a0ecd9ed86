/* Launches tasks: checks each one, books its resources and sends it to its agent. If a
 * task is not valid, its framework gets TASK_ERROR with the reason.
 *
 * The offers for the first task of an executor must also cover the executor's own
 * resources. */
#ifndef MU_MASTER_MACHINE_LAUNCH_LAUNCH_H
#define MU_MASTER_MACHINE_LAUNCH_LAUNCH_H

#include "master/machine/launch/task_rules.h"
#include "master/machine/structs.h"

/* LAUNCH: start each valid task. Subtract its resources from s->pool. Returns true if at
 * least one task was sent to the agent. */
bool master_launch(struct master *m,
                   const struct master_launch_site *s,
                   const struct mu_operation *op);
/* LAUNCH_GROUP: start all tasks together, or none of them. Returns true if they were
 * sent. */
bool master_launch_group(struct master *m,
                         const struct master_launch_site *s,
                         const struct mu_operation *op);
/* The tasks of op never reach an agent. Send their framework a terminal update for each
 * task, with the reason. */
void master_launch_refuse(struct master *m,
                          const struct master_framework *f,
                          const struct mu_operation *op,
                          const struct master_refusal *why);

#endif
