/* Sends a release to the leader in one request, POST /muster/releases. The leader then
 * carries it out without the client: see plugins/extension/projects/releases/README.md.
 */
#ifndef MU_CLI_APPLY_SUBMISSION_H
#define MU_CLI_APPLY_SUBMISSION_H

#include "cli/apply/applying.h"

extern const struct cli_apply_method cli_submission;

#endif
