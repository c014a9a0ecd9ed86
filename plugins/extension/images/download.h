/* One attempt of the leader to copy one platform of an image from its registry into the
 * store, or only to learn whether the image is public. Loop thread.
 *
 * An attempt keeps nothing after a failure. Its files count as an unfinished push of a
 * group of its own, so the files of a leader that died expire or give way as those do. */
#ifndef IMAGES_DOWNLOAD_H
#define IMAGES_DOWNLOAD_H

#include "keeping.h"
#include "records.h"

struct img_download;

struct img_download_ask {
    const char *claim;    /* see containers/images/kept.h */
    const char *image;    /* as the project names it, with a digest */
    const char *config;   /* the project's credentials. NULL: only test */
    const char *platform; /* "linux/amd64" */
};

struct img_download_end {
    const char *failure;    /* a phrase; NULL: none */
    enum img_access access; /* of a test */
    /* The platform that was asked for, if the image has no manifest for it. */
    const char *lacking_platform;
};
typedef void (*img_download_cb)(void *arg, const struct img_download_end *end);

/* cb runs once, later, unless the caller cancels. The attempt then frees itself. */
struct img_download *img_download_begin(struct img_records *r,
                                        const struct img_download_ask *ask,
                                        img_download_cb cb,
                                        void *arg);
/* The removal of its files is in the shelf's queue when this returns. Accepts NULL. */
void img_download_cancel(struct img_download *d);

#endif
