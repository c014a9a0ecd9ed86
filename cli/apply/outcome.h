/* Follows a release that the leader has accepted, and reports how it has ended. `answer`
 * is a response of /muster/apply. The functions print, and return an exit status unless
 * noted. */
#ifndef MU_CLI_APPLY_OUTCOME_H
#define MU_CLI_APPLY_OUTCOME_H

#include "cli/apply/applying.h"

int cli_outcome_await(struct cli_applying *a);
/* An app keeps a version that has failed if it has no older one, or if somebody has
 * stopped its deployment. A second run of the same pipeline must not succeed then.
 * Returns true if there is such an app. */
bool cli_outcome_report_failed(const struct cli_applying *a, const json_t *answer);
/* Return the deployments that bring the apps to the state of the files: id -> version.
 * That of this command comes last. */
json_t *cli_outcome_deployments(const json_t *answer);
/* Standard output gets the result of the last deployment only, so it is one JSON value.
 * If an app has failed before, that result is not the result of the command. */
int cli_outcome_follow(struct cli_session *s, json_t *deployments, bool has_failed);

#endif
