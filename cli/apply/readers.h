/* A deploy can change mounted files whose label stays the same: with --overwrite, or in
 * a volume that was imported or restored. No definition changes then, but the running
 * services may have read the old files. So the CLI restarts them. */
#ifndef MU_CLI_APPLY_READERS_H
#define MU_CLI_APPLY_READERS_H

#include "cli/apply/applying.h"

/* Name these services, after a->files.changed is known. */
void cli_readers_announce(const struct cli_applying *a);
/* Call this after the release. Returns an exit status. */
int cli_readers_restart(const struct cli_applying *a);

#endif
