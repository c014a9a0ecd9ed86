/* What the agent and the program muster-image (program/) agree on. The program runs in
 * the directory of a pull (layout.h). After a failure, its last line is the reason.
 *
 *   resolve SOURCE VERSION   Print the digest of the manifest with this tag or digest.
 *   describe SOURCE DIGEST   Download this host's manifest and the configuration.
 *   unpack SOURCE LAYER...   Download and unpack the layers that have archives.
 *
 * SOURCE is "REGISTRY/PATH", or the same after NAT_PLAIN_SOURCE if the registry may lack
 * TLS. For `unpack`, it may be NAT_LAYOUT_SOURCE: the archives are in the layout.
 *
 * The layers are listed from the lowest one, each by the path of its directory. A stored
 * layer has an absolute path. A new layer is followed by one argument
 * "+BLOB:DIFF_ID:SIZE" for each of its archives. Its directory appears only when it is
 * complete and verified, and is not synced. */
#ifndef NAT_IMAGES_PROGRAM_CALLS_H
#define NAT_IMAGES_PROGRAM_CALLS_H

#include <stdint.h>
#include <sys/statvfs.h>

#define NAT_IMAGE_PROGRAM "muster-image"
#define NAT_PLAIN_SOURCE "http://"
#define NAT_LAYOUT_SOURCE "-"

#define NAT_AUTH_FILE "auth.json"
#define NAT_NO_AUTH "{}" /* its text if there are no credentials */
#define NAT_INDEX_FILE "layout/index.json"
#define NAT_BLOBS_DIR "layout/blobs/sha256"

/* `unpack` overwrites this file with one such struct while it runs. */
#define NAT_PROGRESS_FILE "progress"
struct nat_unpack_progress {
    uint64_t done_bytes, all_bytes; /* of the archives, as the registry has them */
};

/* A pull fails before it takes the last bytes or inodes, so that one image cannot fill
 * the disk for all other writers. The reserve is a twentieth, up to a limit. */
static inline bool nat_disk_is_short(const struct statvfs *fs)
{
    const uint64_t bytes_max = 1ull << 30, inodes_max = 100000;
    uint64_t free_bytes = (uint64_t)fs->f_bavail * fs->f_frsize;
    uint64_t used_bytes = (uint64_t)(fs->f_blocks - fs->f_bfree) * fs->f_frsize;
    return (free_bytes < bytes_max && free_bytes < (used_bytes + free_bytes) / 20) ||
           (fs->f_favail < inodes_max && fs->f_favail < fs->f_files / 20);
}

#endif
