/* The master as a pure state machine: events go in, effects come out. It has no clock,
 * does no I/O and knows no JSON. Its random numbers come from the seed.
 *
 * The master starts in STANDBY, where it only reports which master is the leader. When it
 * is elected, it moves to RECOVERING and reads the registry. Then it moves to LEADING.
 * When it loses the leadership or the recovery fails, it frees all its data about the
 * cluster and returns to STANDBY.
 *
 * A link is the driver's number for a connection. A connection that was opened later has
 * a higher number. The first message on a link (REGISTER, REREGISTER or SUBSCRIBE) binds
 * it to an agent or a framework. Each agent or framework has one link at most, and a
 * newer link replaces the older one.
 *
 * Effects own their memory. The driver carries them out and releases them. Only the loop
 * thread, or the simulator, calls these functions.
 */
#ifndef MU_MASTER_MACHINE_MASTER_H
#define MU_MASTER_MACHINE_MASTER_H

#include <muster/locked/master.h>

#include "domain/message.h"
#include "domain/now.h"
#include "domain/operator/order.h"
#include "domain/traffic/watchers.h"

struct master;

/* core/flags/options_table.c has the defaults. Numbers must not be 0 unless the comment
 * gives 0 a meaning. */
struct master_config {
    struct mu_master_id id;
    const char *hostname, *ip, *version; /* copied */
    uint32_t port;
    uint64_t seed;
    uint64_t agent_ping_timeout_ms;
    uint32_t max_agent_ping_timeouts;
    uint64_t agent_reregister_timeout_ms;
    bool notices_silence; /* agents/silence.h */
    /* The operator has chosen the time-outs above, so no quicker verdict applies. */
    bool has_ping_flags, has_reregister_flag;
    /* Does a master on this host stand for election? Called during a step. May be NULL.
     */
    bool (*has_master_on)(void *arg, const char *hostname);
    bool (*is_host_down)(void *arg,
                         const char *hostname); /* see interfaces/host_probes.h */
    void *masters_arg;
    /* A framework's refusal of resources lasts at least this long, and ends at a multiple
     * of this interval. Other free resources are offered at once. */
    uint64_t allocation_interval_ms;
    uint64_t offer_timeout_ms; /* 0: offers expire only through offer_share_ms */
    /* An offer expires after this time if other frameworks want its resources. 0: never.
     * Used only if offer_timeout_ms is 0. */
    uint64_t offer_share_ms;
    /* The app scheduler of this process gets at most this many offers at a time. The
     * value 0 selects the default, OFFERS_PER_MESSAGE in offers/offers.c. The simulator
     * sets a lower number, because it has few agents. A step then also checks only that
     * many agents. */
    uint32_t own_offers_at_once;
    uint32_t drop_at_once; /* tasks that one step frees after a leadership; 0: all */
    /* Weights of roles, in the form of domain/role_weights.h. NULL: all are 1. Copied. */
    const char *weights;
    uint64_t framework_heartbeat_ms;
    /* How many ended frameworks, and ended tasks of each framework, the master remembers.
     * 0: none. */
    uint32_t max_completed_frameworks, max_completed_tasks;
    bool hides_framework_metrics; /* omit the per-framework metrics */
    /* When this many ended tasks of a framework wait for its acknowledgement, the
     * framework cannot launch more tasks. 0: no limit. */
    uint32_t max_unacknowledged_tasks;
    /* The master marks at most this many agents unreachable in agent_removal_per_ms.
     * 0: no limit. */
    uint32_t agent_removal_permits;
    uint64_t agent_removal_per_ms;
    /* After a failover, the master marks missing agents unreachable only if at least this
     * share of the agents in the registry has come back. In millionths; 0: no limit. */
    uint32_t recovery_returns_needed_ppm;
    bool refuses_root; /* no framework, task or executor may run as root */
    /* The length of a drain whose order names no deadline. 0: such a drain has none. */
    uint64_t drain_deadline_ms;
    uint64_t registry_gc_interval_ms;
    /* The master deletes the record of an agent that has been unreachable or gone for
     * longer than this. */
    uint64_t registry_max_agent_age_ms;
    /* The registry keeps at most this many unreachable agents, and at most this many gone
     * agents. The master deletes the oldest records above the limit. */
    uint32_t registry_max_agent_count;
    /* Writes into out a human-readable text about why the registry does not answer.
     * Writes nothing if no reason is known. Called during a step or a query. May be
     * NULL. */
    void (*explain_registry)(void *arg, struct mu_buf *out);
    void *explain_arg;
    /* Returns the time of a monotonic clock in microseconds. The master uses it only to
     * measure how long the allocator takes, and no decision depends on it. NULL: do not
     * measure. */
    uint64_t (*clock_us)(void);
    /* The registry exists only in this process, so it lacks the records that other
     * masters wrote while they were leading. */
    bool registry_is_private;
    /* Returns whether the principal may perform the action on the object.
     * <muster/access.h> lists the actions and the object of each action. principal is
     * NULL if the framework has no principal. If `may` is NULL, everything is allowed.
     * Called during a step. */
    bool (*may)(void *arg, const char *principal, uint32_t action, const char *object);
    void *may_arg;
    const struct watchers *watchers; /* borrowed; NULL: none */
};

/* The registry keeps one record for each admitted agent, under the key "agents/<id>", and
 * one for each kind of settings. */
enum master_record_kind {
    MASTER_RECORD_AGENT,       /* agent, state, since_ms, drain */
    MASTER_RECORD_WEIGHTS,     /* "weights": settings.weights */
    MASTER_RECORD_QUOTAS,      /* "quotas": settings.quotas */
    MASTER_RECORD_MAINTENANCE, /* "maintenance": settings.maintenance */
};
enum master_record_state {
    MASTER_AGENT_ADMITTED = 1,
    MASTER_AGENT_UNREACHABLE,
    MASTER_AGENT_GONE
};
/* Whether and how an operator has deactivated or drained an agent: agents/drain.h. */
struct master_drain {
    bool deactivated;          /* the agent gets no more tasks */
    uint32_t state;            /* enum mu_drain_state */
    bool has_grace, mark_gone; /* as in struct mu_order */
    uint64_t grace_ms;
    int64_t began_ms; /* wall clock */
    /* The wall time at which the master kills the tasks that are left. 0: never, because
     * a master of an older version has written the record. */
    int64_t deadline_ms;
};
void master_settings_release(struct master_settings *s);
/* The old content of dst is freed. */
void master_settings_copy(struct master_settings *dst, const struct master_settings *src);
struct master_record {
    uint32_t kind; /* enum master_record_kind */
    struct mu_agent_info agent;
    uint32_t state;
    int64_t since_ms; /* wall clock: when the record got this state */
    struct master_drain drain;
    struct master_settings settings;
    bool remove; /* delete the key */
};
void master_record_release(struct master_record *r);

/* Each comment names the members of struct master_event that are set. */
enum master_event_type {
    MASTER_EV_TICK = 1, /* the time of master_deadline_ms() has come */
    MASTER_EV_ELECTED,  /* epoch */
    MASTER_EV_LOST,     /* text: the leadership is over, and why */
    MASTER_EV_LEADER,   /* leader, which is NULL if none is known */
    /* record, epoch: one record of the registry, during the recovery. Here and in
     * RECOVERED, epoch 0 means that the event answers the latest MASTER_FX_RECOVER. */
    MASTER_EV_ENTRY,
    /* status, text, epoch, is_restored: the recovery has ended. */
    MASTER_EV_RECOVERED,
    MASTER_EV_COMMITTED,   /* token, status, text: the answer to COMMIT */
    MASTER_EV_MESSAGE,     /* link, msg (borrowed) */
    MASTER_EV_LINK_CLOSED, /* link */
    /* token (chosen by the driver), order (borrowed): an operator asks for a change. */
    MASTER_EV_ORDER,
    MASTER_EV_QUEUE, /* has_queue: see `queue` in link/link_server.h */
};
struct master_event {
    uint32_t type;
    struct mu_now now;
    uint64_t epoch, token, link;
    int status;
    const char *text;
    bool is_restored; /* the entries come from a backup */
    bool has_queue;
    const struct mu_member *leader;
    const struct master_record *record;
    const struct mu_msg *msg;
    const struct mu_order *order;
    /* Set with MESSAGE if the sender is the app scheduler of this process. That scheduler
     * checks permissions itself, so the master does not call may() for its messages. */
    bool is_own;
    /* With TICK: how long the oldest unread message of an agent has been waiting. */
    uint64_t lag_ms;
};

/* Each comment names the members of struct master_effect that are set. */
enum master_effect_type {
    MASTER_FX_SEND = 1, /* link, msg */
    MASTER_FX_CLOSE,    /* link: close it when all messages on it are sent */
    /* epoch: read the registry. Answer with one ENTRY for each record, then RECOVERED. */
    MASTER_FX_RECOVER,
    /* token, epoch, record: write the record, then answer with COMMITTED. */
    MASTER_FX_COMMIT,
    MASTER_FX_LOG, /* level, text */
    /* text: the master has stepped down by itself, because it could not read the registry
     * or another master may be writing to the registry. The driver must withdraw from the
     * election and then contend again. */
    MASTER_FX_ABDICATE,
    /* token, status, text: the answer to ORDER. The answer may follow in a later step. If
     * the leadership ends first, there is no answer. If status is MU_E_INVALID,
     * MU_E_NOT_FOUND, MU_E_CONFLICT, MU_E_UNAVAILABLE or -EACCES, nothing has changed,
     * and text gives the reason. Where Mesos has the same rule, the text is that of
     * Mesos. */
    MASTER_FX_ANSWER,
    MASTER_FX_NEWS,  /* news: only after master_listen() */
    MASTER_FX_WATCH, /* pass it to master_watch_tell() */
};

void master_news_destroy(struct master_news *n);

struct master_effect {
    uint32_t type;
    uint64_t link, epoch, token;
    int level, status;
    char *text;
    struct mu_msg msg;
    struct master_record record;
    struct master_news *news;
};
struct master_effects {
    struct master_effect *v;
    size_t count, cap;
};
/* Free all effects. fx is empty afterwards and can be used again. */
void master_effects_release(struct master_effects *fx);
/* Like master_effects_release(), but keep the array for the next step. */
void master_effects_clear(struct master_effects *fx);

struct master *master_create(const struct master_config *cfg);
void master_destroy(struct master *m);
/* Handle one event and append the effects to out. */
void master_step(struct master *m,
                 const struct master_event *ev,
                 struct master_effects *out);
/* Turn the MASTER_FX_NEWS effects on or off. They cost a little time for each task. */
void master_listen(struct master *m, bool is_wanted);
/* These serve <muster/traffic.h>, between two steps, and may move the deadline. Call
 * master_watch_leading() after each step, before its effects. */
void master_watch_leading(struct master *m);
void master_watch_tell(struct master *m, const struct master_effect *fx);
/* Report at most `max` tasks from `place` on, and advance it. False: none is left. */
bool master_watch_replay(struct master *m,
                         const struct mu_task_watcher *w,
                         size_t max,
                         struct mu_report_place *place);
void master_hold_kill(struct master *m,
                      const struct mu_task_watcher *w,
                      const char *framework_id,
                      const char *task_id,
                      const char *waiting_for);
/* The monotonic time at which the master wants a TICK. Returns MU_NEVER_MS if it needs no
 * TICK. */
uint64_t master_deadline_ms(const struct master *m);

/* Answer the queries MU_Q_MASTER to MU_Q_OFFERS, MU_Q_EXECUTORS and MU_Q_ROLES of
 * kind/api.h: call cb once for each row. Returns the number of rows, or MU_E_INVALID for
 * another type. */
int master_query(
    const struct master *m, uint32_t type, const char *key, mu_row_cb cb, void *arg);
/* Read the tasks of one framework in parts: task_rows.h. The reader stays valid when the
 * master changes, and the caller destroys it. */
struct master_task_reader;
struct master_task_reader *master_task_reader_create(const struct master *m,
                                                     const char *framework_id);
/* Call cb for about max more tasks. Returns 1 if more may follow, 0 at the end, or
 * MU_E_NOT_LEADER if the leadership has ended meanwhile. */
int master_task_reader_next(const struct master *m,
                            struct master_task_reader *r,
                            size_t max,
                            mu_row_cb cb,
                            void *arg);
void master_task_reader_destroy(struct master_task_reader *r);
/* The resources of an offer with the details of their reservations and volumes, which
 * MU_Q_OFFERS leaves out. NULL: there is no such offer. */
const struct mu_resources *master_offer_resources(const struct master *m, const char *id);
/* Call cb for each operation, until the framework has acknowledged that the operation has
 * ended. */
void master_operations_each(const struct master *m, mu_operation_cb cb, void *arg);
/* The settings of operators. NULL: this master does not lead. */
const struct master_settings *master_get_settings(const struct master *m);
/* Call cb once for each answer. This iterates over all agents. */
void master_inverse_statuses(const struct master *m,
                             master_inverse_status_cb cb,
                             void *arg);
/* The link of a connected agent and its abilities (enum mu_ability). Returns 0 if no such
 * agent is connected. */
uint64_t
master_agent_link(const struct master *m, const char *agent_id, uint32_t *out_abilities);
/* Append the ids of all agents in any state, in the order of the views. */
void master_agent_ids(const struct master *m, struct mu_strings *out);
/* True if this master leads and has loaded the registry. */
bool master_is_open(const struct master *m);
/* Find the scheduler of a framework. The server of Mesos' API uses this before it accepts
 * a call. Returns false if there is no such framework. *out_link is 0 if its scheduler is
 * not connected. *out_principal is borrowed, and NULL if there is none. */
bool master_framework_contact(const struct master *m,
                              const char *framework_id,
                              uint64_t *out_link,
                              const char **out_principal);
/* Check an UPDATE_FRAMEWORK message before it is sent to the master, because the
 * framework waits for the result. On MU_E_INVALID or -EACCES, err has the text for the
 * framework. */
int master_framework_check(const struct master *m,
                           const struct mu_msg *msg,
                           struct mu_error *err);
/* Call cb once for each metric. The names are those of Mesos: "master/tasks_running". */
void master_metrics(const struct master *m, mu_metric_cb cb, void *arg);

#endif
