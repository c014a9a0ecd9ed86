/* Brings the folders of a Compose project into their volumes. `folders` is the member of
 * that name in cli/translate/stack.h, or NULL. The functions return an exit status. */
#ifndef MU_CLI_VOLUMES_FOLDERS_H
#define MU_CLI_VOLUMES_FOLDERS_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/volumes/ends.h"

struct cli_scans;

struct cli_folder_check {
    const struct cli_scans *scans;
    json_t *changed;  /* gets each files label whose files would change; or NULL */
    json_t *current;  /* gets the id of each volume that needs no upload; or NULL */
    bool lists_edits; /* also name the release's files that were changed in the volume */
};

/* Say what would travel, and name the conflicts. Changes nothing. */
int cli_folders_check(struct cli_session *s,
                      const json_t *folders,
                      struct cli_folder_check how,
                      bool *out_differ);
/* The volumes must exist, and `how` is that of the check. The files are those of the
 * scans, which the labels name. `sent` is a list, and gets what cli_snapshots_confirm()
 * needs.
 */
int cli_folders_bring(struct cli_session *s,
                      const json_t *folders,
                      struct cli_folder_check how,
                      struct cli_permit permit,
                      json_t *sent);

#endif
