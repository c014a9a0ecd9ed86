/* Replaces the content of a volume with directories and files of this machine.
 *
 * The steps are separate, so that a caller can check and upload all its volumes before it
 * replaces the first. The upload goes to a part (containers/volume_files.h), which no
 * service uses. The sources are only read. Each function that returns an int prints its
 * errors, and returns an exit status. */
#ifndef MU_CLI_VOLUMES_IMPORTS_H
#define MU_CLI_VOLUMES_IMPORTS_H

#include "cli/output/status_line.h"
#include "cli/volumes/ends.h"

struct cli_import_source {
    const char *path;  /* absolute, and without links */
    const char *below; /* its path in the volume. "": the whole volume */
    bool is_bind;      /* it may be in a git checkout */
    /* The rest belongs to imports.c. */
    struct cli_end end;
    bool is_in_repository;
    struct cli_entries all; /* the source first, and each directory before its entries */
};

/* The caller sets the members up to `sources`, and zeroes the others. */
struct cli_import {
    struct cli_end volume;
    const char *name;     /* for messages */
    const json_t *folder; /* of "folders" in cli/translate/stack.h, or NULL */
    MU_VEC(struct cli_import_source) sources;
    size_t file_count;
    int64_t bytes;
    /* The rest belongs to imports.c. */
    /* The next record (folders.h): git's files, and the others that `sendIgnored` lists.
     */
    struct cli_entries base, listed;
    const char *part; /* NULL: the volume has none of this import */
    struct cli_status_line progress;
    int64_t sent_bytes;
};

/* List the files of the sources, and what git has committed there. */
int cli_import_list(struct cli_import *m);
/* Upload the files, and compare their hashes with those that the sources have then. */
int cli_import_upload(struct cli_import *m);
/* *out_kept is the id of the kept volume with the former content, or "". m owns it. */
int cli_import_replace(struct cli_import *m, const char **out_kept);
/* This also removes an upload that has replaced nothing. */
void cli_import_release(struct cli_import *m);

#endif
