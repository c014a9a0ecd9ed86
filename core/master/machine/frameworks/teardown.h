/* Frameworks whose link has closed, and the removal of frameworks. */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_TEARDOWN_H
#define MU_MASTER_MACHINE_FRAMEWORKS_TEARDOWN_H

#include "master/machine/structs.h"

/* The link of f has closed. Remove f, or wait until its failover timeout is over. */
void master_framework_disconnect(struct master *m, struct master_framework *f);
/* End all tasks of f, then f itself. */
void master_framework_remove(struct master *m,
                             struct master_framework *f,
                             const char *why);
/* The scheduler has stopped working, but its link is open. Rescind its offers, and send
 * no new offers until it subscribes on another link. */
void master_framework_deactivate(struct master *m, struct master_framework *f);
/* The failover_timeout of f is over. */
void master_framework_on_timeout(struct master *m, struct master_framework *f);

#endif
