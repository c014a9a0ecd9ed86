/* Builds the description of one task from the app's definition and the place where the
 * task will run. Pure. */
#ifndef MU_LAUNCH_TASK_INFO_H
#define MU_LAUNCH_TASK_INFO_H

#include "launch/env.h"

/* app_id_safe_path() turns "/a/b" into "a_b", and app_id_hostname() turns it into "b.a".
 * The caller frees the result. */
char *app_id_safe_path(const char *id);
char *app_id_hostname(const char *id);

/* Copy the app's checks to out, in the same order, and set in each check the port that
 * the agent connects to. The old content of out is released. */
void task_checks_build(const struct task_place *place, struct mu_checks *out);

/* Set the network of the container c: the mode, the name, and the port mappings. */
void task_network_build(const struct task_place *place, struct mu_container_info *c);
/* Fill the empty list `out` with the app's labels, and with those that only a scheduler
 * may set (<muster/network.h>). */
void task_labels_build(const struct task_place *place, struct mu_pairs *out);
/* Create the description of the task, without its command. The contents of `resources`
 * move into the description. */
struct mu_task_info *task_info_begin(const struct task_place *place,
                                     struct mu_resources *resources);
/* Create the whole description: task_info_begin() plus the command. */
struct mu_task_info *task_info_build(const struct task_place *place,
                                     struct mu_resources *resources);
/* Return a description with the same content as that of task_info_build(), which shares
 * most of its memory with `model`. The model must come from task_info_build(), for a
 * place that differs only in the task id, the agent, the host and the ports. Returns NULL
 * if the two descriptions would differ too much. */
const struct mu_task_info *task_info_build_like(const struct mu_task_info *model,
                                                const struct task_place *place,
                                                const struct mu_resources *resources);

#endif
