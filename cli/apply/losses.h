/* Finds the data that the release of a Compose project would lose or leave behind.
 *
 * Docker destroys a volume without a name together with its container. Compose hands it
 * to the next container, so users count on its data. */
#ifndef MU_CLI_APPLY_LOSSES_H
#define MU_CLI_APPLY_LOSSES_H

#include "cli/compose/compose.h"

/* Print the warnings, and return the exit status: `muster apply` fails if data would be
 * lost, unless it has --force. `diff` is the answer to the dry run. */
int cli_losses_check(struct cli_session *s,
                     const struct cli_stack *stack,
                     const json_t *diff);

#endif
