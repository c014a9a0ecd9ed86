/* The images on this host: keeps the list in memory (stock.h) and the directories on disk
 * (shelf.h) consistent.
 *
 * The list changes at once, on the loop thread. A worker thread then applies the changes
 * to the directories, one at a time and in the same order. A new image is the
 * exception: it enters the list only after its directory is in place. Call these
 * functions on the loop thread only. */
#ifndef NAT_IMAGES_STORE_H
#define NAT_IMAGES_STORE_H

#include "instance.h"
#include "layers.h"
#include "shelf.h"
#include "stock.h"

struct nat_store_change;

struct nat_store { /* zeroed: closed */
    struct nat_instance *n;
    struct nat_shelf shelf;
    struct nat_stock stock; /* callers only read it */
    /* The queue of changes to the directories. The first change is running. */
    struct nat_store_change *first_change, *last_change;
    struct mu_strings held; /* a key for each call of nat_store_hold() with it */
    /* The finished layers of failed pulls. A pull that ends before this time does not
     * remove them, so that the next attempt finds them. */
    struct mu_strings spare;
    uint64_t spare_until_ms;
    size_t adding; /* number of unfinished calls of nat_store_add() */
    /* The recovery is over, so the store knows which containers have survived the restart
     * of the agent. */
    bool is_recovered;
};

/* Open the store, and begin to remove its leftovers. It blocks for a short time. */
MU_NODISCARD int nat_store_open(struct nat_store *s,
                                struct nat_instance *n,
                                const char *dir,
                                struct mu_error *err);
bool nat_store_is_open(const struct nat_store *s);
void nat_store_close(struct nat_store *s); /* when the instance's jobs are over */

/* status: 0, or negative with the reason in text. */
typedef void (*nat_store_cb)(void *arg, int status, const char *text);

/* Move an image from work/ into the store, and give it names. */
struct nat_store_new {
    const char *dir; /* NULL: the store has the image, and it only gets names */
    /* The keys of the layers that are new, and their directories in work/. NULL: none. */
    const struct mu_pairs *layers;
    const char *digest;   /* NULL: the pull has failed, and only its layers are added */
    const char *names[2]; /* the second may be NULL */
};
void nat_store_add(struct nat_store *s,
                   const struct nat_store_new *image,
                   nat_store_cb cb,
                   void *arg);
/* Keep these layers until nat_store_let_go(), whether they exist yet or not. When cb
 * runs, no earlier removal can affect them any more. */
void nat_store_hold(struct nat_store *s,
                    const struct nat_layers *layers,
                    nat_store_cb cb,
                    void *arg);
void nat_store_let_go(struct nat_store *s, const struct nat_layers *layers);
/* A pinned image is not removed. Returns false if the store does not have the image. */
bool nat_store_pin(struct nat_store *s, const char *digest);
void nat_store_unpin(struct nat_store *s, const char *digest);

/* Let a container use an image that is in the list. config is NULL after an error, and
 * valid during the callback. If the image's files were deleted from the disk, status is
 * -ENOENT, and the store forgets the image. With an empty id, no use is recorded. */
typedef void (*nat_store_used_cb)(void *arg,
                                  int status,
                                  const char *text,
                                  const struct mu_strings *layers,
                                  const struct plug_oci_config *config);
void nat_store_use(struct nat_store *s,
                   const struct mu_container_id *container,
                   const char *digest,
                   nat_store_used_cb cb,
                   void *arg);
void nat_store_unuse(struct nat_store *s, const struct mu_container_id *container);
void nat_store_keep(struct nat_store *s, const struct mu_container_id *container);
void nat_store_recovered(struct nat_store *s);

/* Return true if images may be removed now. They may not be removed before the recovery
 * is over, or while an image is being added. */
bool nat_store_may_remove(const struct nat_store *s);
/* Remove an unused image. cb runs when its files are gone, except for the layers that
 * other images need. */
void nat_store_remove(struct nat_store *s,
                      const char *digest,
                      nat_store_cb cb,
                      void *arg);
/* Remove a directory in work/ in the background. */
void nat_store_discard(struct nat_store *s, const char *dir);
/* Remove the unused layers, also those of failed pulls, and the files that a failed
 * removal has left. */
void nat_store_sweep(struct nat_store *s);

#endif
