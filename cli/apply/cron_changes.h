/* A service that gains or loses `x-muster.schedule` changes between an app and a job.
 * Its old form is then an orphan, which would keep running beside the new one. */
#ifndef MU_CLI_APPLY_CRON_CHANGES_H
#define MU_CLI_APPLY_CRON_CHANGES_H

#include "cli/apply/applying.h"

/* Refuse a plan that leaves such an orphan active, and warn of a cron job that has left
 * the files. Returns the exit status. */
int cli_cron_changes_check(const struct cli_applying *a);

#endif
