/* Reads the names and the metadata in a local directory.
 *
 * It opens no file, and knows nothing about git's index or mounts. Any thread. */
#ifndef MU_CLI_VOLUMES_SCANNING_LISTING_H
#define MU_CLI_VOLUMES_SCANNING_LISTING_H

#include "base/arena.h"
#include "base/vec.h"
#include "cli/volumes/scanning/hash_cache.h"
#include "containers/volume_files.h"

struct cli_listed {
    struct vf_entry entry; /* a file or link has no hash or target yet */
    struct cli_stamp stamp;
};

struct cli_listing {
    const char *path; /* borrowed */
    /* In the order of readdir(), with their whole paths. ".git" and Muster's own files in
     * the top directory are left out. */
    MU_VEC(struct cli_listed) items;
    struct mu_arena arena; /* the paths */
    int rc;                /* -EXDEV: the directory is in another file system */
};

/* `path` is a directory below the open directory `top`, or "". It must be on `device`.
 * The caller releases `out` in any case. */
void cli_listing_read(int top, dev_t device, const char *path, struct cli_listing *out);
void cli_listing_release(struct cli_listing *l);

#endif
