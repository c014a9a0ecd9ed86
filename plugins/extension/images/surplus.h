/* Decides which images give way when the masters' store is full, and when to warn that
 * the others fill it. The functions are pure, and borrow all their arguments.
 * plugins/extension/images/README.md has the rules. */
#ifndef IMAGES_SURPLUS_H
#define IMAGES_SURPLUS_H

#include <muster/app.h>

#include "codec.h"

enum { IMG_RECORDS_BYTES_MAX = 4 * 1024 * 1024 };

/* Images give way in this order. */
enum img_need {
    IMG_SPARE,       /* no good version names it */
    IMG_OLD,         /* an old good version does */
    IMG_PREVIEWED,   /* a dry run has named it, or a second rollback would */
    IMG_COPY_IN_USE, /* the copy of a registry's image that runs */
    /* The rest never gives way. */
    IMG_AWAITED, /* a push or an accepted change has named it, and it has not run yet */
    IMG_WAY_BACK,
    IMG_RUNNING,
};

struct img_version {
    const struct mu_app *app; /* for the caller */
    uint64_t images;          /* equal for versions with the same images */
    bool is_good;
    enum img_need need; /* the result */
};
/* Returns `images`. A tag that has moved is another image. */
uint64_t img_hash_images(const struct mu_app *app);
/* `v` has the versions of one app, the newest first. */
void img_judge_versions(struct img_version *v, size_t count, bool is_deploying);

/* Does the definition name an image without a digest by one of these tags or IDs? */
bool img_names_build(const struct mu_app *app, const struct mu_strings *names);

/* A copy always gives way, because its registry has the image too. `need` is the need
 * that a pushed image with the same users would have. */
enum img_need img_need_of_copy(enum img_need need);

struct img_stored {
    const char *name;
    const struct img_image *image;
    enum img_need need;
    int64_t named_ms; /* of its newest version, or of its push */
};

struct img_amount {
    uint64_t blob_bytes, record_bytes;
};
/* The record of the image takes at most this much of IMG_RECORDS_BYTES_MAX. */
uint64_t img_record_bytes(const struct img_image *image);

/* Sort `v`, and return how many of its first images must go to free `excess`. The blobs
 * of `coming` free nothing. Returns 0 if all that may go is not enough. */
size_t img_choose_surplus(struct img_stored *v,
                          size_t count,
                          const struct img_image *coming,
                          struct img_amount excess);
/* The same for a `coming` copy. Only copies that do not run give way to it. */
size_t img_choose_surplus_copies(struct img_stored *v,
                                 size_t count,
                                 const struct img_image *coming,
                                 struct img_amount excess);

struct img_outlook {
    struct img_amount firm; /* of the images that never give way */
    bool lacks_bytes, lacks_records;
};
struct img_outlook
img_look_ahead(const struct img_stored *v, size_t count, uint64_t limit_bytes);

#endif
