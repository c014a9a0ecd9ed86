/* The API for custom executors: POST /api/v1/executor, as in Mesos.
 *
 * Each executor keeps one stream of events open, and sends its calls in separate
 * requests. The agent's state machine makes all decisions. This module reads the calls,
 * writes the events, and answers invalid calls with an error. Use this module only on the
 * event loop's thread. */
#ifndef MU_MESOS_V1_EXECUTORS_EXECUTOR_API_H
#define MU_MESOS_V1_EXECUTORS_EXECUTOR_API_H

#include <muster/host.h>
#include <muster/locked/agent.h>

struct executor_api;

/* The functions implement those of struct mu_executor_transport. */
struct executor_api *executor_api_create(const struct mu_host *host,
                                         const struct mu_agent_core *agent);
MU_NODISCARD int executor_api_start(struct executor_api *api, struct mu_error *err);
void executor_api_add_token(const struct executor_api *api,
                            const struct mu_container_id *id,
                            const struct mu_task_info *task,
                            struct mu_pairs *env);
void executor_api_tell(struct executor_api *api,
                       const struct mu_container_id *id,
                       const struct mu_msg *m);
void executor_api_stop(struct executor_api *api);
void executor_api_destroy(struct executor_api *api); /* NULL is accepted */

#endif
