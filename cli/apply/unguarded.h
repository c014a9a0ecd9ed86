/* Finds the anonymous volumes that a Compose release would destroy, and that the leader
 * cannot see. A stored service without a description from its file may have such volumes,
 * which only its image names. So may a service whose image has a relative VOLUME. */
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
