/* Names, manifests, records and requests. The functions are pure. */
#ifndef IMAGES_CODEC_H
#define IMAGES_CODEC_H

#include <muster/error.h>
#include <muster/json_writer.h>

#include "kit/shapes.h"

enum {
    IMG_HEX = 64,
    IMG_REPOSITORY_MAX = 168, /* the key of a record must fit into the store */
    IMG_MANIFEST_MAX = 128 * 1024,
    IMG_BLOBS_MAX = 256,
};
#define IMG_SHA "sha256:"
#define IMG_SIZE_MAX (UINT64_C(1) << 40)

struct img_blob {
    char hex[IMG_HEX + 1];
    uint64_t size;
};

/* An image, or what a request says about one. A zeroed struct is empty. */
struct img_image {
    char repository[IMG_REPOSITORY_MAX + 1];
    char manifest[IMG_HEX + 1];
    char id[sizeof(IMG_SHA) + IMG_HEX]; /* the builder's; "": not known */
    const char *media_type;             /* static; set by img_decode_manifest() */
    bool is_packed;                     /* likewise; see containers/images/packed.h */
    int64_t pushed_ms;
    char *build;            /* a JSON object that only clients interpret, or NULL */
    struct img_blob *blobs; /* of a whole image: the manifest comes first */
    size_t count;
};
void img_image_release(struct img_image *image);

bool img_parse_digest(const char *text, char out_hex[IMG_HEX + 1]);
bool img_is_repository(const char *text);
/* Parse "localhost:5052/REPOSITORY@sha256:HEX" into `repository` and `manifest`. */
bool img_parse_name(const char *name, struct img_image *out);
/* The caller frees the name. */
char *img_format_name(const struct img_image *image);
/* The length of "shop/" in "shop/web". */
size_t img_group_len(const char *repository);
bool img_same_group(const char *a, const char *b);

/* Set `blobs` and `media_type` of an image whose `manifest` is set. */
int img_decode_manifest(const char *text,
                        size_t len,
                        struct img_image *image,
                        struct mu_error *err);
/* A record, or the body of a POST. Release `out` after an error too. */
int img_decode(const char *text, size_t len, struct img_image *out, struct mu_error *err);
void img_encode(const struct img_image *image, struct mu_buf *out);
void img_write_build(struct mu_jw *w, const struct img_image *image);
void img_write_digest(struct mu_jw *w, const char *key, const char *hex);

/* As img_encode() writes them. */
#define IMG_STORED_BLOB_FIELDS(F) F(TEXT_ID, digest) F(NUMBER, size)
PLUG_SHAPE(IMG_STORED_BLOB, IMG_STORED_BLOB_FIELDS);
#define IMG_STORED_FIELDS(F)                                                             \
    F(TEXT, repository)                                                                  \
    F(TEXT, manifest)                                                                    \
    F(TEXT, image_id)                                                                    \
    F(MAP, build) F(NUMBER, pushed_ms) F(RECORD_LIST, blobs, IMG_STORED_BLOB)
PLUG_SHAPE(IMG_STORED, IMG_STORED_FIELDS);

#endif
