/* Deploys with one request for each part, to a leader without POST /muster/releases. This
 * code is frozen: see README.md.
 *
 * All dry runs must pass before anything is stored. The secrets and jobs are stored
 * before the apps, whose releases may run them. Jobs are deleted after the deployment,
 * because its rollback would need them again. */
#ifndef MU_CLI_APPLY_STEPWISE_SEQUENCE_H
#define MU_CLI_APPLY_STEPWISE_SEQUENCE_H

#include "cli/apply/applying.h"

extern const struct cli_apply_method cli_stepwise;
/* After a failure, name the parts that are stored already, if there are any. */
void cli_stepwise_report(const struct cli_applying *a);

#endif
