/* The seeds for jobs: the cluster has no apps, and each master also runs the job
 * scheduler's real machine and codec.
 *
 *   job_driver.c  connects that machine to the master, the registry and the clock
 *   job_user.c    a user of jobs, jumping clocks, lost hosts, and the end of a run
 *   job_disaster.c  after that, the registry is lost or goes back to a copy
 *   job_rules.c   the rules. They judge by what the registry has accepted and by what the
 *                 agents have executed, and never by the machine's memory */
#ifndef SIM_JOBS_H
#define SIM_JOBS_H

#include "cron/zone.h"
#include "machine/machine.h"
#include "sim.h"

#define JOBS_MAX 4
#define JOB_GRACE_MS 3000u /* between SIGTERM and SIGKILL */

/* One version of a job. Its command is "job N", where N is its number. */
struct job_version {
    struct job *job;
    struct cron_line *line; /* NULL: it has no schedule, or that is not enabled */
    size_t slot, number;
    bool is_refused;
    int64_t asked_ms; /* the leader's wall clock when it got the command */
    /* The next two are set when the registry accepts the version. */
    int64_t version_ms;
    unsigned life;
};

/* A run or a missed row, as the registry has had it last. */
struct run_truth {
    struct jobs_record record;
    const struct job_version *version;
    uint64_t first_order; /* its `order` when it was first stored */
    uint64_t counted;     /* the due times that it has accounted for */
    int64_t last_counted_ms;
    bool is_removed;
    bool is_stopped, is_forced; /* a user has asked for that */
    MU_VEC(struct execution *) executions;
};

/* A container of a run that an agent has started. */
struct execution {
    struct run_truth *run;
    struct container *container;
    size_t agent;
    uint64_t agent_gen;
    struct mu_agent_id agent_id;
    uint64_t started_at, ended_at;
};

/* A job's id, which may be deleted and used again. Each use is a life. */
struct job_slot {
    char id[16];
    unsigned parents; /* a bit for each slot */
    unsigned life;
    const struct job_version *stored; /* NULL: the registry has no such job */
    const struct job_version *coming; /* differs from `stored` only inside a commit */
    uint64_t created_order;
    /* The latest due time that has a run or a missed row. */
    int64_t accounted_ms;
    const struct run_truth *newest;
    /* The schedule has begun between these times. They differ if clocks do. */
    int64_t earliest_ms, begun_ms;
    /* The parents that have succeeded since the last run that they have started. */
    unsigned fresh_parents;
    bool has_succeeded; /* the run that has ended last */

    /* The user's command that is under way, or the last one. */
    uint64_t token; /* 0: it is answered */
    size_t asked;
    uint32_t type;
    struct job_version *wanted; /* for JOB_CMD_PUT; NULL: delete the job */
    char run_id[JOB_RUN_ID_LEN + 1];
    bool is_unsure;
    size_t
        acknowledged; /* the number of versions when the last change was acknowledged */
    /* Since then, a user has tried to delete the job, and has done so with force. */
    bool may_go, may_lose_runs;
};

struct job_process {
    struct jobs_machine *machine;
    uint64_t link, wake_at;
};

struct job_counts {
    size_t due_times, missed_times, retries, rounds, jumps, lost_hosts, gone;
};

struct sim_jobs {
    struct job_process processes[MASTERS_MAX];
    const struct master *stepping; /* beside the machine that has stepped last */
    struct cron_zone zone;
    struct cron_change changes[2];
    int64_t highest_ms; /* the latest time that a leader's wall clock has shown */
    /* Chances in ppm, as in struct faults. */
    uint32_t clock_jump, clock_skew, host_lost, marked_gone, fault_at_commit;
    bool has_drains;
    bool is_calm; /* no faults and no drains */

    struct job_slot slots[JOBS_MAX];
    size_t slot_count;
    MU_VEC(struct job_version *) versions;
    struct mu_omap runs; /* "job/life/run" -> struct run_truth */
    MU_VEC(struct execution *) executions;
    struct mu_omap gone; /* the ids of agents that an operator has tried to mark gone */
    struct job_counts counts;

    /* job_disaster.c */
    bool has_disaster; /* the rules of job_rules.c have ended */
    bool is_restored;  /* no leader has written to the copy yet */
    struct execution last_dump;
};

/* job_driver.c */
void sim_jobs_start(struct sim *s, size_t k);
void sim_jobs_step(struct sim *s, size_t k, struct jobs_event *ev);
void sim_jobs_elected(struct sim *s, size_t k);
/* Master k has read its registry. */
void sim_jobs_connect(struct sim *s, size_t k);
/* Master k has stopped leading, or has died. */
void sim_jobs_lost(struct sim *s, size_t k);
/* Both return false if the link is not that of the job scheduler. */
bool sim_jobs_hear(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m);
bool sim_jobs_closed(struct sim *s, size_t k, uint64_t link);

/* job_disaster.c */
void sim_jobs_disaster(struct sim *s);
void sim_jobs_check_dump(struct sim *s, size_t i, struct container *c);

/* job_user.c */
/* The master that takes commands for jobs, or MASTERS_MAX. It may be a leader that the
 * registry refuses already. */
size_t sim_jobs_leader(const struct sim *s);
void sim_jobs_mark_gone(struct sim *s, size_t k, const char *agent_id);
/* Choose the jobs and the faults. Call it before the masters start. */
void sim_jobs_begin(struct sim *s);
void sim_jobs_reply(struct sim *s, uint64_t token, const struct job_result *result);
void sim_jobs_unanswered(struct sim *s, size_t k);
/* Agent i shuts down. Only the seeds for jobs give it a reason to do so. */
void sim_jobs_expelled(struct sim *s, size_t i, const char *why);
/* The faults are over. Run until all has settled, and check the result. */
void sim_jobs_finish(struct sim *s);
/* Add the counts of this run to `sum`. */
void sim_jobs_count(const struct sim *s, struct job_counts *sum);
void sim_jobs_print(const struct job_counts *sum);
void sim_jobs_release(struct sim *s);

/* job_rules.c */
static inline bool sim_run_is_active(const struct run_truth *r)
{
    uint32_t state = r->record.run.state;
    return !r->is_removed && (state == JOB_RUN_STARTING || state == JOB_RUN_ACTIVE);
}
/* A run of the job's present life, or NULL. */
struct run_truth *
sim_run_get(const struct sim *s, const struct job_slot *slot, const char *run_id);
/* The registry is about to accept this commit. */
void sim_jobs_check_commit(struct sim *s, const struct commit *c);
/* A leader acknowledges the slot's command. */
void sim_jobs_check_answer(struct sim *s, const struct job_slot *slot);
void sim_jobs_check_start(struct sim *s,
                          size_t i,
                          struct container *c,
                          const struct mu_task_info *info);
/* An agent is about to stop the container, which runs. */
void sim_jobs_check_stop(struct sim *s, const struct container *c);
void sim_jobs_note_end(struct sim *s, const struct container *c);
/* All has settled, and master k leads. */
void sim_jobs_check_end(struct sim *s, size_t k);

#endif
