/* The tables that one job scheduler keeps. Only the files of this folder include this
 * header.
 *
 * Memory is ahead of the store: a change takes effect here at once, and store.h holds its
 * consequences back until the store has it. Times are monotonic, unless their name or
 * their record says otherwise. */
#ifndef MU_JOBS_MACHINE_TABLES_H
#define MU_JOBS_MACHINE_TABLES_H

#include <muster/time.h>

#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/omap.h"
#include "base/prng.h"
#include "base/vec.h"
#include "machine/machine.h"

/* The end of the id of each due time. No other run has it. */
#define JOBS_DUE_SUFFIX "sched"

enum jobs_phase {
    JOBS_NEW = 0,
    JOBS_WAITS_TURN,   /* REPLACE: older runs have not ended yet */
    JOBS_WAITS_AGENTS, /* not ALLOW: the store may lack active runs */
    JOBS_WAITS_DELAY,  /* until ready_ms */
    JOBS_WAITS_LOOKUP, /* launch.waits_for says why */
    JOBS_WAITS_OFFER,  /* in `need` */
    JOBS_STORING,      /* its attempt is being stored, and no master knows it */
    JOBS_LAUNCHED
};

/* The part of a run that ends with it. */
struct jobs_live {
    struct jobs_run *run;
    uint32_t phase;        /* enum jobs_phase */
    const struct job *def; /* the version with which the run began */
    const struct mu_app *release;
    struct jobs_launch launch;
    bool has_launch_record;
    struct jobs_need *need;
    struct mu_list in_need;
    struct mu_heap_node timer;
    /* The latest times for the first attempt, and for a retry. */
    uint64_t start_by_ms, retry_by_ms;
    uint64_t ready_ms;
    uint64_t over_ms;    /* the agent has ended the attempt for its time limit by then */
    bool is_confirmed;   /* the master has reported the attempt on this link */
    bool is_from_backup; /* or adopted: it may have had more attempts than its record */
    uint32_t refusals;   /* launches in a row that were refused */
    char *refusal;       /* the words of the last one */
};

struct jobs_run {
    struct jobs_entry *entry;
    char id[JOB_RUN_ID_LEN + 1];
    struct jobs_run_record rec;
    struct mu_list link;    /* in `active` or `history` of the entry */
    struct jobs_live *live; /* NULL: it has ended */
};

/* One job. */
struct jobs_entry {
    const char *id; /* the key in `entries` */
    const struct job *def;
    struct jobs_state_record state;
    struct mu_list active, history; /* struct jobs_run, by their order */
    size_t active_count, history_count;
    /* In `history`; NULL: none. The third is the last run of a release. */
    struct jobs_run *last_success, *last_failure, *last_release;
    struct cron_line *line;
    const struct cron_zone *zone;
    char *fault;           /* why the schedule cannot be read; NULL: it can */
    int64_t next_wall_ms;  /* the first due time after state.last_due_ms; 0: none */
    int64_t fault_wall_ms; /* when the last fault has ended; 0: there was none */
    /* The last due time in the newest row of `history`, if that is a missed row. */
    int64_t missed_wall_ms;
    struct mu_heap_node due, expiry;
    struct mu_omap children; /* id -> struct jobs_entry: the jobs that depend on this */
    struct mu_list in_triggers;
    bool is_deleted;
};

/* The waiting runs that need the same from an offer. If one does not fit, none does. */
struct jobs_need {
    const char *key;
    struct jobs_role *role;
    struct mu_list in_role, in_emptied;
    struct mu_list runs; /* struct jobs_live, oldest first */
    char refusal[400];   /* why the latest offer did not fit; "": there was none */
    struct mu_agent_id refused_agent;
    uint32_t relevance; /* of that refusal: enum match_relevance */
};

struct jobs_role {
    bool awaits_network; /* a run of the private network has refused an offer */
    const char *name;
    struct mu_list needs;
    bool is_suppressed;
    bool has_news; /* an offer that was declined may fit now */
};

/* An offer that is accepted as soon as its attempts are stored. */
struct jobs_accept {
    struct mu_list in_batch;
    struct mu_offer_id offer_id;
    MU_VEC(const struct mu_task_info *) tasks;
    uint64_t revives; /* of the machine, when the offer came */
    bool is_full;     /* it may take no more tasks, even if they fit */
    bool is_void;     /* the master has taken the offer back */
};

/* One commit, and what follows it. */
struct jobs_batch {
    struct mu_list link;
    struct mu_map records; /* key -> struct jobs_record */
    size_t size_bytes;     /* an estimate */
    bool is_closed;        /* further records go to the next batch */
    bool was_sent;
    struct jobs_effects held;
    struct mu_list accepts;
};

enum jobs_status { JOBS_STOPPED = 0, JOBS_LOADING, JOBS_READY };
enum jobs_link { JOBS_LINK_DOWN = 0, JOBS_LINK_UP, JOBS_SUBSCRIBING, JOBS_SUBSCRIBED };

struct jobs_machine {
    struct jobs_config cfg;
    struct mu_strings cfg_texts; /* owns the strings of cfg */
    struct mu_prng prng;
    struct mu_now now;
    struct jobs_effects *out; /* during a step */
    uint32_t status;          /* enum jobs_status */
    uint64_t order;           /* see struct jobs_state_record */
    int64_t version_ms;       /* the highest of all jobs */

    struct jobs_loading *loading; /* load.c; NULL: no record waits */
    struct mu_now loaded_at;
    bool is_restored;    /* in this leadership */
    int64_t restored_ms; /* in any leadership, as in struct jobs_record */
    bool spares_strays;  /* a restore is so recent that it may explain unknown tasks */
    /* strays.c */
    uint32_t doubt;         /* enum jobs_doubt */
    uint64_t doubt_at_ms;   /* the next look at the agents */
    bool has_heard_all;     /* at the last look */
    char unheard_host[112]; /* of an agent that was missing then; "": none */
    struct mu_map strays;   /* task id -> struct mu_task_status, of undefined jobs */

    struct mu_omap entries; /* id -> struct jobs_entry */
    size_t once_count, active_count;
    int64_t latest_due_ms;   /* no open schedule has a later state.last_due_ms */
    struct mu_heap due;      /* entries, by wall time */
    struct mu_heap expiries; /* entries with is_once that have no active run */
    struct mu_heap timers;   /* struct jobs_live */
    struct mu_list triggers; /* entries that their dependencies may start now */
    struct mu_map tasks;     /* task id -> struct jobs_run, while STORING or LAUNCHED */

    struct mu_map needs; /* key -> struct jobs_need */
    struct mu_list emptied;
    struct mu_omap roles;  /* name -> struct jobs_role */
    bool has_new_roles;    /* the master does not know all of them */
    struct mu_map accepts; /* offer id -> struct jobs_accept */
    struct quota_cache *quotas;
    struct drained_cache *drained;
    uint64_t revives, revived_ms, revive_at_ms, declines;

    uint32_t link; /* enum jobs_link */
    struct mu_framework_id framework_id;
    char *link_error;       /* why the master has refused the subscription */
    struct mu_msg question; /* the RECONCILE that this step collects */
    /* When the master is next asked for all tasks, and the pause after that. */
    uint64_t sweep_at_ms, sweep_pause_ms;
    /* Tasks that are killed although they could be adopted. Values mean nothing. */
    struct mu_map abandoned;

    struct mu_list batches;
    uint64_t token;       /* of the latest commit */
    bool is_committing;   /* the first batch is under way */
    uint64_t store_at_ms; /* it is overdue then, or is sent again */
    char *store_fault;    /* NULL: the store works */
    /* When the store's last fault has ended; 0: there was none. */
    int64_t store_back_wall_ms;

    struct {
        uint64_t started, succeeded, failed, missed, launches, commits;
    } stats;
};

static inline uint64_t jobs_later(uint64_t at_ms, uint64_t by_ms)
{
    return by_ms < MU_NEVER_MS - at_ms ? at_ms + by_ms : MU_NEVER_MS;
}

static inline uint64_t jobs_earlier_of(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* The monotonic time at which span_ms have passed since a wall time. It is neither in the
 * past, nor further away than span_ms, whatever the wall clock has done. */
static inline uint64_t
jobs_after_wall(const struct jobs_machine *m, int64_t since_wall_ms, uint64_t span_ms)
{
    uint64_t past_ms = m->now.wall_ms > since_wall_ms
                           ? (uint64_t)m->now.wall_ms - (uint64_t)since_wall_ms
                           : 0;
    return jobs_later(m->now.mono_ms, past_ms < span_ms ? span_ms - past_ms : 0);
}

/* Move the node to this key. MU_NEVER_MS takes it out of the heap. */
static inline void jobs_heap_set(struct mu_heap *h, struct mu_heap_node *n, uint64_t key)
{
    if (mu_heap_has(n)) {
        mu_heap_remove(h, n);
    }
    if (key != MU_NEVER_MS) {
        mu_heap_push(h, n, key);
    }
}

static inline uint64_t jobs_heap_first(const struct mu_heap *h)
{
    const struct mu_heap_node *top = mu_heap_top(h);
    return top != NULL ? top->key : MU_NEVER_MS;
}

/* No task can be launched while the store does not work. */
static inline bool jobs_role_wants_offers(const struct jobs_machine *m,
                                          const struct jobs_role *role)
{
    return !mu_list_empty(&role->needs) && m->store_fault == NULL;
}

/* The latest attempt. The run must have one. */
static inline struct jobs_attempt *jobs_last_attempt(const struct jobs_run *r)
{
    MU_PRE(r->rec.task_count > 0);
    return &r->rec.tasks[r->rec.task_count - 1];
}

/* True if the run must not start beside another run of its job. */
static inline bool jobs_run_is_exclusive(const struct jobs_run *r)
{
    return r->rec.cause == JOB_BY_SCHEDULE && r->live->def->schedule.overlap != JOB_ALLOW;
}

/* The oldest run of the job that has not ended, or NULL. */
static inline struct jobs_run *jobs_first_active(const struct jobs_entry *e)
{
    return mu_list_item(&e->active, e->active.next, offsetof(struct jobs_run, link));
}

/* The newest row of the job's history, or NULL. */
static inline struct jobs_run *jobs_last_ended(const struct jobs_entry *e)
{
    return mu_list_item(&e->history, e->history.prev, offsetof(struct jobs_run, link));
}

#endif
