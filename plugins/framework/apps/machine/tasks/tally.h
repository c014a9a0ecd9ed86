/* Sorts tasks into classes and counts them. Deployments base their decisions on these
 * counts. Pure. */
#ifndef MU_APPS_MACHINE_TASKS_TALLY_H
#define MU_APPS_MACHINE_TASKS_TALLY_H

#include <stdbool.h>
#include <stdint.h>

struct sched_task;

/* An instance without health checks has settled when it has run for this long. If it had
 * to open ports, the time begins when they are open, and is shorter. */
#define SCHED_SETTLE_MS 1000u
#define SCHED_SETTLE_LISTENING_MS 200u

/* Every task has exactly one class until it ends. */
enum task_class {
    /* The task does not run yet. */
    CLASS_STARTING,
    /* The task has no health checks and has not settled yet. */
    CLASS_FRESH,
    /* The task runs, but it has not been healthy yet, or it is not ready. */
    CLASS_SETTLING,
    /* The task runs, is healthy and is ready. A task without health checks is in this
     * class if it is ready and has settled. */
    CLASS_UP,
    /* The task runs and has been healthy, but it is not healthy at this moment. */
    CLASS_SICK,
    /* No update has reported the task's state since the records were loaded, or the
     * master does not know the task, or its host is silent (absence.h). */
    CLASS_UNSURE,
    /* The task's host seems dead. The task still counts as an instance. */
    CLASS_SILENT,
    /* The task's agent is unreachable. The task still counts as an instance. */
    CLASS_UNREACHABLE,
    /* The agent has been unreachable or silent for so long that the task is replaced. */
    CLASS_INACTIVE,
    /* The task is being killed. */
    CLASS_KILLING,
    CLASS_COUNT
};
/* How users see a task. These are the groups that Marathon counts. */
enum task_shown {
    /* The task is not counted: it is not launched yet, is unreachable, is ending, or has
     * ended. */
    SHOWN_NOT,
    SHOWN_STAGED,
    /* The task runs, and its health is unknown. */
    SHOWN_RUNNING,
    SHOWN_HEALTHY,
    SHOWN_UNHEALTHY,
    SHOWN_COUNT
};
/* The number of an app's tasks in each class. The first index of n is 1 for "old" tasks
 * and 0 for all other tasks. A task is old if it does not run the wanted configuration
 * (sched_task.is_old) or must leave its agent (sched_task.is_leaving). A restart replaces
 * the old tasks. */
struct tally {
    uint32_t n[2][CLASS_COUNT];
    uint32_t leaving[CLASS_COUNT]; /* tasks that must leave their agents */
    uint32_t shown[SHOWN_COUNT];
    uint32_t unknown[SHOWN_COUNT]; /* those of `shown` with tally_is_unknown() */
};

enum task_class tally_class_of(const struct sched_task *t);
enum task_shown tally_shown_as(const struct sched_task *t);
/* Is the state of t only the last news, because its host has not reported since? */
bool tally_is_unknown(const struct sched_task *t);
/* Count the tasks that ran when their host last reported, and are unknown now. */
uint32_t tally_unknown_running(const struct tally *t);
/* The state that users see in lists of tasks (enum mu_task_state). */
uint32_t tally_shown_state(const struct sched_task *t);

static inline uint32_t tally_both(const struct tally *t, enum task_class c)
{
    return t->n[0][c] + t->n[1][c];
}
/* Count the old tasks (old = 1) or the other tasks (old = 0), excluding
 * CLASS_INACTIVE. */
uint32_t tally_present(const struct tally *t, int old);
/* Count all tasks, old or not, excluding CLASS_INACTIVE. */
uint32_t tally_all_present(const struct tally *t);
/* Count all tasks, excluding CLASS_INACTIVE and CLASS_KILLING. */
uint32_t tally_alive(const struct tally *t);

#endif
