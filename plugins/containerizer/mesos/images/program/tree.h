/* Writes the entries of one archive into a layer, by the rules of the OCI Image Format
 * Specification, "Image Layer Filesystem Changeset".
 *
 * The layer is the root directory of the process (jail.h). So paths may be resolved as
 * usual, and links in the archive are followed. Deletions take the form of overlayfs. */
#ifndef IMG_TREE_H
#define IMG_TREE_H

#include <stdio.h>

#include <archive.h>
#include <archive_entry.h>

#include <muster/error.h>

#include "base/map.h"

/* The report is a series of records: one of these letters, a path, and a 0 byte. */
enum img_mark {
    IMG_OPAQUE = 'o',   /* the directory hides its namesakes in the lower layers */
    IMG_IMPLICIT = 'i', /* the archive has files in the directory, but does not list it */
};

struct img_tree {
    /* The caller sets these, and zeroes the rest. */
    bool has_lower;   /* other layers lie below this one */
    bool has_earlier; /* this layer has the files of earlier archives */
    FILE *report;     /* for what the confined process cannot do itself */

    struct mu_map dirs;
    struct mu_map own; /* the paths of this archive, with has_earlier */
    uint64_t unchecked_bytes;
};

/* `tar` is at the entry's data. */
MU_NODISCARD int img_tree_add(struct img_tree *t,
                              struct archive *tar,
                              struct archive_entry *entry,
                              struct mu_error *err);
/* Call it after the last entry. It also releases the tree. */
MU_NODISCARD int img_tree_finish(struct img_tree *t, struct mu_error *err);

#endif
