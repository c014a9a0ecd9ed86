/* Decides whether an agent can enforce the settings of containers/linux_info.h. The
 * master refuses a task with this answer, and the app scheduler refuses an offer. Pure.
 */
#ifndef MU_DOMAIN_LINUX_INFO_H
#define MU_DOMAIN_LINUX_INFO_H

#include <muster/app.h>
#include <muster/task.h>

/* `parameters` are those of a container of the type MESOS, or of a pod. Returns NULL if
 * an agent with these abilities enforces them. Otherwise returns the reason, which
 * continues "the agent". */
const char *linux_info_obstacle(const struct mu_pairs *parameters, uint32_t abilities);
/* Parameters with the same result have the same obstacles. */
unsigned linux_info_needs(const struct mu_pairs *parameters);
/* Return true if a native app asks for capabilities or for a seccomp profile. */
bool linux_info_has_rights(const struct mu_app *app);
/* Return true if it does, and may still run on agents that cannot enforce them. */
bool linux_info_is_optional(const struct mu_app *app);

#endif
