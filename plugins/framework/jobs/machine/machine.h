/* The job scheduler as a pure state machine: events go in, and effects come out. The
 * master sees an ordinary framework. plugins/framework/jobs/machine/README.md explains
 * the decisions.
 *
 * Nothing is answered, launched, killed or acknowledged before the store has it. At most
 * one commit is under way, and the changes that arrive meanwhile share the next one.
 *
 * The driver carries out the effects in their order, and then clears the list. Effects
 * own all that they point to, so the driver may run further steps meanwhile. All times
 * in records are those of the wall clock, and 0 means "not yet" or "never". */
#ifndef MU_JOBS_MACHINE_MACHINE_H
#define MU_JOBS_MACHINE_MACHINE_H

#include <muster/kind/api.h>

#include "cron/cron.h"
#include "domain/message.h"
#include "domain/now.h"
#include "interfaces/last_good_jobs.h"
#include "jobs/calls.h"
#include "launch/group_quota.h"

struct jobs_machine;

/* ---- what the driver supplies ---- */

struct launch_network;

/* What the next attempt of a run executes. The machine passes a zeroed struct, and owns
 * what the lookup puts there. Strings come from malloc. */
struct jobs_launch {
    /* A reference: the job's task with what `like` adds, and with secret_versions. It
     * fits into a record. NULL: the run cannot start yet, and waits_for says why. */
    const struct mu_app *app;
    /* With likeVolumes: the only agent that may run it, and its borrowed_volumes. */
    struct mu_agent_id agent_id;
    char *host;
    struct mu_pairs volumes;
    char *like;             /* the app that the run is like; NULL: none */
    bool is_member_of_like; /* it has that app's id in the private network */
    char *waits_for;        /* a sentence */
    /* The quota of the job's top-level group, and the reservations of its apps. */
    struct group_amounts quota, reserved;
};

/* The machine calls these during steps and views. They must not call the machine. */
struct jobs_lookups {
    void *arg;
    /* As cron_zone_get(). The zone must live as long as the machine. */
    int (*zone)(void *arg,
                const char *name,
                const struct cron_zone **out,
                struct mu_error *err);
    /* `release` is that of the command that has started the run, or NULL. The machine
     * asks when a run begins to wait, right before each launch, and every second while
     * the answer is "not yet". NULL: each run executes its job's task. */
    void (*resolve)(void *arg,
                    const struct job *job,
                    const struct mu_app *release,
                    enum job_run_cause cause,
                    struct jobs_launch *out);
    /* As `job` of struct job_last_good_calls. The machine asks at each due time. NULL:
     * scheduled runs execute the stored definition. */
    enum job_good (*last_good)(void *arg,
                               const struct job *stored,
                               const struct job **out_earlier);
    /* The bytes that the store needs for a definition. NULL: the size is not checked. */
    size_t (*stored_size)(void *arg, const struct job *job);
    /* As in struct mu_framework_core. Both may be NULL. */
    void (*explain_store)(void *arg, struct mu_buf *out);
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    /* The driver fills it before JOBS_EV_START. May be NULL. */
    const struct launch_network *network;
};

struct jobs_config {
    /* These describe the framework to the master. The machine copies them. All but name
     * and role may be NULL. */
    const char *name, *user, *role, *hostname, *webui_url;
    const char *bridge_name; /* as in struct task_place */
    uint64_t seed; /* must differ between processes, because ids are drawn from it */
    uint64_t failover_timeout_ms;
    uint64_t decline_ms; /* how long declined resources are held back */
    /* The pause before a KILL, or a question about a task, is repeated. */
    uint64_t repeat_ms;
    /* Ended runs of each job, at least 1. More than 1,000 jobs keep fewer. */
    uint32_t history_max;
    uint32_t active_max; /* runs of each job that have not ended */
    /* Jobs with is_once: their number, and how long one stays after its last run. */
    uint32_t once_max;
    uint64_t once_keep_ms;
    uint32_t load_at_once; /* records that one step connects after JOBS_EV_LOADED */
    struct jobs_lookups lookups;
};
/* Return the defaults: the name "jobs", the role "*", and no lookups. */
struct jobs_config jobs_config_defaults(void);

/* ---- what the store keeps ---- */

enum jobs_record_kind {
    JOBS_REC_FRAMEWORK = 1, /* "framework": framework_id, restored_ms, doubt */
    /* "jobs/<job_id>/<version_ms>": job, with is_once and version_ms. An older version
     * stays while a run that began with it is active. */
    JOBS_REC_JOB,
    JOBS_REC_STATE, /* "states/<job_id>": state */
    JOBS_REC_RUN,   /* "runs/<job_id>/<run_id>": run */
    /* The next two exist only while the run is active, and most runs have neither. */
    JOBS_REC_RELEASE, /* "releases/<job_id>/<run_id>": app, of struct job_command */
    JOBS_REC_LAUNCH   /* "launches/<job_id>/<run_id>": app, if it has secret_versions */
};

/* Why agents may run tasks of runs that the store lacks. See strays.h. */
enum jobs_doubt { JOBS_SURE = 0, JOBS_STORE_WAS_EMPTY, JOBS_STORE_WAS_RESTORED };

/* A job exists if, and only if, it has this record. */
struct jobs_state_record {
    int64_t version_ms; /* of the current definition */
    /* Each due time up to this one has a run or a missed row, or lies before the
     * schedule's last change. */
    int64_t last_due_ms;
    /* The highest last_due_ms that was given up, because a clock had been far ahead.
     * Times up to this one may have a row before they are due. 0: none. */
    int64_t rewound_from_ms;
    uint64_t success_count, failure_count, missed_count;
    int64_t last_success_ms, last_failure_ms;
    /* The members named `order` are values of one counter of the machine, which no clock
     * can disturb. They tell when the job has got its present dependencies, when its
     * latest run has succeeded (0 after a failure), and when its dependencies have last
     * started it. */
    uint64_t created_order, success_order, trigger_order;
};

struct jobs_attempt {
    char *task_id, *agent_id, *host;
    uint32_t state; /* enum mu_task_state */
    int64_t launched_ms, started_ms, finished_ms;
    bool has_arrived; /* the agent has reported the task */
    bool has_exited;
    int32_t exit_status;
    char *message; /* NULL: none */
};
#define JOBS_ATTEMPTS_KEPT 5u

struct jobs_run_record {
    uint32_t state, cause; /* enum job_run_state, enum job_run_cause */
    uint64_t order;        /* of its creation, and then of its end */
    int64_t version_ms;    /* of the job */
    int64_t due_ms, created_ms, finished_ms;
    uint64_t missed_count;
    /* As in struct job_run_row. An active run with a reason is being stopped. */
    char *reason;
    uint32_t detail_at;
    bool is_stopped_by_user;
    bool is_adopted; /* the run was made for a task that ran already (strays.h) */
    char *quota;     /* of `reason`, as in struct job_run_row */
    uint32_t attempts;
    struct jobs_attempt *tasks; /* from malloc; at most JOBS_ATTEMPTS_KEPT */
    size_t task_count;
};

/* A record owns its strings and references. kind, job_id, run_id and version_ms make the
 * key, and are always set as far as the key has them. */
struct jobs_record {
    uint32_t kind; /* enum jobs_record_kind */
    bool remove;   /* delete the key; only the members of the key are set */
    char *job_id;
    char run_id[JOB_RUN_ID_LEN + 1];
    int64_t version_ms;
    struct mu_framework_id framework_id;
    int64_t restored_ms; /* when a backup was last restored */
    uint32_t doubt;      /* enum jobs_doubt */
    const struct job *job;
    struct jobs_state_record state;
    struct jobs_run_record run;
    const struct mu_app *app;
};
#define JOBS_KEY_MAX 256u
void jobs_record_key(const struct jobs_record *r, char out[JOBS_KEY_MAX]);
/* dst is overwritten without freeing its old content. */
void jobs_record_copy(struct jobs_record *dst, const struct jobs_record *src);
void jobs_record_release(struct jobs_record *r);

/* ---- events and effects ---- */

enum jobs_event_type {
    JOBS_EV_TICK = 1, /* only the time has changed */
    JOBS_EV_START,    /* epoch: this process leads */
    /* The leadership has ended. The machine forgets all, also the link, and fails the
     * commands that wait. */
    JOBS_EV_STOP,
    JOBS_EV_ENTRY,     /* record: after JOBS_FX_LOAD, in any order */
    JOBS_EV_LOADED,    /* status, text */
    JOBS_EV_COMMITTED, /* token, status, text */
    JOBS_EV_CONNECTED, /* there is a link to the master; it may come before LOADED */
    JOBS_EV_DISCONNECTED,
    JOBS_EV_MESSAGE, /* msg */
    /* command, token: exactly one JOBS_FX_REPLY follows, in this step or a later one. */
    JOBS_EV_COMMAND,
    /* A host may have become able to run tasks of the private network. */
    JOBS_EV_NETWORK_CHANGED
};
struct jobs_event { /* borrows all that it points to */
    uint32_t type;  /* enum jobs_event_type */
    struct mu_now now;
    uint64_t token, epoch;
    int status;
    const char *text;
    bool is_restored; /* LOADED: the store comes from a backup, so it is out of date */
    bool is_damaged;  /* LOADED: a record could not be read */
    const struct jobs_record *record;
    const struct mu_msg *msg;
    const struct job_command *command;
};

enum jobs_effect_type {
    JOBS_FX_LOAD = 1, /* epoch: read the store */
    /* token, records: store all or none. No key occurs twice. */
    JOBS_FX_COMMIT,
    JOBS_FX_SEND,     /* msg */
    JOBS_FX_REPLY,    /* token, result */
    JOBS_FX_RUN,      /* result.run: a run whose new state is stored, for watch() */
    JOBS_FX_ABDICATE, /* the machine has stopped by itself */
    JOBS_FX_LOG       /* level, text: "message: key=value ..." */
};
struct jobs_effect {
    uint32_t type; /* enum jobs_effect_type */
    uint64_t token, epoch;
    int level;
    char *text;
    struct mu_msg msg;
    struct jobs_record *records;
    size_t record_count;
    struct job_result result;
};
struct jobs_effects {
    struct jobs_effect *v;
    size_t count, cap;
};
void jobs_effects_release(struct jobs_effects *fx);

struct jobs_machine *jobs_machine_create(const struct jobs_config *cfg);
void jobs_machine_destroy(struct jobs_machine *m);
/* Handle one event, and append its effects to out. */
void jobs_machine_step(struct jobs_machine *m,
                       const struct jobs_event *ev,
                       struct jobs_effects *out);
/* The monotonic time by which JOBS_EV_TICK must come, or MU_NEVER_MS. Ask after each
 * step. */
uint64_t jobs_machine_deadline_ms(const struct jobs_machine *m);
/* Check the rules that hold between two steps. It is slow, and meant for tests. */
int jobs_machine_check(const struct jobs_machine *m, struct mu_error *err);

/* ---- views: as in struct job_calls. Their callbacks must not run a step. ---- */

/* 0, MU_E_NOT_LEADER or MU_E_UNAVAILABLE. */
int jobs_view_status(const struct jobs_machine *m);
/* This and jobs_view_runs() answer MU_E_NOT_FOUND for an unknown job or run. */
int jobs_view_job(const struct jobs_machine *m, const char *id, job_row_cb cb, void *arg);
int jobs_view_jobs(const struct jobs_machine *m,
                   const char *after,
                   size_t max,
                   job_row_cb cb,
                   void *arg);
int jobs_view_runs(const struct jobs_machine *m,
                   const char *job_id,
                   const char *run_id,
                   size_t max,
                   job_run_cb cb,
                   void *arg);
const struct mu_app *jobs_view_task_definition(const struct jobs_machine *m,
                                               const char *task_id,
                                               const char *agent_id);
bool jobs_view_uses_home(const struct jobs_machine *m, const char *uuid);
bool jobs_view_is_storing(const struct jobs_machine *m,
                          const char *id,
                          int64_t version_ms);
/* See interfaces/active_runs.h. */
void jobs_view_active(const struct jobs_machine *m,
                      void (*cb)(void *arg, const char *path, const struct mu_app *task),
                      void *arg);
void jobs_view_metrics(const struct jobs_machine *m, mu_metric_cb cb, void *arg);

#endif
