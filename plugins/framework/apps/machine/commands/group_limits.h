/* The limits that keep one top-level group from blocking the others: its quota
 * (launch/group_quota.h), and the number of its running deployments.
 *
 * The quota is checked at a change, not at a launch. So it applies to apps that exist
 * already, and a rolling update never waits for it. The group's mark stores the quota
 * (marks.h). */
#ifndef MU_APPS_MACHINE_COMMANDS_GROUP_LIMITS_H
#define MU_APPS_MACHINE_COMMANDS_GROUP_LIMITS_H

#include "launch/group_quota.h"
#include "machine/commands/proposal.h"

struct group_amounts group_limits_reserved(const struct scheduler *s, const char *group);
/* The changes of the proposal must be sorted. */
MU_NODISCARD int group_limits_check_quotas(const struct scheduler *s,
                                           const struct proposal *p,
                                           struct outcome *o);
/* The proposal must have its plan, and the list of the deployments that it cancels. */
MU_NODISCARD int group_limits_check_deployments(const struct scheduler *s,
                                                const struct proposal *p,
                                                struct outcome *o);

#endif
