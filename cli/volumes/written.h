/* Finds the data in a volume: files that no deploy has sent in their present version. */
#ifndef MU_CLI_VOLUMES_WRITTEN_H
#define MU_CLI_VOLUMES_WRITTEN_H

#include "cli/volumes/ends.h"

/* Each entry of the directory `top` that is or contains such a file becomes a key of the
 * object `names`. An empty file is no data. `top` is "" or a path in the volume, and need
 * not exist. The keys of `skipped` are paths in the volume that do not count, and it may
 * be NULL. Returns an exit status. */
int cli_written_find(struct cli_end *e,
                     const char *top,
                     const json_t *skipped,
                     json_t *names);

#endif
