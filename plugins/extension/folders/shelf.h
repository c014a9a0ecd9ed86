/* A shelf is the directory in which an agent keeps the snapshots of one volume
 * (apps/mounts/manifest.h). It lies outside the volume, so no service can serve or change
 * them. It has the file "state", a file "snapshot-NUMBER" for each version, and the
 * files' contents in files "pack-NUMBER", which the snapshots share. A file counts only
 * when the state names it. The functions block. One thread at a time. */
#ifndef FLD_SHELF_H
#define FLD_SHELF_H

#include "paths.h"
#include "versions.h"

/* The version of the volume, the wanted one, and the last FLD_VERSIONS_MIN always stay.
 * Older ones stay while their own contents fit into FLD_OLDER_BYTES. */
enum { FLD_VERSIONS_MIN = 2, FLD_VERSIONS_MAX = 10, FLD_OLDER_BYTES = 256 << 20 };

struct fld_shelf {
    const char *root; /* borrowed: the directory of all shelves */
    char *path;
    struct fld_state state; /* empty if there is no shelf yet */
    struct mu_buf stored;   /* the text of "state" */
};

/* The caller closes the shelf in any case. */
int fld_shelf_open(struct fld_shelf *s,
                   const char *root,
                   const char *directory,
                   struct mu_error *err);
void fld_shelf_close(struct fld_shelf *s);
int fld_shelf_make(const struct fld_shelf *s, struct mu_error *err);
/* A volume that has never got a number on a shelf gets no shelf. */
int fld_shelf_save(struct fld_shelf *s, struct mu_error *err);
/* Whether the volume's manifest is the one that a merge from this shelf has written. */
bool fld_shelf_owns_manifest(const struct fld_shelf *s);
/* How many bytes the shelf may still take. */
int64_t fld_shelf_capacity(const struct fld_shelf *s);

/* The caller frees the results. */
char *fld_shelf_pack_path(const struct fld_shelf *s, int64_t number);
char *fld_shelf_upload_path(const struct fld_shelf *s);

/* Make an empty directory for state.upload, in place of any earlier one. */
int fld_shelf_begin_upload(struct fld_shelf *s,
                           int64_t *out_capacity,
                           struct mu_error *err);
/* Takes `version`, which replaces one with the same labels. */
int fld_shelf_add_version(struct fld_shelf *s,
                          struct fld_version version,
                          const struct fld_list *snapshot,
                          struct mu_error *err);
/* The caller releases `out` in any case. */
int fld_shelf_read_version(const struct fld_shelf *s,
                           const struct fld_version *version,
                           struct fld_list *out,
                           struct mu_error *err);
/* Record that the volume has this element of state.kept, and move it to the front. */
void fld_shelf_set_current(struct fld_shelf *s, struct fld_version *version);

/* Remove the shelves of volumes that are gone, and what the others do not need. */
void fld_shelves_sweep(const char *root, int64_t wall_ms);

#endif
