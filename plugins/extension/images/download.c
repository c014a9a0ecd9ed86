/* See download.h, and "Pull" in the OCI distribution specification. */
#include "download.h"

#include <inttypes.h>

#include "kit/alloc.h"
#include "origins.h"
#include "room.h"

enum {
    /* The HTTP client cannot slow a sender down, so a blob comes in ranges. */
    RANGE_BYTES = 8 * 1024 * 1024,
    RANGE_MS = 120 * 1000,
    MISSES_MAX = 3, /* in a row */
};

/* Each step has one call under way. */
enum download_step {
    DOWNLOAD_BEGIN,
    DOWNLOAD_TEST,
    DOWNLOAD_MANIFEST, /* or the indexes, and then the manifest */
    DOWNLOAD_SCAN,     /* measures the disk */
    DOWNLOAD_FETCH,
    DOWNLOAD_WRITE,
    DOWNLOAD_RECORD, /* waits for a majority of the masters */
};

struct img_download {
    struct img_records *r;
    struct img_origin origin;
    enum download_step step;
    struct img_image image; /* `manifest` is the digest that is asked for next */
    struct img_search search;
    char *owner; /* of the files */
    char *platform;
    char *manifest; /* its bytes */
    char *piece;
    struct mu_strings digests; /* of the blobs whose files it must remove */
    const struct img_blob *blob;
    uint64_t offset;
    size_t piece_len;
    unsigned misses;
    bool only_tests, lacks_platform, is_over;
    enum img_access access;
    struct mu_error failure;
    img_download_cb cb; /* NULL: cancelled */
    void *arg;
};

static void step(struct img_download *d);

/* Does the shelf have a part or a receipt of this blob from another sender? */
static bool is_of_others(const struct img_shelf *shelf, const char *receipt)
{
    mu_map_foreach (e, &shelf->files) {
        if (strncmp(e->key, receipt, IMG_HEX + 1) == 0 &&
            strncmp(e->key, receipt, strlen(receipt)) != 0) {
            return true;
        }
    }
    return false;
}

/* This includes the files of an earlier attempt that a restart has cut off. A blob
 * without a record must go too, because it would look like the rest of a lost registry.
 */
static void remove_files(struct img_download *d)
{
    const struct img_copies *c = d->r->copies;
    for (size_t i = 0; i < d->digests.count; i++) {
        const char *hex = d->digests.v[i];
        char part[IMG_FILE_NAME_SIZE], receipt[IMG_FILE_NAME_SIZE];
        img_shelf_name(hex, d->owner, ".part", part);
        img_shelf_name(hex, d->owner, "", receipt);
        bool is_written = d->step == DOWNLOAD_WRITE && strcmp(d->blob->hex, hex) == 0;
        if (is_written || mu_map_get(&c->shelf->files, part) != NULL) {
            img_shelf_remove(c->shelf, part);
        }
        if (!is_written && mu_map_get(&c->shelf->files, receipt) == NULL) {
            continue;
        }
        if (c->leads && mu_map_get(&c->wanted, hex) == NULL &&
            !is_of_others(c->shelf, receipt)) {
            img_shelf_remove(c->shelf, hex);
        }
        img_shelf_remove(c->shelf, receipt);
    }
    mu_strings_release(&d->digests);
}

static void finish(struct img_download *d)
{
    const struct img_download_end end = {
        .failure = d->failure.code < 0 ? d->failure.text : NULL,
        .access = d->access,
        .lacking_platform = d->lacks_platform ? d->platform : NULL};
    remove_files(d);
    if (d->cb != NULL) {
        d->cb(d->arg, &end);
    }
    d->r->env->busy--;
    img_origin_close(&d->origin);
    img_search_release(&d->search);
    img_image_release(&d->image);
    free(d->owner);
    free(d->platform);
    free(d->manifest);
    free(d->piece);
    free(d);
}

static void fail_by_answer(struct img_download *d, const struct mu_http_answer *answer)
{
    if (img_origin_verdict(answer) == IMG_REFUSED) {
        (void)mu_fail(&d->failure, MU_E_IMAGE,
                      "the registry refuses the stored credentials. Deploy again with "
                      "--with-registry-auth");
    } else {
        img_origin_fail(d->r->env, &d->origin, img_failure(answer), &d->failure);
    }
}

/* ---- what the calls report ---- */

static void take_test(struct img_download *d, const struct mu_http_answer *answer)
{
    enum img_verdict verdict = img_origin_verdict(answer);
    d->is_over = true;
    if (verdict == IMG_UNKNOWN) {
        fail_by_answer(d, answer);
    } else {
        /* Some registries hide a private image instead of refusing it. */
        d->access = verdict == IMG_ACCEPTED ? IMG_PUBLIC : IMG_PRIVATE;
    }
}

/* The chain of digests proves that the copy is the image which the release names. */
static void take_manifest(struct img_download *d, const struct mu_http_answer *answer)
{
    char hex[IMG_HEX + 1];
    struct mu_error err;
    img_shelf_hash(answer->body, answer->body_len, hex);
    if (strcmp(hex, d->image.manifest) != 0) {
        img_origin_fail(d->r->env, &d->origin, "the manifest has another digest",
                        &d->failure);
        return;
    }
    int rc =
        img_search_take(&d->search, (struct mu_slice){answer->body, answer->body_len},
                        d->platform, &d->image, &err);
    if (rc < 0 || d->image.is_packed) {
        (void)mu_fail(&d->failure, MU_E_UNSUPPORTED, "the masters cannot store it: %s",
                      rc < 0 ? err.text : "it is no container image");
    } else if (rc == IMG_SEARCH_NO_PLATFORM) {
        d->lacks_platform = true;
        d->is_over = true;
    } else if (rc == IMG_SEARCH_FOUND) {
        d->manifest = plug_copy(answer->body, answer->body_len);
        for (size_t i = 0; i < d->image.count; i++) {
            mu_strings_add(&d->digests, d->image.blobs[i].hex);
        }
    }
}

static void take_range(struct img_download *d, const struct mu_http_answer *answer)
{
    /* A registry may ignore the range. The blob's digest covers all other mistakes. */
    bool is_whole = answer->status == 200 && answer->body_len == d->blob->size;
    if (is_whole || (answer->status == 206 && answer->body_len > 0 &&
                     answer->body_len <= d->blob->size - d->offset)) {
        d->offset = is_whole ? 0 : d->offset;
        d->piece = plug_copy(answer->body, answer->body_len);
        d->piece_len = answer->body_len;
        d->misses = 0;
    } else if (img_origin_verdict(answer) != IMG_UNKNOWN || ++d->misses > MISSES_MAX) {
        fail_by_answer(d, answer);
    }
}

static void on_registry_answer(void *arg, const struct mu_http_answer *answer)
{
    struct img_download *d = arg;
    if (d->step == DOWNLOAD_TEST) {
        take_test(d, answer);
    } else if (d->step == DOWNLOAD_FETCH) {
        take_range(d, answer);
    } else if (answer->status == 200) {
        take_manifest(d, answer);
    } else {
        fail_by_answer(d, answer);
    }
    step(d);
}

static void on_shelf_done(void *arg, int status, struct mu_slice why)
{
    struct img_download *d = arg;
    free(mu_steal(&d->piece));
    if (status < 0) {
        (void)mu_fail(&d->failure, status, "the leader cannot store it: %s",
                      (const char *)why.data);
    }
    step(d);
}

static void on_recorded(void *arg, int status, const char *text)
{
    struct img_download *d = arg;
    d->is_over = true;
    if (status != 200) {
        (void)mu_fail(&d->failure, MU_E_UNAVAILABLE,
                      "the masters have not stored it. %.*s", (int)strlen(text) - 1,
                      text);
    }
    step(d);
}

/* ---- the calls ---- */

/* Each of these returns false after a failure, when no call is under way. */
static bool ask_registry(struct img_download *d,
                         enum download_step next,
                         const char *kind,
                         const char *hex,
                         const char *range)
{
    mu_auto_free char *path = plug_format("%s/" IMG_SHA "%s", kind, hex);
    const struct plug_repository_ask ask = {.method = "GET",
                                            .path = path,
                                            .range = range,
                                            .max_body = range != NULL ? RANGE_BYTES
                                                                      : IMG_MANIFEST_MAX,
                                            .timeout_ms = RANGE_MS};
    d->step = next;
    return plug_repository_ask(d->origin.repository, &ask, on_registry_answer, d);
}

static void write_piece(struct img_download *d)
{
    d->step = DOWNLOAD_WRITE;
    img_shelf_write(d->r->copies->shelf, d->blob, d->owner, d->offset,
                    (struct mu_slice){d->piece, d->piece_len}, on_shelf_done, d);
}

/* A digest is no secret, and the project chooses the registry. So a blob of another
 * project must be downloaded again, as it must be pushed again. */
static const struct img_blob *find_missing_blob(const struct img_download *d)
{
    const struct img_shelf *shelf = d->r->copies->shelf;
    const struct img_blob *missing = NULL;
    struct mu_map recorded = {0};
    img_records_of_group(d->r, d->image.repository, &recorded);
    for (size_t i = 0; i < d->image.count && missing == NULL; i++) {
        const struct img_blob *b = &d->image.blobs[i];
        char receipt[IMG_FILE_NAME_SIZE];
        img_shelf_name(b->hex, d->owner, "", receipt);
        if (!img_shelf_has(shelf, b) || (mu_map_get(&recorded, b->hex) == NULL &&
                                         mu_map_get(&shelf->files, receipt) == NULL)) {
            missing = b;
        }
    }
    mu_map_release(&recorded);
    return missing;
}

static void record_image(struct img_download *d)
{
    struct img_image image = d->image;
    d->image.blobs = NULL;
    d->image.count = 0;
    image.platforms = (struct mu_strings){0};
    mu_strings_copy(&image.platforms, &d->image.platforms);
    d->step = DOWNLOAD_RECORD;
    img_records_add(d->r, &image, on_recorded, d);
}

static bool continue_blobs(struct img_download *d)
{
    const struct img_blob *b = find_missing_blob(d);
    /* A push or another download may have taken the room since the last blob. */
    if ((b == NULL || b != d->blob) && !img_room_admits_copy(d->r, &d->image)) {
        (void)mu_fail(&d->failure, MU_E_LIMIT,
                      "the image store has no room for it. Raise --images_size of the "
                      "masters, or free some with 'muster image delete'");
        return false;
    }
    d->blob = b;
    if (b == NULL) {
        record_image(d);
        return true;
    }
    if (b == d->image.blobs) {
        d->offset = 0;
        d->piece = plug_copy(d->manifest, b->size);
        d->piece_len = b->size;
        write_piece(d);
        return true;
    }
    d->offset = img_shelf_offset(d->r->copies->shelf, b, d->owner);
    uint64_t end = b->size - d->offset > RANGE_BYTES ? d->offset + RANGE_BYTES : b->size;
    mu_auto_free char *range =
        plug_format("bytes=%" PRIu64 "-%" PRIu64, d->offset, end - 1);
    return ask_registry(d, DOWNLOAD_FETCH, "blobs", b->hex, range);
}

static bool begin_next_call(struct img_download *d)
{
    if (d->only_tests) {
        d->step = DOWNLOAD_TEST;
        return img_origin_test(&d->origin, on_registry_answer, d);
    }
    if (d->manifest == NULL) {
        return ask_registry(d, DOWNLOAD_MANIFEST, "manifests", d->image.manifest, NULL);
    }
    if (d->step == DOWNLOAD_MANIFEST) {
        d->step = DOWNLOAD_SCAN;
        img_shelf_scan(d->r->copies->shelf, on_shelf_done, d);
        return true;
    }
    if (d->piece != NULL) {
        write_piece(d);
        return true;
    }
    return continue_blobs(d);
}

static void step(struct img_download *d)
{
    if (d->failure.code == 0 && !d->r->store.is_loaded) {
        (void)mu_fail(&d->failure, MU_E_NOT_LEADER, "the leader has changed");
    }
    bool goes_on = d->cb != NULL && !d->is_over && d->failure.code == 0;
    if (goes_on && begin_next_call(d)) {
        return;
    }
    if (goes_on && d->failure.code == 0) {
        (void)mu_fail(&d->failure, MU_E_UNAVAILABLE,
                      "the leader cannot send a request to the registry");
    }
    finish(d);
}

static void on_begun(void *arg)
{
    step(arg);
}

struct img_download *img_download_begin(struct img_records *r,
                                        const struct img_download_ask *ask,
                                        img_download_cb cb,
                                        void *arg)
{
    struct img_download *d = PLUG_NEW(struct img_download);
    struct mu_error err;
    *d = (struct img_download){.r = r,
                               .search.hash = img_shelf_hash,
                               .platform = plug_strdup(ask->platform),
                               .only_tests = ask->config == NULL,
                               .cb = cb,
                               .arg = arg};
    r->env->busy++;
    if (img_origin_open(r->env, ask->image, ask->config, &d->origin, &err) < 0) {
        (void)mu_fail(&d->failure, MU_E_INVALID,
                      "the leader cannot sign in with the stored credentials: %s",
                      err.text);
    } else if (d->only_tests) {
        /* A test needs neither a name in the store nor a hash. */
    } else if (!img_parse_name(ask->claim, &d->image)) {
        (void)mu_fail(&d->failure, MU_E_INVALID,
                      "the project's name is not valid in the name of an image");
    } else if (img_shelf_load_hash(&err) < 0) {
        (void)mu_fail(&d->failure, err.code, "the leader cannot store it: %s", err.text);
    }
    memcpy(d->image.copy_of, d->image.manifest, sizeof(d->image.copy_of));
    d->owner = plug_format("%s/", d->image.repository);
    (void)r->env->host->timer_start(r->env->host, 0, on_begun, d); /* never cancelled */
    return d;
}

void img_download_cancel(struct img_download *d)
{
    if (d == NULL) {
        return;
    }
    d->cb = NULL;
    remove_files(d);
    if (d->step == DOWNLOAD_RECORD) {
        img_records_abandon(d->r, d);
    } else if (d->origin.repository != NULL) {
        plug_repository_abort(d->origin.repository);
    }
}
