/* Finds processes that still run a binary or library which an update has replaced.
 *
 * This is the rule for all processes that outlive the agent. They belong to no systemd
 * unit, so needrestart cannot restart them. Any thread. */
#ifndef PLUG_REPLACED_CODE_H
#define PLUG_REPLACED_CODE_H

#include <stdbool.h>

/* Does the process execute a deleted file whose path has another file now? Returns false
 * if its maps cannot be read. */
bool plug_runs_replaced_code(int pid);

#endif
