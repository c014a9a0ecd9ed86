/* The agent's endpoint of the v0 protocol (plugins/api/mesos_v0/wire). Its name in that
 * protocol is slave(1).
 *
 * Executors that are linked with Mesos' driver library report here, and their schedulers
 * send framework messages. This module checks each sender, and gives the agent's machine
 * the same events as executor_api.h does.
 *
 * If executors must authenticate, each executor addresses the agent by a different name.
 * That name contains the executor's secret key. The agent accepts the executor's messages
 * only if they are addressed to that name. Use this module only on the event loop's
 * thread. */
#ifndef MU_MESOS_V0_EXECUTORS_V0_AGENT_H
#define MU_MESOS_V0_EXECUTORS_V0_AGENT_H

#include "executors/executor_api.h"

struct v0_agent;

/* Returns NULL unless the agent has the ability MU_CAN_V0. The other functions accept
 * NULL, and then do nothing. */
struct v0_agent *v0_agent_create(const struct executor_api_config *cfg,
                                 const struct mu_agent_info *agent);
/* Add the routes. */
MU_NODISCARD int v0_agent_start(struct v0_agent *v, struct mu_error *err);
/* Add the variables that Mesos' driver library needs to the environment of a custom
 * executor, before AGENT_FX_LAUNCH starts it. */
void v0_agent_add_environment(const struct v0_agent *v, struct agent_effect *fx);
/* Carry out AGENT_FX_TELL, AGENT_FX_RECALL, AGENT_FX_DISMISS or AGENT_FX_FORWARD. */
void v0_agent_apply(struct v0_agent *v, const struct agent_effect *fx);
/* A container has exited. If this returns true, the event EXITED follows later: see
 * executor_links_hold_exit(). */
bool v0_agent_hold_exit(struct v0_agent *v,
                        const struct mu_container_id *id,
                        const struct mu_container_exit *how);
/* Close all connections. The executors keep running, and the restarted agent asks them to
 * reconnect. */
void v0_agent_stop(struct v0_agent *v);
/* Call this after the HTTP server has stopped. */
void v0_agent_destroy(struct v0_agent *v);

#endif
