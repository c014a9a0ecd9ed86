/* Replaces the agent's journal with a snapshot, so that the journal does not grow without
 * limit. Only the records that describe the machine's current state remain. Use this
 * module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_AGENT_SNAPSHOT_H
#define MU_AGENT_DRIVER_AGENT_SNAPSHOT_H

#include <muster/host.h>

#include "agent/machine/agent.h"

/* cb runs when the journal has been rewritten. Errors: -E2BIG (a record is too long) and
 * the errors of host->journal_rewrite(). After an error, cb is not called. */
MU_NODISCARD int agent_snapshot_write(const struct agent *machine,
                                      const struct mu_host *host,
                                      struct mu_journal *journal,
                                      mu_journal_done_cb cb,
                                      void *arg);

#endif
