/* Protects data that a new image may be migrating.
 *
 * The scheduler cannot see what a process writes. So it assumes that a version has
 * changed the data unless each of its instances exited by itself within
 * MIGRATION_QUICK_EXIT_MS. The version's record keeps that fact (has_used_data). No
 * automatic action then stops the instance, or starts another image in its place.
 *
 * This applies to Compose services that have a writable mount and stop before their
 * successor starts, unless they have `release.overData`. */
#ifndef MU_APPS_MACHINE_RELEASES_MIGRATION_H
#define MU_APPS_MACHINE_RELEASES_MIGRATION_H

#include <muster/app.h>

struct sched_app;
struct sched_task;
struct scheduler;

#define MIGRATION_QUICK_EXIT_MS 30000u

enum migration_state {
    MIGRATION_NONE,      /* the old image may start again */
    MIGRATION_UNDECIDED, /* an instance of a new image may still exit quickly */
    MIGRATION_BEGUN
};
struct migration {
    enum migration_state state;
    const struct mu_app *version; /* with MIGRATION_BEGUN: the last one on the data */
};

/* Would a return to `old` put another image on the app's data? `old` may be NULL. */
bool migration_is_possible(const struct sched_app *a, const struct mu_app *old);
/* What the versions after `old` have done with the data. `old` may be NULL. */
struct migration migration_since(const struct sched_app *a, const struct mu_app *old);
/* Does the data keep the app from returning to its newest known good version? */
bool migration_blocks_rollback(const struct sched_app *a);
/* The same, and the app's deployment has ended. A person has to decide. */
bool migration_is_kept(const struct sched_app *a);
/* Call cb for each kept app that has failed or is not ready. */
void migration_each_unready(const struct scheduler *s,
                            void (*cb)(void *arg, const char *app_id),
                            void *arg);

/* t has ended with this status. `has_crashed`: the end was the process' own failure. */
void migration_note_end(const struct sched_task *t,
                        const struct mu_task_status *status,
                        bool has_crashed);
/* Mark the versions whose instances have run for long. Returns when to look again. */
uint64_t migration_observe(struct sched_app *a, uint64_t now_ms);

#endif
