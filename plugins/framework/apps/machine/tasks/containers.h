/* The containers of an instance of a pod.
 *
 * For the scheduler, an instance is one sched_task. For the master and the agent, each
 * container is a task of its own. The id of that task is INSTANCE.CONTAINER, and each
 * container has its own status updates. This module keeps the state of each container,
 * and derives the state of the instance from these states. */
#ifndef MU_APPS_MACHINE_TASKS_CONTAINERS_H
#define MU_APPS_MACHINE_TASKS_CONTAINERS_H

#include <muster/app.h>

#include "machine/scheduler.h"

struct sched_task;

/* The name is limited, because it is part of the container's task id. */
#define CONTAINER_NAME_MAX 63u

/* Add all containers of the pod to out, in the state MU_TASK_STAGING. */
void containers_create(struct scheduler_containers *out,
                       const struct mu_pod *pod,
                       int64_t wall_ms);
/* The old content of dst is freed. */
void containers_copy(struct scheduler_containers *dst,
                     const struct scheduler_containers *src);
void containers_release(struct scheduler_containers *c);
/* NULL: there is no container with this name. */
struct scheduler_container *containers_find(const struct scheduler_containers *c,
                                            const char *name);

void container_task_id(const char *instance, const char *name, struct mu_task_id *out);
/* Split the id of a container's task. Returns the name of the container, which points
 * into id. Returns NULL if id contains no '.'. */
const char *container_split_id(const struct mu_task_id *id, struct mu_task_id *instance);

/* A number that stands for the uuid of an update. It is never 0. If two updates of a task
 * had the same digest, the scheduler would only acknowledge the second one later, when
 * the agent repeats it. */
uint64_t task_update_digest(const struct mu_uuid *uuid);
/* Return the member `storing` of the task `id`, which is t or one of its containers.
 * While the registry stores an update of that task, this member holds the update's
 * digest. Otherwise it is 0. */
uint64_t *task_storing(struct sched_task *t, const struct mu_task_id *id);

/* The state of the instance:
 * - It is staging while any container is staging, and then starting until all
 *   containers have started.
 * - It runs while each container runs or has finished successfully.
 * - It is being killed when a container has failed, because the agent then kills the
 *   others.
 * - It ends when the last container ends. A container that failed gives the instance its
 *   state. */
uint32_t containers_state(const struct scheduler_containers *c);
/* The container that gives an ended instance its state. */
const struct scheduler_container *containers_cause(const struct scheduler_containers *c);
/* Get the exit status, encoded as by waitpid(). Returns false if it is not known. */
bool container_exit_status(const struct scheduler_container *c, int32_t *out);

/* The position of one container's checks in the list of all checks of its pod. */
struct check_slice {
    size_t first, count;
};
struct check_slice containers_checks_of(const struct mu_pod *pod,
                                        const struct mu_pod_container *c);
/* Combine the latest results of one container with the known results of the other
 * containers. out gets one result for each check of the pod `def`. If def is not a pod,
 * because the pod's definition is lost, out stays empty. */
void containers_merge_results(const struct mu_app *def,
                              const struct scheduler_container *c,
                              const struct mu_check_results *latest,
                              const struct mu_check_results *known,
                              struct mu_check_results *out);

#endif
