/* The files of one pull, in its directory in the store's work/:
 *
 *   layout/       an OCI layout. It has the archives only if skopeo has filled it
 *   layer-N/      the unpacked layer N, once it is complete (program_calls.h)
 *   image/        what becomes images/DIGEST in the store (shelf.h)
 *
 * skopeo does not download an archive if the layout has a file with its name. So the
 * layout gets an empty placeholder for each archive that the store has unpacked. A
 * placeholder only saves a download. The keys of layers.h alone decide what is reused.
 *
 * All functions block. Call them on a worker thread. */
#ifndef NAT_IMAGES_LAYOUT_H
#define NAT_IMAGES_LAYOUT_H

#include "layers.h"

struct nat_layout_image {         /* zeroed: empty */
    char digest[NAT_DIGEST_SIZE]; /* of its configuration */
    /* Both have one digest for each archive: as the registry has it, and uncompressed. */
    struct mu_strings blobs, diff_ids;
    struct plug_oci_manifest manifest;
};
void nat_layout_image_release(struct nat_layout_image *image);

/* Create layout/, with placeholders for these archives. */
MU_NODISCARD int
nat_layout_create(const char *dir, const struct mu_strings *blobs, struct mu_error *err);
/* Remove the placeholders for the archives of a layer. Returns true if there were any. */
bool nat_layout_drop_placeholders(const char *dir,
                                  const struct nat_layout_image *image,
                                  const struct nat_layer *layer);

/* Read the image in layout/, and verify the digests of the manifest and the
 * configuration. Needs digest_start(). MU_E_UNSUPPORTED: the manifest has Docker's
 * schema 1. */
MU_NODISCARD int
nat_layout_read(const char *dir, struct nat_layout_image *out, struct mu_error *err);
/* Can the file system of `dir` hold the whiteouts of an overlay? */
bool nat_layout_can_stack(const char *dir);
/* Create image/. */
MU_NODISCARD int nat_layout_write_image(const char *dir,
                                        const struct nat_layout_image *image,
                                        const struct nat_layers *layers,
                                        struct mu_error *err);
/* The path of layer-N. The caller frees it. */
char *nat_layout_layer_dir(const char *dir, const struct nat_layer *layer);

#endif
