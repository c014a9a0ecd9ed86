/* Sends a release to the leader in one request, POST /muster/releases. The leader then
 * carries it out without the client: see plugins/extension/projects/releases/README.md.
 */
#ifndef MU_CLI_APPLY_SUBMISSION_H
#define MU_CLI_APPLY_SUBMISSION_H

#include "cli/apply/applying.h"

extern const struct cli_apply_method cli_submission;

/* Tell the leader that the command fails, so that it does not record a success. `release`
 * is the id of the record, and `unready` that of a service or job. Both may be NULL. */
void cli_submission_report_failure(struct cli_session *s,
                                   const char *release,
                                   const char *unready);

#endif
