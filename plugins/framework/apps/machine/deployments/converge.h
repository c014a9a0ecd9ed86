/* Kills and launches tasks to bring an app closer to its goal (goals.h). */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_CONVERGE_H
#define MU_APPS_MACHINE_DEPLOYMENTS_CONVERGE_H

struct sched_app;
struct scheduler;

/* Kill the tasks that the app's goal does not allow, and queue the missing instances for
 * launch. */
void converge_app(struct scheduler *s, struct sched_app *a);

#endif
