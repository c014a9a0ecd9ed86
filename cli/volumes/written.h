/* Finds the data in a volume: files that no deploy has sent in their present version. */
#ifndef MU_CLI_VOLUMES_WRITTEN_H
#define MU_CLI_VOLUMES_WRITTEN_H

#include "cli/volumes/ends.h"

struct cli_written_search {
    const char *top; /* "" or a path in the volume. It need not exist */
    const json_t
        *skipped; /* its keys are paths in the volume that do not count; may be NULL */
    bool counts_seeds; /* files that have only filled the new volume are data too */
    bool skips_caches; /* well-known caches and text logs are no data */
};

/* Each entry of `top` that is or contains such a file becomes a key of the object
 * `names`, whose value tells whether it is a directory. An empty file is no data. Returns
 * an exit status. */
int cli_written_find(struct cli_end *e, struct cli_written_search search, json_t *names);

#endif
