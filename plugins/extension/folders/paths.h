/* Single paths below a directory, and manifests. A task may have made any of these
 * paths, and the manifest that names them. So every access is an order of
 * containers/volume_files.h, which follows no link. The functions block. Any thread. */
#ifndef FLD_PATHS_H
#define FLD_PATHS_H

#include <muster/journal.h>

#include "apps/mounts/merge.h"
#include "containers/volume_files.h"

enum { FLD_LIST_BYTES_MAX = VF_ANSWER_MAX };

/* A manifest or a snapshot (apps/mounts/manifest.h). */
struct fld_list {
    struct merge_entries entries;
    const char *about;
    struct mu_buf bytes; /* has the texts */
};

/* The result has no texts. A path that cannot be read has the hash VF_BLOCKED. */
struct vf_entry fld_look(const char *top, const char *path, bool hashes);
int fld_change(const char *top, const struct vf_entry *order, struct mu_error *err);
/* The target of a link with this hash, or NULL. The caller frees it. */
char *fld_read_link(const char *top, const char *path, const char *hash);
/* Look at the directory until the merge has its result. */
int fld_merge(const char *top, struct merge *m, struct mu_error *err);
/* Copy the file or link `path`. `goal` has its new path, owner and mode, and `was`. */
int fld_copy(const char *from,
             const char *path,
             const char *to,
             struct vf_entry goal,
             struct mu_error *err);
/* Call cb for each piece of a file, until it fails. */
typedef int (*fld_piece_cb)(void *arg, struct mu_slice bytes);
int fld_read_pieces(
    const char *top, const char *path, fld_piece_cb cb, void *arg, struct mu_error *err);
int fld_read(const char *top, const char *path, struct mu_buf *out, struct mu_error *err);
/* Replace the file if its hash is `was`. */
int fld_write(const char *top,
              const char *path,
              const char *was,
              const struct mu_buf *bytes,
              struct mu_error *err);

/* After an error, `out` is empty. The caller releases it in any case. */
int fld_list_read(const char *top,
                  const char *path,
                  struct fld_list *out,
                  struct mu_error *err);
void fld_list_release(struct fld_list *list);

#endif
