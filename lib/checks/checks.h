/* The health and readiness checks of a task. This module decides when to run each check,
 * which failures count, and which results must be reported.
 *
 * The module has no side effects: the caller passes the time and runs the checks. All
 * checks of a process share one plan, a heap that is sorted by the time of each check's
 * next run. The heap keeps each event cheap, even with thousands of checks.
 *
 * A check runs once in each interval. Its offset within the interval is random, which
 * spreads out the checks of tasks that have started together. Two runs of one check never
 * overlap. If a run takes longer than the interval, the missed runs are skipped.
 *
 * A health, readiness or port check without a delay can get extra runs until its first
 * success. Only their successes count, and the regular runs keep their offset. */
#ifndef MU_CHECKS_CHECKS_H
#define MU_CHECKS_CHECKS_H

#include "base/heap.h"
#include "base/prng.h"
#include "domain/now.h"
#include "domain/probe.h"

struct check_plan {
    struct mu_heap due; /* struct check, sorted by the time of the next run */
    struct mu_prng prng;
    uint64_t last_token;
    /* Until when the extra runs have used up their budget. */
    uint64_t commands_spent_ms, connections_spent_ms;
};

/* The schedule of one check. */
struct check {
    struct mu_heap_node due; /* in the plan, except while the check runs */
    struct task_checks *of;
    uint64_t slot_ms; /* when the current or next regular run is due */
    uint64_t token;   /* of the current run; 0: the check does not run */
    /* The first run can be earlier than the check's regular offset in the interval.
     * early_ms is the difference, or 0 if the run is at the regular offset. */
    uint64_t early_ms;
    bool is_extra; /* the current or next run */
};

struct task_checks {
    void *owner;             /* for the caller */
    struct check_plan *plan; /* NULL: the checks are stopped */
    struct mu_checks list;
    struct mu_check_results results; /* one for each check, in the order of `list` */
    struct check *v;                 /* one schedule for each check, in the same order */
    /* When the checks were started, and how long the task had run by then. */
    uint64_t started_ms, age_ms;
    bool wants_extra_runs; /* the caller sets it before checks_start() */
};

/* The result of all health checks of a task together. */
struct check_health {
    bool is_known, is_good; /* is_good is false while is_known is false */
};
static inline bool checks_differ(struct check_health a, struct check_health b)
{
    return a.is_known != b.is_known || a.is_good != b.is_good;
}

enum check_news {
    CHECK_NOTHING_NEW,
    CHECK_COUNTED, /* a minor change: its report need not be reliable */
    CHECK_READY,   /* a readiness check has succeeded, or the open ports have changed */
    CHECK_HEALTH   /* the result of checks_health() has changed */
};

void checks_plan_init(struct check_plan *p, uint64_t seed);
/* Before you call this, release every struct task_checks that uses the plan. */
void checks_plan_release(struct check_plan *p);
/* When the next check is due. MU_NEVER_MS: no run is planned. */
uint64_t checks_deadline_ms(const struct check_plan *p);

/* Replace the checks with a copy of list. The old checks must be stopped. A check that
 * was also in the old list keeps its result. */
void checks_set(struct task_checks *c, const struct mu_checks *list);
/* Set the results from before a restart. They are ignored if their number does not match
 * the number of checks. */
void checks_restore(struct task_checks *c, const struct mu_check_results *known);
void checks_release(struct task_checks *c);

/* Start the checks of a task that has run for age_ms. */
void checks_start(struct task_checks *c,
                  struct check_plan *p,
                  uint64_t now_ms,
                  uint64_t age_ms);
/* Stop the checks. Calls forget(arg, token) for each check that runs at the moment. */
void checks_stop(struct task_checks *c,
                 void (*forget)(void *arg, uint64_t token),
                 void *arg);

/* Return the next check that is due. The caller must run it and call checks_probed().
 * NULL: none is due. */
struct check *checks_take_due(struct check_plan *p, uint64_t now_ms);
uint32_t checks_index(const struct check *x);
/* Record the outcome of a run. The outcome is ignored if the checks were stopped or
 * replaced in the meantime. */
enum check_news checks_probed(struct task_checks *c,
                              const struct mu_probe *probe,
                              const struct mu_probe_outcome *outcome,
                              struct mu_now now);
struct check_health checks_health(const struct task_checks *c);

#endif
