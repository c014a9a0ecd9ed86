#include "pulled.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "text.h"

/* Compare two ids. In some answers, Podman leaves out the prefix "sha256:". */
static bool is_same(const char *a, const char *b)
{
    static const char prefix[] = "sha256:";
    size_t len = strlen(prefix);
    return dkr_equal(dkr_starts_with(a, prefix) ? a + len : a,
                     dkr_starts_with(b, prefix) ? b + len : b);
}

void dkr_stock_release(struct dkr_stock *s)
{
    for (size_t i = 0; i < s->image_count; i++) {
        free(s->images[i].tag);
    }
    free(s->images);
    free(s->used);
    *s = (struct dkr_stock){0};
}

static void release(struct dkr_pulled *image)
{
    free(image->ref);
    free(image->tag);
}

void dkr_pulled_drop(struct dkr_pulled_list *l, const char *id)
{
    size_t kept = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (is_same(l->v[i].id, id)) {
            release(&l->v[i]);
        } else {
            l->v[kept++] = l->v[i];
        }
    }
    l->count = kept;
}

void dkr_pulled_add(struct dkr_pulled_list *l,
                    const char *id,
                    const char *ref,
                    const char *tag,
                    int64_t used_ms)
{
    struct dkr_pulled image = {
        .ref = plug_strdup(ref), .tag = plug_strdup(tag), .used_ms = used_ms};
    size_t len = strlen(id);
    /* The decoder has checked the length. */
    assert(len < sizeof(image.id));
    memcpy(image.id, id, len + 1);
    /* The image may have been pulled before, under the same or another name. */
    dkr_pulled_drop(l, id);
    l->v = plug_realloc(l->v, (l->count + 1) * sizeof(l->v[0]));
    l->v[l->count++] = image;
}

void dkr_pulled_release(struct dkr_pulled_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        release(&l->v[i]);
    }
    free(l->v);
    *l = (struct dkr_pulled_list){0};
}

static const struct dkr_image_seen *find(const struct dkr_stock *s, const char *id)
{
    for (size_t i = 0; i < s->image_count; i++) {
        if (is_same(s->images[i].id, id)) {
            return &s->images[i];
        }
    }
    return NULL;
}

size_t dkr_pulled_compare(struct dkr_pulled_list *l, const struct dkr_stock *s)
{
    size_t before = l->count;
    /* Go backwards, because dropping an entry moves the later ones. */
    for (size_t i = l->count; i-- > 0;) {
        if (find(s, l->v[i].id) == NULL) {
            /* dkr_pulled_drop() compares with this id while it moves entries, so it needs
             * a copy. */
            char id[DKR_ENGINE_ID_SIZE];
            memcpy(id, l->v[i].id, sizeof(id));
            dkr_pulled_drop(l, id);
        }
    }
    return before - l->count;
}

/* Return true if a container uses the image, or if another image is built on it. */
static bool is_in_use(const struct dkr_stock *s, const char *id)
{
    for (size_t i = 0; i < s->used_count; i++) {
        if (is_same(s->used[i], id)) {
            return true;
        }
    }
    /* The engine cannot remove an image on which another one is built. */
    for (size_t i = 0; i < s->image_count; i++) {
        if (is_same(s->images[i].parent, id)) {
            return true;
        }
    }
    return false;
}

/* Return true if the image has only the name that Muster pulled, or no name at all. An
 * image loses its name when a forced pull gives the name to a newer image. */
static bool is_only_ours(const struct dkr_pulled *image,
                         const struct dkr_image_seen *seen)
{
    return seen->tag_count == 0 ||
           (seen->tag_count == 1 && dkr_equal(seen->tag, image->tag));
}

struct dkr_pulled *dkr_pulled_oldest(const struct dkr_pulled_list *l,
                                     const struct dkr_stock *s,
                                     bool (*is_needed)(void *arg, const char *ref),
                                     void *arg)
{
    struct dkr_pulled *oldest = NULL;
    for (size_t i = 0; i < l->count; i++) {
        struct dkr_pulled *image = &l->v[i];
        const struct dkr_image_seen *seen = find(s, image->id);
        if (seen != NULL && !image->is_held && is_only_ours(image, seen) &&
            !is_in_use(s, image->id) && !is_needed(arg, image->ref) &&
            (oldest == NULL || image->used_ms < oldest->used_ms)) {
            oldest = image;
        }
    }
    return oldest;
}
