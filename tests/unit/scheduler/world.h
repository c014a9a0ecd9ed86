/* A test world around one scheduler: a fake registry, and a fake master with agents that
 * execute the scheduler's calls. With hold_commits, the test decides when a commit
 * becomes durable.
 *
 * world_run() delivers messages and commits until nothing is left to deliver.
 * world_advance() lets time pass and stops at each deadline on the way. scheduler_check()
 * runs after every step, but less often in a world with 64 tasks or more. */
#ifndef TEST_SCHEDULER_WORLD_H
#define TEST_SCHEDULER_WORLD_H

#include "kit.h"

#include "base/map.h"
#include "base/omap.h"
#include "base/prng.h"
#include "base/vec.h"
#include "lib/fake_jobs.h"
#include "machine/scheduler.h"

#define WORLD_AGENTS 3

struct fake_agent {
    /* This executor keeps its resources, although its tasks have ended. Borrowed. */
    const struct mu_executor_info *lingering;
    struct mu_agent_id id;
    char host[16];
    struct mu_resources total;
    struct mu_pairs attributes;
    /* is_known: the agent is registered with the master. */
    bool is_up, is_known;
    bool is_old; /* the agent has an older version, which runs no checks */
    bool lacks_fetcher;
    /* The agent cannot launch tasks with this command, and fails each PREPARE. NULL:
     * none. */
    const char *fails_at;
    bool hangs; /* such a launch never ends */
    uint8_t failures;
    bool is_drained;
    bool has_returned; /* it has registered more than once */
    uint32_t silence;  /* bits of enum mu_host_state. Such an agent gets no KILL */
    bool has_others;   /* other frameworks have tasks there */
    bool is_unlisted;  /* its next report says that the master's registry lacked it */
    bool is_gone;      /* an operator has marked it as gone */
    struct mu_unavailability unavailable;
    struct mu_offer_id offer;
    /* The resources in the offer. After the scheduler has answered, these are the
     * resources that it refused. */
    struct mu_resources offered;
    bool is_offered;
    /* The master makes no offer until this time, unless more than `offered` is free. */
    uint64_t refused_until_ms;
    /* The index of the role of that offer, and a bit for each role that has refused. */
    size_t role;
    uint32_t refusing_roles;
};

struct fake_task {
    const struct mu_task_info *info;
    size_t agent;
    char role[32];      /* of the offer */
    bool pays_executor; /* the executor's resources are charged to this task */
    uint32_t state;     /* the task's real state */
    /* Updates that the scheduler has not acknowledged, oldest first. */
    uint32_t sent[16];
    size_t sent_count;
    struct mu_uuid uuid; /* of sent[0] */
    bool in_flight;
    bool has_failed_launch;
    /* When the agent sends sent[0] again. */
    uint64_t again_ms;
    /* When the task ends after a KILL. 0: there is no KILL. */
    uint64_t dies_ms;
    struct mu_checks checks;
    /* One result for each check, as soon as the task runs. */
    struct mu_check_results results;
};

struct world_commit {
    uint64_t token;
    struct scheduler_record *records;
    size_t count;
};

struct world_reply {
    uint32_t limit;
    uint64_t token;
    int status;
    int64_t version_ms;
    char text[256], path[64], deployment_id[40], agent_id[16];
    size_t conflicts, apps, steps;
    bool seen;
};

struct world {
    struct scheduler *s;
    size_t unchecked; /* steps since the last scheduler_check() */
    struct scheduler_config cfg;
    struct mu_now now;
    uint64_t epoch;
    size_t crashed, lacked_memory, signed_events; /* events with these members */

    /* registry */
    struct mu_omap records; /* key -> struct scheduler_record * */
    struct {
        struct world_commit *v;
        size_t count, cap;
    } commits;            /* not durable yet */
    bool hold_commits;    /* commits wait for world_commit_one() */
    bool holds_tasks;     /* their records wait for world_load_tasks() */
    size_t largest_value; /* bytes */
    int unreadable;       /* number of loads that will fail */
    int fail_commits;     /* number of commits that will fail */
    /* The registry refuses a commit of more records with -E2BIG. 0: no limit. */
    size_t commit_records_max;
    uint64_t durable; /* number of durable commits so far */
    /* The scheduler crashes when `durable` reaches this number. 0: never. */
    uint64_t crash_at;
    /* If true, the crash happens after the scheduler has processed the registry's answer.
     * Otherwise it happens before the answer. */
    bool crash_answered;
    uint64_t crashes;

    /* master */
    struct fake_agent agents[WORLD_AGENTS];
    struct mu_map tasks; /* id -> struct fake_task */
    struct {
        struct mu_msg *v;
        size_t count, cap;
    } inbox; /* messages to the scheduler, not delivered yet */
    bool connected, subscribed, suppressed;
    uint32_t master_abilities; /* in SUBSCRIBED */
    /* If true, the master answers a reconciliation with TASK_UNKNOWN for the tasks of
     * agents that are not registered. Otherwise it does not answer. */
    bool forgetful;
    struct mu_framework_id other_framework; /* reports name it as another scheduler's */
    /* Empty if the framework has one role. The masks have a bit for each index. */
    struct mu_strings roles;
    uint32_t suppressed_roles, starved_roles; /* tests set the second: no offers */
    uint64_t kill_takes_ms;                   /* from KILL to the task's end */
    /* After a crash, the agents need this time to register again. */
    uint64_t agents_away_ms;
    /* The time at which the agents register again, or 0 if they are registered. */
    uint64_t agents_back_ms;
    uint64_t next_offer, next_uuid, next_framework;
    bool offer_nothing, auto_run;
    bool ignore_accepts, ignore_kills; /* ACCEPTs or KILLs get lost */
    bool drops_operations;             /* as a master whose rules forbid reservations */
    /* The state that a launched task has at once: 0 for RUNNING, 'f' for FAILED. */
    char run_state;
    bool has_wait_status; /* with TASK_FAILED: the program itself has ended */
    bool lacks_memory;    /* the reason of TASK_FAILED */
    /* How agents answer PREPARE. State 0: not at all. */
    uint32_t prepared_state;
    const char *prepared_text;
    bool prepare_advances;
    struct mu_msg last_prepare;
    /* How they answer the question for a digest. State 0: TASK_FINISHED. The texts may be
     * NULL. */
    uint32_t resolved_state;
    const char *resolved_text, *digest;
    bool awaits_registry; /* with TASK_STAGING: the downloads are over */
    size_t prepares;      /* that had tasks */

    /* job scheduler: the test answers the commands up to job_token */
    struct fake_jobs jobs;
    uint64_t job_token, job_answered;

    /* what was seen */
    struct mu_buf log; /* events, one word each */
    struct {
        struct world_reply *v;
        size_t count, cap;
    } replies;
    uint64_t next_command;
    /* Counters of messages and of launched tasks. `promises` counts the inverse offers
     * that the scheduler has accepted. */
    size_t accepts, declines, revives, suppresses, kills, shutdowns, acks, reconciles,
        launched, set_checks, inverse_offers, promises;
    uint64_t last_refuse_ms;
    size_t warnings; /* the number of logged warnings */
    /* Volumes that were destroyed with keep_for and without, and created with `restore`.
     */
    size_t volumes_kept, volumes_destroyed, volumes_restored;
    bool fails_restores; /* a CREATE with `restore` changes nothing */
    bool abdicated;
    /* Decides which updates get lost, arrive twice or are reordered. If it is NULL, all
     * updates arrive once and in order. */
    struct mu_prng *chaos;
    void (*watch)(struct world *w); /* called after every step */
};

void world_open(struct world *w);   /* leading, connected, subscribed, two agents */
void world_create(struct world *w); /* without starting the scheduler */
void world_close(struct world *w);

void world_step(struct world *w, const struct scheduler_event *ev);
void world_start(struct world *w);
/* Load the tasks of one app. NULL: of all apps, which ends the loading. */
void world_load_tasks(struct world *w, const char *app_id);
void world_connect(struct world *w);
void world_disconnect(struct world *w);
/* Destroy the scheduler and start a new one from the durable records. */
void world_crash(struct world *w);
/* Make dst, which may be zeroed, a copy of the durable records src. src may be NULL. */
void world_copy_records(struct mu_omap *dst, const struct mu_omap *src);
void world_run(struct world *w);
void world_advance(struct world *w, uint64_t ms);
/* Let one second pass, which is SCHED_SETTLE_MS. After that, running tasks without health
 * checks count as up. */
void world_settle(struct world *w);
/* End the oldest held commit with this status, and answer the scheduler. With
 * MU_E_UNKNOWN_OUTCOME the commit is durable, but the scheduler cannot know that. */
void world_commit_one(struct world *w, int status);

/* Returns the number of the command; see world_reply. */
uint64_t world_command(struct world *w, const struct mu_command_request *c);
/* Create or update the app, without force. Takes ownership of the reference to app. */
uint64_t world_put(struct world *w, struct mu_app *app);
uint64_t world_put_forced(struct world *w, struct mu_app *app);
uint64_t
world_ids(struct world *w, uint32_t type, const char *id, bool force, bool scale);
const struct world_reply *world_reply(struct world *w, uint64_t command);
void assert_ok(struct world *w, uint64_t command);
void assert_refused_with(struct world *w, uint64_t command, int status, const char *text);

/* ---- the master's side ---- */
void fake_update(struct world *w, const char *task_id, uint32_t state);
/* The agent reports that the task's launch makes progress, and that it will check the
 * progress again in next_ms. */
void fake_progress(struct world *w,
                   const char *task_id,
                   const char *doing,
                   uint64_t next_ms);
/* A check of a running task succeeds or fails. The agent reports every failure, but only
 * the first of several successes in a row. */
void fake_check(struct world *w, const char *task_id, size_t check, bool is_good);
/* Call fake_check() for the first check of each running instance of an app. Returns the
 * number of these instances. */
size_t fake_check_all(struct world *w, const char *app_id, bool is_good);
/* The agent runs checks from now on. */
void fake_upgrade(struct world *w, size_t agent);
void fake_unreachable(struct world *w, size_t agent);
void fake_reachable(struct world *w, size_t agent); /* returns with all its tasks */
/* Send HOST_STATE, if the agent is registered. */
void fake_host_state(struct world *w, size_t agent);
/* Send AGENT_REPORT, if the agent is registered. */
void fake_report(struct world *w, size_t agent);
/* For cfg.query_master. arg is the world. */
int fake_list_agents(
    void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
void fake_offers(struct world *w);
/* The master stops offering the agent's resources, and asks the scheduler to move its
 * tasks off the agent. */
void fake_drain(struct world *w, size_t agent);
void fake_reactivate(struct world *w, size_t agent);
/* The master announces maintenance of the agent, and asks the scheduler to move its
 * tasks. The maintenance begins in in_ms. If length_ms is 0, it never ends. */
void fake_maintenance(struct world *w, size_t agent, uint64_t in_ms, uint64_t length_ms);
struct fake_task *fake_task(struct world *w, const char *task_id);
/* Return the number of the app's tasks that have not ended. With `running`, count only
 * running tasks. If `command` is not NULL, count only tasks with this command. */
size_t fake_count(struct world *w, const char *app_id, bool running, const char *command);
/* The n-th live task of an app, in the order of launch. */
const char *fake_nth(struct world *w, const char *app_id, size_t n);

/* ---- queries ---- */
struct app_view {
    bool found;
    uint32_t instances, staged, running, healthy, unhealthy;
    int64_t version_ms, last_scaling_ms, last_config_ms;
    size_t deployments;
    uint16_t port;
    char cmd[64], failure[200];
    uint32_t failure_state;
};
struct app_view view_app(struct world *w, const char *id);
int view_count(struct world *w, uint32_t query, const char *key);
struct task_view {
    bool found, has_healthy, healthy;
    uint32_t state;
    int64_t version_ms;
    size_t checks;
    struct mu_check_result first; /* of the first check, without its strings */
    char waiting_for[300];
};
struct task_view view_task(struct world *w, const char *task_id);
struct queue_view {
    bool found, overdue;
    uint32_t count;
    uint64_t delay_left_ms, processed, unused;
    char waiting_for[400], rejects[300];
};
struct queue_view view_queue(struct world *w, const char *id);
/* Like view_queue(), but this function also finds an app that has nothing to launch, if
 * some of its instances are starting or unreachable. */
struct queue_view view_queue_with_starting(struct world *w, const char *id);
struct deployment_view {
    bool found;
    size_t step, steps, affected;
    char id[40], waiting_for[400];
};
struct deployment_view view_deployment(struct world *w);
size_t world_records(struct world *w, const char *prefix);
void clear_log(struct world *w);

#endif
