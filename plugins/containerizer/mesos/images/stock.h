/* The list of the images on this host, their names, and the containers that use them. The
 * list is only in memory.
 *
 * store.h keeps this list and the directories of shelf.h consistent. */
#ifndef NAT_IMAGES_STOCK_H
#define NAT_IMAGES_STOCK_H

#include <muster/ids.h>

#include "codec_image.h"

struct nat_stock_image {
    char digest[NAT_DIGEST_SIZE]; /* of its configuration */
    /* The time (wall clock) when a container last started or stopped using the image. */
    int64_t used_ms;
    /* Version 0.5.0 has stored the image: in one directory, and with a configuration that
     * may lack the health check. */
    bool is_flat;
    size_t pins; /* number of pulls that need the image */
};

struct nat_stock_name {
    char *name; /* complete, see name.h */
    char digest[NAT_DIGEST_SIZE];
};

struct nat_stock_use {
    struct mu_container_id container;
    char digest[NAT_DIGEST_SIZE];
    /* False: the container is from before the agent's restart, and the recovery has not
     * yet confirmed that it exists. */
    bool is_kept;
};

struct nat_stock { /* zeroed: empty */
    struct nat_stock_image *images;
    size_t image_count, image_cap;
    struct nat_stock_name *names;
    size_t name_count, name_cap;
    struct nat_stock_use *uses;
    size_t use_count, use_cap;
};

void nat_stock_release(struct nat_stock *s);

/* Add an image, or change its time if it is in the list. */
void nat_stock_add(struct nat_stock *s, const char *digest, int64_t used_ms);
struct nat_stock_image *nat_stock_get(const struct nat_stock *s, const char *digest);
/* Update the time of the image's last use. Nothing happens if the image is not in the
 * list. */
void nat_stock_touch(struct nat_stock *s, const char *digest, int64_t used_ms);
/* Remove an image and its names. */
void nat_stock_drop(struct nat_stock *s, const char *digest);

/* Give a name to an image. If another image has this name, that image loses the name. */
void nat_stock_name(struct nat_stock *s, const char *name, const char *digest);
/* The image with this name, or NULL. */
struct nat_stock_image *nat_stock_find(const struct nat_stock *s, const char *name);

void nat_stock_use(struct nat_stock *s,
                   const struct mu_container_id *container,
                   const char *digest,
                   bool is_kept);
struct nat_stock_use *nat_stock_use_of(const struct nat_stock *s, const char *container);
void nat_stock_unuse(struct nat_stock *s, const char *container);
/* Return true if a container uses the image. The image need not be in the list. */
bool nat_stock_is_used(const struct nat_stock *s, const char *digest);

/* Return the least recently used image that may be removed, or NULL. An image must stay
 * if a container or a pull uses it, or if one of its names is excluded. */
struct nat_stock_image *nat_stock_oldest(const struct nat_stock *s,
                                         bool (*is_excluded)(void *arg, const char *name),
                                         void *arg);

#endif
