/* How much a deployment demands of an app with `whenUnhealthy`.
 *
 * A release of a healthy app needs healthy instances. Any other change waits only until
 * the check has given its verdict, or for a limited time. The instance is then "excused":
 * it counts as up until the deployment ends, although users see it as unhealthy.
 *
 * The command that makes the change looks at the app once, and the deployment's record
 * keeps the result (enum former_health). */
#ifndef MU_APPS_MACHINE_HEALTH_EXCUSES_H
#define MU_APPS_MACHINE_HEALTH_EXCUSES_H

#include "machine/scheduler.h"

struct deployment;
struct sched_task;

/* Set `former` in the sorted changes of the new deployment d. */
void excuses_prepare(const struct scheduler *s, struct deployment *d, bool is_undo);
/* How long an instance of the change runs before it is excused. 0: it never is. */
uint64_t excuses_patience_ms(const struct scheduler_change *c);
/* From when on the failing task t fails a release that needs health. Monotonic. */
uint64_t excuses_end_ms(const struct sched_task *t);

#endif
