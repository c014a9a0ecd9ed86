/* Stops the Compose services of one deployment in reverse dependency order.
 *
 * A service that is deleted or scaled to 0 keeps its instances until the stopping
 * services that depend on it, directly or not, have exited. The planner puts them all
 * into one step. Nothing is stored: a new leader derives the order from the definitions.
 */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_STOPS_H
#define MU_APPS_MACHINE_DEPLOYMENTS_STOPS_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;

/* Find the dependents of each stopping service. d must have its steps. */
void stops_plan(const struct scheduler *s, struct deployment *d);
/* Returns true if the app must keep its instances for now. */
bool stops_hold(const struct scheduler *s, struct sched_app *a);
/* An app of d has changed. Mark the services as dirty that may stop now. */
void stops_wake(struct scheduler *s, const struct deployment *d);
/* Append "/db: it stops after /web". Returns false if the app does not wait. */
bool stops_put_waiting(const struct scheduler *s,
                       const struct sched_app *a,
                       struct mu_buf *out);

#endif
