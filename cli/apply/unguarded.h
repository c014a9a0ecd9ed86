/* Finds the hazards of a Compose release that the leader cannot find without
 * descriptions.
 *
 * While a master is older than 0.6.0, these are split data, and a mount that the file
 * takes from an unselected service. Before 0.5.0, the leader finds none at all. And a
 * service that an older CLI has deployed may have anonymous volumes that only its image
 * names. */
#ifndef MU_CLI_APPLY_UNGUARDED_H
#define MU_CLI_APPLY_UNGUARDED_H

#include "cli/translate/compose.h"

/* Append to `hazards`, which has the form of that field in `diff`, the response to the
 * dry run. Returns an exit status. */
int cli_unguarded_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       const json_t *diff,
                       json_t *hazards);

#endif
