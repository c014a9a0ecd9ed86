/* Plans what a deploy changes in the volume of one directory. It selects the release's
 * files from the scan, has apps/mounts/merge.h compare them with the volume, and adds
 * owners and modes. It changes nothing and prints only errors of requests. */
#ifndef MU_CLI_VOLUMES_FOLDER_PLAN_H
#define MU_CLI_VOLUMES_FOLDER_PLAN_H

#include "apps/mounts/merge.h"
#include "cli/volumes/scan.h"

/* The caller sets the first group of fields. */
struct cli_folder_plan {
    struct cli_session *s;
    const json_t *folder; /* an element of "folders" in cli/translate/stack.h */
    struct cli_scan *scan;
    struct cli_end *remote; /* its `volume` is NULL if that does not exist yet */
    bool reads_all;         /* also read the files that the release does not change */
    json_t *overwrites;     /* gets each value of --overwrite that names a file here */

    struct mu_buf record; /* the manifest, as the volume has it */
    char record_hash[VF_HASH_SIZE];
    struct merge_entries sent;
    struct merge merge;
    struct merge_entries kept;    /* the entries of paths that are not in merge.target */
    struct cli_entries leftovers; /* those of them that the user may expect to go */
    struct merge_entries moves;   /* see apps/mounts/moves.h */
    struct merge_entries next;    /* the next manifest (apps/mounts/manifest.h) */
    json_t *about;
    const char *missing; /* a listed path that this checkout lacks, or NULL */
    bool lacks_git;      /* a change without git, after a deploy with it */
};

/* Returns an exit status, which is CLI_DONE in spite of conflicts. The caller releases
 * the plan in any case. */
int cli_folder_plan_make(struct cli_folder_plan *p);
/* The JSON text of the next manifest. The caller frees it. */
char *cli_folder_plan_about(const struct cli_folder_plan *p, bool is_direct);
void cli_folder_plan_release(struct cli_folder_plan *p);

#endif
