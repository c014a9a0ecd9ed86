/* Processes the results of checks, which agents report in the updates of their tasks. */
#ifndef MU_APPS_MACHINE_HEALTH_RESULTS_H
#define MU_APPS_MACHINE_HEALTH_RESULTS_H

#include <muster/task.h>

#include "machine/health/on_mesos.h"

struct sched_task;
struct scheduler;

/* Store the results of an update in t, and emit events about what has changed. is_first
 * is true for the first update about t since the records were loaded. Returns true if the
 * task's record must be written, because its health or readiness has changed. */
bool results_take(struct scheduler *s,
                  struct sched_task *t,
                  const struct mu_task_status *status,
                  const struct mu_check_results *results,
                  bool is_first);
/* Take the results of the checks that one runner makes for a task on an agent of Mesos.
 */
void results_take_part(struct scheduler *s,
                       const struct mu_task_id *id,
                       enum check_runner runner,
                       const struct mu_check_results *part);

/* Judge the results that were loaded with the task's record. t->def must be set. */
void results_restore(struct sched_task *t);

/* If t runs without its checks, send the checks to its agent with SET_CHECKS, once per
 * subscription. The master keeps the checks until the agent can run them. With a remote
 * master, the scheduler's process runs them. Call this after each update, and pass its
 * `status`. */
void results_ask(struct scheduler *s,
                 struct sched_task *t,
                 const struct mu_task_status *status);

#endif
