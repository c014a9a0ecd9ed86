#include "pulled.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "containers/docker/text.h"
#include "containers/images/built.h"
#include "kit/alloc.h"
#include "names.h"

/* A command may be about to save and push the build that has a service's name. */
enum { NEW_BUILD_MS = 3600 * 1000 };

/* Compare two ids. In some answers, Podman leaves out the prefix "sha256:". */
static bool is_same(const char *a, const char *b)
{
    static const char prefix[] = "sha256:";
    size_t len = strlen(prefix);
    return dkr_equal(dkr_starts_with(a, prefix) ? a + len : a,
                     dkr_starts_with(b, prefix) ? b + len : b);
}

void dkr_seen_release(struct dkr_image_seen *seen)
{
    free(seen->tag);
    mu_strings_release(&seen->names);
}

void dkr_stock_release(struct dkr_stock *s)
{
    for (size_t i = 0; i < s->image_count; i++) {
        dkr_seen_release(&s->images[i]);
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
    for (size_t i = 0; i < l->count; i++) {
        if (is_same(l->v[i].id, id) && dkr_equal(l->v[i].ref, ref)) {
            mu_text_set(&l->v[i].tag, tag);
            l->v[i].used_ms = used_ms;
            release(&image);
            return;
        }
    }
    l->v = plug_realloc(l->v, (l->count + 1) * sizeof(l->v[0]));
    l->v[l->count++] = image;
}

void dkr_pulled_release(struct dkr_pulled_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        release(&l->v[i]);
    }
    free(l->v);
    mu_pairs_release(&l->runs);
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
    l->count = 0;
    for (size_t i = 0; i < before; i++) {
        if (find(s, l->v[i].id) == NULL) {
            release(&l->v[i]);
        } else {
            l->v[l->count++] = l->v[i];
        }
    }
    return before - l->count;
}

static bool has_entry(const struct dkr_pulled_list *l, const char *id)
{
    for (size_t i = 0; i < l->count; i++) {
        if (is_same(l->v[i].id, id)) {
            return true;
        }
    }
    return false;
}

bool dkr_pulled_note(struct dkr_pulled_list *l,
                     const struct dkr_image_seen *seen,
                     const char *ref,
                     int64_t now_ms)
{
    bool is_known = plug_image_is_pushed(ref) || has_entry(l, seen->id);
    /* An image with more names was on the engine before the pull. Muster did not download
     * it, so Muster does not remove it. */
    if (!is_known && seen->tag_count > 1) {
        return false;
    }
    bool gave_tag = seen->tag_count == 1 && strchr(ref, '@') == NULL;
    dkr_pulled_add(l, seen->id, ref, gave_tag ? seen->tag : "", now_ms);
    return true;
}

/* Return true if a mark of the image contains this text. */
static bool has_mark(const struct dkr_image_seen *seen, const char *text)
{
    for (size_t i = 0; i < seen->names.count; i++) {
        if (plug_image_is_mark(seen->names.v[i]) &&
            strstr(seen->names.v[i], text) != NULL) {
            return true;
        }
    }
    return false;
}

/* A stage is the cache of its build, and goes after it. */
static bool is_stage_of_present_build(const struct dkr_stock *s,
                                      const struct dkr_image_seen *stage)
{
    for (size_t i = 0; i < s->image_count; i++) {
        const char *id = s->images[i].id, *colon = strchr(id, ':');
        mu_auto_free char *mark = plug_format(PLUG_BUILD_MARK "%.*s-", PLUG_SHORT_ID,
                                              colon != NULL ? colon + 1 : id);
        if (has_mark(stage, mark)) {
            return true;
        }
    }
    return false;
}

size_t
dkr_pulled_adopt(struct dkr_pulled_list *l, const struct dkr_stock *s, int64_t now_ms)
{
    size_t before = l->count;
    for (size_t i = 0; i < s->image_count; i++) {
        if (has_mark(&s->images[i], "") && !has_entry(l, s->images[i].id)) {
            dkr_pulled_add(l, s->images[i].id, "", "", now_ms);
        }
    }
    for (size_t i = 0; i < l->count; i++) {
        struct dkr_pulled *image = &l->v[i];
        const struct dkr_image_seen *seen =
            image->ref[0] == '\0' ? find(s, image->id) : NULL;
        if (seen != NULL) {
            bool is_new =
                has_mark(seen, PLUG_NAME_MARK) && now_ms - image->used_ms < NEW_BUILD_MS;
            image->is_held =
                is_new || image->is_held || is_stage_of_present_build(s, seen);
        }
    }
    return l->count - before;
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

static bool pull_gave_name(const struct dkr_pulled *image, const char *name)
{
    if (strchr(name, '@') != NULL) {
        return dkr_same_repository(name, image->ref) ||
               dkr_same_repository(name, image->tag);
    }
    /* For a pushed image, 0.3.0 has stored the tag that the user's copy had. */
    return dkr_same_name(name, image->ref) ||
           (dkr_equal(name, image->tag) && !plug_image_is_pushed(image->ref));
}

static bool is_our_name(const struct dkr_pulled_list *l,
                        const struct dkr_image_seen *seen,
                        const char *name)
{
    for (size_t i = 0; i < l->count; i++) {
        if (is_same(l->v[i].id, seen->id) && pull_gave_name(&l->v[i], name)) {
            return true;
        }
    }
    return (plug_image_is_pushed(name) && strchr(name, '@') != NULL) ||
           dkr_name_is_built(&seen->names, name);
}

/* An image may have no name at all. It loses its name when a forced pull gives the name
 * to a newer image. */
static bool is_only_ours(const struct dkr_pulled_list *l,
                         const struct dkr_image_seen *seen)
{
    for (size_t i = 0; i < seen->names.count; i++) {
        if (!is_our_name(l, seen, seen->names.v[i])) {
            return false;
        }
    }
    return true;
}

struct dkr_pulled *dkr_pulled_oldest(const struct dkr_pulled_list *l,
                                     const struct dkr_stock *s,
                                     bool (*is_needed)(void *arg, const char *ref),
                                     void *arg)
{
    struct dkr_pulled *oldest = NULL;
    for (size_t i = 0; i < s->image_count; i++) {
        const struct dkr_image_seen *seen = &s->images[i];
        struct dkr_pulled *latest = NULL;
        bool stays = false;
        for (size_t k = 0; k < l->count; k++) {
            struct dkr_pulled *image = &l->v[k];
            if (is_same(image->id, seen->id)) {
                stays = stays || image->is_held || is_needed(arg, image->ref);
                latest =
                    latest == NULL || image->used_ms > latest->used_ms ? image : latest;
            }
        }
        for (size_t k = 0; latest != NULL && k < seen->names.count; k++) {
            stays = stays || is_needed(arg, seen->names.v[k]);
        }
        if (latest != NULL && !stays &&
            (oldest == NULL || latest->used_ms < oldest->used_ms) &&
            is_only_ours(l, seen) && !is_in_use(s, seen->id)) {
            oldest = latest;
        }
    }
    return oldest;
}

static bool has_run_by_tag(const struct dkr_pulled_list *l, const char *id)
{
    for (size_t i = 0; i < l->runs.count; i++) {
        if (is_same(l->runs.v[i].value, id)) {
            return true;
        }
    }
    return false;
}

bool dkr_stock_names_of_build(const struct dkr_pulled_list *l,
                              const struct dkr_stock *s,
                              const char *id,
                              struct mu_strings *out)
{
    const struct dkr_image_seen *seen = find(s, id);
    assert(seen != NULL);
    /* A project takes the marks off its old builds, which another project may need. */
    if (!has_mark(seen, "") && !has_run_by_tag(l, id)) {
        return false;
    }
    mu_strings_add(out, seen->id);
    for (size_t i = 0; i < seen->tag_count; i++) {
        if (!plug_image_is_mark(seen->names.v[i])) {
            mu_strings_add(out, seen->names.v[i]);
        }
    }
    return true;
}

const char *dkr_stock_extra_name(const struct dkr_stock *s, const char *id)
{
    const struct dkr_image_seen *seen = find(s, id);
    assert(seen != NULL);
    const struct mu_strings *names = &seen->names;
    bool has_extra = seen->tag_count > 1;
    for (size_t i = 1; i < names->count; i++) {
        has_extra = has_extra || !dkr_same_repository(names->v[0], names->v[i]);
    }
    /* The marks go last, because they say whose the other names are. */
    for (size_t i = 0; has_extra && i < names->count; i++) {
        if (!plug_image_is_mark(names->v[i])) {
            return names->v[i];
        }
    }
    return has_extra ? names->v[0] : NULL;
}
