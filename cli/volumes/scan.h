/* Finds the files of a Compose project's folder. `folder` is an element of "folders" in
 * cli/compose/volumes.h. In a git repository, ignored files do not count. */
#ifndef MU_CLI_VOLUMES_SCAN_H
#define MU_CLI_VOLUMES_SCAN_H

#include "cli/volumes/ends.h"

struct cli_scan {
    struct cli_end end;
    struct cli_entries entries; /* sorted, with hashes, and without the folder itself */
    size_t file_count;          /* without directories */
    bool has_ignored;
    const char *error; /* a sentence, or NULL */
};

/* A missing folder has no entries. The caller releases `out` in any case. */
void cli_scan_read(const json_t *folder, struct cli_scan *out);
void cli_scan_release(struct cli_scan *scan);
/* Whether the path is none of the project's: it is data, or not the one file. */
bool cli_scan_skips(const json_t *folder, const char *path);
/* For `scan` of struct cmp_world. */
json_t *cli_folder_scan(void *arg, const json_t *folder);

#endif
