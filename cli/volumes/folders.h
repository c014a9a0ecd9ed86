/* Brings the folders of a Compose project into their volumes. `folders` is the member of
 * that name in cli/translate/stack.h, or NULL. The functions return an exit status.
 *
 * Each path has three versions: the project's, the volume's, and the one that was sent
 * last. The last is in the volume's record CLI_SENT, so all developers see the same.
 * Before any file travels, that record also gets the version that is about to be sent. So
 * a later apply can tell the files of an interrupted apply from those of the service. */
#ifndef MU_CLI_VOLUMES_FOLDERS_H
#define MU_CLI_VOLUMES_FOLDERS_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/volumes/staging.h"

struct cli_scans;

struct cli_folder_check {
    const struct cli_scans *scans;
    json_t
        *repaired; /* gets each label of "deployed" whose files would change; or NULL */
    bool lists_edits; /* also name the release's files that were changed in the volume */
};

/* Say what would travel, and name the conflicts. Changes nothing. */
int cli_folders_check(struct cli_session *s,
                      const json_t *folders,
                      struct cli_folder_check how,
                      bool *out_differ);
/* The volumes must exist. Files that can wait for the release are only staged, so call
 * cli_staging_confirm() after its commit. With empty staging->users, none can. */
int cli_folders_bring(struct cli_session *s,
                      const json_t *folders,
                      const struct cli_scans *scans,
                      struct cli_permit permit,
                      struct cli_staging *staging);

#endif
