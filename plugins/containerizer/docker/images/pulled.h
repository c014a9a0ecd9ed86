/* The images that Muster pulled, and the choice of the next image to remove when the disk
 * fills. Pure.
 *
 * An image may be removed only if it meets all of these conditions. No container uses it,
 * not even a stopped container or a container of another program. No other image is built
 * on it. No task is about to start from it. All its names are Muster's. A build
 * also needs the leader's consent (image_gc.c). Among such images, the least recently
 * used image is removed first. */
#ifndef DKR_IMAGES_PULLED_H
#define DKR_IMAGES_PULLED_H

#include <muster/task.h>

#include "engine/outcome.h"

struct dkr_pulled {
    char id[DKR_ENGINE_ID_SIZE];
    char *ref; /* as the task named it; "": `muster apply` built it on this engine */
    /* The name that the engine uses. "": the image has only a digest. */
    char *tag;
    /* The time (wall clock) of the last start or end of a task, or of the pull. */
    int64_t used_ms;
    bool is_held; /* it stays for this round; not stored */
};

struct dkr_pulled_list { /* zeroed: empty */
    struct dkr_pulled *v;
    size_t count;
    struct mu_pairs runs; /* the records of earlier.h, the oldest first */
};

/* An image on the engine. */
struct dkr_image_seen {
    char id[DKR_ENGINE_ID_SIZE], parent[DKR_ENGINE_ID_SIZE]; /* parent "": none */
    char *tag;                                               /* the first; "": none */
    size_t tag_count;
    struct mu_strings names; /* all tags, and then all digests */
};
void dkr_seen_release(struct dkr_image_seen *seen);

/* All images of the engine, and the ids of the images that are in use by containers. */
struct dkr_stock { /* zeroed: empty */
    struct dkr_image_seen *images;
    size_t image_count;
    char (*used)[DKR_ENGINE_ID_SIZE]; /* images of containers */
    size_t used_count;
};
void dkr_stock_release(struct dkr_stock *s);

/* Add an image. An entry with the same id and ref is replaced. */
void dkr_pulled_add(struct dkr_pulled_list *l,
                    const char *id,
                    const char *ref,
                    const char *tag,
                    int64_t used_ms);
/* Add the image that a pull of `ref` has brought, unless it was there as another
 * program's. Returns true if the list has changed. */
bool dkr_pulled_note(struct dkr_pulled_list *l,
                     const struct dkr_image_seen *seen,
                     const char *ref,
                     int64_t now_ms);
/* Add the images that have the marks of a build, and hold those that a command may still
 * need. Returns the number of new entries. */
size_t
dkr_pulled_adopt(struct dkr_pulled_list *l, const struct dkr_stock *s, int64_t now_ms);
void dkr_pulled_drop(struct dkr_pulled_list *l, const char *id);
void dkr_pulled_release(struct dkr_pulled_list *l);
/* Drop the entries of images that the engine does not have. Returns the number of dropped
 * entries. */
size_t dkr_pulled_compare(struct dkr_pulled_list *l, const struct dkr_stock *s);
/* The image to remove next. NULL: none may be removed. */
struct dkr_pulled *dkr_pulled_oldest(const struct dkr_pulled_list *l,
                                     const struct dkr_stock *s,
                                     bool (*is_needed)(void *arg, const char *ref),
                                     void *arg);
/* If the image is a build, add its id and the tags that a definition may name, and return
 * true. Any other image of the list can be pulled again. */
bool dkr_stock_names_of_build(const struct dkr_pulled_list *l,
                              const struct dkr_stock *s,
                              const char *id,
                              struct mu_strings *out);
/* The engine removes an image by its id only if it has one tag and repository at most.
 * Return a name that must go before that, or NULL. The name belongs to `s`. */
const char *dkr_stock_extra_name(const struct dkr_stock *s, const char *id);

#endif
