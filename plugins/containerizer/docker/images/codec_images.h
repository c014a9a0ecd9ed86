/* The JSON for the removal of images: the engine's answers about images, and the list of
 * images that Muster pulled. Pure. */
#ifndef DKR_IMAGES_CODEC_IMAGES_H
#define DKR_IMAGES_CODEC_IMAGES_H

#include <muster/error.h>

#include "pulled.h"

/* Read the directory of the engine's images from the answer to /info. The caller frees
 * *out. */
MU_NODISCARD int
dkr_decode_root_dir(const char *body, size_t len, char **out, struct mu_error *err);
/* Decode the answer to an inspect call for one image. The caller frees out->tag. */
MU_NODISCARD int dkr_decode_image(const char *body,
                                  size_t len,
                                  struct dkr_image_seen *out,
                                  struct mu_error *err);
/* Decode the list of images and the list of containers. Each function fills its part of
 * *stock. */
MU_NODISCARD int dkr_decode_images(const char *body,
                                   size_t len,
                                   struct dkr_stock *stock,
                                   struct mu_error *err);
MU_NODISCARD int dkr_decode_used_images(const char *body,
                                        size_t len,
                                        struct dkr_stock *stock,
                                        struct mu_error *err);

/* The caller frees the text. */
char *dkr_encode_pulled(const struct dkr_pulled_list *l);
MU_NODISCARD int dkr_decode_pulled(const char *text,
                                   size_t len,
                                   struct dkr_pulled_list *out,
                                   struct mu_error *err);

#endif
