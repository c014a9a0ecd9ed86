/* The grace periods that a command gives to the tasks of its apps. Each belongs to the
 * app's change in a deployment. When that change kills a task, the task's record gets the
 * grace period too (tasks/kills.c), so that it outlasts the deployment and the leader. */
#ifndef MU_APPS_MACHINE_COMMANDS_GRACES_H
#define MU_APPS_MACHINE_COMMANDS_GRACES_H

#include "machine/commands/proposal.h"

/* Set them in the new deployment, whose changes are sorted. */
void graces_propose(struct proposal *p);
/* Give them to the deployments that now run, and to the tasks that are already being
 * killed. So a second stop can cut the first one short. */
void graces_apply(struct scheduler *s, const struct proposal *p);

#endif
