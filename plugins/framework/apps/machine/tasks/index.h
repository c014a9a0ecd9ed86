/* Finds the scheduler's tasks by their ids. Unlike base/map.h, the index copies no keys
 * and has no order, so it needs only about 25 bytes for each task. The tasks belong to
 * the caller. A zeroed struct is an empty index. */
#ifndef MU_APPS_MACHINE_TASKS_INDEX_H
#define MU_APPS_MACHINE_TASKS_INDEX_H

#include <stddef.h>
#include <stdint.h>

struct sched_task;

struct task_index {
    size_t count;
    uint64_t seed; /* of the hash, so that a peer cannot choose ids that collide */
    /* Each part grows on its own, so no call moves all tasks. */
    struct task_index_part {
        struct sched_task **tasks;
        uint32_t *hashes; /* 0: the slot is free */
        uint32_t count, cap;
    } parts[64];
};

/* The index is empty afterwards, and can be used again. */
void task_index_release(struct task_index *x);
/* Return the task with this id, or NULL. */
struct sched_task *task_index_get(const struct task_index *x, const char *id);
/* No task of the index may have the same id. */
void task_index_add(struct task_index *x, struct sched_task *t);
/* The task must be in the index. */
void task_index_remove(struct task_index *x, const struct sched_task *t);

#endif
