/* Adds the address of the master to the row that the agent's state machine returns for
 * MU_Q_LOCAL_AGENT. The machine does not have this address. Only the link has it. Use
 * this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_WITH_MASTER_H
#define MU_AGENT_DRIVER_WITH_MASTER_H

#include "agent/machine/agent.h"

/* Answer MU_Q_LOCAL_AGENT. master is "host:port", or NULL. */
int with_master_query(const struct agent *machine,
                      const char *master,
                      mu_row_cb cb,
                      void *arg);

#endif
