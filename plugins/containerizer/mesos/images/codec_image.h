/* Reads and writes the JSON of the store and of the host's policy.
 * containers/images/codec_oci.h reads the JSON of images. Does no I/O. */
#ifndef NAT_IMAGES_CODEC_IMAGE_H
#define NAT_IMAGES_CODEC_IMAGE_H

#include <muster/error.h>
#include <muster/task.h>

#include "containers/images/codec_oci.h"

/* A SHA-256 in hexadecimal digits, without "sha256:". */
#define NAT_DIGEST_SIZE PLUG_OCI_HEX_SIZE

/* Find the first "sha256:..." in a text. Returns false if there is none. */
bool nat_digest_find(const char *text, char out[static NAT_DIGEST_SIZE]);

/* Does this policy.json (containers-policy.json(5)) accept each image of each registry?
 * False also for a text that cannot be understood. */
bool nat_decode_accepts_all(const char *text, size_t len);

/* The file in which the store records the layers of an image. */
#define NAT_LAYER_LIST "layers.json"
struct nat_layer_list {      /* zeroed: empty */
    struct mu_strings keys;  /* see layers.h; the lowest first */
    struct mu_strings blobs; /* the digests of the downloaded archives */
};
char *nat_encode_layer_list(const struct nat_layer_list *list);
/* Adds to *out, which the caller also releases after an error. */
MU_NODISCARD int nat_decode_layer_list(const char *text,
                                       size_t len,
                                       struct nat_layer_list *out,
                                       struct mu_error *err);
void nat_layer_list_release(struct nat_layer_list *list);

#endif
