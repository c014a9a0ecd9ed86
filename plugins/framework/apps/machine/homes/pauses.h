/* The command MU_CMD_HOME_HOLD, which keeps all tasks away from the volumes of one home
 * while an extension copies or replaces them.
 *
 * The scheduler kills the home's task and those of its borrowers, and waits for jobs. The
 * apps stay in the launch queue. A hold is a lease in memory, so neither a dead extension
 * nor a failover leaves an app stopped. */
#ifndef MU_APPS_MACHINE_HOMES_PAUSES_H
#define MU_APPS_MACHINE_HOMES_PAUSES_H

#include "machine/homes/homes.h"

MU_NODISCARD int pauses_command(struct scheduler *s,
                                const struct mu_strings *ids,
                                uint64_t hold_ms,
                                struct mu_error *err);
void pauses_end(struct scheduler *s, struct sched_home *h);
/* Return `quiet` of struct mu_home_row. */
uint64_t pauses_quiet(const struct scheduler *s, const struct sched_home *h);

#endif
