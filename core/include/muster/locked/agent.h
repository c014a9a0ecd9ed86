/* The agent's side of a locked api plugin: a transport for custom executors.
 *
 * A transport speaks a protocol with executors. It reads their calls, checks who sent
 * them, and writes their events. The agent makes all decisions. An agent can have several
 * transports. It gives each order to all of them, and a transport ignores an order for an
 * executor to which it has no connection.
 *
 * The agent starts its transports before it reads its journal, because the recovery
 * recalls the executors. It stops them when it stops itself, which is after the api
 * plugins' own `stop`. Loop thread only. */
#ifndef MU_LOCKED_AGENT_H
#define MU_LOCKED_AGENT_H

#include <muster/kind/api.h>
#include <muster/kind/containerizer.h>

#include "domain/message.h"

/* ---- what the agent shows ---- */

struct agent; /* the agent's state, for the look-ups of struct mu_agent_core */

/* A custom executor. The pointers are valid until the agent gets its next event. */
struct agent_executor_view {
    const struct mu_executor_info *info;
    const struct mu_framework_info *framework;
    const struct mu_agent_info *agent;
    struct mu_container_id container_id;
    bool has_subscribed; /* since this agent process started */
    bool is_ending;      /* the executor may receive no event but SHUTDOWN */
    bool is_recovering;  /* the agent accepts no events about it yet */
    const char *ip;      /* of its container; "" if it uses the host's address */
    /* Where the executor and its scheduler listen, in the v0 protocol. NULL: nowhere. */
    const char *address, *scheduler_address;
    const char *role; /* that its resources and tasks are allocated to */
};

/* A container of a task or of a custom executor. The pointers are valid until the agent
 * gets its next event. */
struct agent_container_view {
    const struct mu_task_info *info; /* for an executor, its command and user */
    const struct mu_framework_info *framework;
    const char *containerizer;
    bool runs; /* false: it has not started yet, or it is being removed */
};

struct agent_containerizer {
    const char *name; /* borrowed for the process's life */
    const struct mu_containerizer_ops *ops;
    void *instance;
    uint32_t traits;   /* MU_TRAIT_ONE_TYPE and MU_TRAIT_DOCKER_FALLBACK */
    bool is_equal;     /* see MU_RUNTIME_EQUAL */
    bool has_engine;   /* it handles the type DOCKER, and is no fallback */
    bool skips_docker; /* it is a fallback, and another one has an engine */
};

/* ---- how executors authenticate ---- */

enum { EXECUTOR_KEY_LEN = 32 };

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
    /* An executor that cannot send a token gets a key instead, which fits into the path
     * of a request. The key is "" if executors need not authenticate. */
    void (*key)(void *arg,
                const struct mu_container_id *container,
                char out[EXECUTOR_KEY_LEN + 1]);
    /* Return true if the sender of this key may act as the executor. */
    bool (*check_key)(void *arg,
                      const struct mu_container_id *container,
                      const char *key);
    void *arg;
};

/* ---- what the core gives ---- */

enum mu_executor_news {
    /* Events can reach the executor. msg->statuses names the tasks that it has received
     * but not reported yet. `address` is set if the executor listens at one. */
    MU_EXECUTOR_SUBSCRIBED,
    MU_EXECUTOR_UNSUBSCRIBED, /* the connection has ended; msg is NULL */
    /* msg: a STATUS_UPDATE with `data`, or EXECUTOR_DATA. For nested containers (see
     * `nested_each`): RUN_TASK starts one, and KILL_TASK ends and forgets one. */
    MU_EXECUTOR_CALLED,
    /* msg: EXECUTOR_DATA for this executor, directly from its scheduler */
    MU_EXECUTOR_SCHEDULER_DATA,
};

/* Valid from the transport's `start` until all plugins have stopped. */
struct mu_agent_core {
    void *impl;
    /* The next two functions give the agent an event, and the agent may call the
     * transport before they return. Do not call them inside a call from the agent. */
    void (*report)(const struct mu_agent_core *a,
                   enum mu_executor_news news,
                   const struct mu_container_id *id,
                   const struct mu_msg *msg,
                   const char *address);
    /* Report an exit that the transport's `ended` has held back. */
    void (*exited)(const struct mu_agent_core *a,
                   const struct mu_container_id *id,
                   const struct mu_container_exit *how);

    const struct agent *state;
    /* Returns MU_E_UNAVAILABLE while the agent recovers. Returns MU_E_NOT_FOUND if the
     * agent lacks this framework or this executor, and err says which of the two. */
    int (*executor_get)(const struct agent *state,
                        const struct mu_framework_id *framework,
                        const struct mu_executor_id *executor,
                        struct agent_executor_view *out,
                        struct mu_error *err);
    /* The next three functions also work while the agent recovers. They return false if
     * the agent has no such object, or if the executor has ended. */
    bool (*executor_by_ids)(const struct agent *state,
                            const struct mu_framework_id *framework,
                            const struct mu_executor_id *executor,
                            struct agent_executor_view *out);
    bool (*executor_by_container)(const struct agent *state,
                                  const struct mu_container_id *id,
                                  struct agent_executor_view *out);
    bool (*container_get)(const struct agent *state,
                          const char *id,
                          struct agent_container_view *out);
    /* Call cb with a struct mu_local_task_row for each container that the agent runs for
     * a custom executor, until the executor ends or sends KILL_TASK for it. The name of
     * its `info` is the id of the executor's container, a dot, and the name that the
     * executor has chosen. The state TASK_FINISHED means that the message of the last
     * status is the number from waitpid(). When a state changes, `tell` gets a
     * STATUS_UPDATE with the id of the nested container. */
    void (*nested_each)(const struct agent *state, mu_row_cb cb, void *arg);
    /* Call cb for each operation whose end its framework has not acknowledged. */
    void (*operations)(const struct agent *state, mu_operation_cb cb, void *arg);

    /* As `exec` of struct mu_core, whose other functions apply to the call. This one
     * takes a container, so it also reaches an executor without a task. */
    int (*exec)(const struct mu_agent_core *a,
                const char *container_id,
                const struct mu_exec_spec *spec,
                const struct mu_exec_events *events,
                void *arg,
                struct mu_exec_call **out,
                struct mu_error *err);
    /* True once the process has begun to stop, and so ends the programs of `exec`. */
    bool (*is_stopping)(const struct mu_agent_core *a);

    struct executor_tokens tokens;
    const struct agent_containerizer *containerizers; /* in the order of the flag */
    size_t containerizer_count;
};

/* ---- what the plugin gives ---- */

/* The functions get `arg`. Those from `recall` on may be NULL. */
struct mu_executor_transport {
    void *arg;
    /* Added to the agent's abilities: MU_CAN_EXECUTE, and MU_CAN_V0 for that protocol. */
    uint32_t abilities;
    /* Add the routes. `stop` follows, even after an error. */
    int (*start)(void *arg, const struct mu_agent_core *agent, struct mu_error *err);
    /* Close all connections. The executors keep running, and return to the restarted
     * agent. Requests can still arrive, and the agent ignores what they report. */
    void (*stop)(void *arg);
    /* The container of a custom executor is about to start. `task` describes it. Add the
     * variables that the executor needs for this protocol. */
    void (*environment)(void *arg,
                        const struct mu_container_id *id,
                        const struct mu_task_info *task,
                        struct mu_pairs *env);
    /* Send an event. The message types RUN_TASK, RUN_GROUP, KILL_TASK, ACK_UPDATE,
     * EXECUTOR_DATA and SHUTDOWN_EXECUTOR are Mesos' events LAUNCH, LAUNCH_GROUP, KILL,
     * ACKNOWLEDGED, MESSAGE and SHUTDOWN. */
    void (*tell)(void *arg, const struct mu_container_id *id, const struct mu_msg *m);
    /* A container has ended, of a task or of an executor. Return true if the executor's
     * last calls may still arrive. The transport must then call `exited` soon. */
    bool (*ended)(void *arg,
                  const struct mu_container_id *id,
                  const struct mu_container_exit *how);

    /* The agent has restarted: ask the executor at this address to subscribe again. */
    void (*recall)(void *arg, const struct mu_container_id *id, const char *address);
    /* The executor's address is not valid any more. */
    void (*dismiss)(void *arg, const struct mu_container_id *id);
    /* Send EXECUTOR_DATA to the scheduler at this address. */
    void (*forward)(void *arg, const char *address, const struct mu_msg *m);
    /* Implements `write_task` of struct mu_host. It is called before `start` too. */
    int (*write_task)(const struct mu_task_info *task, bool is_json, struct mu_buf *out);
};

#endif
