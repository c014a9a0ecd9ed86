/* The messages between masters, agents and frameworks. lib/codec/message_json.c converts
 * them to and from the wire format.
 *
 * All messages share one flat struct. The table below shows which members each type uses.
 * All other members are zero. A message owns everything that it points to, and holds a
 * reference to each task description. So release a message exactly once, or move it with
 * mu_msg_move(). Messages may be repeated, reordered or late, and every receiver must
 * tolerate that. */
/* clang-format off */
/*
 * Each entry lists the members of struct mu_msg that the type uses. "grace" stands for
 * has_grace and grace_ms.
 *
 * framework -> master
 *   SUBSCRIBE      framework (its id is empty for a new framework), roles = the suppressed
 *                  roles
 *   UPDATE_FRAMEWORK  the members of SUBSCRIBE. The scheduler stays connected
 *   TEARDOWN       framework_id
 *   DEACTIVATE     no members. This link gets no more offers. The tasks keep running
 *   REQUEST        no members. The master only counts it
 *   ACCEPT         offer_ids, refuse_ms, and either operations or tasks. The list of tasks
 *                  may be empty, and stands for one LAUNCH operation
 *   DECLINE        offer_ids, refuse_ms
 *   REVIVE, SUPPRESS  roles. An empty list means all roles of the framework. latest_state 1
 *                  in a REVIVE of the app scheduler: one instance is wanted, so a few offers
 *                  are enough. The OFFERS then have latest_state 1, too
 *   RECONCILE      statuses (task_id, agent_id, state). An empty list asks about all tasks
 *   KILL           task_id, agent_id (may be empty), grace
 *   ACKNOWLEDGE    agent_id, task_id, uuid
 *   SET_CHECKS     agent_id, task_id, checks, text = the address to check, statuses[0] (has
 *                  the task's start time), results = the last known results. Adds checks to
 *                  a task that was launched without checks
 *   SHUTDOWN_EXECUTOR  agent_id, executor_id
 *   EXECUTOR_DATA  agent_id, executor_id, data for the executor. The message may get lost
 *   ACK_OPERATION  agent_id, operation_id, uuid of the status
 *   RECONCILE_OPERATIONS  operation_statuses (id, agent_id). An empty list asks about all
 *                  operations
 *   ACCEPT_INVERSE, DECLINE_INVERSE  offer_ids, refuse_ms. The framework agrees or refuses
 *                  to move its tasks off the agents of these inverse offers
 * master -> framework
 *   SUBSCRIBED     framework_id, heartbeat_ms, text = master id
 *   OFFERS         offers
 *   RESCIND        offer_ids
 *   UPDATE         statuses[0], results, heartbeat_ms, executor_id, data = the TaskStatus as
 *                  the executor sent it, in Mesos' protobuf format. data is empty if the
 *                  status does not come from an executor. Also context. For the app scheduler
 *                  in the master's process, `records` may have the status and the results
 *                  of further tasks. Their `info` may be that of a similar task
 *   FAILURE        agent_id, text. If executor_id is set, only this executor has ended, and
 *                  exit_status is its exit status
 *   EXECUTOR_DATA  agent_id, executor_id, data from the executor. The message may get lost
 *   OPERATION_STATUS  operation_statuses[0]
 *   INVERSE_OFFERS offers, each with its id, agent_id and `unavailable`. Asks the framework
 *                  to move its tasks off these agents
 *   RESCIND_INVERSE  offer_ids
 *   ERROR          text. The stream ends after this message
 *   HEARTBEAT
 * agent -> master
 *   REGISTER       agent (with an empty id, and with its abilities), uuid = the id of the
 *                  agent's process, text = why the agent takes no tasks, or NULL
 *   REREGISTER     agent, records, frameworks, executors, operation_statuses (the operations
 *                  whose end is not acknowledged), and uuid and text as in REGISTER
 *   STATUS_UPDATE  statuses[0], latest_state, results (of the task's checks), and executor_id
 *                  and data and context as in UPDATE. If the update reports the progress of
 *                  a launch, the next report follows within heartbeat_ms
 *   USAGE          agent_id, usages of all running tasks. Sent only after WANT_USAGE
 *   KEPT_VOLUMES   agent_id, data = all kept volumes (codec/kept_json.h). Sent after each
 *                  registration and each change, if the master has MU_CAN_RESTORE
 *   EXECUTOR_DATA  framework_id, executor_id, data
 *   EXECUTOR_EXITED  framework_id, executor_id, exit_status
 *   OPERATION_STATUS  framework_id, operation_statuses[0]
 *   PONG           abilities. Also sent without a PING, if they change.
 *                  latest_state MU_DRAINING: the agent's host shuts down
 *   UNREGISTER     agent_id
 * master -> agent
 *   REGISTERED     agent_id, heartbeat_ms = ping time-out, epoch of the leadership, abilities
 *                  of the master
 *   REREGISTERED   the members of REGISTERED, statuses = the tasks that the master has
 *                  recorded for this agent but the agent did not report, and frameworks =
 *                  the frameworks of these tasks
 *   REFUSED        text
 *   RUN_TASK       frameworks[0], tasks[0]. A task with an executor needs MU_CAN_EXECUTE
 *   KILL_TASK      framework_id, task_id, grace
 *   ACK_UPDATE     framework_id, task_id, uuid
 *   PING           latest_state MU_DRAINING: the master will kill the tasks for that shutdown
 *   SHUTDOWN       text, epoch. The agent ends all its tasks and then exits
 * master -> agent, only if the agent has the ability in brackets (enum mu_ability)
 *   SET_CHECKS     [MU_CAN_CHECK] framework_id, task_id, checks
 *   OPEN_CHANNEL   [MU_CAN_CHANNEL] text = a secret. The agent connects to the master and
 *                  serves requests on that connection (core/master/driver/channels.h)
 *   WANT_USAGE     [MU_CAN_USAGE] heartbeat_ms. The agent sends USAGE every 15 s until
 *                  heartbeat_ms have passed
 *   RUN_GROUP      [MU_CAN_GROUP] frameworks[0], tasks. The tasks start together
 *   SHUTDOWN_EXECUTOR, EXECUTOR_DATA  [MU_CAN_EXECUTE] framework_id, executor_id, data
 *   APPLY          [MU_CAN_RESERVE] framework_id, operations[0]
 *   ACK_OPERATION  [MU_CAN_RESERVE] framework_id, operation_id, uuid
 *   DRAIN          [MU_CAN_DRAIN] grace, mark_gone, latest_state. MU_DRAINING means that the
 *                  agent's tasks are being killed at an operator's request. MU_DRAIN_NONE
 *                  means that the drain is over
 *   UPDATE_FRAMEWORK  [MU_CAN_V0] framework, whose member `driver` may have changed
 *
 * app scheduler -> master -> agent, and back
 *   PREPARE        [MU_CAN_PREPARE] agent_id, task_id, tasks, heartbeat_ms, frameworks[0]
 *                  from the master, latest_state. Fetch what these tasks need, and start
 *                  nothing
 *   PREPARED       agent_id, task_id, statuses[0], heartbeat_ms, text. The details of both
 *                  are in plugins/extension/fetcher/ahead.h
 */
/* clang-format on */
#ifndef MU_DOMAIN_MESSAGE_H
#define MU_DOMAIN_MESSAGE_H

#include <muster/kind/api.h>
#include <muster/task.h>

#include "domain/offer_constraints.h"
#include "domain/operation.h"

/* AGENT_REPORT, DESCRIBE, DESCRIPTIONS and HOST_STATE pass only between a master and the
 * app scheduler of its process. core/master/machine/agents/reports.h has the members. */
#define MU_MSG_TYPES(X)                                                                  \
    X(SUBSCRIBE)                                                                         \
    X(TEARDOWN)                                                                          \
    X(ACCEPT)                                                                            \
    X(DECLINE)                                                                           \
    X(REVIVE)                                                                            \
    X(SUPPRESS)                                                                          \
    X(RECONCILE)                                                                         \
    X(KILL)                                                                              \
    X(ACKNOWLEDGE)                                                                       \
    X(SUBSCRIBED)                                                                        \
    X(OFFERS)                                                                            \
    X(RESCIND)                                                                           \
    X(UPDATE)                                                                            \
    X(FAILURE)                                                                           \
    X(ERROR)                                                                             \
    X(HEARTBEAT)                                                                         \
    X(REGISTER)                                                                          \
    X(REREGISTER)                                                                        \
    X(STATUS_UPDATE)                                                                     \
    X(PONG)                                                                              \
    X(UNREGISTER)                                                                        \
    X(REGISTERED)                                                                        \
    X(REREGISTERED)                                                                      \
    X(REFUSED)                                                                           \
    X(RUN_TASK)                                                                          \
    X(KILL_TASK)                                                                         \
    X(ACK_UPDATE)                                                                        \
    X(PING)                                                                              \
    X(SHUTDOWN)                                                                          \
    X(SET_CHECKS)                                                                        \
    X(OPEN_CHANNEL)                                                                      \
    X(USAGE)                                                                             \
    X(WANT_USAGE)                                                                        \
    X(UPDATE_FRAMEWORK)                                                                  \
    X(SHUTDOWN_EXECUTOR)                                                                 \
    X(EXECUTOR_DATA)                                                                     \
    X(EXECUTOR_EXITED)                                                                   \
    X(RUN_GROUP)                                                                         \
    X(APPLY)                                                                             \
    X(OPERATION_STATUS)                                                                  \
    X(ACK_OPERATION)                                                                     \
    X(RECONCILE_OPERATIONS)                                                              \
    X(INVERSE_OFFERS)                                                                    \
    X(RESCIND_INVERSE)                                                                   \
    X(ACCEPT_INVERSE)                                                                    \
    X(DECLINE_INVERSE)                                                                   \
    X(DRAIN)                                                                             \
    X(AGENT_REPORT)                                                                      \
    X(DESCRIBE)                                                                          \
    X(DESCRIPTIONS)                                                                      \
    X(DEACTIVATE)                                                                        \
    X(KEPT_VOLUMES)                                                                      \
    X(REQUEST)                                                                           \
    X(PREPARE)                                                                           \
    X(PREPARED)                                                                          \
    X(HOST_STATE)

/* `latest_state` of HOST_STATE. */
enum mu_host_state {
    MU_HOST_IS_CONNECTED = 1u << 0,
    MU_HOST_TAKES_TASKS = 1u << 1,
    /* The agent must be left, and other frameworks still have tasks on it. */
    MU_HOST_HAS_OTHERS = 1u << 2,
    /* core/master/machine/agents/silence.h explains the next three. */
    MU_HOST_IS_SILENT = 1u << 3,
    MU_HOST_SEEMS_DEAD = 1u << 4,
    MU_HOST_IS_OVERDUE = 1u << 5,
    /* The agent has not registered with this leader. Only the registry knows it. */
    MU_HOST_IS_AWAITED = 1u << 6,
};

/* `latest_state` of a PREPARE that asks for the digest of an image. */
#define MU_PREPARE_RESOLVES 1u

enum mu_msg_type {
    MU_MSG_NONE = 0,
#define MU_MSG_ENUM(name) MU_MSG_##name,
    MU_MSG_TYPES(MU_MSG_ENUM)
#undef MU_MSG_ENUM
        MU_MSG_TYPE_COUNT
};

enum mu_framework_capability {
    MU_CAP_PARTITION_AWARE = 1u << 0,
    MU_CAP_TASK_KILLING_STATE = 1u << 1,
    MU_CAP_MULTI_ROLE = 1u << 2,
    MU_CAP_REVOCABLE_RESOURCES = 1u << 3,
    MU_CAP_GPU_RESOURCES = 1u << 4,
    MU_CAP_SHARED_RESOURCES = 1u << 5,
    MU_CAP_RESERVATION_REFINEMENT = 1u << 6,
    MU_CAP_REGION_AWARE = 1u << 7,
    /* Not in Mesos: the framework understands the members that Muster adds to Mesos'
     * messages (lib/mesos/muster_members.h). */
    MU_CAP_MUSTER = 1u << 30,
    /* Not in Mesos: when the framework receives INVERSE_OFFERS, it starts replacements on
     * other agents and then kills its old tasks itself. So the master does not kill these
     * tasks. */
    MU_CAP_MOVES = 1u << 9,
    /* The framework uses Mesos' API and expects what Mesos' executors do: TASK_STARTING
     * comes before TASK_RUNNING, and a task that fails its health check is killed. The
     * app scheduler does not have this bit, because it decides itself when to kill its
     * tasks. */
    MU_CAP_MESOS = 1u << 8,
};

struct mu_framework_info { /* owns its strings; NULL: not given */
    struct mu_framework_id id;
    char *name, *user, *role, *hostname, *principal, *webui_url;
    uint64_t failover_timeout_ms;
    bool checkpoint;
    uint32_t capabilities;
    /* With MU_CAP_MULTI_ROLE, the framework has these roles and `role` is NULL. With an
     * empty list, the framework gets no offers. */
    struct mu_strings roles;
    struct mu_pairs labels;
    /* The address at which agents exchange framework messages directly with a scheduler
     * that uses Mesos' driver library: "name@ip:port". NULL: the messages go through the
     * master. */
    char *driver;
};
void mu_framework_info_release(struct mu_framework_info *f);
void mu_framework_info_copy(struct mu_framework_info *dst,
                            const struct mu_framework_info *src);

/* Abilities of a master or agent. Both sides report their abilities when the agent
 * registers. The sender of a message needs this information, because a peer of an older
 * version closes the link when it reads an unknown message type. */
enum mu_ability {
    MU_CAN_CHECK = 1u << 0,   /* runs and reports checks, accepts SET_CHECKS */
    MU_CAN_SECRETS = 1u << 1, /* reads secrets below --secrets_dir */
    /* Lets a task use more than its resources, up to its limits. */
    MU_CAN_LIMIT = 1u << 2,
    /* Accepts a STATUS_UPDATE without a uuid that reports the progress of a launch. */
    MU_CAN_PROGRESS = 1u << 3,
    /* Connects to the master when the master sends OPEN_CHANNEL. */
    MU_CAN_CHANNEL = 1u << 4,
    MU_CAN_USAGE = 1u << 5,   /* measures its tasks, accepts WANT_USAGE */
    MU_CAN_EXECUTE = 1u << 6, /* runs executors of frameworks */
    MU_CAN_GROUP = 1u << 7,   /* runs groups of tasks */
    MU_CAN_RESERVE = 1u << 8, /* keeps reservations and persistent volumes */
    MU_CAN_DRAIN = 1u << 9,   /* accepts DRAIN */
    MU_CAN_ATTACH = 1u << 10, /* attaches external volumes with its --volume_program */
    MU_CAN_RESIZE = 1u << 11, /* changes the size of persistent volumes */
    /* Connects native containers, and groups of tasks, to networks of their own. */
    MU_CAN_NETWORK = 1u << 12,
    /* Speaks the protocol of Mesos' driver library on its port
     * (plugins/api/mesos_v0/wire), and accepts UPDATE_FRAMEWORK. */
    MU_CAN_V0 = 1u << 13,
    /* Keeps the data of deleted apps, because its --volume_retention is not 0. */
    MU_CAN_KEEP = 1u << 14,
    /* Creates volumes with kept data, and sends or accepts KEPT_VOLUMES. */
    MU_CAN_RESTORE = 1u << 15,
    MU_CAN_FILES = 1u << 17, /* provides the `files` of a task */
    /* Lets a task choose the path and the mode of a persistent volume, and lets several
     * tasks use a shared one. */
    MU_CAN_SHARE = 1u << 18,
    /* The master knows that a task's user may be a number, when it applies --acls and
     * --no-root_submissions. */
    MU_CAN_JUDGE_IDS = 1u << 23,
    /* The kinds of tasks that no containerizer of the agent can start at this moment
     * (enum mu_task_kinds). They are negative, so that agents that say nothing get all
     * kinds. They are not part of MU_ABILITIES. */
    MU_LACKS_COMMANDS = 1u << 19,
    MU_LACKS_IMAGES = 1u << 20,
    MU_LACKS_DOCKER = 1u << 21,
    /* Of a master: it takes an agent's abilities from each PONG. */
    MU_CAN_FOLLOW = 1u << 22,
    MU_CAN_TERMINAL = 1u << 29, /* knows `has_terminal` of a task */
    /* Enforces all settings of containers/linux_info.h, or refuses the task. */
    MU_CAN_LINUX_INFO = 1u << 16,
    /* The agent is not root. Like the next bit, it is not part of MU_ABILITIES. */
    MU_LACKS_ROOT = 1u << 25,
    /* Another containerizer than `mesos` gets the tasks that are not Docker's. */
    MU_LACKS_CONFINEMENT = 1u << 26,
    /* A plugin of the agent has called route_traffic(). Not part of MU_ABILITIES. */
    MU_ROUTES_TRAFFIC = 1u << 30,
    MU_CAN_PREPARE = 1u << 24, /* accepts PREPARE, or PREPARED if it is a master */
    /* Provides files with text, and with a path in the sandbox. */
    MU_CAN_WRITE_FILES = 1u << 27,
    /* A plugin of the agent has called provide_secrets(). Not part of MU_ABILITIES. */
    MU_GETS_SECRETS = 1u << 28,
};
/* Mounts the `borrowed_volumes` of a task. This last bit does not fit into an enum. */
#define MU_CAN_LEND (1u << 31)
/* The abilities of this version. When you implement a new ability, add its bit here. */
#define MU_ABILITIES                                                                     \
    ((uint32_t)(MU_CAN_CHECK | MU_CAN_SECRETS | MU_CAN_LIMIT | MU_CAN_PROGRESS |         \
                MU_CAN_CHANNEL | MU_CAN_USAGE | MU_CAN_EXECUTE | MU_CAN_GROUP |          \
                MU_CAN_RESERVE | MU_CAN_DRAIN | MU_CAN_TERMINAL | MU_CAN_ATTACH |        \
                MU_CAN_RESIZE | MU_CAN_NETWORK | MU_CAN_V0 | MU_CAN_KEEP |               \
                MU_CAN_RESTORE | MU_CAN_LINUX_INFO | MU_CAN_FILES | MU_CAN_JUDGE_IDS |   \
                MU_CAN_FOLLOW | MU_CAN_SHARE | MU_CAN_WRITE_FILES | MU_CAN_PREPARE |     \
                MU_CAN_LEND))

struct mu_agent_info {
    struct mu_agent_id id;
    char *hostname, *ip, *version;
    uint32_t port;
    uint32_t abilities; /* enum mu_ability; 0: an old agent (commit 9420823) */
    /* enum mu_runtimes. An agent registers again when they change, and the registry keeps
     * them. So they are also known of an agent that is away. */
    uint32_t runtimes;
    char *containerizers; /* as --containerizers spells them; NULL: an agent before 0.6 */
    struct mu_resources resources;
    struct mu_pairs attributes;
};
void mu_agent_info_release(struct mu_agent_info *a);
void mu_agent_info_copy(struct mu_agent_info *dst, const struct mu_agent_info *src);

/* The period in which an agent will be unavailable because of maintenance. */
struct mu_unavailability {
    bool is_set;
    int64_t start_ns;     /* since 1970 */
    uint64_t duration_ns; /* 0: for ever */
};

struct mu_offer {
    struct mu_offer_id id;
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    char *hostname, *ip;
    char *version; /* of the agent; NULL: not known */
    uint32_t port;
    uint32_t abilities; /* of the agent */
    uint32_t runtimes;  /* of the agent */
    struct mu_resources resources;
    struct mu_pairs attributes;
    char *role; /* the role that gets the offer; NULL: the only role of the framework */
    struct mu_strings executors; /* ids: the framework's executors on this agent */
    struct mu_unavailability unavailable;
};
void mu_offer_release(struct mu_offer *o);
void mu_offer_copy(struct mu_offer *dst, const struct mu_offer *src);

/* The information that an agent or master has about a task. */
struct mu_task_record {
    const struct mu_task_info *info;
    uint32_t state; /* the latest known state */
    /* The latest status. It holds the state that was last forwarded, which may be older
     * than `state`. */
    struct mu_task_status status;
    bool terminal_acknowledged;
    struct mu_check_results results;
    struct mu_container_context context;
};

/* The last measurement of a task. */
struct mu_task_usage {
    char *task_id, *framework_id;
    struct mu_usage_sample sample;
};

struct mu_msg {
    uint32_t type; /* enum mu_msg_type */
    struct mu_framework_id framework_id;
    struct mu_agent_id agent_id;
    struct mu_task_id task_id;
    struct mu_uuid uuid;
    uint64_t refuse_ms, heartbeat_ms, epoch;
    bool has_grace;
    uint64_t grace_ms;
    bool mark_gone;
    bool is_unlisted; /* the agent has brought an id that the registry did not list */
    uint32_t latest_state;
    char *text;
    struct mu_framework_info *framework;
    struct mu_agent_info *agent;
    struct mu_offer *offers;
    size_t offer_count;
    struct mu_offer_id *offer_ids;
    size_t offer_id_count;
    const struct mu_task_info **tasks;
    size_t task_count;
    struct mu_task_status *statuses;
    size_t status_count;
    struct mu_task_record *records;
    size_t record_count;
    struct mu_framework_info *frameworks;
    size_t framework_count;
    struct mu_task_usage *usages;
    size_t usage_count;
    uint32_t abilities;
    struct mu_checks checks;
    struct mu_check_results results;     /* of the task of statuses[0] */
    struct mu_container_context context; /* of the same task */
    struct mu_strings roles;
    /* SUBSCRIBE, UPDATE_FRAMEWORK: which agents the framework wants offers from. NULL
     * means all agents. The constraints never leave the process, so the JSON form does
     * not contain them. If the framework has sent invalid constraints, `text` holds the
     * reason. */
    struct offer_constraints *constraints;
    /* SUBSCRIBE: the scheduler got in only because a task runs as its user, which has
     * this name. NULL: the scheduler is trusted. The JSON form does not contain it
     * either. */
    char *task_user;
    struct mu_executor_id executor_id;
    int32_t exit_status; /* as wait() returns it */
    char *data;          /* any bytes */
    size_t data_len;
    struct mu_operation *operations;
    size_t operation_count;
    char *operation_id;
    struct mu_operation_status *operation_statuses;
    size_t operation_status_count;
    const struct mu_executor_info **executors;
    size_t executor_count;
    struct mu_strings task_ids;
};

const char *mu_msg_type_name(enum mu_msg_type t); /* "RUN_TASK" */
int mu_msg_type_parse(const char *name);          /* negative if unknown */
void mu_msg_init(struct mu_msg *m, enum mu_msg_type type);
/* Free everything that m owns and leave m zeroed. m may be zeroed already. */
void mu_msg_release(struct mu_msg *m);
void mu_msg_move(struct mu_msg *dst, struct mu_msg *src);
/* Make a deep copy. dst is overwritten without freeing its old content. */
void mu_msg_copy(struct mu_msg *dst, const struct mu_msg *src);
void mu_msg_set_text(struct mu_msg *m, const char *text);
struct mu_framework_info *mu_msg_set_framework(struct mu_msg *m,
                                               const struct mu_framework_info *f);
struct mu_agent_info *mu_msg_set_agent(struct mu_msg *m, const struct mu_agent_info *a);
void mu_msg_add_offer(struct mu_msg *m, const struct mu_offer *o);
void mu_msg_add_offer_id(struct mu_msg *m, const struct mu_offer_id *id);
/* The message takes a reference of its own. */
void mu_msg_add_task(struct mu_msg *m, const struct mu_task_info *t);
void mu_msg_add_status(struct mu_msg *m, const struct mu_task_status *s);
/* The message takes a reference to r->info and copies the rest. */
void mu_msg_add_record(struct mu_msg *m, const struct mu_task_record *r);
void mu_msg_add_framework(struct mu_msg *m, const struct mu_framework_info *f);
/* The message copies the ids. */
void mu_msg_add_usage(struct mu_msg *m,
                      const char *task_id,
                      const char *framework_id,
                      const struct mu_usage_sample *sample);
void mu_msg_set_data(struct mu_msg *m, const void *data, size_t len);
void mu_msg_add_operation(struct mu_msg *m, const struct mu_operation *o);
void mu_msg_add_operation_status(struct mu_msg *m, const struct mu_operation_status *s);
/* The message takes a reference of its own. */
void mu_msg_add_executor(struct mu_msg *m, const struct mu_executor_info *e);

#endif
