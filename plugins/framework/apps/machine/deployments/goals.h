/* Computes which goal an app has at this moment, and whether the app has reached it.
 * Pure.
 *
 * A deployment acts on an app in one of its steps. The goal of the app depends on whether
 * that step is still ahead, running or over. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_GOALS_H
#define MU_APPS_MACHINE_DEPLOYMENTS_GOALS_H

#include <muster/app.h>

struct sched_app;
struct scheduler;

enum goal_mode {
    /* The app's step is over, or there is no deployment. The app stays as it is
     * defined. */
    GOAL_KEEP,
    /* The app's step has not begun, or a release holds it back (releases/hold.h).
     * Instances that end are replaced by instances of the old version. */
    GOAL_HOLD,
    /* The app's step is running. These three modes say what the deployment does with the
     * app. */
    GOAL_SCALE,
    GOAL_RESTART,
    GOAL_STOP
};
struct goal {
    enum goal_mode mode;
    const struct mu_app *def; /* the version to launch; NULL: launch nothing */
    uint32_t count;           /* instances that the app should have */
    bool is_held_back;        /* by a release */
    bool stops_for_jobs;      /* releases/before.h; `def` is fetched, but not launched */
    uint32_t canaries;        /* new instances that must run beside the old ones */
};

/* Does the app want a home, and no task in it? A holder always does. A retired owner
 * (apps/applying/owners.h) does during the deployment that creates it. */
bool goal_only_holds(const struct sched_app *a);
void goal_of(const struct sched_app *a, struct goal *out);
/* Return true if the current step of the app's deployment has nothing left to do for the
 * app. */
bool goal_is_reached(const struct sched_app *a);
/* The same, but a release may still be watching the instances. */
bool goal_has_its_instances(const struct sched_app *a);
/* May the app's deployment leave the current step, as far as this app is concerned? */
bool goal_ends_step(const struct sched_app *a);

struct deployment;
/* Do the new instances have all traffic, so that only watches and stops are left? */
bool goal_all_serve(const struct scheduler *s, const struct deployment *d);
/* Does d wait for an app whose new instances have crashed (releases/crashes.h)? */
bool goal_any_crashes(const struct scheduler *s, const struct deployment *d);

#endif
