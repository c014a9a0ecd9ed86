/* Closes a Compose project that is still open to others, because it ran before the
 * upgrade to 0.7.0. The leader keeps it open to the callers that it knows of. A failure
 * leaves the project as it is, so it does not fail the deploy. */
#ifndef MU_CLI_APPLY_CLOSING_H
#define MU_CLI_APPLY_CLOSING_H

#include "cli/translate/stack.h"

struct cli_session;

/* Ask before the release. The hosts see calls only in the private network, so the deploy
 * that moves a project there must not close it. */
bool cli_closing_is_due(struct cli_session *s, const struct cli_stack *stack);
/* Close it after the release, and print the lines for the callers that remain. */
void cli_closing_run(struct cli_session *s, const struct cli_stack *stack);

#endif
