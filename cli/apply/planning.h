/* Makes the plan of `muster diff` and `muster apply`: translates the files, and asks the
 * leader what they would change. That takes another round if the response decides about
 * corrections (corrected.h) or one-off services (again.h). */
#ifndef MU_CLI_APPLY_PLANNING_H
#define MU_CLI_APPLY_PLANNING_H

#include "cli/apply/applying.h"

/* Fill the plan in `a`. Prints errors, and returns an exit status or CLI_START_OVER. */
int cli_planning_run(struct cli_applying *a);
/* Compare the mounted directories with their volumes. Returns CLI_START_OVER if the plan
 * lacks the restart of a service whose files would change. The next plan has it. */
int cli_planning_check_files(struct cli_applying *a, bool *out_differ);
void cli_planning_forget(struct cli_applying *a);

#endif
