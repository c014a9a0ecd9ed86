/* Read-only mounts that are too large for a definition. They travel through the masters'
 * image store, so that their services can run on any host.
 *
 * paths.c chooses these mounts and packs them. mounts.c writes each one as an entry of
 * `files` with `blob`, followed by its key files as secrets. */
#ifndef MU_CLI_TRANSLATE_BLOBS_H
#define MU_CLI_TRANSLATE_BLOBS_H

#include "cli/translate/copies.h"
#include "containers/images/packed.h"

enum { CMP_BLOB_BYTES_MAX = PLUG_PACKED_BYTES_MAX };

/* One local path, with at least one mount. All fields are borrowed. */
struct cmp_blob_source {
    const json_t *order, *scan; /* see cli/volumes/scan.h */
    const struct cmp_copy_place *mounts;
    size_t mount_count;
    size_t suspects_max; /* see cli_suspected_keys() */
};

struct cmp_blob {
    /* Borrowed; see cli/images/pack.h. A JSON null if the command only checks the file.
     */
    json_t *pack;
    const char *obstacle; /* a sentence that says why `pack` is NULL */
    bool is_refused;      /* the obstacle is in the files, and not in the cluster */
};

/* An obstacle that shows without packing the files, or NULL. */
const char *cmp_blobs_obstacle(const struct cmp_blob_source *source);
struct cmp_blob cmp_blobs_pack(const struct cmp_blob_source *source);
/* Let an entry of a service's `volumes` mount the pack. */
void cmp_blobs_mark(struct cmp_apps *all, struct cmp_node *entry, json_t *pack);
/* The pack of a marked entry, or NULL. */
const json_t *cmp_blobs_get(const struct cmp_copy_place *at);
/* The value of `blob` for a marked entry. A failure is an error. */
const char *cmp_blobs_name(const struct cmp_copy_place *at);
/* Note the git-ignored paths of the stored blob that the directory `local` lacks. */
void cmp_blobs_find_missing(const struct cmp_copy_place *at, const char *local);

#endif
