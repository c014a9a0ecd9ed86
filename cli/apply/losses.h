/* Tells the user about the data that a release would lose, damage or leave behind. The
 * leader finds these hazards in the dry run, except for those of unguarded.h. */
#ifndef MU_CLI_APPLY_LOSSES_H
#define MU_CLI_APPLY_LOSSES_H

#include "cli/translate/compose.h"

/* Print the warnings, and return the exit status: `muster apply` fails if data would be
 * lost, unless it has the guard's flag. The diffs are the responses to the dry runs, and
 * `job_diff` may be NULL. */
int cli_losses_check(struct cli_session *s,
                     const struct cli_stack *stack,
                     const json_t *diff,
                     const json_t *job_diff);

#endif
