/* See surplus.h. */
#include "surplus.h"

#include "base/hash.h"
#include "base/map.h"
#include "containers/images/built.h"
#include "containers/images/ids.h"
#include "kit/alloc.h"
#include "kit/texts.h"

enum { RECORD_HEAD_BYTES = 450, RECORD_BLOB_BYTES = 106, RECORD_COPY_BYTES = 160 };

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return text != NULL ? mu_hash64(hash, text, strlen(text)) : hash;
}

uint64_t img_hash_images(const struct mu_app *app)
{
    uint64_t hash = hash_text(0, plug_image_id_of(app));
    for (size_t i = 0; i < plug_image_count(app); i++) {
        const struct plug_image image = plug_image_at(app, i);
        hash = hash_text(hash_text(hash, image.name), image.digest);
    }
    for (size_t i = 0; i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        hash = hash_text(hash, f->kind == MU_FILE_BLOB ? f->source : NULL);
    }
    return hash;
}

void img_judge_versions(struct img_version *v, size_t count, bool is_deploying)
{
    struct img_version *last_good = NULL, *before = NULL;
    bool seeks_other = false;
    for (size_t i = 0; i < count; i++) {
        if (!v[i].is_good) {
            /* A deployment may have begun at any version since the last good one. */
            v[i].need = is_deploying && last_good == NULL ? IMG_WAY_BACK : IMG_SPARE;
        } else if (last_good == NULL || v[i].images == last_good->images) {
            last_good = &v[i];
            v[i].need = IMG_WAY_BACK;
            seeks_other = true;
        } else {
            v[i].need = before == NULL ? IMG_WAY_BACK : IMG_OLD;
            before = seeks_other ? &v[i] : before;
            seeks_other = false;
        }
    }
    /* After a rollback, the next one goes on from the version that was restored. But its
     * image must not block the release that mends the fault. */
    if (before != NULL && before->need == IMG_OLD) {
        before->need = IMG_PREVIEWED;
    }
}

bool img_names_build(const struct mu_app *app, const struct mu_strings *names)
{
    const char *id = plug_image_id_of(app);
    bool does = id != NULL && plug_is_listed(names, id);
    for (size_t i = 0; !does && i < plug_image_count(app); i++) {
        const struct plug_image image = plug_image_at(app, i);
        if (!plug_image_is_by_tag(&image)) {
            continue;
        }
        mu_auto_free char *own = plug_image_plain_name(image.name);
        for (size_t k = 0; !does && k < names->count; k++) {
            mu_auto_free char *name = plug_image_plain_name(names->v[k]);
            /* An administrator may write an ID in place of a name. */
            does = strcmp(own, name) == 0 || strcmp(image.name, names->v[k]) == 0;
        }
    }
    return does;
}

enum img_need img_need_of_copy(enum img_need need)
{
    if (need == IMG_RUNNING) {
        return IMG_COPY_IN_USE;
    }
    return need == IMG_WAY_BACK ? IMG_OLD : IMG_SPARE;
}

uint64_t img_record_bytes(const struct img_image *image)
{
    size_t copy_bytes =
        RECORD_COPY_BYTES + image->platforms.count * (IMG_PLATFORM_SIZE + 3);
    return (image->copy_of[0] != '\0' ? copy_bytes : 0) + RECORD_HEAD_BYTES +
           2 * strlen(image->repository) + RECORD_BLOB_BYTES * image->count +
           (image->build != NULL ? strlen(",\"build\":") + strlen(image->build) : 0);
}

static uint64_t bytes_beyond(const struct mu_map *blobs, const struct img_image *image)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < image->count; i++) {
        const struct img_blob *b = &image->blobs[i];
        bytes += mu_map_get(blobs, b->hex) == NULL ? b->size : 0;
    }
    return bytes;
}

/* Return the size of the blobs that are new in the set. */
static uint64_t gather_blobs(struct mu_map *blobs, const struct img_image *image)
{
    uint64_t bytes = bytes_beyond(blobs, image);
    for (size_t i = 0; i < image->count; i++) {
        (void)mu_map_put(blobs, image->blobs[i].hex, &image->blobs[i]);
    }
    return bytes;
}

static int compare_need(const void *a, const void *b)
{
    const struct img_stored *x = a, *y = b;
    if (x->need != y->need) {
        return x->need < y->need ? -1 : 1;
    }
    if (x->named_ms != y->named_ms) {
        return x->named_ms < y->named_ms ? -1 : 1;
    }
    return strcmp(x->name, y->name);
}

size_t img_choose_surplus(struct img_stored *v,
                          size_t count,
                          const struct img_image *coming,
                          struct img_amount excess)
{
    struct mu_map staying = {0};
    struct img_amount freed = {0};
    mu_auto_free uint64_t *gains = plug_alloc_array(count, sizeof(*gains));
    qsort(v, count, sizeof(*v), compare_need);
    /* A blob goes with the last image that has it. */
    (void)gather_blobs(&staying, coming);
    for (size_t i = count; i-- > 0;) {
        gains[i] = gather_blobs(&staying, v[i].image);
    }
    mu_map_release(&staying);
    size_t chosen = 0;
    while (freed.blob_bytes < excess.blob_bytes ||
           freed.record_bytes < excess.record_bytes) {
        if (chosen == count || v[chosen].need >= IMG_AWAITED) {
            return 0;
        }
        freed.blob_bytes += gains[chosen];
        freed.record_bytes += img_record_bytes(v[chosen].image);
        chosen++;
    }
    return chosen;
}

size_t img_choose_surplus_copies(struct img_stored *v,
                                 size_t count,
                                 const struct img_image *coming,
                                 struct img_amount excess)
{
    for (size_t i = 0; i < count; i++) {
        if (v[i].image->copy_of[0] == '\0' || v[i].need >= IMG_COPY_IN_USE) {
            v[i].need = IMG_RUNNING;
        }
    }
    return img_choose_surplus(v, count, coming, excess);
}

static bool is_most_of(uint64_t part, uint64_t whole)
{
    return part > whole - whole / 5;
}

struct img_outlook
img_look_ahead(const struct img_stored *v, size_t count, uint64_t limit_bytes)
{
    struct mu_map blobs = {0};
    struct img_outlook o = {0};
    uint64_t release_bytes = 0;
    for (enum img_need need = IMG_RUNNING; need >= IMG_AWAITED; need--) {
        for (size_t i = 0; i < count; i++) {
            if (v[i].need != need) {
                continue;
            }
            uint64_t bytes = gather_blobs(&blobs, v[i].image);
            o.firm.blob_bytes += bytes;
            o.firm.record_bytes += img_record_bytes(v[i].image);
            /* The next release probably replaces as many bytes as the last one. */
            if (need == IMG_WAY_BACK && bytes > release_bytes) {
                release_bytes = bytes;
            }
        }
    }
    mu_map_release(&blobs);
    o.lacks_bytes = is_most_of(o.firm.blob_bytes, limit_bytes) ||
                    o.firm.blob_bytes + release_bytes > limit_bytes;
    o.lacks_records = is_most_of(o.firm.record_bytes, IMG_RECORDS_BYTES_MAX);
    return o;
}
