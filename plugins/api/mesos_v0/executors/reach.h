/* Decides which addresses an executor may announce. The agent connects to that address,
 * so an executor must not be able to direct the agent to another host. Use this module
 * only on the event loop's thread. */
#ifndef MU_MESOS_V0_EXECUTORS_REACH_H
#define MU_MESOS_V0_EXECUTORS_REACH_H

#include <muster/locked/agent.h>

#include "wire/inbox.h"

/* Return true if a program can listen on this IP address of the agent's host. */
bool reach_is_local(const char *ip);
/* Return true if the sender of m has announced an address on its own host, or the address
 * of the executor's container. */
bool reach_allows(const struct v0_message *m, const struct agent_executor_view *executor);
/* Return true if both addresses may lead to the same program. */
bool reach_is_same_port(const struct v0_address *x,
                        const struct v0_address *y,
                        const struct mu_agent_info *agent);

#endif
