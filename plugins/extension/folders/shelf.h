/* A shelf is the directory in which an agent keeps the replaced files of one volume. It
 * lies outside the volume, so no service can serve or change them. It has the file
 * "state", a file "list-NUMBER" for each version, and files and links named by their
 * hash. In a list, `was` is the hash that the volume's record had, and `hash` the one to
 * restore. The functions block. One thread at a time. */
#ifndef FLD_SHELF_H
#define FLD_SHELF_H

#include "paths.h"
#include "versions.h"

/* One version may have FLD_VERSION_BYTES_MAX. The last two always stay. Older ones stay
 * while all together fit into FLD_SHELF_BYTES. */
enum {
    FLD_VERSIONS_MAX = 10,
    FLD_VERSION_BYTES_MAX = 1 << 30,
    FLD_SHELF_BYTES = 256 << 20
};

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
int fld_shelf_save(struct fld_shelf *s, struct mu_error *err);

bool fld_shelf_has(const struct fld_shelf *s, const char *hash);
/* Copy a file or link of the volume, if it still has this hash. */
int fld_shelf_add_file(const struct fld_shelf *s,
                       const char *path,
                       const char *hash,
                       struct mu_error *err);
/* The version replaces one with the same labels. It counts after fld_shelf_save(). */
int fld_shelf_add_version(struct fld_shelf *s,
                          const struct mu_pairs *labels,
                          const struct fld_list *list,
                          struct mu_error *err);
int fld_shelf_read_version(const struct fld_shelf *s,
                           size_t index,
                           struct fld_list *out,
                           struct mu_error *err);
/* Drop the versions beyond the limits, save the state, and remove what nothing needs. */
int fld_shelf_prune(struct fld_shelf *s, struct mu_error *err);

/* Make an empty directory for a new stage (stage.h), in place of any earlier one. */
int fld_shelf_add_stage(struct fld_shelf *s, struct mu_error *err);
int fld_shelf_drop_stage(struct fld_shelf *s, struct mu_error *err);
/* Drop the stage if nothing was uploaded to it since this wall-clock time. */
void fld_shelf_expire_stage(struct fld_shelf *s, int64_t since_ms);
/* Remove the shelves of volumes that are gone, and expire the stages of the others. */
void fld_shelves_sweep(const char *root, int64_t since_ms);

#endif
