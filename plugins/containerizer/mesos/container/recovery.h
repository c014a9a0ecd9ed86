/* Takes the containers over after a restart of the agent. This file compares the
 * containers in the agent's journal with the state directories on disk:
 *
 * - The container is known and its supervisor lives: connect to the supervisor again.
 * - The container is known and its supervisor is dead: find out how the container ended.
 * - A directory is not known: destroy this orphan. It is in our work_dir, so it is ours.
 * - A directory was deleted: end the container.
 *
 * Call these functions on the loop thread only. */
#ifndef NAT_CONTAINER_RECOVERY_H
#define NAT_CONTAINER_RECOVERY_H

#include "instance.h"

/* See recover() in struct mu_containerizer_ops. cb runs only after the orphans have been
 * destroyed, too. --cgroups_destroy_timeout limits the time for each orphan. */
int nat_recover(struct nat_instance *n,
                const struct mu_container_known *known,
                size_t count,
                mu_recovered_cb on_each,
                mu_status_cb cb,
                void *arg,
                struct mu_error *err);

#endif
