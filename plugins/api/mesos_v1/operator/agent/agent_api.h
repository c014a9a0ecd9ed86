/* The operator API of an agent. Loop thread only. */
#ifndef MU_OPERATOR_AGENT_AGENT_API_H
#define MU_OPERATOR_AGENT_AGENT_API_H

#include "operator/operator_api.h"

struct agent_api;
struct agent_driver;

/* The driver must outlive the API. `core` answers the queries. `common` is the state that
 * the master and the agent of one process share (common_calls.h). */
struct agent_api *agent_api_create(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct agent_driver *driver,
                                   struct operator_common *common);
int agent_api_start(struct agent_api *a, struct mu_error *err);
/* See operator_api_call(). */
void agent_api_call(struct agent_api *a,
                    const char *principal,
                    const char *json,
                    size_t len,
                    mu_operator_cb cb,
                    void *arg);
/* Call this before the API plugins stop. NULL is accepted. */
void agent_api_stop(struct agent_api *a);
/* Call this after the driver has stopped. NULL is accepted. */
void agent_api_destroy(struct agent_api *a);

#endif
