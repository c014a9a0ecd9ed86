/* Finds the services that a release would start without the data that they have written
 * to a relative path, because their mounts change.
 *
 * The leader compares only volumes, and only those without project files. It cannot see
 * that a service has written beside such files, or that a target moves to another
 * directory of the same volume, as from ".:/app" to "./app:/app". */
#ifndef MU_CLI_APPLY_REPLACED_H
#define MU_CLI_APPLY_REPLACED_H

#include "cli/translate/stack.h"

struct cli_session;

/* Append hazards of the kind `replacedBindMount`. */
void cli_replaced_find(struct cli_session *s,
                       const struct cli_stack *stack,
                       json_t *hazards);

#endif
