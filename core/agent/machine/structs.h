/* The data of the agent's state machine, for the files of this folder only. `struct
 * agent` is the machine, and `struct task` is one task. A comment above each group of
 * members names the file that changes it. Functions are declared in the header of their
 * file. */
#ifndef MU_AGENT_MACHINE_STRUCTS_H
#define MU_AGENT_MACHINE_STRUCTS_H

#include <muster/time.h>

#include "agent/machine/agent.h"
#include "base/heap.h"
#include "base/omap.h"
#include "base/prng.h"
#include "base/vec.h"
#include "checks/checks.h"

/* The phases of a task's container. The table in task_list.c shows which phase may follow
 * which. The state of the task, such as TASK_RUNNING, is separate: it is the state in the
 * task's newest update. */
enum task_phase {
    PHASE_CHOOSING,  /* the agent looks for a containerizer that accepts the task */
    PHASE_ACCEPTED,  /* the journal writes the task and the choice */
    PHASE_PREPARING, /* the sandbox is created, URIs are fetched */
    PHASE_LAUNCHING, /* the containerizer starts the container */
    /* The agent was restarted. The containerizer has not reported yet what became of the
     * container. */
    PHASE_RECOVERING,
    PHASE_RUNNING,    /* the container runs, or the custom executor has the task */
    PHASE_DESTROYING, /* the containerizer removes what is left of the container */
    /* No container is left. The agent forgets the task once its end is acknowledged. */
    PHASE_GONE,
    PHASE_COUNT
};

/* agent.h describes the states. */
enum agent_state { AGENT_REPLAYING, AGENT_RECOVERING, AGENT_RUNNING, AGENT_STATE_COUNT };

/* retirement.h describes the phases. */
enum retirement {
    RETIREMENT_NONE,
    RETIREMENT_WITHDRAWING,
    RETIREMENT_STOPPING,
    RETIREMENT_LEAVING,
    RETIREMENT_EXPELLED,
    RETIREMENT_RETIRED,
    RETIREMENT_COUNT
};

/* shutdown.h describes the phases. */
struct shutdown {
    enum {
        SHUTDOWN_NONE,
        SHUTDOWN_ASKING,
        SHUTDOWN_WARNING,
        SHUTDOWN_STOPPING,
        SHUTDOWN_REPORTING,
        SHUTDOWN_OVER
    } phase;
    uint64_t at_ms;     /* the time limit of the phase; MU_NEVER_MS: none */
    uint64_t latest_ms; /* the limit of ASKING while a leader handles the shutdown */
};

struct update {
    struct mu_task_status status;
    bool durable;
    /* The agent has acknowledged this update to the custom executor that sent it. */
    bool is_confirmed;
    char *data; /* the TaskStatus of a custom executor, in protobuf; NULL: none */
    size_t data_len;
};

/* The kinds of tasks, by what runs them. See executors/README.md. */
enum task_kind {
    KIND_COMMAND, /* it has a container of its own */
    KIND_MEMBER,  /* it has its own container and belongs to a group of tasks */
    KIND_GUEST,   /* it runs in the container of a custom executor */
    /* This is not a task of a framework, but the container of a custom executor. It is
     * stored as a task so that it has the same phases and journal records as other
     * containers. */
    KIND_EXECUTOR,
    KIND_NESTED, /* not a task either: see executors/executors.c */
    KIND_COUNT
};

/* The timers of a task. See timers.h. */
enum task_timer {
    TIMER_KILL,     /* the grace period of the kill is over: destroy the container */
    TIMER_DESTROY,  /* the container could not be removed: try again */
    TIMER_STARTING, /* the launch is slow: report it, or poll it again */
    TIMER_RETRY,    /* repeat the oldest update; off if it was not sent yet */
    TIMER_LATEST,   /* max_completion_ms is over: end the task */
    /* KIND_EXECUTOR: the executor has not subscribed in time */
    TIMER_SUBSCRIBE,
    TIMER_COUNT
};

struct task {
    /* task_list.c: these stay the same as long as the task exists. */
    const struct mu_task_info *info;
    enum task_kind kind;
    struct executor *executor; /* NULL for KIND_COMMAND and for completed tasks */
    struct mu_framework_info framework;
    struct mu_container_id container_id; /* KIND_GUEST: the executor's container */
    char *sandbox;
    struct mu_pairs env; /* the environment of the container */
    int64_t accepted_wall_ms;

    /* task_start.c, task_end.c, and recovery.c after a restart. */
    enum task_phase phase;
    char containerizer[32];              /* "" until chosen */
    struct mu_container_context context; /* read it with agent_task_context() */
    char ip[46];
    bool launched;
    bool answered; /* the containerizer has reported the container during the recovery */
    bool kill_asked;
    bool is_overdue;  /* the task was killed because of its max_completion_ms */
    bool is_prepared; /* KIND_MEMBER: its sandbox and volumes are ready */
    bool is_retired;  /* nobody had killed the task when the agent began to retire */
    bool is_signal_delayed; /* it was killed in SHUTDOWN_WARNING */
    uint8_t end;            /* with wait_status: for the terminal update */
    uint16_t wait_status;
    uint64_t grace_ms; /* from the kill to the removal of the container */

    /* attachments.c */
    bool awaits_volumes;   /* the launch waits until the volumes are attached */
    char *volume_error;    /* why a volume could not be attached */
    uint32_t volume_count; /* external volumes that still list the task as a user */

    /* updates.c */
    uint32_t state; /* of the newest update; TASK_STAGING before the first */
    bool terminal, terminal_acknowledged;
    MU_VEC(struct update) updates; /* not acknowledged yet, oldest first */
    uint64_t retry_interval_ms;    /* for the oldest update */
    /* For the API. Two entries in a row never have the same state. */
    MU_VEC(struct mu_task_status) history;
    /* KIND_GUEST: the newest updates that the framework has acknowledged, oldest first.
     * The executor may send them again after it has lost its connection. */
    MU_VEC(struct mu_uuid) finished;
    int64_t running_wall_ms; /* when the task started to run; 0: not yet */

    /* timers.c */
    uint64_t at_ms[TIMER_COUNT]; /* MU_NEVER_MS: off */
    struct mu_heap_node wake;    /* in agent.wakes; its key is the earliest timer */

    /* probes.c */
    struct task_checks checks;
    bool is_unhealthy;   /* the agent has killed it because of its health check */
    bool has_own_checks; /* SET_CHECKS has replaced the checks in info */

    /* progress.c */
    uint64_t look_ms; /* time between two polls of the launch */
    uint64_t mark;    /* the progress at the last poll; valid if has_mark */
    bool has_mark;
};

/* The master and the views know nothing of these containers. */
static inline bool agent_task_is_hidden(const struct task *t)
{
    return t->kind == KIND_EXECUTOR || t->kind == KIND_NESTED;
}

/* The states of an executor. executors/README.md describes them. */
enum executor_state {
    EXECUTOR_REGISTERING,
    EXECUTOR_RUNNING,
    EXECUTOR_TERMINATING,
    EXECUTOR_TERMINATED,
    EXECUTOR_STATE_COUNT
};

/* An executor, changed by the files in executors/. There are two kinds. A custom executor
 * is a program of the framework. An executor of groups is not a program: it only holds
 * the shared data of all task groups that name its executor id. */
struct executor {
    const struct mu_executor_info *info;
    struct mu_framework_info framework;
    struct mu_container_id container_id;
    char *sandbox;
    enum executor_state state;
    /* The container of a custom executor. It is NULL before the container is created,
     * after the container is forgotten, and for an executor of groups. */
    struct task *container;
    MU_VEC(struct task *) tasks; /* in the order of their arrival, without `container` */
    MU_VEC(struct task *) nested;
    bool is_connected;   /* its stream of events is open */
    bool was_used;       /* it has received a task */
    bool was_running;    /* it was started by an earlier process of the agent */
    bool is_marked;      /* it is in agent.marked */
    bool is_reported;    /* its end was reported to the master */
    int32_t exit_status; /* as from waitpid */
    /* Why the agent has ended the executor. Its tasks end with this state, reason and
     * message. end_reason is NULL if the executor has ended by itself. */
    uint32_t end_state;
    const char *end_reason;
    char *end_message;

    /* addresses.c, which also changes framework.driver */
    char *address;       /* NULL: it has not subscribed with the v0 protocol */
    bool has_addresses;  /* the journal has a record ADDRESSES for it */
    bool awaits_journal; /* its address is not durable yet, so it gets no tasks */
};

/* attachments.h describes the states. */
enum attachment_state {
    ATTACHMENT_RECORDING,
    ATTACHMENT_ATTACHING,
    ATTACHMENT_BUSY,
    ATTACHMENT_ATTACHED,
    ATTACHMENT_DETACHING,
    ATTACHMENT_STUCK,
    ATTACHMENT_UNSURE,
    ATTACHMENT_GONE,
    ATTACHMENT_STATE_COUNT
};

struct attachment_user {
    struct mu_container_id id;
    bool is_shared; /* the task allows sharing the volume */
};

/* attachments.c: an external volume on this host. */
struct attachment {
    uint64_t number;                   /* the token in its effects and events */
    struct mu_external_volumes volume; /* a list with this one volume */
    /* The Unix user of the newest task. NULL means the agent's user. */
    char *user;
    enum attachment_state state;
    /* The tasks that use the volume or wait for it, oldest first. When the last container
     * has ended, its task stays here until the volume is detached. */
    MU_VEC(struct attachment_user) users;
    bool was_attached;       /* the volume is, or may be, attached to this host */
    uint64_t token;          /* RECORDING: the token of the journal record */
    uint64_t at_ms, wait_ms; /* when to try again; MU_NEVER_MS: not planned */
    char *why;               /* why the last run has failed */
};

struct attachments {
    MU_VEC(struct attachment *) list;
    uint64_t last_number;
    bool has_news; /* a task's wait for volumes may be over */
};

/* The next step of the agent when a journal record is durable. */
enum when_durable {
    DURABLE_NOTHING,
    DURABLE_PREPARE_TASK,
    DURABLE_SEND_UPDATE,
    DURABLE_OPERATION,
    DURABLE_ATTACHED,
    DURABLE_ADDRESS
};

/* A record that the journal has not written yet. */
struct pending_record {
    uint64_t token;
    enum when_durable next;
    char *key;           /* of the task in agent.tasks, or NULL */
    struct mu_uuid uuid; /* of the record's update or operation */
};

/* journal.c */
struct journal {
    MU_VEC(struct pending_record) pending; /* in the order of their tokens */
    uint64_t last_token;
    uint64_t record_count; /* about how many records it contains */
    bool has_failed;
    char text[160]; /* a message that explains the failure */
    /* failed_token: the newest record that could not be written. whole_token: the newest
     * record that is part of a written snapshot. */
    uint64_t failed_token, whole_token;
    /* heal_at_ms: when to try the next snapshot. MU_NEVER_MS: the journal works, or a
     * snapshot is being written. */
    uint64_t heal_at_ms, heal_wait_ms;
    uint64_t healed_at_ms;
};

/* An operation whose end is not acknowledged yet. */
struct open_operation {
    struct mu_framework_id framework_id;
    struct mu_operation operation;
    struct mu_operation_status status;
    bool is_kept;  /* its first record is durable */
    bool is_ready; /* it has ended, and the end may be reported */
    /* Only for a CREATE: a task got the volume before the agent was restarted. */
    bool may_have_data;
    /* For the report of the end, or for the driver's next attempt. */
    uint64_t retry_at_ms, retry_wait_ms;
};

/* reservations.c */
struct reservations {
    struct mu_resources made;           /* all reservations and persistent volumes */
    MU_VEC(struct open_operation) open; /* oldest first */
    bool must_tell_totals;              /* the master's totals may be wrong */
};

/* A sandbox that will be removed. */
struct garbage {
    char *sandbox;
    int64_t wall_ms; /* when its task was forgotten */
    uint64_t due_ms; /* monotonic: remove it then, or sooner if the disk gets full */
};

/* gc.c */
struct disk {
    uint64_t measure_at_ms; /* when to measure next; MU_NEVER_MS: not planned */
    bool is_asked;          /* MEASURE is not answered yet */
    struct agent_room room;
    uint64_t hurry_ms; /* sandboxes are removed earlier by this time */
    bool is_scarce;    /* there is too little space for a task */
    bool is_full;      /* is_scarce, and no sandbox can be removed */
    char text[256];    /* a message that explains why the agent accepts no tasks */
};

/* registration.c: the link to the master. */
struct master_link {
    uint64_t id; /* 0: there is no link */
    bool is_registered, was_registered;
    bool was_told_shutdown, handles_shutdown; /* on this link: shutdown.h */
    unsigned attempts;
    uint64_t register_at_ms; /* MU_NEVER_MS: not planned */
    uint64_t silence_ms;     /* how long the master may be silent */
    uint64_t silence_at_ms;  /* connect again if no message arrives by this time */
    /* The epoch of the newest known leader, and the time of its last message. */
    uint64_t epoch, epoch_heard_ms;
    /* How many leaders with older epochs the agent has rejected in a row, and the epoch
     * of the last one. */
    unsigned rejections;
    uint64_t rejected_epoch;
    int64_t registered_wall_ms, reregistered_wall_ms;
};

/* drain.c */
struct drain {
    bool is_on, has_grace, mark_gone;
    uint64_t grace_ms;
    int64_t began_ms; /* wall clock */
};

struct agent {
    /* agent.c */
    struct agent_config cfg;
    struct mu_agent_info info; /* the id is empty until the master has given one */
    char *work_dir;
    struct mu_prng prng;
    /* A random id, by which the master can tell two agent processes apart. */
    struct mu_uuid process;
    enum agent_state state;
    int64_t start_wall_ms;
    struct mu_now now;         /* of the current event */
    struct agent_effects *out; /* of the current step */

    /* task_list.c */
    struct mu_omap tasks;            /* "<framework>/<task>" -> struct task */
    struct mu_omap containers;       /* container id -> struct task, without guests */
    MU_VEC(struct task *) completed; /* oldest first, at most cfg.max_completed_tasks */
    /* The sum of the resources of all tasks that have not ended. A new task is added to
     * the sum. The end of a task invalidates the sum, and the next launch computes it
     * again. */
    struct mu_resources used;
    bool is_used_known;

    /* executors/ */
    struct mu_omap executors;         /* container id -> struct executor */
    MU_VEC(struct executor *) marked; /* changed in this step, not yet settled */

    struct mu_heap wakes;   /* timers.c: tasks with a timer */
    struct check_plan plan; /* probes.c */
    struct journal journal;
    struct disk disk;
    struct master_link master;
    struct reservations reservations;
    struct attachments attachments;

    /* gc.c */
    MU_VEC(struct garbage) garbage; /* sorted: the first one is removed next */
    /* A sandbox is being removed. It stays in `garbage` until the removal has ended. */
    bool is_removing;
    uint64_t hurry_told_ms; /* log no early removal before this time */

    /* offers.c */
    bool is_withdrawn;       /* the agent offers no resources */
    uint64_t withdraw_at_ms; /* when is_withdrawn changes; MU_NEVER_MS: not planned */
    uint32_t lacks;          /* the bits MU_LACKS_... that are in info.abilities */
    bool has_new_lacks;      /* the master may not know them */
    bool has_new_runtimes;   /* the last registration had others than info.runtimes */

    struct drain drain;
    struct shutdown shutdown;

    /* retirement.c */
    enum retirement retirement;
    uint64_t retirement_at_ms; /* the time limit of the phase; MU_NEVER_MS: none */
    char *expelled_why;        /* the master's reason; NULL: not expelled */

    /* For metrics. Each is counted where it happens. */
    uint64_t ended[MU_TASK_STATE_COUNT];
    uint64_t valid_updates, launch_errors, removals, failed_removals;
    uint64_t invalid_updates;                  /* of custom executors */
    uint64_t valid_messages, invalid_messages; /* from frameworks to executors */
    uint64_t ended_executors;
    uint64_t recovery_began_ms, recovery_ms; /* recovery_ms: how long it took */
};

#endif
