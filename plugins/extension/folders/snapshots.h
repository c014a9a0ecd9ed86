/* Puts snapshots on a shelf, and reads the contents of their files.
 *
 * A new snapshot gets each content that it lacks from the snapshot that the volume has,
 * or from the volume. So the CLI uploads only what changes. If a service has changed the
 * only copy, the entry stays without a content. The functions block. */
#ifndef FLD_SNAPSHOTS_H
#define FLD_SNAPSHOTS_H

#include "shelf.h"

/* Takes `version`, and gives it a number. `loose` is NULL, or a directory that has
 * further contents under the names of their hashes. The new version is state.kept.v[0].
 */
int fld_snapshot_add(struct fld_shelf *s,
                     struct fld_version version,
                     struct fld_list *snapshot,
                     const char *loose,
                     struct mu_error *err);
/* The same for the volume's present manifest, under these labels. That version becomes
 * the current one. */
int fld_snapshot_take(struct fld_shelf *s,
                      struct fld_list *manifest,
                      const struct mu_pairs *labels,
                      struct mu_error *err);
/* The same for what the CLI has uploaded. `upload` has the upload's number, and loses its
 * list `overwritten`. */
int fld_snapshot_receive(struct fld_shelf *s,
                         struct fld_version *upload,
                         struct fld_list *snapshot,
                         struct mu_error *err);

bool fld_has_content(const struct vf_entry *e);

/* Keeps the last pack open. Set `shelf`, and `fd` to -1. The caller closes `fd`. */
struct fld_reader {
    const struct fld_shelf *shelf;
    int fd;
    int64_t pack;
};
/* Check the content of a file against its hash, and write it to `to` unless that is -1.
 */
int fld_content_copy(struct fld_reader *r,
                     const struct vf_entry *e,
                     int to,
                     struct mu_error *err);

#endif
