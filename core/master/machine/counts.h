/* Counts the calls, events and operations of frameworks, and the ends of their tasks, for
 * the metrics. The cost of each function does not depend on the number of tasks and
 * frameworks. */
#ifndef MU_MASTER_MACHINE_COUNTS_H
#define MU_MASTER_MACHINE_COUNTS_H

#include "master/machine/structs.h"

/* f has sent a message of this type. */
void master_count_call(struct master_framework *f, uint32_t type);
/* A message of this type is being sent on the link. Count the message if the link belongs
 * to a framework. */
void master_count_event(struct master *m, uint64_t link, uint32_t type);
/* f has accepted an offer with this operation, and the operation has used or changed
 * resources. */
void master_count_operation(struct master_framework *f, uint32_t type);
/* A task has ended with this status. */
void master_count_end(struct master *m, const struct mu_task_status *s);

/* All frameworks with the same principal share one count of their messages. Call this
 * when the principal of f may have changed. */
void master_principal_changed(struct master *m, struct master_framework *f);
void master_principal_leave(struct master *m, struct master_framework *f);

#endif
