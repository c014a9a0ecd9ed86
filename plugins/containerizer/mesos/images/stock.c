#include "stock.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"

static void set_digest(char out[static NAT_DIGEST_SIZE], const char *digest)
{
    /* All digests come from the decoder or from shelf.c, which check the length. */
    memcpy(out, digest, NAT_DIGEST_SIZE);
}

void nat_stock_release(struct nat_stock *s)
{
    for (size_t i = 0; i < s->name_count; i++) {
        free(s->names[i].name);
    }
    free(s->images);
    free(s->names);
    free(s->uses);
    *s = (struct nat_stock){0};
}

/* ---- images ---- */

struct nat_stock_image *nat_stock_get(const struct nat_stock *s, const char *digest)
{
    for (size_t i = 0; i < s->image_count; i++) {
        if (strcmp(s->images[i].digest, digest) == 0) {
            return &s->images[i];
        }
    }
    return NULL;
}

void nat_stock_add(struct nat_stock *s, const char *digest, int64_t used_ms)
{
    struct nat_stock_image *image = nat_stock_get(s, digest);
    if (image == NULL) {
        s->images =
            plug_grow(s->images, s->image_count, &s->image_cap, sizeof(*s->images));
        image = &s->images[s->image_count++];
        *image = (struct nat_stock_image){0};
        set_digest(image->digest, digest);
    }
    image->used_ms = used_ms;
}

void nat_stock_touch(struct nat_stock *s, const char *digest, int64_t used_ms)
{
    struct nat_stock_image *image = nat_stock_get(s, digest);
    if (image != NULL) {
        image->used_ms = used_ms;
    }
}

void nat_stock_drop(struct nat_stock *s, const char *digest)
{
    /* Copy the digest, because it may point into an array that this function changes. */
    char gone[NAT_DIGEST_SIZE];
    set_digest(gone, digest);
    size_t kept = 0;
    for (size_t i = 0; i < s->name_count; i++) {
        if (strcmp(s->names[i].digest, gone) == 0) {
            free(s->names[i].name);
        } else {
            s->names[kept++] = s->names[i];
        }
    }
    s->name_count = kept;
    struct nat_stock_image *image = nat_stock_get(s, gone);
    if (image != NULL) {
        *image = s->images[--s->image_count];
    }
}

/* ---- names ---- */

static struct nat_stock_name *find_name(const struct nat_stock *s, const char *name)
{
    for (size_t i = 0; i < s->name_count; i++) {
        if (strcmp(s->names[i].name, name) == 0) {
            return &s->names[i];
        }
    }
    return NULL;
}

void nat_stock_name(struct nat_stock *s, const char *name, const char *digest)
{
    struct nat_stock_name *entry = find_name(s, name);
    if (entry == NULL) {
        s->names = plug_grow(s->names, s->name_count, &s->name_cap, sizeof(*s->names));
        entry = &s->names[s->name_count++];
        entry->name = plug_strdup(name);
    }
    set_digest(entry->digest, digest);
}

struct nat_stock_image *nat_stock_find(const struct nat_stock *s, const char *name)
{
    const struct nat_stock_name *entry = find_name(s, name);
    return entry == NULL ? NULL : nat_stock_get(s, entry->digest);
}

/* ---- uses ---- */

struct nat_stock_use *nat_stock_use_of(const struct nat_stock *s, const char *container)
{
    for (size_t i = 0; i < s->use_count; i++) {
        if (strcmp(s->uses[i].container.s, container) == 0) {
            return &s->uses[i];
        }
    }
    return NULL;
}

void nat_stock_use(struct nat_stock *s,
                   const struct mu_container_id *container,
                   const char *digest,
                   bool is_kept)
{
    struct nat_stock_use *use = nat_stock_use_of(s, container->s);
    if (use == NULL) {
        s->uses = plug_grow(s->uses, s->use_count, &s->use_cap, sizeof(*s->uses));
        use = &s->uses[s->use_count++];
        use->container = *container;
    }
    set_digest(use->digest, digest);
    use->is_kept = is_kept;
}

void nat_stock_unuse(struct nat_stock *s, const char *container)
{
    struct nat_stock_use *use = nat_stock_use_of(s, container);
    if (use != NULL) {
        *use = s->uses[--s->use_count];
    }
}

bool nat_stock_is_used(const struct nat_stock *s, const char *digest)
{
    for (size_t i = 0; i < s->use_count; i++) {
        if (strcmp(s->uses[i].digest, digest) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- choosing an image to remove ---- */

struct nat_stock_image *nat_stock_oldest(const struct nat_stock *s,
                                         bool (*is_excluded)(void *arg, const char *name),
                                         void *arg)
{
    struct nat_stock_image *oldest = NULL;
    for (size_t i = 0; i < s->image_count; i++) {
        struct nat_stock_image *image = &s->images[i];
        bool must_stay = image->pins > 0 || nat_stock_is_used(s, image->digest);
        for (size_t k = 0; k < s->name_count && !must_stay; k++) {
            must_stay = strcmp(s->names[k].digest, image->digest) == 0 &&
                        is_excluded(arg, s->names[k].name);
        }
        if (!must_stay && (oldest == NULL || image->used_ms < oldest->used_ms)) {
            oldest = image;
        }
    }
    return oldest;
}
