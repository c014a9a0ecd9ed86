/* How much a deployment demands of an app with `whenUnhealthy`.
 *
 * A release of a healthy app needs healthy instances. Any other change waits only until
 * the instance is healthy or unhealthy (docker_health.h). An unhealthy instance is then
 * "excused": it counts as up until the deployment ends.
 *
 * The command that makes the change looks at the app once, and the deployment's record
 * keeps the result (enum former_health). */
#ifndef MU_APPS_MACHINE_HEALTH_EXCUSES_H
#define MU_APPS_MACHINE_HEALTH_EXCUSES_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;
struct sched_task;

/* Set `former` in the sorted changes of the new deployment d. */
void excuses_prepare(const struct scheduler *s, struct deployment *d, bool is_undo);
/* Does the change excuse unhealthy instances? */
bool excuses_apply(const struct scheduler_change *c);
/* From when on the failing task t fails a release that needs health. Monotonic. */
uint64_t excuses_end_ms(const struct sched_task *t);
/* The deadline of the app's release. A health check with a long start extends it. */
uint64_t excuses_deadline_ms(const struct sched_app *a);

#endif
