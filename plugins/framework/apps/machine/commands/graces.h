/* The grace periods that a command gives to the tasks of its apps. Each belongs to the
 * app's change in a deployment, so it ends with that deployment. tasks/kills.c sends it.
 */
#ifndef MU_APPS_MACHINE_COMMANDS_GRACES_H
#define MU_APPS_MACHINE_COMMANDS_GRACES_H

#include "machine/commands/proposal.h"

/* Set them in the new deployment, whose changes are sorted. An app that it only takes
 * over keeps the grace period of the cancelled deployment. */
void graces_propose(const struct scheduler *s, struct proposal *p);
/* Give them to the deployments that now run, and to the tasks that are already being
 * killed. So a second stop can cut the first one short. */
void graces_apply(struct scheduler *s, const struct proposal *p);

#endif
