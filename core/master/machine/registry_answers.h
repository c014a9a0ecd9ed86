/* Handles MASTER_EV_COMMITTED, the registry's answer to a write (registry_writes.h).
 *
 * If the registry rejects the write because a newer leader exists (fencing), or if the
 * outcome is unknown, another master may be writing to the registry. Then this master
 * steps down at once. After any other error, such as a full disk, nothing has changed.
 * An agent that waits for its admission receives the reason and tries again. */
#ifndef MU_MASTER_MACHINE_REGISTRY_ANSWERS_H
#define MU_MASTER_MACHINE_REGISTRY_ANSWERS_H

#include "master/machine/structs.h"

void master_on_committed(struct master *m, uint64_t token, int status, const char *text);

#endif
