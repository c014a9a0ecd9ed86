/* Shows a plan, and looks for reasons against it before anything is uploaded. The checks
 * print their errors, and return an exit status or CLI_START_OVER. */
#ifndef MU_CLI_APPLY_REVIEW_H
#define MU_CLI_APPLY_REVIEW_H

#include "cli/apply/applying.h"

void cli_review_print(const struct cli_applying *a, bool is_brief);
void cli_review_print_unlisted(const struct cli_applying *a);
/* Print the plan in brief, and refuse one that cannot work or would lose data. */
int cli_review_plan(struct cli_applying *a);
/* Look for the deployments and runs for which the leader would refuse the change,
 * although it has accepted the dry run. This may wait for a deployment. */
int cli_review_obstacles(struct cli_applying *a);

/* Warn of each harm that cli/translate/kept_defaults.h has found. Fails unless the user
 * accepts them, or the command is a diff. */
int cli_review_kept_defaults(const struct cli_applying *a);

#endif
