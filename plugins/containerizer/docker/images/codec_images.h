/* The JSON for the removal of images: the engine's answers about images, and the list of
 * images that Muster pulled. Pure. */
#ifndef DKR_IMAGES_CODEC_IMAGES_H
#define DKR_IMAGES_CODEC_IMAGES_H

#include <muster/error.h>
#include <muster/kind/containerizer.h>

#include "pulled.h"

/* The engine's name for containerd's image store. The directory of each snapshotter also
 * begins with this name. */
#define DKR_SNAPSHOTTERS "io.containerd.snapshotter.v1"

/* What the answer to /info says about the place of the images. */
struct dkr_storage {
    char *data_root;
    /* The snapshotter of containerd that keeps the images, such as "overlayfs". NULL: the
     * engine keeps them itself. */
    char *snapshotter;
};

/* The caller frees both members. */
MU_NODISCARD int dkr_decode_storage(const char *body,
                                    size_t len,
                                    struct dkr_storage *out,
                                    struct mu_error *err);
/* Return containerd's data directory, given the text of its config.toml. The caller frees
 * it. */
char *dkr_decode_containerd_root(const char *toml);
/* The image's id from the answer about one container, or NULL. The caller frees it. */
char *dkr_decode_image_of_container(const char *body, size_t len);
/* Decode the answer to an inspect call for one image. The caller releases *out. */
MU_NODISCARD int dkr_decode_image(const char *body,
                                  size_t len,
                                  struct dkr_image_seen *out,
                                  struct mu_error *err);
struct dkr_digest {
    char s[DKR_ENGINE_ID_SIZE]; /* "sha256:..."; "": none */
    /* containerd's store gives a digest also to an image that no registry has. */
    bool may_be_local;
};
/* Find the digest of the image `ref`, which has a tag, in the engine's answer about that
 * image or about its registry's manifest. */
void dkr_decode_digest(const char *body,
                       size_t len,
                       const char *ref,
                       struct dkr_digest *out);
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

/* Call cb with the facts in the answer of GET /images/NAME/json. */
void dkr_report_facts(
    const char *name, const char *text, size_t len, mu_inspected_cb cb, void *arg);

/* The caller frees the text. */
char *dkr_encode_pulled(const struct dkr_pulled_list *l);
MU_NODISCARD int dkr_decode_pulled(const char *text,
                                   size_t len,
                                   struct dkr_pulled_list *out,
                                   struct mu_error *err);

#endif
