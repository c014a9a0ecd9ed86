/* The table of deployments. The functions of steps.h begin and end a deployment. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_DEPLOYMENTS_H
#define MU_APPS_MACHINE_DEPLOYMENTS_DEPLOYMENTS_H

#include "base/list.h"
#include "base/vec.h"
#include "machine/deployments/planner.h"
#include "machine/releases/probation.h"
#include "machine/releases/release.h"

struct record_list;

/* The step in which a deployment acts on one of its apps, and the kind of that action.
 * MU_ACTION_START is not recorded here, because it only announces a new app. */
struct change_state {
    /* The number of the step, beginning with 1. 0: the app needs no action. */
    size_t step;
    uint32_t kind; /* enum mu_action_kind */
    /* The scheduler has decided to kill all victims that belong to this app. */
    bool has_killed_victims;
    /* See stops.h. The indexes of the changes that stop first. */
    MU_VEC(size_t) dependents;
    bool is_stop_held;
    /* See order.h. No new instance may start yet. `awaited` is the entry of `dependsOn`
     * that the instances or the next job wait for, or NULL. */
    bool is_waiting;
    const struct mu_dependency *awaited;
    bool has_fault; /* see releases/faults.h */
    /* See releases/crashes.h. has_quit: no instance will stay up, because it exits with 0
     * as it should, or because of is_given_up (releases/faults.h). */
    bool has_quit, is_given_up;
    struct crash_loop crashes;
    uint64_t longest_attempt_ms;
    uint64_t lacked_dependency_ms; /* last seen while unhealthy; monotonic; 0: never */
    /* After a failure: migration_is_possible(), and whether the automatic rollback leaves
     * this app alone. See releases/migration.h. */
    bool may_migrate, is_kept;
    struct release_watch watch;
    struct job_state job;
    struct files_state files;
    bool is_ready_to_stop; /* for the jobs: the hosts have what its successors need */
};
/* Before a deployment gives up the volumes of deleted apps, it trims its record: only the
 * deletions stay in the record. steps.c explains why. */
enum deployment_trim { TRIM_NONE, TRIM_STORING, TRIM_STORED };
struct deployment {
    struct mu_uuid id;
    int64_t version_ms;
    char *author;                     /* NULL: not known */
    struct scheduler_change *changes; /* sorted by id */
    struct change_state *states;      /* one per change */
    size_t change_count;
    struct mu_strings victims; /* ids of tasks that users asked to kill, sorted */
    struct planner_plan plan;
    /* The number of the current step, beginning with 1. 0: no step has begun. */
    size_t current;
    size_t awaited; /* the action with which step_is_done() begins */
    uint32_t state; /* enum deployment_state */
    uint32_t trim;  /* enum deployment_trim */
    /* The registry is storing a command that cancels the deployment. */
    bool is_being_cancelled;
    /* A kill left fewer healthy instances than the app demands. This must never happen,
     * so scheduler_check() fails if the flag is set. */
    bool broke_min_health;
    /* One of its changes has `dependents`. */
    bool has_stop_order;
    bool only_creates;        /* all its apps are new */
    bool has_order;           /* one of them may have to wait */
    bool has_undecided_files; /* see releases/shared_files.h */
    size_t stop_progress;     /* the last result of before_stop_progress() */
    struct release_state release;
    struct mu_list link;  /* in scheduler.deployments */
    struct mu_list dirty; /* in scheduler.dirty_deployments */
};

struct deployment *deployment_create(void);
void deployment_free(struct deployment *d); /* accepts NULL */
struct deployment *deployment_get(const struct scheduler *s, const char *id);
void deployment_sort_victims(struct deployment *d);
bool deployment_is_victim(const struct mu_strings *victims, const char *task_id);
/* Have converge() in scheduler.c advance the deployment before scheduler_step()
 * returns. */
void deployment_mark_dirty(struct scheduler *s, struct deployment *d);
/* Call this when the goals of d's apps have changed. */
void deployment_mark_apps_dirty(struct scheduler *s, const struct deployment *d);
/* Append to l the removal of d's record. Also remove the versions of deleted apps that
 * the registry kept only so that d could be undone. */
void deployment_record_end(const struct scheduler *s,
                           struct record_list *l,
                           const struct deployment *d);

#endif
