/* Tells the user what the plan of a directory changes, and why it cannot be carried out.
 * Paths appear as the Compose file names them. */
#ifndef MU_CLI_VOLUMES_FOLDER_REPORT_H
#define MU_CLI_VOLUMES_FOLDER_REPORT_H

#include "cli/volumes/folder_plan.h"

/* Returns CLI_CONFLICT if it has printed an obstacle, and CLI_DONE otherwise. */
int cli_folder_report_obstacles(const struct cli_folder_plan *p);
/* The changes, the files that stay, and with `reads_all` those that were edited. */
void cli_folder_report_changes(const struct cli_folder_plan *p);

#endif
