/* Names, manifests, records and requests. The functions are pure. */
#ifndef IMAGES_CODEC_H
#define IMAGES_CODEC_H

#include <muster/error.h>
#include <muster/journal.h>
#include <muster/json_writer.h>
#include <muster/task.h>

#include "containers/images/codec_oci.h"
#include "kit/shapes.h"

enum {
    IMG_HEX = 64,
    IMG_REPOSITORY_MAX = 168, /* the key of a record must fit into the store */
    IMG_MANIFEST_MAX = 128 * 1024,
    IMG_BLOBS_MAX = 256,
    IMG_PLATFORM_SIZE = 32,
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
    /* For the copy of a registry's image: its digest there. "": a client has pushed it.
     */
    char copy_of[IMG_HEX + 1];
    /* If that is the digest of an index: the hosts for which this copy was chosen, and
     * the platforms of the index. "linux/" is an entry without a platform. */
    char platform[IMG_PLATFORM_SIZE];
    struct mu_strings platforms;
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

/* The name of an image in a registry. Each part is safe in a URL. */
struct img_source {
    char registry[256];
    char path[IMG_REPOSITORY_MAX + 1];
    char reference[129]; /* the digest, or else the tag */
};
bool img_parse_source(const char *name, struct img_source *out);

/* The body of a request to test credentials. */
struct img_login_wish {
    char *project, *image, *config;
};
bool img_decode_login_wish(const char *text, size_t len, struct img_login_wish *out);
void img_login_wish_release(struct img_login_wish *wish);

/* Set `blobs` and `media_type` of an image whose `manifest` is set. The masters check
 * each manifest with `hash` before they store it, so its later readers pass NULL. */
int img_decode_manifest(const char *text,
                        size_t len,
                        plug_oci_hash_cb hash,
                        struct img_image *image,
                        struct mu_error *err);

/* The way from a registry's digest, through its indexes, to one platform's manifest. */
struct img_search {
    plug_oci_hash_cb hash;
    struct img_search_level {
        struct plug_oci_manifest index;
        const struct plug_oci_descriptor *entry; /* the last choice */
    } levels[PLUG_OCI_DEPTH_MAX];
    size_t depth, seen;
};
enum img_search_result {
    IMG_SEARCH_FOUND,   /* as after img_decode_manifest() */
    IMG_SEARCH_GOES_ON, /* `manifest` is the digest of the next text */
    IMG_SEARCH_NO_PLATFORM,
};
/* Take the text whose digest is image->manifest. Returns a result, or an error. An index
 * sets `platform`, and adds to `platforms`. */
int img_search_take(struct img_search *s,
                    struct mu_slice text,
                    const char *platform,
                    struct img_image *image,
                    struct mu_error *err);
void img_search_release(struct img_search *s);
/* The element of an image's `platforms` that such a host prefers. NULL: it runs none. */
const char *img_best_platform(const struct mu_strings *platforms, const char *host);

/* The body of a POST, which cannot claim to be a copy. Release `out` after an error too.
 */
int img_decode(const char *text, size_t len, struct img_image *out, struct mu_error *err);
int img_decode_record(const char *text, size_t len, struct img_image *out);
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
    F(TEXT, copy_of)                                                                     \
    F(TEXT, platform)                                                                    \
    F(LIST, platforms)                                                                   \
    F(MAP, build) F(NUMBER, pushed_ms) F(RECORD_LIST, blobs, IMG_STORED_BLOB)
PLUG_SHAPE(IMG_STORED, IMG_STORED_FIELDS);

#endif
