/* Decides which layers the store keeps for an image, and names them. Pure.
 *
 * A layer of the store is the result of unpacking archives. That result also depends on
 * the layers below, which give owners to the directories that an archive does not list.
 * So a layer's key is a SHA-256 of the key below and of the archives' digests (diff_ids).
 * The unpacking verifies these digests, so one key always stands for the same files. An
 * archive that occurs twice in an image gets two keys.
 *
 * Usually each archive is one layer. If an image has more archives than the limit, the
 * top layer takes all remaining ones. */
#ifndef NAT_IMAGES_LAYERS_H
#define NAT_IMAGES_LAYERS_H

#include "codec_image.h"

struct nat_layer {
    char key[NAT_DIGEST_SIZE];
    size_t first, count; /* its archives */
    bool is_stored;      /* for the caller; false at first */
};

struct nat_layers { /* the lowest first */
    struct nat_layer *v;
    size_t count;
};

/* The result has from 1 to `limit` layers. The caller frees `v`. Needs digest_start(). */
struct nat_layers nat_layers_plan(const struct mu_strings *diff_ids, size_t limit);

/* The SHA-256 of a text. Needs digest_start(). */
void nat_digest_of(const char *text, size_t len, char out[NAT_DIGEST_SIZE]);

#endif
