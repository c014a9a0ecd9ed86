/* The agent's endpoint of the v0 protocol (plugins/api/mesos_v0/wire). Its name in that
 * protocol is slave(1).
 *
 * Executors that are linked with Mesos' driver library report here, and their schedulers
 * send framework messages. This module checks each sender, and is the agent's transport
 * for these executors.
 *
 * If executors must authenticate, each executor addresses the agent by a different name.
 * That name contains the executor's secret key. The agent accepts the executor's messages
 * only if they are addressed to that name. Use this module only on the event loop's
 * thread. */
#ifndef MU_MESOS_V0_EXECUTORS_V0_AGENT_H
#define MU_MESOS_V0_EXECUTORS_V0_AGENT_H

#include <muster/locked/agent.h>
#include <muster/locked/api.h>

struct v0_agent;

struct v0_agent *v0_agent_create(const struct mu_locked_core *process,
                                 const struct mu_host *host);
const struct mu_executor_transport *v0_agent_transport(struct v0_agent *v);
/* Call this after the HTTP server has stopped. NULL is accepted. */
void v0_agent_destroy(struct v0_agent *v);

#endif
