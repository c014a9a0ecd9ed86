/* The last failure of each app, which users see as lastTaskFailure. The same record
 * counts the finished instances of an app with mayFinish. */
#ifndef MU_APPS_MACHINE_TASKS_FAILURES_H
#define MU_APPS_MACHINE_TASKS_FAILURES_H

#include <stdbool.h>
#include <stdint.h>

struct mu_app;
struct sched_app;
struct sched_task;
struct scheduler;

/* Record t as the last failure of its app, in memory and in the registry. t has failed,
 * or the scheduler has given it up. Does nothing if the app is deleted. */
void failure_remember(struct scheduler *s,
                      const struct sched_task *t,
                      uint32_t state,
                      const char *message);
/* t has ended by itself with status 0. Returns true if its app allows that. */
bool failure_take_finish(struct scheduler *s,
                         const struct sched_task *t,
                         const char *message);
/* Are the restarts after a failure limited, by maxRestarts or as in apps/workers.h? */
bool failure_has_limit(const struct sched_app *a, const struct mu_app *def);
/* The program of t has failed by itself. This also counts for maxRestarts. */
void failure_take_crash(struct scheduler *s,
                        const struct sched_task *t,
                        const char *message);
/* How many instances of `def` have finished, and get no successor? `def` may be NULL. */
uint32_t failure_finished(const struct sched_app *a, const struct mu_app *def);
/* How many of those have failed, for the current definition? */
uint32_t failure_given_up(const struct sched_app *a);
/* Have all instances of the current definition ended for good? */
bool failure_has_ended(const struct sched_app *a);
/* Can a release of the app go on after a crash (releases/crashes.h)? */
bool failure_may_be_tolerated(const struct sched_app *a);
/* For such an app: the last crash of the current configuration. NULL: none. */
const struct scheduler_failure_record *failure_tolerated(const struct sched_app *a);

#endif
