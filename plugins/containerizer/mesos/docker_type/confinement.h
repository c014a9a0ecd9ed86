/* The restrictions that Docker puts on a container, and whether this host has them all.
 *
 * Many agents never run the type DOCKER natively. So the start only checks the host. The
 * first such container loads the AppArmor profile and compiles the seccomp filter, on a
 * worker thread. A lock guards those results. */
#ifndef NAT_DOCKER_TYPE_CONFINEMENT_H
#define NAT_DOCKER_TYPE_CONFINEMENT_H

#include "settings.h"

struct nat_confinement;

/* Call this function on the loop thread, when the instance knows its cgroups. */
struct nat_confinement *nat_confinement_create(const struct nat_instance *n);
void nat_confinement_destroy(struct nat_confinement *c); /* accepts NULL */
/* Return what the host lacks to run such tasks, as a phrase, or NULL. Loop thread. */
const char *nat_confinement_obstacle(struct nat_confinement *c);
/* Return true if the agent can restrict a mount before it attaches it. */
bool nat_confinement_has_mount_calls(void);
/* Set rights->confine. Blocks. */
MU_NODISCARD int nat_confinement_find(struct nat_confinement *c,
                                      const struct nat_docker *docker,
                                      struct nat_rights *rights,
                                      struct mu_error *err);
/* For a task of the type MESOS: find its rights as nat_rights_find() does, and add
 * Docker's restrictions if the task has `is_confined`. Blocks. */
MU_NODISCARD int nat_confinement_find_mesos(struct nat_confinement *c,
                                            const struct mu_task_info *task,
                                            struct nat_rights *rights,
                                            struct mu_error *err);

#endif
