/* All that this plugin does in an agent: the operator API, and the transport for
 * executors. The agent starts both through the transport. Loop thread only. */
#ifndef MU_OPERATOR_AGENT_AGENT_API_H
#define MU_OPERATOR_AGENT_AGENT_API_H

#include <muster/locked/agent.h>

#include "operator/operator_api.h"

struct agent_api;

/* `core` answers the queries. `common` is the state that
 * the master and the agent of one process share (common_calls.h). */
struct agent_api *agent_api_create(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct operator_common *common);
const struct mu_executor_transport *agent_api_transport(struct agent_api *a);
/* See operator_api_call(). */
void agent_api_call(struct agent_api *a,
                    const char *principal,
                    const char *json,
                    size_t len,
                    mu_operator_cb cb,
                    void *arg);
/* Answer the calls that still wait. Call this before the API plugins stop, when the core
 * has ended the programs in containers. NULL is accepted. */
void agent_api_stop(struct agent_api *a);
/* Call this after the containerizers have stopped. NULL is accepted. */
void agent_api_destroy(struct agent_api *a);

#endif
