/* `muster volume restore FROM TO --backup=ID`: gives an app the backup of another app, or
 * the apps of a project those of another project. */
#ifndef MU_CLI_VOLUMES_ORIGINS_H
#define MU_CLI_VOLUMES_ORIGINS_H

#include "cli/volumes/sources.h"

/* FROM is the `project` of `sources`, and TO is its selection. Append the orders to
 * `out`. Prints refusals, and returns the exit status. */
int cli_origins_plan(const struct cli_sources *sources, json_t *out);

#endif
