/* Kills tasks. KILL is sent only after the registry has stored the decision to kill, so
 * that the next leader continues the kill. */
#ifndef MU_APPS_MACHINE_TASKS_KILLS_H
#define MU_APPS_MACHINE_TASKS_KILLS_H

#include "machine/tasks/tasks.h"

/* Decide to kill t. is_stored is true if the registry has already stored this
 * decision. */
void task_kill(struct scheduler *s, struct sched_task *t, bool is_stored);
/* Send KILL for t. This is also called to repeat the KILL until the task has ended. */
void task_send_kill(struct scheduler *s, struct sched_task *t);
/* The app's change has got a grace period. Give it to the tasks that are already being
 * killed, and repeat their KILLs. */
void kills_repeat(struct scheduler *s, struct sched_app *a);
/* Ask the master to shut down the custom executor of t, if t has one. */
void task_end_executor(struct scheduler *s, const struct sched_task *t);
/* End t and remove its record, without sending KILL. If its agent comes back and reports
 * the task, the scheduler kills it because of its tombstone (orphans/ended.h). */
void task_forget(struct scheduler *s, struct sched_task *t);
/* The master holds the kill of t, or has let it go: see MU_REASON_KILL_HELD. KILL is not
 * repeated meanwhile. t may be NULL. */
void task_on_kill_held(struct scheduler *s,
                       struct sched_task *t,
                       const char *waiting_for,
                       uint64_t left_ms);

/* A step decides only a limited number of kills for the goals of apps. */
uint32_t kills_per_step(const struct scheduler *s);
/* May this step kill another task of the app? If not, the app is marked as dirty again
 * after a short pause. */
bool kills_have_room(struct scheduler *s, struct sched_app *a);
/* Like task_kill(), for a kill that the app's goal demands. It counts towards the step's
 * limit, and gets the grace period of the app's change. */
void kills_add(struct scheduler *s, struct sched_task *t);
/* Like task_send_kill(), when the registry has stored the decision. This counts towards
 * the step's limit too, so the answer to a large commit does not begin the next one. */
void kills_send_stored(struct scheduler *s, struct sched_task *t);
/* A request may kill more tasks than a step's limit. task_kill() marks them all at once,
 * and this function sends their KILLs in parts. */
void kills_on_timer(struct scheduler *s);
void kills_clear(struct scheduler *s);

#endif
