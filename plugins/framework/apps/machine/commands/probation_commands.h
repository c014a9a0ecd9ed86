/* The commands that the scheduler gives itself for releases/probation.h. One stores the
 * marks of a version. The other deploys a crashing update again, so that it can fail. */
#ifndef MU_APPS_MACHINE_COMMANDS_PROBATION_COMMANDS_H
#define MU_APPS_MACHINE_COMMANDS_PROBATION_COMMANDS_H

#include "machine/commands/proposal.h"

/* At most one field is set. The caller owns it, and must run it at once: behind a user's
 * command, it could bring back an outdated definition. */
struct probation_command {
    struct proposal *marks;
    struct queued_command *redeployment;
};

struct probation_command probation_next_command(struct scheduler *s);

#endif
