/* Computes the steps of a deployment from the old and the new definitions of its apps.
 * Pure.
 *
 * The first step stops the deleted apps. The second step announces the new apps. Then one
 * step follows for each layer of the dependency graph, beginning with the apps that
 * depend on no other. An app that does not change has no action, and a step without
 * actions is left out.
 *
 * If a changed app borrows volumes, the first step also has the apps with volumes that
 * are scaled to 0, because another app may be about to open their files. Compose
 * services that are scaled to 0 are there too, and stops.h orders them.
 */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_PLANNER_H
#define MU_APPS_MACHINE_DEPLOYMENTS_PLANNER_H

#include "base/omap.h"
#include "machine/scheduler.h"

struct planner_input {
    /* id -> const struct mu_app *: the apps before the changes. */
    const struct mu_omap *tree;
    const struct scheduler_change *changes; /* sorted by app_id, each id once */
    size_t change_count;
    /* One flag per change: true if a user asked to kill a task of the app. NULL means
     * that all flags are false. */
    const bool *has_victims;
    /* One flag per change: true if a task of the app runs a configuration other than
     * `to`. NULL means that all flags are false. */
    const bool *has_old;
    bool ignores_dependencies; /* all apps are in one layer */
};

/* The plan owns its arrays. The ids are borrowed from the changes. */
struct planner_plan {
    struct mu_deployment_step *steps;
    size_t step_count;
    const char **affected; /* apps with an action, sorted */
    size_t affected_count;
    const char **pods; /* those of `affected` that are pods */
    size_t pod_count;
};

/* out is overwritten. */
void planner_plan(const struct planner_input *in, struct planner_plan *out);
void planner_plan_release(struct planner_plan *p);

/* Return the id of an app that will depend on itself, directly or indirectly, after the
 * changes. Only cycles that can be reached from a changed app are found. NULL: there is
 * none. */
const char *planner_find_cycle(const struct planner_input *in);
/* With an entry in `dependsOn`, an app waits for that dependency inside its step
 * (order.h). `app` may be NULL. */
bool planner_may_share_step(const struct mu_app *app, const char *dep_id);
/* Does the change delete a Compose service, or scale it to 0? */
bool planner_stops_service(const struct scheduler_change *c);

#endif
