/* What the job scheduler (plugins/framework/jobs) does for other locked plugins. They get
 * a struct job_calls from framework() of <muster/locked/api.h>, with the name "jobs".
 *
 * Loop thread only. Views call back before they return, and their rows are valid during
 * the callback. submit() and watch() never call back before they return. All functions
 * answer MU_E_NOT_LEADER on a standby, MU_E_UNAVAILABLE while the jobs are loaded, and
 * MU_E_CORRUPT if the leader cannot read their store. */
#ifndef MU_JOBS_CALLS_H
#define MU_JOBS_CALLS_H

#include <muster/error.h>

#include "jobs/job.h"

/* A run's id is a time in UTC (yyyyMMddHHmmss) and five letters or digits. */
#define JOB_RUN_ID_LEN 19u

enum job_run_state {
    JOB_RUN_STARTING = 1, /* stored, and waits for a host, a retry or another run's end */
    JOB_RUN_ACTIVE,       /* a task may run */
    JOB_RUN_SUCCESS,
    JOB_RUN_FAILED, /* also if it was stopped */
    JOB_RUN_MISSED  /* a due time that has started no task */
};
enum job_run_cause {
    JOB_BY_HAND = 1,
    JOB_BY_SCHEDULE,
    JOB_BY_DEPENDENCIES,
    JOB_BY_RELEASE
};

enum job_wait {
    JOB_WAITS_OTHER,
    JOB_WAITS_START,   /* a run, for its task to start */
    JOB_WAITS_STOP,    /* a run, for its task to stop */
    JOB_WAITS_SCHEDULE /* a job, until its schedule works again */
};

/* Times are those of the wall clock, and 0 means "not yet" or "never". */
struct job_task_row { /* one attempt */
    const char *id, *agent_id, *host;
    uint32_t state; /* enum mu_task_state */
    int64_t launched_ms, started_ms, finished_ms;
    bool has_exited;
    int32_t exit_status; /* as a shell reports it: 128 + N after the signal N */
    const char *message; /* of the last status; NULL: none */
};
struct job_run_row {
    const char *id, *job_id, *framework_id;
    uint32_t state, cause; /* enum job_run_state, enum job_run_cause */
    int64_t due_ms, created_ms, finished_ms;
    /* For JOB_RUN_MISSED: the number of due times that this row stands for, from due_ms
     * on. A long outage makes one row. */
    uint64_t missed_count;
    const char *reason;    /* a sentence on why it failed or was missed; NULL: none */
    const char *waits_for; /* a sentence; NULL: nothing */
    /* The numbers of a quota are not for everybody, so the sentences lack them. They
     * belong before the last full stop of waits_for, or else of reason. Only the first
     * case has a quota_role. NULL or "": no quota holds the run back. */
    const char *quota, *quota_role;
    const struct job_task_row *tasks; /* the latest attempts, oldest first */
    size_t task_count;
    uint32_t attempts;
    uint32_t wait;      /* enum job_wait */
    uint32_t detail_at; /* its only task has failed, and `reason` says how from here on;
                           0: no */
    bool is_stopped_by_user;
};
struct job_row {
    const struct job *job;
    int64_t next_ms; /* the next due time; 0: none */
    size_t active_count;
    uint64_t success_count, failure_count, missed_count;
    int64_t last_success_ms, last_failure_ms;
    const char *waits_for; /* its dependencies, or a time zone that is gone; NULL: none */
    uint32_t wait;         /* enum job_wait */
};
typedef void (*job_row_cb)(void *arg, const struct job_row *row);
typedef void (*job_run_cb)(void *arg, const struct job_run_row *row);

enum job_command_type {
    /* Store `jobs`, and delete the jobs `ids`: all of that, or nothing. */
    JOB_CMD_PUT = 1,
    /* Start a run of job_id. With jobs[0], that definition is stored with `is_once` in
     * the same commit: MU_E_EXISTS if the id belongs to a job without `is_once`. */
    JOB_CMD_START,
    JOB_CMD_STOP /* job_id, run_id */
};
struct job_command {
    uint32_t type; /* enum job_command_type */
    const struct job *const *jobs;
    size_t job_count;
    const char *const *ids;
    size_t id_count;
    /* PUT: id -> version_ms in decimal, or "0" for "does not exist". If a job has another
     * version, the command fails with MU_E_CONFLICT. May be NULL. */
    const struct mu_pairs *expected;
    bool dry_run;
    /* PUT: stop the active runs of the deleted jobs, which are a conflict otherwise.
     * STOP: end the run at once, although its host does not answer. */
    bool force;
    const char *job_id;
    /* START: NULL lets the scheduler choose. If the job has this run already, the command
     * succeeds and starts nothing, so that a client can repeat it. */
    const char *run_id;
    /* START for a release: the new version of the app. NULL for a run by hand. */
    const struct mu_app *release;
    const char *reason; /* STOP: a sentence for the history; NULL: a user has asked */
    bool is_by_user;    /* STOP: a user has asked, although there is a `reason` */
};
struct job_result { /* valid during the callback */
    /* 0, MU_E_NOT_FOUND, MU_E_EXISTS, MU_E_CONFLICT, MU_E_INVALID, MU_E_LIMIT,
     * MU_E_NOT_LEADER, MU_E_UNAVAILABLE or MU_E_UNKNOWN_OUTCOME. */
    int status;
    const char *text;
    /* MU_E_INVALID: the wrong job, and the JSON path of its wrong member. */
    const char *job_id, *path;
    int64_t version_ms;
    const struct job_run_row *run; /* START and STOP */
};
typedef void (*job_result_cb)(void *arg, const struct job_result *result);

struct job_watch;
struct job_calls {
    /* cb runs once, when the change is stored or refused. It does not run if submit
     * returns an error. */
    int (*submit)(void *instance,
                  const struct job_command *cmd,
                  job_result_cb cb,
                  void *arg,
                  struct mu_error *err);
    /* The next three return the number of rows, or a negative code. */
    int (*job)(void *instance, const char *id, job_row_cb cb, void *arg);
    /* At most `max` jobs by id, beginning behind the id `after`. NULL: from the first. */
    int (*jobs)(void *instance, const char *after, size_t max, job_row_cb cb, void *arg);
    /* The active runs of a job, and then its history. Each part has the newest run first,
     * and `max` limits the history. run_id selects one run, and may be NULL. */
    int (*runs)(void *instance,
                const char *job_id,
                const char *run_id,
                size_t max,
                job_run_cb cb,
                void *arg);
    /* cb gets each run whose new state has been stored, in this and later leaderships. It
     * may call submit(). watch() also works on a standby. */
    struct job_watch *(*watch)(void *instance, job_run_cb cb, void *arg);
    void (*unwatch)(struct job_watch *w);
    /* Has this leader given volumes of the home to an attempt that has not ended? `uuid`
     * is that of struct mu_home_row. */
    bool (*uses_home)(void *instance, const char *uuid);
    /* The views run ahead of the store. Does this version of a job, or its deletion,
     * still wait for its commit? Then its command has no result yet. */
    bool (*is_storing)(void *instance, const char *id, int64_t version_ms);
};

#endif
