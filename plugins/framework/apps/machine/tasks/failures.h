/* The last failure of each app, which users see as lastTaskFailure. */
#ifndef MU_APPS_MACHINE_TASKS_FAILURES_H
#define MU_APPS_MACHINE_TASKS_FAILURES_H

#include <stdint.h>

struct sched_task;
struct scheduler;

/* Record t as the last failure of its app, in memory and in the registry. t has failed,
 * or the scheduler has given it up. Does nothing if the app is deleted. */
void failure_remember(struct scheduler *s,
                      const struct sched_task *t,
                      uint32_t state,
                      const char *message);

#endif
