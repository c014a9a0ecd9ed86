/* Announces the services that a deploy pauses for a migration. This is a forecast of the
 * scheduler's releases/shared_files.h, whose dry run does not know the new jobs. */
#ifndef MU_CLI_APPLY_PAUSES_H
#define MU_CLI_APPLY_PAUSES_H

#include "cli/translate/stack.h"

struct cli_session;

/* `diff` is the dry run of the stack's apps. */
void cli_pauses_print(struct cli_session *s,
                      const struct cli_stack *stack,
                      const json_t *diff);

#endif
