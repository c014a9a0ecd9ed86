/* The descriptions of tasks. To save memory, similar tasks of a framework share one
 * description, called a model.
 *
 * The description of the first such task becomes the model. Each later task points to the
 * model and stores its differences as a patch (domain/task_patch.h). A model is freed
 * with its last task. */
#ifndef MU_MASTER_MACHINE_TASKS_DESCRIPTIONS_H
#define MU_MASTER_MACHINE_TASKS_DESCRIPTIONS_H

#include "master/machine/structs.h"

/* Allocate a task of f with this description. Only its framework, its model and its patch
 * are set. */
struct master_task *master_task_allocate(struct master_framework *f,
                                         const struct mu_task_info *info);
void master_task_free(struct master_task *t);
/* Build the whole description of t. The caller owns one reference to it. */
const struct mu_task_info *master_task_describe(const struct master_task *t);
/* Build only its resources. The caller frees the member `v`, and nothing else. */
struct mu_resources master_task_resources(const struct master_task *t);
/* The checks of t: those from the latest SET_CHECKS, or else those in its description. */
const struct mu_checks *master_task_checks(const struct master_task *t,
                                           const struct mu_task_info *info);
struct mu_task_id master_task_id(const struct master_task *t);

#endif
