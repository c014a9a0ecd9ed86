/* The API for custom executors: POST /api/v1/executor, as in Mesos.
 *
 * Each executor keeps one stream of events open, and sends its calls in separate
 * requests. The agent's state machine makes all decisions. This module reads the calls,
 * writes the events, and answers invalid calls with an error. Use this module only on the
 * event loop's thread. */
#ifndef MU_MESOS_V1_EXECUTORS_EXECUTOR_API_H
#define MU_MESOS_V1_EXECUTORS_EXECUTOR_API_H

#include <muster/host.h>

#include "agent/machine/agent.h"

enum { EXECUTOR_KEY_LEN = 32 };

/* Each executor gets a token with which it authenticates. core/process provides these
 * functions, which create and check the tokens. */
struct executor_tokens {
    /* Append the token of the executor with these ids. */
    void (*append)(void *arg,
                   const struct mu_framework_id *framework,
                   const struct mu_executor_id *executor,
                   const struct mu_container_id *container,
                   struct mu_buf *out);
    /* Check the header Authorization, which may be NULL. Returns 0 to accept the request.
     * To refuse it, returns an HTTP status and puts the reason into err. If
     * `executor` is NULL, the token may belong to any executor. */
    int (*check)(void *arg,
                 const char *authorization,
                 const struct agent_executor_view *executor,
                 struct mu_error *err);
    /* An executor of the v0 protocol cannot send a token, and gets a key instead: see
     * v0/v0_agent.h. The key is "" if executors need not authenticate. */
    void (*key)(void *arg,
                const struct mu_container_id *container,
                char out[EXECUTOR_KEY_LEN + 1]);
    /* Return true if the sender of this key may act as the executor. */
    bool (*check_key)(void *arg,
                      const struct mu_container_id *container,
                      const char *key);
    void *arg;
};

struct executor_api_config {
    const struct mu_host *host;
    const struct agent *machine;
    struct executor_tokens tokens;
    /* Give the machine this event. */
    void (*event)(void *arg, struct agent_event *ev);
    void *arg;
};

struct executor_api;

struct executor_api *executor_api_create(const struct executor_api_config *cfg);
/* Add the routes. */
MU_NODISCARD int executor_api_start(struct executor_api *api, struct mu_error *err);
/* Add the executor's token to its environment before AGENT_FX_LAUNCH starts it.
 * Containers that are not custom executors get no token. */
void executor_api_add_token(const struct executor_api *api, struct agent_effect *fx);
/* Send an event to an executor: see AGENT_FX_TELL. The event is dropped if the executor
 * has no stream. */
void executor_api_tell(struct executor_api *api,
                       const struct mu_container_id *id,
                       const struct mu_msg *m);
/* Close all streams. The executors keep running, and subscribe again when the agent has
 * restarted. */
void executor_api_stop(struct executor_api *api);
void executor_api_destroy(struct executor_api *api);

#endif
