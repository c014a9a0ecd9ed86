/* Warns if another Compose file mounts one of this project's relative paths, and writes
 * to it. Under Docker Compose the two projects share that directory. Here each has its
 * own.
 *
 * The same file under another project name, as for staging, wants its own data. So the
 * other project counts only if its Compose files exist on this machine, and this command
 * reads none of them. */
#ifndef MU_CLI_APPLY_FOREIGN_PATHS_H
#define MU_CLI_APPLY_FOREIGN_PATHS_H

struct cli_applying;

/* Needs the plan of planning.h. A failed request only leaves the warning out. */
void cli_foreign_paths_warn(const struct cli_applying *a);

#endif
