/* The agent as a pure state machine: events go in, effects come out. It decides what runs
 * on this host. Tasks keep running while the agent restarts.
 *
 * The agent starts in REPLAYING, where it reads its journal. In RECOVERING the
 * containerizers find the containers that still run. In RUNNING the agent registers with
 * the master and accepts tasks. Each task is one container. Unlike Mesos, there is no
 * executor process in between, unless the framework brings an executor of its own: see
 * executors/README.md.
 *
 * The agent journals each change before it acts on the change. It journals a task before
 * the task starts, a status update before the update is sent, and an acknowledgement
 * before the task is forgotten. The agent sends the updates of a task one by one, and
 * repeats each update until it is acknowledged (after 10 s, then at doubled intervals of
 * up to 10 min).
 *
 * While the journal cannot be written, the agent accepts no new tasks and reports that it
 * is unwell (offers.h). Running tasks continue. The agent tries to write a snapshot of
 * its whole state until a write succeeds. The snapshot then replaces the journal. */
#ifndef MU_AGENT_MACHINE_AGENT_H
#define MU_AGENT_MACHINE_AGENT_H

#include <muster/kind/api.h>
#include <muster/kind/containerizer.h>
#include <muster/locked/agent.h>

#include "domain/message.h"
#include "domain/now.h"
#include "domain/probe.h"

/* The free space on the disk of the work_dir. A NULL pointer or a struct of zeros means
 * that it is unknown. Some file systems do not count files. */
struct agent_room {
    uint64_t size_bytes, free_bytes, files, free_files;
};

struct agent_config {
    /* agent_create() copies this struct but ignores its id, because the agent's id comes
     * from the journal or from the master. */
    struct mu_agent_info info;
    const char *work_dir; /* absolute; sandboxes are below it */
    uint64_t seed;
    /* The agent waits for a random time before it repeats a registration. This value is
     * the first upper limit of that time. The limit doubles with each attempt, up to one
     * minute. Usually 1000. */
    uint64_t registration_backoff_ms;
    /* The agent connects only to the master that an election names, and does not try a
     * list of masters. */
    bool follows_election;
    uint64_t default_kill_grace_ms; /* usually 3000 */
    uint32_t max_completed_tasks;   /* how many ended tasks the API shows; usually 200 */
    /* How long the sandbox of an ended task stays. Usually 604800000 (7 days). */
    uint64_t gc_delay_ms;
    /* The fuller the disk, the sooner sandboxes are removed. When the free share of the
     * disk falls to this value, all sandboxes of ended tasks are removed. In
     * millionths. */
    uint32_t gc_disk_headroom_ppm;
    bool omits_extra_checks; /* see checks/checks.h */
    uint64_t disk_watch_ms;  /* how often the disk is measured; 0: never */
    /* Three time limits for custom executors. The first is the time to subscribe after
     * the start of the container, usually 60000. The second is the time to subscribe
     * after a restart of the agent, usually 2000. The third is the time from the event
     * SHUTDOWN to the removal of the container, usually 5000. */
    uint64_t executor_registration_ms, executor_reregistration_ms, executor_shutdown_ms;
    /* No transport serves executors that subscribe over HTTP. The agent says so when an
     * executor does not subscribe. */
    bool lacks_executor_api;
    /* Variables for the tasks and executors that do not set them. agent_create() copies
     * them. */
    struct mu_pairs environment;
    bool has_local_ip; /* programs on this host can listen at info.ip */
};

/* The records of the journal, one for each change that must survive a restart. Each
 * comment names the members of struct agent_record that are set. */
enum agent_record_type {
    AGENT_REC_ID = 1, /* agent_id: a master has given this id to the agent */
    /* framework, task, container_id, containerizer, sandbox, kind, executor: the agent
     * has accepted the task, but has not started it. containerizer is empty if no
     * containerizer accepts the task. */
    AGENT_REC_TASK,
    /* status, results, data: send this update until it is acknowledged */
    AGENT_REC_UPDATE,
    AGENT_REC_ACK, /* framework_id, task_id, uuid: the update is acknowledged */
    /* framework_id, task_id, grace_ms, is_overdue: the task must end */
    AGENT_REC_KILL,
    /* framework_id, task_id, sandbox: the task has ended, its end is acknowledged and its
     * container is removed. In a snapshot only the sandbox is set. */
    AGENT_REC_FORGET,
    AGENT_REC_RESET, /* a snapshot begins: ignore all earlier records */
    AGENT_REC_EPOCH, /* epoch: from here on, the agent obeys the leader of this epoch */
    /* framework_id, task_id, checks: these checks replace the task's checks. */
    AGENT_REC_CHECKS,
    /* made, framework_id, operation, operation_status: the operation has changed the
     * reservations, or has ended. In a snapshot, the first record of this type contains
     * only `made`. */
    AGENT_REC_OPERATION,
    AGENT_REC_OPERATION_ACK, /* uuid: the end of this operation needs no more reports */
    AGENT_REC_ATTACHED,      /* attached: all external volumes that may be on this host */
    /* executor, executor_address, scheduler_address: see executors/addresses.h */
    AGENT_REC_ADDRESSES,
    AGENT_REC_LAST = AGENT_REC_ADDRESSES
};
#define AGENT_KIND_NESTED 4u /* the last value of enum task_kind */
struct agent_record {
    uint32_t type;
    struct mu_agent_id agent_id;
    struct mu_framework_id framework_id;
    struct mu_task_id task_id;
    struct mu_container_id container_id;
    struct mu_uuid uuid;
    const struct mu_task_info *task; /* the record holds a reference */
    struct mu_framework_info framework;
    struct mu_task_status status;
    char containerizer[32];
    int64_t wall_ms;
    bool has_grace;
    uint64_t grace_ms, epoch;
    char *sandbox;
    struct mu_checks checks;
    /* For UPDATE: the check results when the record was written. In a snapshot,
     * running_wall_ms is the time when the task started to run. It is stored separately,
     * because a later update may have replaced the first TASK_RUNNING. */
    struct mu_check_results results;
    int64_t running_wall_ms;
    struct mu_container_context context; /* UPDATE */
    struct mu_resources made;            /* all reservations and persistent volumes */
    struct mu_operation operation;
    struct mu_operation_status operation_status;
    /* TASK: enum task_kind in structs.h, where the names are explained. */
    uint32_t kind;
    struct mu_container_id executor; /* the container of the task's executor */
    char *data;                      /* the TaskStatus of a custom executor */
    size_t data_len;
    bool is_overdue; /* KILL: the task has exceeded max_completion_ms */
    struct mu_external_volumes attached;
    char *executor_address, *scheduler_address; /* NULL: there is none */
};
void agent_record_release(struct agent_record *r);

/* Each comment names the members of struct agent_event that are set. */
enum agent_event_type {
    AGENT_EV_TICK = 1,
    AGENT_EV_REPLAY,   /* record: one record of the journal, oldest first */
    AGENT_EV_REPLAYED, /* the journal is read to its end */
    /* token, status: all records up to this token are durable, or writing failed. */
    AGENT_EV_JOURNALLED,
    /* token of the COMPACT, status: the journal consists of the snapshot and the records
     * that were appended since. */
    AGENT_EV_COMPACTED,
    /* link: the number of the new connection to the master. It is 0 if no master is
     * known, or if the link has closed. */
    AGENT_EV_MASTER,
    AGENT_EV_MESSAGE, /* link, msg */
    /* container_id, running, container, exit: a containerizer reports this container
     * during the recovery. If `running` is false and exit is NULL, the container was
     * never started. */
    AGENT_EV_CONTAINER,
    AGENT_EV_RECOVERED, /* status, text: all containerizers have recovered */
    /* container_id, status, text: text is the name of the containerizer that accepts the
     * task. After an error, it explains why no containerizer accepts the task. */
    AGENT_EV_CHOSEN,
    /* container_id, status, text: the sandbox exists and the URIs are fetched. */
    AGENT_EV_PREPARED,
    AGENT_EV_LAUNCHED,  /* container_id, status, text, container */
    AGENT_EV_EXITED,    /* container_id, exit */
    AGENT_EV_DESTROYED, /* container_id, status, text */
    AGENT_EV_PROBED,    /* probe, outcome */
    /* text (the sandbox), status, why, room: answers REMOVE_SANDBOX. */
    AGENT_EV_REMOVED,
    AGENT_EV_ROOM, /* room: the answer to MEASURE */
    /* container_id, text, token: answers LOOK. text describes what the launch is doing.
     * The token changes whenever the launch has made progress. */
    AGENT_EV_SEEN,
    /* An operator takes this agent out of the cluster. The effect SHUTDOWN follows when
     * no task is left. */
    AGENT_EV_RETIRE,
    AGENT_EV_HOST_STOPS, /* the host shuts down: shutdown.h */
    AGENT_EV_VOLUMES,    /* operation, status, text: answers VOLUMES */
    /* token, status, text: answers ATTACH. The status -EBUSY means that the volume is
     * attached to another host, and not to this host. After any other error, the member
     * `running` is true if the volume may be attached to this host. */
    AGENT_EV_ATTACHED,
    AGENT_EV_DETACHED, /* token, status, text: answers DETACH */
    /* container_id, msg, text (the address): the news of enum mu_executor_news. */
    AGENT_EV_SUBSCRIBED,
    AGENT_EV_UNSUBSCRIBED,
    AGENT_EV_CALLED,
    AGENT_EV_SCHEDULER_DATA,
};
struct agent_event {
    uint32_t type;
    struct mu_now now;
    uint32_t lacks;    /* in every event: the bits MU_LACKS_... of enum mu_ability */
    uint32_t runtimes; /* in every event: enum mu_runtimes */
    uint64_t token, link;
    int status;
    const char *text, *why;
    const struct agent_room *room;
    const struct agent_record *record;
    const struct mu_msg *msg;
    const struct mu_container_id *container_id;
    bool running;
    const struct mu_container_status *container;
    const struct mu_container_exit *exit;
    const struct mu_probe *probe;
    const struct mu_probe_outcome *outcome;
    const struct mu_uuid *operation;
};

/* Each comment names the members of struct agent_effect that are set, and the event that
 * answers the effect. */
enum agent_effect_type {
    AGENT_FX_JOURNAL = 1, /* token, record: append it. JOURNALLED answers, in order. */
    AGENT_FX_SEND,        /* link, msg */
    AGENT_FX_RECONNECT,   /* link: close it and connect again */
    /* The containerizers must find the containers that agent_known() names. CONTAINER
     * answers for each of them, then RECOVERED. */
    AGENT_FX_RECOVER,
    /* container_id, task, sandbox, env: find a containerizer. CHOSEN answers, in a later
     * step. */
    AGENT_FX_CHOOSE,
    /* The same members as for CHOOSE: create the sandbox and fetch the URIs. PREPARED
     * answers. */
    AGENT_FX_PREPARE,
    /* The members of CHOOSE, and containerizer: start the container. LAUNCHED answers. */
    AGENT_FX_LAUNCH,
    AGENT_FX_SIGNAL,  /* container_id, containerizer, signal */
    AGENT_FX_DESTROY, /* container_id, containerizer. DESTROYED answers. */
    /* sandbox: REMOVED answers. The agent removes one sandbox at a time. */
    AGENT_FX_REMOVE_SANDBOX,
    AGENT_FX_MEASURE, /* measure the free space on the disk. ROOM answers. */
    AGENT_FX_LOG,     /* level, text */
    /* token: replace the journal with the records of agent_snapshot(), even if the
     * journal has failed. COMPACTED answers. */
    AGENT_FX_COMPACT,
    AGENT_FX_SHUTDOWN, /* text: why the agent's process must end */
    AGENT_FX_PROBE,    /* probe, containerizer: run this check once. PROBED answers. */
    AGENT_FX_UNPROBE,  /* token of a probe: stop it. No answer is needed. */
    /* container_id, containerizer: check the progress of the launch. SEEN answers if
     * there is something to report. */
    AGENT_FX_LOOK,
    AGENT_FX_UNPREPARE, /* container_id: stop the preparation. PREPARED may still come. */
    /* record.operation: a CREATE or DESTROY. Create or remove the directories of its
     * volumes. VOLUMES answers. After a restart the agent may repeat the effect. A
     * repeated DESTROY must not remove a volume that a later CREATE has created. */
    AGENT_FX_VOLUMES,
    /* record.uuid: the agent will not repeat VOLUMES for this operation. */
    AGENT_FX_VOLUMES_DONE,
    /* container_id, msg: see `tell` of struct mu_executor_transport */
    AGENT_FX_TELL,
    /* container_id, containerizer, resources: change the limits of the container */
    AGENT_FX_LIMIT,
    /* token, record.attached, text: attach this external volume, for a task of the user
     * `text`. ATTACHED answers. */
    AGENT_FX_ATTACH,
    /* The same members as for ATTACH: detach the volume. DETACHED answers. */
    AGENT_FX_DETACH,
    /* container_id, text: ask the executor at this address to subscribe again. SUBSCRIBED
     * answers if the executor subscribes. */
    AGENT_FX_RECALL,
    AGENT_FX_DISMISS, /* container_id: the executor's address is not valid any more */
    AGENT_FX_FORWARD, /* text, msg: send EXECUTOR_DATA to the scheduler at this address */
};
struct agent_effect {
    uint32_t type;
    uint64_t token, link;
    int level, signal;
    char *text;
    struct mu_msg msg;
    struct agent_record record;
    struct mu_container_id container_id;
    const struct mu_task_info *task; /* the effect holds a reference */
    char *sandbox;
    struct mu_pairs env;
    char containerizer[32];
    struct mu_probe probe;
    struct mu_resources resources;
};
struct agent_effects {
    struct agent_effect *v;
    size_t count, cap;
};
void agent_effects_release(struct agent_effects *fx);

struct agent *agent_create(const struct agent_config *cfg);
void agent_destroy(struct agent *a);
void agent_step(struct agent *a, const struct agent_event *ev, struct agent_effects *out);
/* The monotonic time at which the agent wants a TICK. MU_NEVER_MS: it wants none. */
uint64_t agent_deadline_ms(const struct agent *a);
/* Check that the configured resources are enough for the reservations and volumes in the
 * journal. The error names the reservation or volume that does not fit. Call this after
 * all REPLAY events. */
MU_NODISCARD int agent_check_reservations(const struct agent *a, struct mu_error *err);
/* The reservations and persistent volumes. They are valid until the next step. */
const struct mu_resources *agent_reserved(const struct agent *a);
/* Return true if the agent can still make room by removing sandboxes of ended tasks. */
bool agent_may_remove_sandboxes(const struct agent *a);
size_t agent_task_count(const struct agent *a);

/* List the containers that may still run after a restart. Calls cb for each container,
 * with the name of its containerizer ("" if none was chosen yet). Returns the number of
 * containers. Call this only while you handle AGENT_FX_RECOVER. */
size_t agent_known(const struct agent *a,
                   void (*cb)(void *arg,
                              const char *containerizer,
                              const struct mu_container_known *k),
                   void *arg);
/* The look-ups of struct mu_agent_core, which describes them. */
MU_NODISCARD int agent_executor_get(const struct agent *a,
                                    const struct mu_framework_id *framework,
                                    const struct mu_executor_id *executor,
                                    struct agent_executor_view *out,
                                    struct mu_error *err);
bool agent_executor_by_ids(const struct agent *a,
                           const struct mu_framework_id *framework,
                           const struct mu_executor_id *executor,
                           struct agent_executor_view *out);
bool agent_executor_by_container(const struct agent *a,
                                 const struct mu_container_id *id,
                                 struct agent_executor_view *out);
bool agent_container_get(const struct agent *a,
                         const char *id,
                         struct agent_container_view *out);
void agent_operations_each(const struct agent *a, mu_operation_cb cb, void *arg);
void agent_nested_each(const struct agent *a, mu_row_cb cb, void *arg);

/* Write the whole state as records. The first record is AGENT_REC_RESET, so that the
 * records can replace the journal. */
void agent_snapshot(const struct agent *a,
                    void (*cb)(void *arg, const struct agent_record *r),
                    void *arg);

/* Answer MU_Q_LOCAL_AGENT or MU_Q_LOCAL_TASKS: call cb once for each row. Returns the
 * number of rows, or MU_E_INVALID for another type. */
int agent_query(
    const struct agent *a, uint32_t type, const char *key, mu_row_cb cb, void *arg);
void agent_metrics(const struct agent *a, mu_metric_cb cb, void *arg);

#endif
