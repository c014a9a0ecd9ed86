/* A store and a link around one job scheduler. The store keeps the records as JSON, so a
 * failover also passes them through their codec. After each step, the world calls
 * jobs_machine_check(), and checks that no task is launched before it is stored. */
#ifndef TEST_JOBS_MACHINE_WORLD_H
#define TEST_JOBS_MACHINE_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include <muster/time.h>

#include "base/omap.h"
#include "base/vec.h"
#include "machine/machine.h"

#define SECOND INT64_C(1000)
#define MINUTE INT64_C(60000)
#define NOON_MS 1780315200000 /* 2026-06-01T12:00:00Z; the world begins 30 s later */
#define NO_REPLY 1

struct seen_run {
    char id[JOB_RUN_ID_LEN + 1], reason[512], waits_for[512], quota[128];
    uint32_t state, cause, attempts;
    uint64_t missed_count;
    int exit_status; /* of the last attempt; -1: none */
    bool is_stopped_by_user;
};

struct world {
    struct jobs_config cfg;
    struct jobs_machine *m;
    struct cron_zones *zones;
    struct mu_now now;
    struct mu_omap store;      /* key -> JSON */
    struct jobs_effect commit; /* under way; type 0: none */
    bool holds_commits;        /* false: each commit succeeds at once */
    bool is_large;             /* no check after each step */
    bool is_restored, lacks_zones, has_abdicated, has_quota;
    size_t commits, largest_commit, offers;
    size_t sent[MU_MSG_TYPE_COUNT];
    struct mu_msg last[MU_MSG_TYPE_COUNT];
    MU_VEC(const struct mu_task_info *) tasks; /* all that were launched */
    int status;                                /* of the last command, or NO_REPLY */
    char text[512], path[64], run_id[JOB_RUN_ID_LEN + 1];
    int64_t version_ms;
    struct mu_task_id asked; /* by the last RECONCILE that named a task */
    /* What the lookup `resolve` answers. NULL: nothing special. */
    const char *waits_for, *role, *secret_version, *home;
    const char *damaged; /* a new leader cannot read the record with this key */
    const char *zone;    /* the lookup `zone` answers with this one. NULL: as asked */
    /* What the lookup `last_good` answers. */
    enum job_good good;
    const struct job *earlier;
    /* The master's views, after let_master_answer(): "a1" is back, and "a2" is as
     * follows. */
    enum { A2_NONE, A2_RECOVERED, A2_UNREACHABLE } a2;
};

int world_setup(void **state);
int world_teardown(void **state);
#define WORLD_TEST(name)                                                                 \
    cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
int run_schedule_tests(void);

void step(struct world *w, struct jobs_event ev);
/* The same, without the commits and the ticks that follow at once. */
void step_once(struct world *w, struct jobs_event ev);
/* End the leadership, and let another machine lead after this time. A commit that is
 * under way is lost. */
void fail_over(struct world *w, uint64_t gap_ms);
/* The machines of later leaderships can ask the master for its agents. */
void let_master_answer(struct world *w);
void answer_commit(struct world *w, int status);
/* Store a commit that is under way, without telling the machine. */
void store_silently(struct world *w);
void pass_time(struct world *w, uint64_t ms);

/* A job that needs one processor. put() takes the reference. */
struct job *job_named(const char *id);
struct job *job_every_minute(const char *id, enum job_overlap overlap);
struct job *job_after(const char *id, const char *parent, const char *other_parent);
int command(struct world *w, struct job_command cmd);
int put(struct world *w, struct job *job);
int start(struct world *w, const char *id);
int stop(struct world *w, const char *id, const char *run_id, bool force);
int delete_job(struct world *w, const char *id, bool force);

/* Offer this many processors of the agent "a1". Returns the number of new tasks. */
size_t offer(struct world *w, int cpus);
size_t offer_as(struct world *w, int cpus, struct mu_offer how);
const struct mu_task_info *last_task(const struct world *w);
/* An update of the task's agent, and a status that the master has made. */
void agent_says(struct world *w,
                const struct mu_task_info *t,
                uint32_t state,
                const char *message);
void master_says(struct world *w, const struct mu_task_info *t, uint32_t state);
void send_status(struct world *w, const struct mu_task_info *t, struct mu_task_status s);
/* Launch the one run that waits, and let its task run or end. */
const struct mu_task_info *launch(struct world *w);
void run_to_end(struct world *w, uint32_t state);

size_t count_runs(const struct world *w, const char *job_id);
/* Row `index` of the view: the active runs and then the history, each newest first. */
struct seen_run run_at(const struct world *w, const char *job_id, size_t index);
/* The row's pointers are not valid, but waits_for is copied to w->text. */
struct job_row job_row_of(struct world *w, const char *id);
void assert_has(const char *text, const char *part);

#endif
