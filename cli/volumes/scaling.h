/* Warns before a command gives more instances to an app or a pod with persistent volumes.
 *
 * The warning goes to standard error, and asks nothing, so scripts work as without it.
 * plugins/api/ui/page/parts/scaling.tsx says the same on the page. */
#ifndef MU_CLI_VOLUMES_SCALING_H
#define MU_CLI_VOLUMES_SCALING_H

#include <jansson.h>

struct cli_session;

/* `change` is the app's next definition, or a part of it. */
void cli_scaling_warn(struct cli_session *s, const char *id, const json_t *change);
/* Like cli_scaling_warn(), for an array of whole definitions. */
void cli_scaling_warn_all(struct cli_session *s, const json_t *definitions);
/* The same for the answer to the dry run of `muster apply`. */
void cli_scaling_warn_diff(struct cli_session *s, const json_t *diff);

#endif
