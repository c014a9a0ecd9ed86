/* The structs that the files of the master's state machine share.
 *
 * struct master lives as long as the process. struct leadership holds what the master
 * knows during one leadership, and is freed when the leadership ends. Its maps own the
 * agents, the frameworks and the offers. Agents and frameworks have lists of their tasks
 * and offers. A task or an offer removes itself from both lists before it is freed, so no
 * pointer to it is left.
 */
#ifndef MU_MASTER_MACHINE_STRUCTS_H
#define MU_MASTER_MACHINE_STRUCTS_H

#include "base/alloc.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/prng.h"
#include "base/vec.h"
#include "domain/operator/samples.h"
#include "master/machine/master.h"
#include "master/machine/metrics.h"
#include "master/machine/offers/allocator/allocator.h"
#include "peers/versions.h"

enum master_mode { MASTER_STANDBY, MASTER_RECOVERING, MASTER_LEADING, MASTER_MODES };

enum master_timer_kind {
    TIMER_PING = 1,        /* agent: check the last pong, send the next ping */
    TIMER_AGENT_GRACE,     /* agent: it did not come back in time */
    TIMER_HEARTBEAT,       /* framework: send it a heartbeat */
    TIMER_FRAMEWORK_GRACE, /* framework: it did not come back in time */
    TIMER_OFFER,           /* offer: it has expired */
    TIMER_ANSWER,          /* framework: send more answers to its reconciliation */
    TIMER_STALL,           /* framework: it has not answered its offers in time */
    /* Leadership: the deadline for agents to return after a failover has passed. */
    TIMER_MISSING_AGENTS,
    TIMER_UNREACHABLE_TURN, /* leadership: the rate limit allows the next removal */
    TIMER_SILENCE,          /* leadership: the next round of agents/silence.h */
    TIMER_OLD_RECORDS,      /* leadership: look for old records */
    TIMER_REGISTRY_SLOW,    /* leadership: check whether the registry has answered */
    TIMER_DRAIN,            /* agent: the deadline of its drain has come */
    TIMER_HOLD,   /* hold of a kill: something has changed, or its time is over */
    TIMER_INVERSE /* inverse offer: the framework can be asked again */
};
struct master_timer {
    struct mu_heap_node node;
    uint32_t kind;
    void *owner;
};

enum master_peer_kind { PEER_AGENT = 1, PEER_FRAMEWORK };

/* The agent or framework at the other end of a link. First member of struct master_agent
 * and struct master_framework. */
struct master_peer {
    uint32_t kind;
    uint64_t link; /* 0: none */
};

/* In the states that end in -ING, the master waits until the registry has written the
 * change. */
enum master_agent_state {
    AGENT_RECOVERED,    /* the registry named it after the failover; it is not back yet */
    AGENT_ADMITTING,    /* it sent REGISTER */
    AGENT_READMITTING,  /* it sent REREGISTER, which is stored in `waiting` */
    AGENT_ACTIVE,       /* registered and connected */
    AGENT_DISCONNECTED, /* registered, but its link is closed; it keeps its tasks */
    AGENT_MARKING,      /* is being marked unreachable */
    AGENT_UNREACHABLE,
    AGENT_REMOVING,
    AGENT_MARKING_GONE,
    AGENT_GONE, /* an operator said that it never comes back */
    AGENT_STATES
};

/* What the tasks and executors of one framework and role use on an agent. */
struct master_holding {
    const struct master_framework *framework;
    const struct alloc_seat *seat;
    struct mu_resources resources; /* empty in an agent's only holding: see its `used` */
};

/* See agents/silence.h. */
struct master_silence {
    uint32_t rounds; /* that have begun while the agent owed a message */
    uint32_t kind;   /* enum mu_silence */
    bool seems_dead, is_overdue;
    int64_t heard_ms; /* wall clock */
};

struct master_agent {
    struct master_peer peer;
    struct mu_agent_info info; /* after admission: as stored in the registry */
    uint32_t state;            /* enum master_agent_state */
    bool in_allocator;
    /* Wall clock. since_ms: when it became unreachable or gone, as its record says. */
    int64_t registered_ms, reregistered_ms, since_ms;
    struct alloc_agent alloc;
    struct mu_list tasks, offers; /* struct master_task.on_agent, master_offer.on_agent */
    size_t task_count;
    struct mu_list executors;  /* struct master_executor.on_agent */
    struct mu_list operations; /* unacknowledged operations: offers/feedback.h */
    uint32_t operation_count;
    /* Read `free` with master_agent_free_resources(), which updates it. */
    struct mu_resources used, offered, free;
    struct mu_resources plain, base; /* info.resources for views; empty: not computed */
    /* Only views need the holdings. master_agent_update_holdings() computes them. */
    struct {
        struct master_holding *v;
        size_t count, cap;
    } holdings;
    bool has_holdings;         /* no booking has changed them since */
    bool free_stale;           /* `free` must be computed again */
    size_t declined;           /* used by decline.c during one call */
    bool is_irregular;         /* see offers/agent_resources.h */
    struct mu_list miscounted; /* in leadership.miscounted */
    /* The master is adding the tasks that the agent has reported. `used` is computed
     * after the last task. */
    bool is_taking_tasks;
    struct master_timer timer; /* ACTIVE: TIMER_PING; otherwise TIMER_AGENT_GRACE */
    bool pong_missing;         /* no message since the last ping */
    uint32_t missed_pongs;
    struct master_silence silence;
    struct mu_msg waiting; /* in READMITTING: the REREGISTER message */
    /* The state that the agent had before its current write to the registry. The value
     * AGENT_READMITTING means that this master did not know the agent before. */
    uint32_t came_from;
    char cause[128]; /* why it is being marked or removed; sent to frameworks */
    bool is_silent;  /* the cause is that it did not answer pings */
    /* The registry lists the agent as unreachable, but the agent may have re-registered
     * with another master since. Set only with master_config.registry_is_private. */
    bool is_stale;
    bool is_being_forgotten; /* its record is being deleted */
    char *trouble; /* the agent's reason for taking no tasks; NULL: it takes tasks */
    /* Identifies the process that registered last. Empty for agents of older versions. */
    struct mu_uuid process;
    struct { /* the latest refused host with this agent's id: agents/clones.h */
        char *hostname, *ip;
        uint64_t link, until_ms;
    } clone;
    bool is_doubted;     /* another process has its address: addresses.h */
    bool shares_address; /* another live agent has the same address */
    bool gone_asked;     /* mark it gone when the registry has answered */
    /* The agent's drain settings (agents/drain.h), in three versions. `drain` is stored
     * in the registry. `drain_written` is in the latest write, which may be pending.
     * `drain_told` was sent to the agent's process. */
    struct master_drain drain, drain_written, drain_told;
    /* Two drains that are not stored: agents/drain.h. */
    bool is_shutting_down, has_lease;
    uint64_t lease_end_ms;                        /* monotonic */
    struct master_timer drain_timer, lease_timer; /* TIMER_DRAIN */
    struct mu_list leaving;                       /* in leadership.leaving.agents */
    struct mu_unavailability unavailable;         /* the maintenance of its machine */
    struct mu_list inverse;                       /* struct master_inverse.on_agent */
    struct mu_list queued;                        /* in leadership.unreachable_queue */
    /* In leadership.old_records. An agent that returns stays in that list until it is
     * admitted again. */
    struct mu_list by_age;
};

enum master_framework_state {
    FRAMEWORK_RECOVERED, /* agents run its tasks, but it has not subscribed yet */
    FRAMEWORK_CONNECTED,
    FRAMEWORK_DISCONNECTED,
    FRAMEWORK_TERMINATING, /* removed; its tasks are being killed */
    FRAMEWORK_COMPLETED,
    FRAMEWORK_STATES
};

/* The frameworks with the same principal. */
struct master_principal {
    char *name;
    size_t users;      /* number of frameworks */
    uint64_t messages; /* sent by these frameworks */
};

struct master_framework {
    struct master_peer peer;
    struct mu_framework_info info;
    uint32_t state;  /* enum master_framework_state */
    bool is_new;     /* its id was assigned during this leadership */
    bool is_own;     /* it is a framework plugin of this process */
    bool is_limited; /* to the rights of info.user: see permission.h */
    /* See frameworks/former.h. heir is NULL unless this is a former framework. */
    struct master_framework *heir;
    bool has_formers;
    bool in_allocator;
    struct mu_list terminating; /* in leadership.terminating */
    int64_t registered_ms, reregistered_ms, unregistered_ms; /* wall clock */
    struct alloc_framework alloc;
    struct offer_constraints *constraints; /* NULL: none */
    struct mu_map tasks; /* by task id: all tasks that are not completed */
    struct mu_list live; /* the same tasks: struct master_task.of_framework */
    size_t ended_count;  /* tasks whose end is not acknowledged yet */
    size_t kept_bytes;   /* size of the data in unacknowledged updates */
    size_t to_answer;    /* tasks that a reconciliation has yet to report */
    struct mu_strings logged_warnings; /* of its tasks */
    struct mu_map models;              /* the newest master_model for each task name */
    struct mu_list offers;             /* struct master_offer.of_framework */
    size_t offer_count;
    bool wants_few;             /* see master_offers_per_message() */
    struct mu_list executors;   /* struct master_executor.of_framework */
    struct mu_list inverse;     /* struct master_inverse.of_framework */
    struct mu_list unreachable; /* struct master_task.by_age, oldest first */
    size_t unreachable_count;
    struct mu_list completed; /* struct master_task.by_age, oldest first */
    size_t completed_count;
    uint64_t completed_total;      /* includes tasks dropped from `completed` */
    struct mu_map completed_by_id; /* the newest task of each id */
    struct quantities used, offered;
    struct mu_msg batch; /* the OFFERS message that an allocator run is filling */
    struct master_timer heartbeat, failover, answer, stall;
    struct framework_counts *counts;
    struct master_principal *principal; /* NULL: none */
};

/* One status of a task's history. It takes less memory than struct mu_task_status. */
struct master_note {
    int64_t wall_ms;
    struct mu_uuid uuid;
    uint8_t state;
    uint8_t code; /* the low byte of the wait status if is_signal, or else the high one */
    unsigned source : 2, end : 2;
    bool has_healthy : 1, healthy : 1, is_signal : 1;
    char *texts; /* reason, message, container id and ip, each with its '\0' */
};

/* An update as the agent has sent it. */
struct master_update {
    struct mu_task_status status;
    struct mu_executor_id executor_id; /* empty: the executor is part of the agent */
    /* As in struct mu_msg. If the master had no space to keep the data, `data` is NULL
     * but data_len is not 0. In that case only the agent can repeat the update. */
    char *data;
    size_t data_len;
    uint64_t passed_ms; /* mono time at which the master last passed the update on */
};

/* A description that similar tasks share: tasks/descriptions.h. */
struct master_model {
    /* The description of the first task that used this model. Other tasks differ from it
     * in the id and in the members that their patch changes. Use master_task_describe()
     * to read those members. */
    const struct mu_task_info *info;
    size_t users;
    struct mu_list ring; /* the models with the same name; the next one is older */
};

/* The members of a task that most tasks leave at zero. */
struct master_task_rare {
    uint64_t grace_ms;
    char *parent;
    /* The checks from the latest SET_CHECKS. If this is NULL, the checks in the task's
     * description apply. */
    struct mu_checks *checks;
};

struct master_task {
    /* The key in the framework's map `tasks`. A completed task has a copy of its own. */
    const char *id;
    struct master_model *model;
    struct master_framework *framework;
    struct master_agent *agent; /* NULL once completed */
    /* by_age: in the framework's list `unreachable` or `completed` */
    struct mu_list on_agent, by_age;
    struct mu_list of_framework; /* in the framework's list `live` until completed */
    uint64_t number;             /* tasks that were created later have higher numbers */
    uint32_t state;              /* the latest state that the master knows */
    uint32_t pid; /* with rare->parent, the members of struct mu_container_context */
    struct alloc_seat *seat; /* the role that its resources are charged to, or NULL */
    bool is_booked : 1;      /* its resources are booked on the agent */
    bool was_sent : 1;
    bool has_kept_volume : 1; /* a warning has said that it borrows a volume */
    /* Its agent is unreachable, so the state is the master's guess. */
    bool is_unreachable : 1;
    bool is_completed : 1;
    /* Its framework was removed. The views show the task as killed and completed at once,
     * as in Mesos. But it holds its resources until its agent reports the end. */
    bool is_written_off : 1;
    bool has_end : 1; /* its history ends with a terminal state */
    bool kill_asked : 1, has_grace : 1;
    /* See tasks/watchers.h. `told` is a checksum of the last event. */
    bool is_doomed : 1, is_held : 1, is_told_end : 1;
    bool has_patch : 1; /* false: model->info describes exactly this task */
    uint8_t sent_state; /* of the agent's last update; valid if was_sent */
    uint8_t note_count;
    uint32_t told;
    union {
        /* For a live task: the value of leadership.reregistrations when the agent last
         * reported the task. */
        uint64_t seen;
        /* For a completed task: the value of framework.completed_total after this task
         * was counted. */
        uint64_t completed_as;
    };
    /* The update that the framework has not acknowledged yet. The master sends it again
     * when the framework comes back. NULL: none. */
    struct master_update *unacknowledged;
    struct master_note *notes;       /* their texts follow them */
    struct mu_check_results results; /* the latest that its agent reported */
    struct master_task_rare *rare;   /* see master_task_rare() */
    char patch[];
};

static inline const struct master_task_rare *master_task_rare(const struct master_task *t)
{
    static const struct master_task_rare zeros;
    return t->rare != NULL ? t->rare : &zeros;
}

static inline struct master_task_rare *master_task_edit_rare(struct master_task *t)
{
    t->rare = t->rare != NULL ? t->rare : MU_NEW(struct master_task_rare);
    return t->rare;
}

/* See executors/executors.h. */
struct master_executor {
    const struct mu_executor_info *info;
    struct master_framework *framework;
    struct master_agent *agent;
    struct alloc_seat *seat; /* the role that its own resources are charged to */
    struct mu_list on_agent, of_framework;
    uint64_t seen;   /* as in struct master_task */
    bool has_exited; /* the agent has reported its end, but some of its tasks are left */
    bool is_doomed;  /* its framework wants it to end */
};

struct master_offer {
    struct mu_offer_id id;
    struct master_framework *framework;
    struct master_agent *agent;
    struct alloc_seat *seat; /* the framework and role that got the offer */
    struct mu_list on_agent, of_framework;
    struct mu_resources resources;
    struct master_timer timer;
    bool picked; /* the current ACCEPT has named it already */
};

/* The master asks a framework to leave an agent: offers/inverse.h. */
struct master_inverse {
    struct master_framework *framework;
    struct master_agent *agent;
    struct mu_list on_agent, of_framework;
    struct mu_unavailability when;
    /* The id of the inverse offer that the framework has not answered yet. Empty if there
     * is none. */
    struct mu_offer_id id;
    struct mu_offer_id last_id; /* like `id`, but kept after the answer */
    /* The framework's last answer: MU_MSG_ACCEPT_INVERSE or MU_MSG_DECLINE_INVERSE. 0:
     * none. */
    uint32_t answer;
    int64_t answered_ms;       /* wall clock */
    struct master_timer timer; /* do not ask again until this fires */
    bool is_wanted;            /* used by drain.c during one call */
};

enum master_commit_kind {
    COMMIT_ADMIT = 1,
    COMMIT_READMIT,
    COMMIT_INFO,
    COMMIT_UNREACHABLE,
    COMMIT_REMOVE,
    COMMIT_GONE,
    COMMIT_FORGET,
    COMMIT_DRAIN,
    COMMIT_SETTINGS /* no agent: settings.h */
};
struct master_commit {
    uint32_t kind;
    uint64_t sent_ms;          /* monotonic */
    struct mu_agent_info info; /* what was committed */
    struct master_drain drain; /* the committed drain settings of an agent */
    uint64_t order;            /* token of the operator's request; 0: none */
    uint32_t record;           /* SETTINGS: enum master_record_kind */
    struct master_settings settings;
};

/* An operator's request that waits until the registry has stored an earlier request:
 * orders/orders.h. */
struct master_waiting_order {
    uint64_t token;
    struct mu_order order;
};

/* How long the leader remembers a refused agent, which tries again after at most 65 s. */
#define MASTER_REFUSAL_MEMORY_MS 90000u

/* See agents/distant.h. */
struct master_distant_agent {
    char hostname[256], reason[PLUG_VERSION_REFUSAL_MAX];
    uint64_t until_ms;
};

struct leadership {
    uint64_t epoch;
    uint64_t elected_mono_ms;
    uint64_t began_mono_ms; /* when the registry was recovered */
    bool may_lack_agents;   /* the registry may not list all running agents */
    /* The framework of this process's app scheduler. NULL: it has not subscribed. */
    struct master_framework *own;
    struct mu_map agents, agents_by_address, frameworks, completed, offers, links;
    struct mu_map commits;    /* by token */
    struct mu_map holds;      /* struct master_hold, by the number of the task */
    struct mu_map principals; /* struct master_principal */
    MU_VEC(struct master_distant_agent) distant;
    struct mu_list terminating; /* frameworks in FRAMEWORK_TERMINATING */
    struct mu_list miscounted; /* agents whose `used` is counted at the end of the step */
    struct mu_heap timers;
    struct quantity_names names;
    struct allocator allocator;
    struct {
        struct master_framework **v; /* frameworks whose `batch` holds offers */
        size_t count, cap;
    } batches;
    /* The agents that re-register after the failover: agents/failover_progress.h. `known`
     * is the number of agents that the registry lists. `back` counts the listed agents
     * that have returned. `unnamed` counts returned agents that the registry did not
     * list. is_over is set when the time to return has expired. is_held is set while so
     * many agents are missing that the master marks none unreachable. has_changed makes
     * timeouts.c check that limit again. has_withheld: since the last return, a framework
     * has got no answer about a task whose agent the registry does not list. */
    struct {
        uint32_t known, back, unnamed;
        bool is_over, is_held, has_changed, has_withheld;
        bool has_verdict;     /* an awaited agent has seemed dead, or been overdue */
        bool has_held_offers; /* see master_quotas_wait() */
        struct master_timer timer;
    } failover;
    struct { /* agents/silence.h */
        uint32_t round;
        uint32_t begun;        /* agents whose count began in the last round */
        uint32_t doubt_rounds; /* no verdict is given until this is 0 */
        bool has_late;         /* an agent was late in the last round */
        struct master_timer timer;
    } silence;
    struct { /* agents that wait to report: timeouts.h and reports.h */
        uint64_t patient_until_ms;
        bool exists, is_reported;
    } queue;
    struct { /* unreachable_queue.h */
        struct mu_list agents;
        uint64_t next_us; /* monotonic: the next agent is marked at this time or later */
        struct master_timer timer;
    } unreachable_queue;
    struct {                              /* old_records.h */
        struct mu_list unreachable, gone; /* struct master_agent.by_age, oldest first */
        struct master_timer timer;
    } old_records;
    struct { /* registry_writes.h */
        struct master_timer timer;
        uint64_t pause_ms; /* time to the next warning; 0: there was no warning */
    } slow;
    struct master_settings settings;
    struct { /* maintenance/machines.h. The values point into `settings`. */
        struct mu_map scheduled, down;
    } machines;
    struct {                   /* leaving.h */
        struct mu_list agents; /* struct master_agent.leaving */
        bool saw_failover_end; /* drain.c has seen failover.is_over */
    } leaving;
    struct {             /* orders.h */
        bool is_writing; /* the registry is storing new settings */
        struct master_waiting_order *v;
        size_t count, cap;
    } orders;
    uint64_t reregistrations;               /* counter; see master_task.seen */
    uint64_t created_tasks;                 /* counter; see master_task.number */
    uint32_t by_state[MU_TASK_STATE_COUNT]; /* of tasks that are not completed */
    uint32_t agents_in[AGENT_STATES];
    /* Operations whose end is not acknowledged. Index 0 counts those of unknown type. */
    uint32_t operations[MASTER_OPERATION_TYPES][MU_OPERATION_STATE_COUNT];
};

struct master {
    struct master_config cfg;      /* owns its strings */
    uint32_t mode;                 /* enum master_mode */
    struct leadership *leadership; /* NULL in STANDBY */
    struct leadership *ended;      /* the last one, while ticks free it */
    /* The memory that the strings of `leader` point into. */
    char *leader_texts;
    struct mu_member leader;
    bool has_leader;
    struct mu_prng prng;
    struct mu_now now;          /* the time of the current event */
    struct master_effects *out; /* the effects of the current event */
    /* How long the last write of the registry, its last recovery and the last run of the
     * allocator took, and how long after the beginning of its step that run began. */
    double store_ms, fetch_ms, run_ms, latency_ms;
    struct samples stores, runs, latencies; /* for a day, an hour and an hour */
    bool has_listeners;                     /* the driver wants notifications: news.h */
    bool is_told_leading;                   /* what the watchers believe */
    bool is_own_event;                      /* the event is from a framework plugin */
    int64_t start_ms, elected_ms;
    /* These are never reset, so that this process uses no id or token twice. */
    uint64_t next_agent, next_framework, next_offer, next_token;
    uint64_t counters[MASTER_COUNTERS];
    uint64_t messages[MU_MSG_TYPE_COUNT];
    uint64_t terminal[MU_TASK_STATE_COUNT];
    /* How tasks have ended: a uint64_t for each "task_lost/source_master/reason_...". */
    struct mu_map ends;
};

#endif
