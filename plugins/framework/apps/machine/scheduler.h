/* The app scheduler as a pure state machine: events go in, and effects come out. The
 * master sees an ordinary framework. Users see Marathon's apps and deployments.
 *
 * The machine is STOPPED, LOADING (it reads the registry) or READY. The link to the
 * master has states of its own (states.h). A command is answered when the registry has
 * stored its change. A refused command changes nothing. The registry also stores the
 * record of a task before the master is asked to launch it.
 *
 * After each event, a deployment examines the current state of its tasks. It does not
 * count events, so a lost or repeated event cannot leave the deployment stuck.
 *
 * The effects belong to the list that the driver passes in. The driver carries out the
 * effects and releases the list. plugins/framework/apps/scheduler_driver.c is that
 * driver. */
#ifndef MU_APPS_MACHINE_SCHEDULER_H
#define MU_APPS_MACHINE_SCHEDULER_H

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "domain/message.h"
#include "domain/now.h"
#include "launch/group_quota.h"
#include "machine/guards/hazards.h"
#include "machine/health/port_set.h"

struct job_calls;
struct job_command;
struct launch_network;
struct plug_roles;
struct scheduler;

struct scheduler_config {
    /* These strings describe the framework to the master. scheduler_create() copies
     * them. */
    const char *name, *user, *role, *hostname, *webui_url;
    const char *principal; /* NULL: none */
    /* The network of native containers in the mode container/bridge. NULL: the agent's
     * default. */
    const char *bridge_name;
    /* The master runs in another process, and may be a Mesos master. In that case:
     * - The process runs those checks of tasks that their agents do not run. The machine
     *   requests them with the message SET_CHECKS (health/on_mesos.h).
     * - The framework announces MU_CAP_MUSTER when it subscribes.
     * - Apps with persistent volumes need a role other than "*". */
    bool has_remote_master;
    uint64_t seed;
    /* Most of the following members come from command-line flags.
     * plugin.c explains them and holds their defaults. */
    uint64_t failover_timeout_ms;
    uint64_t decline_ms; /* how long declined resources are held back */
    /* The longest pause before the next REVIVE ("min" comes from the name of Marathon's
     * flag). */
    uint64_t min_revive_interval_ms;
    uint64_t reconcile_initial_ms, reconcile_interval_ms;
    uint64_t scale_apps_initial_ms, scale_apps_interval_ms;
    uint64_t launch_confirm_timeout_ms, launch_timeout_ms;
    uint64_t kill_retry_ms;
    /* Start to move tasks off an agent this many milliseconds before its maintenance
     * begins. */
    uint64_t draining_ms;
    uint32_t max_tasks_per_offer;
    /* For tests: a step places, launches and kills as few instances as possible, so that
     * a small cluster passes through the states of a large one. */
    bool has_small_steps;
    /* Service ports are chosen from this range. local_port_max is excluded. */
    uint16_t local_port_min, local_port_max;
    uint32_t max_versions; /* versions kept per app */
    uint32_t max_running_deployments;
    uint32_t drop_at_once; /* tasks that one step frees after a leadership; 0: all */
    bool new_groups_enforce_role;
    /* Append to out a message for users that explains why the registry does not answer.
     * Append nothing if no reason is known. The machine calls this during a step or a
     * query. May be NULL. */
    void (*explain_registry)(void *arg, struct mu_buf *out);
    /* Read a view of the master, for the reasons in holdups.h. The machine calls this
     * during a step or a query. May be NULL. */
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    /* Is the measured free space of this agent low (views/free_space.h)? May be NULL. */
    bool (*is_low_on_space)(void *arg, const char *agent_id);
    /* Return its enum plug_memory_level (interfaces/host_memory.h). May be NULL. */
    uint32_t (*memory_level)(void *arg, const char *agent_id);
    /* Is the instance with this number known to have no backup? May be NULL. */
    bool (*lacks_backup)(void *arg, const struct mu_app *app, uint32_t number);
    /* Return the calls of the job scheduler, or NULL if this process has none. The
     * machine only reads their views, during a step or a query. May be NULL. */
    const struct job_calls *(*find_jobs)(void *arg, void **out_instance);
    void *explain_arg; /* for all these functions */
    /* The driver owns it, and fills it before SCHED_EV_START. May be NULL. */
    const struct launch_network *network;
    const struct plug_roles *role_checks; /* likewise */
};

/* The records in the registry. Keys: "framework", "apps/<id>" (current),
 * "versions/<id>/<version ms, 20 digits>", "deployments/<id>", "tasks/<task id>",
 * "failures/<app id>", "delays/<app id>", "groups/<id>", "callbacks/<hash of the URL>",
 * "homes/<id>", "ended/<id of a task or home>", "orphans", "secrets/<version ms>".
 * Ids keep their '/' in keys. The driver encodes the records with
 * plugins/framework/apps/records/scheduler_json.c. */
#define SCHED_TASK_KEYS "tasks/"
enum scheduler_record_kind {
    SCHED_REC_FRAMEWORK = 1, /* framework_id */
    SCHED_REC_APP,           /* app: the current definition */
    SCHED_REC_VERSION,       /* app: the current or an older version */
    SCHED_REC_DEPLOYMENT,    /* deployment */
    SCHED_REC_TASK,          /* task */
    SCHED_REC_FAILURE,       /* failure */
    SCHED_REC_DELAY,         /* delay */
    SCHED_REC_MARK,          /* mark */
    SCHED_REC_HOME,          /* home */
    SCHED_REC_SECRET,        /* secret */
};
/* The state of one container of an instance of a pod. */
struct scheduler_container {
    char *name;
    uint32_t state; /* of its task */
    bool has_wait_status;
    uint16_t wait_status;
    int64_t since_ms; /* wall time at which it entered this state */
    char *message;    /* of the update that set the state; NULL: none */
    uint64_t storing; /* see task_storing(); not part of the stored record */
};
struct scheduler_containers {
    struct scheduler_container *v;
    size_t count; /* each task has such a list, so it keeps no capacity */
};

static inline struct scheduler_container *
containers_add(struct scheduler_containers *list, struct scheduler_container c)
{
    list->v = mu_xrealloc_array(list->v, list->count + 1, sizeof(c));
    list->v[list->count] = c;
    return &list->v[list->count++];
}
/* A grace period that a command has given: see commands/graces.h. */
struct scheduler_grace {
    bool is_given;
    uint64_t ms;
};
struct scheduler_task_record {
    struct mu_task_id id;
    char *app_id;
    int64_t version_ms, staged_ms, started_ms;
    struct mu_agent_id agent_id;
    char *host;
    char ip[46];
    uint32_t state; /* latest known */
    bool killing;
    struct scheduler_grace grace; /* of that kill */
    uint16_t *ports;
    size_t port_count;
    struct mu_pairs attributes; /* of the agent, for constraints */
    /* The check results at the time when the record was written. A new leader shows these
     * results until the task's agent has registered again. */
    struct mu_check_results results;
    struct scheduler_containers containers; /* of an instance of a pod */
    struct mu_uuid home_id; /* see homes/homes.h; empty: no persistent volumes */
    char *partner;          /* see launch/partners.h; NULL: none */
    /* See health/listeners.h. `known_ports` is a copy of the app's list. For
     * `answered`, see records/migrate/outcomes.h. */
    bool awaits_ports, serves_early;
    struct port_set known_ports, answered;
};
/* How far a change is with the jobs of `release.before`: see releases/before.h. */
struct scheduler_before {
    /* The deployment that began with the jobs, and its version. since_ms is 0 if the
     * change runs none. */
    struct mu_uuid origin;
    int64_t since_ms;
    uint32_t tries;         /* promotions after a pause, which repeat failed runs */
    struct mu_strings done; /* the jobs that have succeeded */
};
/* How an app was when its change was made. That decides how much the change demands of
 * new instances: see health/excuses.h. The numbers are stored. */
enum former_health {
    FORMER_HEALTHY,
    FORMER_RUNNING, /* it ran without a health check, or the change replaces nothing */
    FORMER_UNWELL,  /* it was new, unhealthy, or not running */
    FORMER_ENDED    /* it has `rerun`, had ended, and only starts again */
};
/* How a Compose service was before its release: see releases/baseline.h. */
struct scheduler_baseline {
    struct port_set ports;   /* the TCP ports that all its ready instances had open */
    bool was_broken;         /* it was crashing, or not listening */
    bool has_served;         /* the release returns to a version that has worked */
    bool allows_fewer_ports; /* a user has accepted that `ports` stay closed */
};
/* The change that a deployment makes to one app. */
struct scheduler_change {
    /* The definitions before and after the deployment, as counted references that this
     * struct owns. `from` is NULL for a new app, and `to` for a deleted one. */
    const struct mu_app *from, *to;
    char *app_id;
    /* Replace the tasks even if they run the wanted configuration. */
    bool restart;
    /* The versions of `from` and `to`, or 0 if there is no such definition. The stored
     * deployment contains only these numbers. The definitions are in the
     * SCHED_REC_VERSION records. */
    int64_t from_ms, to_ms;
    /* See releases/release.h. `back` is the version that a release goes back to, as an
     * owned reference, or NULL. The record has only its back_ms. */
    bool is_release, is_promoted, is_paused;
    const struct mu_app *back;
    int64_t back_ms;
    struct scheduler_before before;
    struct scheduler_baseline baseline;
    struct scheduler_grace grace;
    uint32_t former; /* enum former_health */
    bool owes_jobs;  /* for the note of `to`; the deployment's record lacks it */
};
struct scheduler_deployment_record {
    struct mu_uuid id;
    int64_t version_ms;
    struct scheduler_change *changes;
    size_t change_count;
    struct mu_strings victims; /* ids of tasks that users killed with scale=true */
    struct mu_uuid undoes;     /* the release that this one rolls back; empty: none */
    char *author;              /* NULL: not known */
};
struct scheduler_failure_record {
    char *app_id, *task_id, *host, *message;
    struct mu_agent_id agent_id;
    uint32_t state;
    int64_t wall_ms, version_ms;
    /* With mayFinish: so many instances of the configuration with this last_config_ms
     * have finished. `state` is TASK_FINISHED if no instance has failed since then. */
    uint32_t finished;
    int64_t finished_config_ms;
    /* With maxRestarts, for the same configuration: the failures that got a successor,
     * and those that got none. `finished` includes the latter. */
    uint32_t restarts, given_up;
};
/* The launch delay of an app whose instances keep failing. */
struct scheduler_delay_record {
    char *app_id;
    /* last_config_ms of the definition that failed. The delay does not apply to another
     * configuration. */
    int64_t config_ms;
    int64_t failed_ms; /* wall time of the last failure */
    uint64_t delay_ms; /* measured from failed_ms */
};
/* MARK_ENDED is a tombstone (orphans/ended.h). Its name is the id of a task or home, and
 * version_ms is the time at which the scheduler ended it. MARK_ORPHANS says that there
 * are orphans (orphans/wait.h). */
enum mark_kind { MARK_GROUP = 1, MARK_CALLBACK, MARK_ENDED, MARK_ORPHANS };
struct scheduler_mark_record {
    uint32_t kind;      /* enum mark_kind */
    char *name;         /* the id of a group, or a URL */
    int64_t version_ms; /* version of the change that created the group */
    bool enforces_role; /* enforceRole of a top-level group */
    struct group_amounts quota;
};
/* A home: the reserved resources and persistent volumes of one instance on one agent. See
 * homes/homes.h. */
struct scheduler_home_record {
    struct mu_uuid id;
    char *app_id;
    struct mu_agent_id agent_id;
    char *host;
    struct mu_pairs attributes; /* of the agent */
    struct mu_resources resources;
    uint16_t *ports;
    size_t port_count;
    bool has_number;
    uint32_t number;  /* see homes/numbers.h */
    bool has_data;    /* a task may have written data there */
    bool is_given_up; /* its volumes must be destroyed */
    bool is_kept;     /* no instance is wanted there, but the data is kept */
    bool is_behind;   /* as in struct sched_home */
    bool keeps_data;  /* with is_given_up: the agent keeps the data for a while */
    struct mu_pairs restore, restore_roots;    /* as in struct sched_home */
    struct mu_strings added, doomed, retained; /* likewise */
    bool is_hidden, is_lost, is_switched;      /* likewise */
};
/* One value of a stored secret: see secrets/values.h. */
struct scheduler_secret_record {
    char *name, *sealed;
    int64_t version_ms, selected_ms;
};
/* As struct mu_release_failure. releases/failure.h copies and frees it. */
struct scheduler_release_failure {
    char *reason, *task_id, *host, *output;
    struct mu_agent_id agent_id;
    int64_t wall_ms;
    struct mu_uuid rollback_id;
    uint32_t rollback; /* enum mu_rollback */
};
struct scheduler_evidence {
    bool is_set;
    struct mu_evidence v;
};
/* The "known good" mark: see apps/known_good.h. The numbers are stored. */
enum version_standing {
    STANDING_UNMARKED, /* the result of the version's deployment decides */
    STANDING_GOOD,
    STANDING_CRASHING
};
/* What the scheduler has seen of a version's instances. */
struct scheduler_version_marks {
    uint32_t standing;  /* enum version_standing */
    bool has_used_data; /* see releases/migration.h */
    bool was_server;    /* see apps/workers.h */
    bool ended_unready; /* these two are as in struct mu_app_row */
    uint16_t dropped_port;
};
/* What the record of a version says beside the definition: see apps/releases.h. Zeroed if
 * an older master has written the record. */
struct scheduler_version_note {
    uint32_t number;
    uint32_t stopped;       /* enum mu_release, if a command has stopped its deployment */
    int64_t before_ms;      /* the version that this one has replaced */
    uint32_t before;        /* enum mu_release: the result of that version */
    struct mu_uuid made_by; /* its deployment */
    bool is_undo;           /* that deployment has undone another one */
    bool owes_jobs;         /* see releases/before.h */
    bool has_earlier_image; /* see apps/digests.h */
    struct scheduler_release_failure *failure; /* owned; NULL: none */
    char *author;                              /* owned; NULL: not known */
    struct scheduler_evidence evidence;
    struct scheduler_version_marks marks;
};
struct scheduler_record {
    uint32_t kind;
    /* Delete the record. Only the members that its key needs are set. */
    bool remove;
    struct mu_framework_id framework_id;
    const struct mu_app *app;                       /* an owned reference */
    struct scheduler_version_note note;             /* of SCHED_REC_VERSION */
    struct scheduler_deployment_record *deployment; /* owned */
    struct scheduler_task_record *task;             /* owned */
    struct scheduler_failure_record *failure;       /* owned */
    struct scheduler_delay_record *delay;           /* owned */
    struct scheduler_mark_record *mark;             /* owned */
    struct scheduler_home_record *home;             /* owned */
    struct scheduler_secret_record *secret;         /* owned */
};
/* Return the text with which the keys of all tasks of this app begin. The keys of other
 * tasks may begin with it too. The caller frees it. */
char *scheduler_task_prefix(const char *app_id);
void scheduler_record_release(struct scheduler_record *r);

enum scheduler_event_type {
    /* Only the time has changed: run the timers that are due. */
    SCHED_EV_TICK = 1,
    /* This process leads, in this epoch. The machine loads its state from the
     * registry. */
    SCHED_EV_START,
    /* Leadership was lost. The machine drops all state, fails the waiting commands, and
     * ends the event subscriptions (watches) with MU_EV_LEADERSHIP_LOST. */
    SCHED_EV_STOP,
    /* record: one record of the registry, after SCHED_FX_LOAD. The records of tasks come
     * after all others, and may come twice. */
    SCHED_EV_ENTRY,
    /* status, text: all records were read, or reading failed. */
    SCHED_EV_LOADED,
    /* token, status, text: the registry's answer to SCHED_FX_COMMIT. */
    SCHED_EV_COMMITTED,
    /* There is a link to the master. The machine subscribes. */
    SCHED_EV_CONNECTED,
    SCHED_EV_DISCONNECTED,
    /* msg: from the master. */
    SCHED_EV_MESSAGE,
    /* command, and a token that the driver chooses. SCHED_FX_REPLY follows with that
     * token. */
    SCHED_EV_COMMAND,
    /* text: the id of a job. A run that a release has started has a new state. */
    SCHED_EV_RUN_CHANGED,
    /* token, status, text: the job scheduler's answer to SCHED_FX_JOB. */
    SCHED_EV_JOB_ANSWERED,
    /* text: the id of an app, which need not exist. All records were read, except those
     * of the tasks of other apps. See scheduler_task_prefix() and store/load.h. */
    SCHED_EV_APP_LOADED,
    /* A host may have become able to run tasks of the private network. */
    SCHED_EV_NETWORK_CHANGED,
    /* text: the id of an app. The role check of one of its tasks has another result. */
    SCHED_EV_ROLE_CHANGED,
};
/* The token of the commands that the scheduler gives itself. A driver never chooses it,
 * and ignores their replies. */
#define SCHED_NO_TOKEN 0u
/* The running master with the lowest version. Both texts are empty if none is known. */
struct oldest_master {
    char name[128], version[32];
};

struct scheduler_event {
    uint32_t type;
    struct mu_now now;
    uint64_t token, epoch;
    int status;
    const char *text;
    const struct scheduler_record *record;
    const struct mu_msg *msg;
    const struct mu_command_request *command;
    const struct oldest_master *oldest; /* NULL: unchanged */
};

enum scheduler_effect_type {
    /* epoch: read the registry. SCHED_EV_ENTRY follows for each record, then
     * SCHED_EV_LOADED. */
    SCHED_FX_LOAD = 1,
    /* token, records: store them as one atomic batch. SCHED_EV_COMMITTED follows. */
    SCHED_FX_COMMIT,
    /* msg: send it to the master. */
    SCHED_FX_SEND,
    /* token, reply: the answer to a command. */
    SCHED_FX_REPLY,
    /* event: publish it to the subscribers. It borrows from the machine and is valid
     * until the next step. */
    SCHED_FX_EVENT,
    /* Give up leadership and run for election again. Either a user asked for it, or the
     * machine has stopped by itself, because another leader may write to the registry or
     * the outcome of a commit is unknown. */
    SCHED_FX_ABDICATE,
    /* level, text */
    SCHED_FX_LOG,
    /* token, job: submit it to the job scheduler. SCHED_EV_JOB_ANSWERED follows. The
     * command borrows from the machine, like an event. */
    SCHED_FX_JOB,
};
struct scheduler_reply {
    int status;
    uint32_t limit;          /* enum mu_limit */
    uint32_t refused_hazard; /* enum mu_hazard_kind, or 0 */
    char *text, *path;
    int64_t version_ms;
    struct mu_uuid deployment_id; /* empty: none */
    char *without, *other_app;    /* as in struct mu_named; NULL: `text` names nobody */
    struct mu_strings conflicts;
    const struct mu_app **apps; /* owned references */
    size_t app_count;
    struct mu_strings *replaced; /* of a dry run: tasks, for each of `apps` */
    /* The steps of a dry run. They are borrowed from the machine, and valid until the
     * next step. */
    const struct mu_deployment_step *steps;
    size_t step_count;
    const struct mu_move_row *moves; /* borrowed like the steps */
    size_t move_count;
    char *agent_id; /* of MU_CMD_HOME_PLACE, like disk_roots */
    struct mu_pairs disk_roots;
    struct hazards hazards;
};
struct scheduler_effect {
    uint32_t type;
    uint64_t token, epoch;
    int level;
    char *text;
    struct mu_msg msg;
    struct scheduler_record *records;
    size_t record_count;
    struct scheduler_reply reply;
    struct mu_event event;
    const struct job_command *job;
};
struct scheduler_effects {
    struct scheduler_effect *v;
    size_t count, cap;
};
void scheduler_effects_release(struct scheduler_effects *fx);
/* Free all effects, but keep the array for the next step. */
void scheduler_effects_clear(struct scheduler_effects *fx);

struct scheduler *scheduler_create(const struct scheduler_config *cfg);
void scheduler_destroy(struct scheduler *s);
/* Handle one event and append the effects to out. */
void scheduler_step(struct scheduler *s,
                    const struct scheduler_event *ev,
                    struct scheduler_effects *out);
/* Return the monotonic time at which the next timer is due. If no other event arrives by
 * then, the driver must send SCHED_EV_TICK. Returns MU_NEVER_MS if no timer is set. */
uint64_t scheduler_deadline_ms(const struct scheduler *s);
/* Check the rules that must hold between two steps. The check is slow and is meant for
 * tests. */
int scheduler_check(const struct scheduler *s, struct mu_error *err);

/* Call cb for each row of a query. `type` is in the range from MU_Q_APPS to
 * MU_Q_SCHEDULER. The parameter `now` is used to compute the remaining time of a
 * delay. */
int scheduler_query(const struct scheduler *s,
                    const struct mu_now *now,
                    uint32_t type,
                    const char *key,
                    mu_row_cb cb,
                    void *arg);
/* The position of the last row of MU_Q_APP_TASKS that was read. A zeroed struct means
 * that no row was read yet. */
struct scheduler_task_place {
    char app_id[MU_APP_ID_MAX];
    char task_id[MU_ID_MAX];
    bool is_of_pods; /* set by the caller: read MU_Q_POD_INSTANCES instead */
};
/* Read the rows of MU_Q_APP_TASKS in parts: call cb for up to max rows that follow
 * `place`. Between two parts, the tasks may change. Returns 1 if more rows may follow, 0
 * at the end, or a negative error code, like scheduler_query(). */
int scheduler_read_tasks(const struct scheduler *s,
                         const struct mu_now *now,
                         const char *app_id,
                         struct scheduler_task_place *place,
                         size_t max,
                         mu_row_cb cb,
                         void *arg);
void scheduler_metrics(const struct scheduler *s, mu_metric_cb cb, void *arg);

#endif
