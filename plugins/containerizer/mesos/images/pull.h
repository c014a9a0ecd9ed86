/* Pulls one image into the store. Each pull has its own directory in the store's work/
 * (shelf.h), and runs these steps:
 *
 *   prepare   Write the credentials into a file that only the agent's user can read.
 *             Find out whether the pull needs skopeo (skopeo.h).
 *   ask       Ask the registry for the digest (head.h). If the store has that image, go
 *             to "save".
 *   mark      Make the layout, and tell skopeo which archives it need not download.
 *   describe  muster-image downloads the manifest and the configuration, or skopeo
 *             copies the whole image.
 *   read      Find out which image this is. The store may have it under another name.
 *             If the store's file system cannot hold layers, the image becomes one layer.
 *   hold      Protect the image's layers (layers.h) from removal.
 *   compare   Find out which layers the store lacks. If one needs an archive that skopeo
 *             has left out, repeat "describe" once.
 *   unpack    muster-image downloads and unpacks these layers (program_calls.h).
 *   sync      Flush the unpacked files to the disk.
 *   save      Move the new layers and the image into the store, and record its names.
 *
 * If "unpack" fails or is cancelled, the last two steps still store the finished layers.
 *
 * Because of the step "ask", the registry checks the credentials for every pull, but
 * sends the files of an image only once.
 *
 * A pull fails if it makes no progress for 10 minutes, or if the disk has too little free
 * space left. Call these functions on the loop thread only. */
#ifndef NAT_IMAGES_PULL_H
#define NAT_IMAGES_PULL_H

#include "name.h"
#include "store.h"

struct nat_pull;

struct nat_pull_ask {
    const struct nat_image_name *name;
    const char *folder; /* with files of `docker save`; NULL: a registry */
    const char *login;  /* the text of an auth.json; NULL: none */
    /* Where the credentials are from, for the log and for errors. "": none. */
    const char *origin;
    /* End after the step "ask". The callback gets the registry's digest. */
    bool only_asks;
    /* Copy the image again if version 0.5.0 has stored it (nat_stock_image.is_flat). */
    bool renews_flat;
    /* The digits of the registry's digest to copy. NULL: the step "ask" finds them. */
    const char *digest;
};

/* Called when the pull is over. The pull frees itself afterwards. On failure, status is
 * negative and `text` is the message for the task's status. -ENOSPC: the disk is almost
 * full, and the pull's files are gone. On success, status is 0 and `digest` identifies
 * the image. The image is not removed before the callback returns. */
typedef void (*nat_pull_cb)(void *arg, int status, const char *text, const char *digest);

/* All strings are copied. cb runs once, never inside this call. */
struct nat_pull *nat_pull_start(struct nat_store *s,
                                const struct nat_pull_ask *ask,
                                nat_pull_cb cb,
                                void *arg);
/* After this, cb does not run. The pull ends in the background. */
void nat_pull_cancel(struct nat_pull *p);
/* See nat_images_progress(). */
void nat_pull_progress(const struct nat_pull *p, uint64_t *out_mark, struct mu_buf *text);

#endif
