/* The command with which the scheduler stores the digests of a version
 * (deployments/resolving.h). The version keeps its time and its number. */
#ifndef MU_APPS_MACHINE_COMMANDS_DIGEST_COMMAND_H
#define MU_APPS_MACHINE_COMMANDS_DIGEST_COMMAND_H

#include "machine/commands/proposal.h"

/* Return the next such command as a complete proposal, or NULL. */
struct proposal *digest_command_next(struct scheduler *s);
/* Put the stored definition in the place of the pending one. */
void digest_command_apply(struct scheduler *s, const struct mu_app *def);

#endif
