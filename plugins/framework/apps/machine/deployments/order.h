/* The waits of `dependsOn`.
 *
 * A step waits for all apps of the step before. An app with `dependsOn` shares the step
 * of the apps that it names, and keeps its old version until just their conditions hold.
 * Each of its jobs can have conditions of its own. An app with changed files also waits
 * for the jobs of other apps (releases/shared_files.h).
 *
 * Nothing is stored: an instance or a run proves to a new leader that its wait is over.
 * Scaling, rollbacks and the replacement of a lost instance do not wait. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_ORDER_H
#define MU_APPS_MACHINE_DEPLOYMENTS_ORDER_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;

/* Decide which changes wait. d must have its steps. */
void order_plan(struct deployment *d);
/* Find what the app waits for now. Call this before its goal is pursued. */
void order_settle(struct scheduler *s, struct sched_app *a);
/* Fail the app's release if it waits in vain. Returns when to look again. */
uint64_t order_judge(struct scheduler *s, struct sched_app *a);
/* An app of d has changed. Mark those as dirty whose wait is over. */
void order_wake(struct scheduler *s, struct deployment *d);
/* Append "/web: /db is not healthy yet". Returns false if the app waits for no other. */
bool order_put_waiting(const struct scheduler *s,
                       const struct sched_app *a,
                       uint64_t now_ms,
                       struct mu_buf *out);

#endif
