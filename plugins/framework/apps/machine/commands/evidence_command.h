/* MU_CMD_RELEASE_JUDGE: the extension `judge` reports how the instances of a release have
 * answered requests. The scheduler keeps that evidence with the version, and fails the
 * release if the command asks for it. */
#ifndef MU_APPS_MACHINE_COMMANDS_EVIDENCE_COMMAND_H
#define MU_APPS_MACHINE_COMMANDS_EVIDENCE_COMMAND_H

#include "machine/commands/proposal.h"

/* p gets the version, if the evidence must be stored. */
int release_take_evidence(struct scheduler *s, struct proposal *p, struct mu_error *err);

#endif
