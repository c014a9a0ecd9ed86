/* Packs a read-only directory or file of a Compose project for the image store.
 * containers/images/packed.h has the format.
 *
 * The digest depends only on what all checkouts of a commit have in common. So a pack has
 * no times, and the files of the checkout's owner belong to root, with the mode 0644 or
 * 0755. The exception is a private path, which others may not read: it keeps its owner
 * and mode. The functions print nothing, and send nothing. */
#ifndef MU_CLI_IMAGES_PACK_H
#define MU_CLI_IMAGES_PACK_H

#include <jansson.h>

struct cli_scans;

/* The `image_id` of a pack in the masters' list. */
#define CLI_PACK_ID "files"

/* Write the layers to the empty file `fd`. `order` is a `folder` of cli/volumes/scan.h.
 * It may also have "suspectsMax", and "keys": path -> true for the file of a secret, or
 * false for a file that an earlier release has stored as one. With "opensAll", no path
 * is private, as in the packs of releases up to 0.6.0. The new result has:
 *   "fd", "layers"  the file, and a list as in archive.h
 *   "keys"          the files that are left out: {"path", "mode", "owner"}
 *   "suspects"      its keys are the packed files that might hold passwords
 *   "guessed"       how many of "keys" are mere suspects, at most "suspectsMax"
 *   "ignored"       the first few of the outermost packed paths that git ignores
 *   "folder"        as in `order`
 *   "privateOwner", "order"  only with private paths: their user id, and `order`
 *   "privateRoot"   whether the mount itself is such a path
 *   "error"         a sentence, if the pack is unusable */
json_t *cli_pack_write(int fd, const struct cli_scans *scans, const json_t *order);
/* Append a manifest for one mount of the pack. `points` has the paths below it that other
 * mounts cover, with true if the blob must bring that directory. Returns a new list as
 * cli_archive_read() does, or NULL if the file cannot be written. */
json_t *cli_pack_finish(const json_t *pack, json_t *points);

#endif
