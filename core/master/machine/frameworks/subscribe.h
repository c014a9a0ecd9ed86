/* SUBSCRIBE: a scheduler connects as a new framework, or as one that the master knows. */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_SUBSCRIBE_H
#define MU_MASTER_MACHINE_FRAMEWORKS_SUBSCRIBE_H

#include "master/machine/structs.h"

void master_on_subscribe(struct master *m, uint64_t link, const struct mu_msg *msg);
/* The scheduler changes the FrameworkInfo and stays connected. */
void master_on_update_framework(struct master *m,
                                struct master_framework *f,
                                const struct mu_msg *msg);
/* TIMER_HEARTBEAT: send a heartbeat. Without heartbeats, the scheduler assumes that the
 * link is broken. */
void master_framework_heartbeat(struct master *m, struct master_framework *f);

#endif
