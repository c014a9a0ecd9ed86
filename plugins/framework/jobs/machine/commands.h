/* The commands of lib/jobs/calls.h. A command is checked as a whole before it changes
 * anything. Refusals also wait for the store, because they may rest on a change that is
 * not stored yet. */
#ifndef MU_JOBS_MACHINE_COMMANDS_H
#define MU_JOBS_MACHINE_COMMANDS_H

#include "machine/tables.h"

void jobs_command_take(struct jobs_machine *m,
                       const struct job_command *cmd,
                       uint64_t token);

#endif
