/* An image as the blobs of a registry, within the archive of `docker save`.
 *
 * The layers stay as they are. The image's configuration has the digest of each one, so
 * nothing is compressed or hashed here, and an image always gets the same manifest. The
 * masters check all digests. */
#ifndef MU_CLI_IMAGES_ARCHIVE_H
#define MU_CLI_IMAGES_ARCHIVE_H

#include <jansson.h>

#include <muster/error.h>

/* Find the blobs in the archive, and append their manifest to the file. *out gets a list
 * of {"digest", "size", "at": the offset in the file}, without repetitions. The manifest
 * is the last one. The caller owns the list. */
MU_NODISCARD int cli_archive_read(int fd, json_t **out, struct mu_error *err);
/* The same list for an image that an engine has pushed, after digest_start(). Only the
 * manifest is in the file, and has "at". `manifests` maps digests to the pushed texts.
 * Returns NULL unless exactly one describes an image. */
json_t *cli_archive_of_manifests(int fd, json_t *manifests);
/* Return "sha256:...", after digest_start(). The caller frees it. */
char *cli_archive_digest(const char *data, size_t len);
/* Append one blob to the file and to such a list, after digest_start(). Returns the new
 * element, or NULL if the file cannot be written. */
const json_t *cli_archive_append(int fd, const char *data, size_t len, json_t *blobs);
/* Hash the settings and files of the image without their times, after digest_start().
 * Returns NULL if the archive is damaged. The caller frees the text. */
char *cli_archive_hash(int fd);

#endif
