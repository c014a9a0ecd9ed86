/* Visits all tasks of an app in an order that means nothing, but is the same in each run.
 *
 * The tasks of a large app are scattered in memory. A loop in the order of their ids
 * waits for the memory twice for each task. This walk goes through the map's tree level
 * by level, so it knows the next tasks and can fetch them ahead.
 *
 *     TASK_WALK(walk, app);
 *     for (struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
 *
 * No task of the app may be added or freed meanwhile. */
#ifndef MU_APPS_MACHINE_TASKS_WALK_H
#define MU_APPS_MACHINE_TASKS_WALK_H

#include "base/omap.h"

struct sched_task;

struct task_walk {
    const struct mu_omap_entry **queue;
    /* Places in the queue. The children of the entries before `opened` are queued. */
    size_t next, opened, end;
};

struct task_walk task_walk_begin(const struct mu_omap *tasks);
/* NULL: the walk is over. */
struct sched_task *task_walk_next(struct task_walk *w);
void task_walk_end(struct task_walk *w);

/* Declare a walk that ends when it goes out of scope. */
#define TASK_WALK(name, app)                                                             \
    __attribute__((cleanup(task_walk_end))) struct task_walk name =                      \
        task_walk_begin(&(app)->tasks)

#endif
