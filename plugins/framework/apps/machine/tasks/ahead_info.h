/* Describes what an agent must fetch for an instance that it will launch later
 * (deployments/ahead.h). Pure. */
#ifndef MU_APPS_MACHINE_TASKS_AHEAD_INFO_H
#define MU_APPS_MACHINE_TASKS_AHEAD_INFO_H

#include "domain/message.h"
#include "launch/env.h"

/* Would a launch of def fetch anything on a host where an instance of old runs? With old
 * NULL: on a new host? */
bool ahead_info_is_needed(const struct mu_app *old, const struct mu_app *def);
/* The id of the preparation for the task that replaces old_id. It has the form of a
 * task's id, and is the same on all masters. */
void ahead_info_id(const struct mu_app *def, const char *old_id, struct mu_task_id *out);
/* Add a task to m for each container that has an image or downloads. The tasks have only
 * the members that the fetching needs. The host and the ports of `place` are not used.
 * `earlier` is the value of PLUG_LABEL_EARLIER_IMAGE, or NULL. */
void ahead_info_add(const struct task_place *place,
                    const char *earlier,
                    struct mu_msg *m);
/* The same for the container with the index i alone. An app has one container. */
void ahead_info_add_part(const struct task_place *place, size_t i, struct mu_msg *m);
/* Does the pull of an image need a secret that the cluster stores? */
bool ahead_info_needs_stored_secret(const struct mu_app *def);
/* The longest grace period that the definition names, or 0. */
uint64_t ahead_info_grace_ms(const struct mu_app *def);

#endif
