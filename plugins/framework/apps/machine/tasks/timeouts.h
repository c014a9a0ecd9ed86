/* Decides what happens to a task when one of its timeouts expires. */
#ifndef MU_APPS_MACHINE_TASKS_TIMEOUTS_H
#define MU_APPS_MACHINE_TASKS_TIMEOUTS_H

#include "machine/tasks/tasks.h"

/* The timer of t has fired. */
void task_on_timer(struct scheduler *s, struct sched_task *t);

#endif
