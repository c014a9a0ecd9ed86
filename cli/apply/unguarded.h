/* Finds the hazards of a Compose release that its leader cannot find:
 *
 * - all of them, if the leader is older than 0.5.0;
 * - an image's volumes that `anonymousVolumes` lacks, and those of a pruned service;
 * - a mount that the file takes from a service which this release leaves out. */
#ifndef MU_CLI_APPLY_UNGUARDED_H
#define MU_CLI_APPLY_UNGUARDED_H

#include "cli/compose/compose.h"

/* Append to `hazards`, which has the form of that field in `diff`, the response to the
 * dry run. Returns an exit status. */
int cli_unguarded_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       const json_t *diff,
                       json_t *hazards);

#endif
