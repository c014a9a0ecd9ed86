/* Uploads the changes of a directory to a stage on its agent, where no service sees them.
 * The agent places them when the release is committed (cli/apply/README.md).
 * folders.c makes the plan. Functions that return an int return an exit status. */
#ifndef MU_CLI_VOLUMES_STAGING_H
#define MU_CLI_VOLUMES_STAGING_H

#include "cli/volumes/awaited.h"
#include "cli/volumes/ends.h"

struct cli_staging {
    struct cli_folder_users users;
    json_t *sealed; /* owned: [{"folder", "volume"}], or NULL */
};

/* The stage of one volume. Set the first three fields, and release `awaited` at the end.
 */
struct cli_stage {
    struct cli_staging *staging;
    const json_t *folder;
    struct cli_end *remote; /* the volume */
    json_t *awaited;
    int64_t number; /* 0: the caller must upload directly */
    int64_t capacity;
};

struct cli_stage_plan {
    struct cli_end *project;
    const struct cli_entries *moves;
    const struct cli_entries *there;         /* the volume's version of the paths */
    const char *base;                        /* the hash of the volume's record */
    const struct mu_buf *announced, *record; /* see apps/applying/stage_files.h */
};

/* Call this before planning, because the agent may first place an earlier release. */
int cli_stage_open(struct cli_stage *stage);
/* Upload and seal. If this plan cannot be staged, stage->number becomes 0. */
int cli_stage_send(struct cli_stage *stage, const struct cli_stage_plan *plan);
/* After the commit, wait until all staged files are in place, or say why they are not. */
int cli_staging_confirm(struct cli_session *s, const struct cli_staging *staging);

#endif
