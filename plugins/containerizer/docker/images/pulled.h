/* The images that Muster pulled, and the choice of the next image to remove when the disk
 * fills. Pure.
 *
 * An image may be removed only if it meets all of these conditions. No container uses it,
 * not even a stopped container or a container of another program. No other image is built
 * on it. No task is about to start from it. It has no second name. Among such images, the
 * least recently used image is removed first. */
#ifndef DKR_IMAGES_PULLED_H
#define DKR_IMAGES_PULLED_H

#include <muster/abi.h>

#include "engine/outcome.h"

struct dkr_pulled {
    char id[DKR_ENGINE_ID_SIZE];
    char *ref; /* as the task named it */
    /* The name that the engine uses. "": the image has only a digest. */
    char *tag;
    /* The time (wall clock) of the last start or end of a task, or of the pull. */
    int64_t used_ms;
    bool is_held; /* the engine refused to remove it; not stored */
};

struct dkr_pulled_list { /* zeroed: empty */
    struct dkr_pulled *v;
    size_t count;
};

/* An image on the engine. */
struct dkr_image_seen {
    char id[DKR_ENGINE_ID_SIZE], parent[DKR_ENGINE_ID_SIZE]; /* parent "": none */
    char *tag;                                               /* the first; "": none */
    size_t tag_count;
};

/* All images of the engine, and the ids of the images that are in use by containers. */
struct dkr_stock { /* zeroed: empty */
    struct dkr_image_seen *images;
    size_t image_count;
    char (*used)[DKR_ENGINE_ID_SIZE]; /* images of containers */
    size_t used_count;
};
void dkr_stock_release(struct dkr_stock *s);

/* Add an image. An entry with the same id is replaced. */
void dkr_pulled_add(struct dkr_pulled_list *l,
                    const char *id,
                    const char *ref,
                    const char *tag,
                    int64_t used_ms);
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

#endif
