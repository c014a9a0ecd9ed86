/* Creates the volumes of a Compose project that must exist before its release: those that
 * get files, and those that must go to the host of a service. Their holders run nothing.
 * The other holders are a part of the release. */
#ifndef MU_CLI_APPLY_HOLDERS_H
#define MU_CLI_APPLY_HOLDERS_H

#include "cli/apply/applying.h"

/* Returns an exit status or CLI_START_OVER. */
int cli_holders_create(struct cli_applying *a);

#endif
