/* Writes a human-readable text about what the drain of an agent waits for. */
#ifndef MU_MASTER_MACHINE_AGENTS_DRAIN_TEXT_H
#define MU_MASTER_MACHINE_AGENTS_DRAIN_TEXT_H

#include "master/machine/structs.h"

/* Append a text such as "2 tasks of framework marathon to move away", or nothing if the
 * agent is not draining. */
void master_drain_explain(const struct master_agent *a, struct mu_buf *out);

#endif
