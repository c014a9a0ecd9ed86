/* See routes.h. */
#include "routes.h"

#include <errno.h>
#include <inttypes.h>

#include <muster/time.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "platforms.h"
#include "room.h"

enum {
    UPLOAD_PIECE_MAX = 4 * 1024 * 1024,
    LEADER_WAIT_MS = 10 * 1000,
    ANSWER_MS = 3600 * 1000, /* the leader itself gives up a push that stalls */
    MIB = 1024 * 1024,
    UNRECORDED_MAX = 4096, /* parts and receipts; each takes memory, however small */
};

/* A request that waits for the disk or for the store. */
struct request {
    struct img_routes *r;
    struct mu_http_exchange *x;
    struct img_image image;
    struct img_blob blob; /* of a PUT */
    char *name;
    mu_http_handler_cb again; /* when old images have given way */
};

static struct request *begin_request(struct img_routes *r, struct mu_http_exchange *x)
{
    struct request *q = PLUG_NEW(struct request);
    *q = (struct request){.r = r, .x = x};
    return q;
}

static void end_request(struct request *q)
{
    img_image_release(&q->image);
    free(q->name);
    free(q);
}

static void begin_json(struct mu_buf *json, struct mu_jw *w)
{
    mu_buf_init(json, IMG_TEXT_MAX);
    mu_jw_init(w, json);
    mu_jw_object_begin(w);
}

/* ---- who may ask ---- */

/* The functions of this part answer the request if they return false. */
static bool has_records(struct img_routes *r, struct mu_http_exchange *x)
{
    struct mu_error err;
    if (!r->records->store.is_loaded || r->env->is_stopping) {
        plug_refuse(r->env->host, x, 503,
                    "The leader has not loaded the list of images. Try again.");
    } else if (strcmp(r->env->host->http_request_of(x)->method, "GET") != 0 &&
               img_shelf_load_hash(&err) < 0) {
        plug_refuse(r->env->host, x, 409, "The leader cannot keep images: %s.", err.text);
    } else {
        return true;
    }
    return false;
}

static bool
admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    return has_records(arg, x);
}

static bool is_allowed(const struct img_env *env,
                       struct mu_http_exchange *x,
                       enum mu_action action,
                       const char *repository)
{
    mu_auto_free char *app = plug_format("/%s", repository);
    return env->host->may(env->host, env->host->http_request_of(x)->principal, action,
                          app);
}

static bool
may_change(struct img_routes *r, struct mu_http_exchange *x, const char *repository)
{
    bool may = is_allowed(r->env, x, MU_ACTION_CHANGE_APPS, repository);
    if (!may) {
        plug_refuse(r->env->host, x, 403,
                    "You may not change the app '/%s', nor its images.", repository);
    }
    return may;
}

/* Return the request with its decoded body, or NULL. */
static struct request *
take_post(struct img_routes *r, struct mu_http_exchange *x, mu_http_handler_cb again)
{
    const struct mu_http_request *req = r->env->host->http_request_of(x);
    struct mu_error err;
    struct request *q = begin_request(r, x);
    q->again = again;
    if (img_decode(req->body, req->body_len, &q->image, &err) < 0) {
        plug_refuse(r->env->host, x, 400, "The request is not valid: %s.", err.text);
    } else if (may_change(r, x, q->image.repository)) {
        return q;
    }
    end_request(q);
    return NULL;
}

static void refuse_disk(const struct request *q, int status, const char *why)
{
    plug_refuse(q->r->env->host, q->x,
                status == -ECANCELED ? 503
                : status == -ENOSPC  ? 413
                                     : 409,
                "The leader %s cannot store the image: %s.%s",
                q->r->env->host->master_address(q->r->env->host), why,
                status == -ENOSPC ? " Free space there, or restart its muster-master so "
                                    "that another master leads."
                                  : "");
}

/* ---- room ---- */

/* A part or a receipt of a push that has no record yet. */
struct unfinished {
    const char *name; /* a key of the shelf */
    uint64_t size, needed_ms;
};

/* --images_size counts the blobs of records, and unfinished pushes. Those of other groups
 * give way, or else one abandoned push could block all others until it expires. */
struct usage {
    uint64_t firm_bytes, other_bytes;
    size_t own_count, other_count, cap;
    struct unfinished *others; /* the caller frees the array */
};

static struct usage measure_usage(const struct request *q)
{
    const struct mu_map *files = &q->r->shelf->files,
                        *wanted = &q->r->records->copies->wanted;
    struct usage u = {0};
    char own[IMG_FILE_NAME_SIZE];
    img_shelf_name("", q->image.repository, "", own);
    mu_map_foreach (e, wanted) {
        u.firm_bytes += ((const struct img_blob *)e->value)->size;
    }
    mu_map_foreach (e, files) {
        const char *owner = e->key + IMG_HEX;
        const struct img_file *f = e->value;
        uint64_t size = f->size;
        if (owner[0] == '\0' || strcmp(owner, ".copy.part") == 0) {
            continue;
        }
        if (strstr(owner, ".part") == NULL &&
            mu_map_get_len(wanted, e->key, IMG_HEX) == NULL) {
            const struct img_file *blob = mu_map_get_len(files, e->key, IMG_HEX);
            size = blob != NULL ? blob->size : 0;
        }
        if (strncmp(owner, own, strlen(own)) == 0) {
            u.firm_bytes += size;
            u.own_count++;
        } else {
            u.others = plug_grow(u.others, u.other_count, &u.cap, sizeof(*u.others));
            u.others[u.other_count++] = (struct unfinished){e->key, size, f->needed_ms};
            u.other_bytes += size;
        }
    }
    return u;
}

static bool has_room(const struct request *q, const struct usage *u, uint64_t more_bytes)
{
    if (more_bytes == 0 || u->firm_bytes + more_bytes <= q->r->env->size_bytes) {
        return true;
    }
    plug_refuse(q->r->env->host, q->x, 413,
                "The image needs %" PRIu64
                " MiB more, but images and this group's unfinished pushes use %" PRIu64
                " of %" PRIu64
                " MiB, and %s. Free some with 'muster image delete', or raise "
                "--images_size of the masters.",
                (more_bytes + MIB - 1) / MIB, u->firm_bytes / MIB,
                q->r->env->size_bytes / MIB, img_room_obstacle(q->r->records));
    return false;
}

static void on_room_made(void *arg, int status, const char *text)
{
    struct request *q = arg;
    if (status != 200) {
        plug_refuse(q->r->env->host, q->x, status, "%s", text);
    } else if (has_records(q->r, q->x)) {
        q->again(q->r, q->x, q->r->env->host->http_request_of(q->x));
    }
    end_request(q);
}

static void on_downloads_gone(void *arg, int status, struct mu_slice why)
{
    (void)status, (void)why; /* the request itself reports a disk that fails */
    on_room_made(arg, 200, NULL);
}

/* Returns true if the request is answered, or starts again when old images have gone. */
static bool waits_for_room(const struct request *q, uint64_t total_bytes)
{
    struct request *later = begin_request(q->r, q->x);
    later->again = q->again;
    if (total_bytes > img_copies_limit(q->r->records->copies) &&
        img_keeper_give_way(q->r->keeper)) {
        img_shelf_scan(q->r->shelf, on_downloads_gone, later);
        return true;
    }
    int rc = img_room_make(q->r->records, &q->image, total_bytes, on_room_made, later);
    if (rc < 0) {
        on_room_made(later, 503,
                     "The leader has not loaded the apps and jobs. Try again.");
    } else if (rc == 0) {
        end_request(later);
    }
    return rc != 0;
}

/* In a full store, two pushes at a time are usual. So old images give way before the
 * unfinished pushes of other groups, if that is enough. */
static bool
evicts_for(const struct request *q, const struct usage *u, uint64_t more_bytes)
{
    uint64_t total_bytes = u->firm_bytes + more_bytes;
    return (u->other_bytes > 0 && waits_for_room(q, total_bytes + u->other_bytes)) ||
           waits_for_room(q, total_bytes);
}

static int compare_age(const void *a, const void *b)
{
    const struct unfinished *x = a, *y = b;
    return (x->needed_ms > y->needed_ms) - (x->needed_ms < y->needed_ms);
}

static void drop_unfinished(const struct img_routes *r, const struct unfinished *old)
{
    const struct img_copies *copies = r->records->copies;
    mu_auto_free char *hex = plug_copy(old->name, IMG_HEX);
    const struct img_file *blob = mu_map_get(&r->shelf->files, hex);
    r->env->host->log(r->env->host, MU_INFO, "an unfinished push gives way to another",
                      "file=%s", old->name);
    /* A receipt takes its blob along, unless a record or a later push has named that. */
    if (strstr(old->name, ".part") == NULL && blob != NULL && copies->may_sweep &&
        blob->needed_ms <= old->needed_ms && mu_map_get(&copies->wanted, hex) == NULL) {
        img_shelf_remove(r->shelf, hex);
    }
    img_shelf_remove(r->shelf, old->name);
}

/* Answer the request if the piece does not fit. Only bytes that have really arrived push
 * others out, the oldest first. */
static bool make_room(const struct request *q, size_t piece_bytes)
{
    const struct img_routes *r = q->r;
    const struct img_blob *b = &q->blob,
                          *known = mu_map_get(&r->records->copies->wanted, b->hex);
    uint64_t had = img_shelf_offset(r->shelf, b, q->image.repository);
    struct usage u = measure_usage(q);
    mu_auto_free struct unfinished *others = u.others;
    if (had == 0 && ++u.own_count > UNRECORDED_MAX) {
        plug_refuse(r->env->host, q->x, 413,
                    "This group has %d blobs of unfinished pushes. The leader drops them "
                    "after --images_keep.",
                    UNRECORDED_MAX);
        return false;
    }
    /* A lost blob of a record is counted already. */
    bool is_lost = known != NULL && known->size == b->size && !img_shelf_has(r->shelf, b);
    uint64_t more_bytes = is_lost ? 0 : b->size - had;
    /* Another push may have taken the room that was made for this one. */
    if (evicts_for(q, &u, more_bytes) || !has_room(q, &u, more_bytes)) {
        return false;
    }
    for (size_t i = 0; i < u.other_count &&
                       (u.own_count + u.other_count - i > UNRECORDED_MAX ||
                        u.firm_bytes + u.other_bytes + piece_bytes > r->env->size_bytes);
         i++) {
        if (i == 0) {
            qsort(others, u.other_count, sizeof(*others), compare_age);
        }
        u.other_bytes -= others[i].size;
        drop_unfinished(r, &others[i]);
    }
    (void)img_copies_sweep(r->records->copies, more_bytes);
    return true;
}

/* ---- pushing ---- */

/* A digest is no secret, so a group must have sent a blob itself. */
static bool
has_sent(const struct request *q, const struct mu_map *recorded, const struct img_blob *b)
{
    const struct mu_host *host = q->r->env->host;
    char name[IMG_FILE_NAME_SIZE];
    img_shelf_name(b->hex, q->image.repository, "", name);
    struct img_file *receipt = mu_map_get(&q->r->shelf->files, name);
    struct img_file *file = mu_map_get(&q->r->shelf->files, b->hex);
    if (!img_shelf_has(q->r->shelf, b) ||
        (receipt == NULL && mu_map_get(recorded, b->hex) == NULL)) {
        return false;
    }
    /* The push relies on the blob, so neither it nor its record may go now. */
    file->needed_ms = host->now_ms(host);
    struct img_record *record = mu_map_get(recorded, b->hex);
    if (receipt != NULL) {
        receipt->needed_ms = file->needed_ms;
    } else {
        record->asked_ms = file->needed_ms;
    }
    return true;
}

static bool has_disk(const struct request *q, uint64_t more_bytes)
{
    const struct img_routes *r = q->r;
    uint64_t free_bytes = r->shelf->free_bytes;
    if (more_bytes <= img_copies_limit(r->records->copies)) {
        free_bytes += img_copies_sweep(r->records->copies, more_bytes);
    }
    if (more_bytes > 0 && free_bytes < r->env->reserve_bytes + more_bytes) {
        refuse_disk(q, -ENOSPC, IMG_NO_ROOM);
        return false;
    }
    return true;
}

static void answer_missing(struct request *q)
{
    const struct img_shelf *shelf = q->r->shelf;
    struct mu_map recorded = {0};
    struct mu_buf json;
    struct mu_jw w;
    uint64_t to_send = 0, to_count = 0;
    img_records_of_group(q->r->records, q->image.repository, &recorded);
    begin_json(&json, &w);
    plug_kv_array(&w, "missing");
    for (size_t i = 0; i < q->image.count; i++) {
        const struct img_blob *b = &q->image.blobs[i];
        if (!has_sent(q, &recorded, b)) {
            uint64_t offset = img_shelf_offset(shelf, b, q->image.repository);
            mu_jw_object_begin(&w);
            img_write_digest(&w, "digest", b->hex);
            plug_kv_uint(&w, "offset", offset);
            mu_jw_object_end(&w);
            to_send += b->size - offset;
            to_count += mu_map_get(&recorded, b->hex) == NULL ? b->size - offset : 0;
        }
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    const struct usage u = measure_usage(q);
    if (!evicts_for(q, &u, to_count) && has_disk(q, to_send) &&
        has_room(q, &u, to_count)) {
        img_reply(q->r->env, q->x, 200, &json);
    }
    free(u.others);
    mu_buf_release(&json);
    mu_map_release(&recorded);
}

static void on_scanned(void *arg, int status, struct mu_slice why)
{
    struct request *q = arg;
    if (status < 0) {
        refuse_disk(q, status, why.data);
    } else if (has_records(q->r, q->x)) {
        answer_missing(q);
    }
    end_request(q);
}

static void
on_missing(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct request *q = take_post(arg, x, on_missing);
    (void)req;
    if (q != NULL) {
        /* A job has no versions, so only this look shows that its last push was used. */
        (void)img_find_users(q->r->records);
        img_shelf_scan(q->r->shelf, on_scanned, q);
    }
}

static void on_uploaded(void *arg, int status, struct mu_slice why)
{
    struct request *q = arg;
    struct mu_map recorded = {0};
    struct mu_buf json;
    struct mu_jw w;
    uint64_t offset = img_shelf_offset(q->r->shelf, &q->blob, q->image.repository);
    /* Another push of the group may have finished the blob meanwhile. */
    if (status == MU_E_CONFLICT) {
        img_records_of_group(q->r->records, q->image.repository, &recorded);
    }
    bool is_whole =
        (status == 0 || status == MU_E_CONFLICT) && has_sent(q, &recorded, &q->blob);
    if (status == 0 || is_whole) {
        begin_json(&json, &w);
        plug_kv_uint(&w, "offset", is_whole ? q->blob.size : offset);
        mu_jw_object_end(&w);
        img_reply(q->r->env, q->x, 200, &json);
    } else if (status == MU_E_CONFLICT) {
        plug_refuse(q->r->env->host, q->x, 409,
                    "The leader has only %" PRIu64 " bytes of this blob. Push again.",
                    offset);
    } else if (status == MU_E_CORRUPT) {
        plug_refuse(q->r->env->host, q->x, 400,
                    "The bytes do not have the digest " IMG_SHA "%s, and were dropped.",
                    q->blob.hex);
    } else {
        refuse_disk(q, status, why.data);
    }
    mu_map_release(&recorded);
    end_request(q);
}

static void
on_upload(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct img_routes *r = arg;
    struct request *q = begin_request(r, x);
    char *repository = q->image.repository;
    struct img_blob *b = &q->blob;
    uint64_t offset;
    q->again = on_upload;
    if (!img_parse_digest(req->params[0], b->hex) ||
        mu_http_query_get(req->query, "repository", 0, repository,
                          sizeof(q->image.repository)) < 0 ||
        !img_is_repository(repository) || !img_query_number(req, "offset", &offset) ||
        !img_query_number(req, "size", &b->size) || b->size > IMG_SIZE_MAX) {
        plug_refuse(
            r->env->host, x, 400,
            "The path must end with sha256:DIGEST?repository=NAME&offset=N&size=N.");
    } else if (req->body_len == 0 || req->body_len > UPLOAD_PIECE_MAX ||
               offset + req->body_len > b->size) {
        plug_refuse(r->env->host, x, req->body_len > UPLOAD_PIECE_MAX ? 413 : 400,
                    "A piece has 1 byte to 4 MiB, and must end within the blob's size.");
    } else if (may_change(r, x, repository) && make_room(q, req->body_len)) {
        img_shelf_write(r->shelf, b, repository, offset,
                        (struct mu_slice){req->body, req->body_len}, on_uploaded, q);
        return;
    }
    end_request(q);
}

static void on_changed(void *arg, int status, const char *text)
{
    struct request *q = arg;
    struct mu_buf json;
    struct mu_jw w;
    begin_json(&json, &w);
    mu_jw_kv_string(&w, status == 200 ? "name" : "message",
                    status == 200 ? q->name : text);
    mu_jw_object_end(&w);
    img_reply(q->r->env, q->x, status, &json);
    end_request(q);
}

static void refuse_unsent(const struct request *q, const char *hex)
{
    plug_refuse(q->r->env->host, q->x, 409,
                "The leader has not got the blob " IMG_SHA "%s for this group, or with "
                "another size. Push again.",
                hex);
}

static void on_manifest_read(void *arg, int status, struct mu_slice text)
{
    struct request *q = arg;
    struct img_routes *r = q->r;
    struct mu_map recorded = {0};
    struct mu_error err;
    if (!has_records(r, q->x)) {
        end_request(q);
        return;
    }
    img_records_of_group(r->records, q->image.repository, &recorded);
    const struct img_file *file = mu_map_get(&r->shelf->files, q->image.manifest);
    struct img_blob manifest = {.size = file != NULL ? file->size : 0};
    memcpy(manifest.hex, q->image.manifest, sizeof(manifest.hex));
    const char *unsent =
        status < 0 || !has_sent(q, &recorded, &manifest) ? manifest.hex : NULL;
    status = unsent != NULL ? 0
                            : img_decode_manifest(text.data, text.len, img_shelf_hash,
                                                  &q->image, &err);
    for (size_t i = 0; unsent == NULL && i < q->image.count; i++) {
        unsent =
            has_sent(q, &recorded, &q->image.blobs[i]) ? NULL : q->image.blobs[i].hex;
    }
    mu_map_release(&recorded);
    if (status < 0) {
        plug_refuse(r->env->host, q->x, 400, "The manifest is refused: %s.", err.text);
    } else if (unsent != NULL) {
        refuse_unsent(q, unsent);
    } else {
        q->name = img_format_name(&q->image);
        img_records_add(r->records, &q->image, on_changed, q);
        r->waits_cb(r->arg);
        return;
    }
    end_request(q);
}

static void
on_push(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct request *q = take_post(arg, x, on_push);
    (void)req;
    if (q != NULL && q->image.manifest[0] == '\0') {
        plug_refuse(q->r->env->host, x, 400,
                    "The request is not valid: it has no 'manifest'.");
        end_request(q);
    } else if (q != NULL) {
        img_shelf_read(q->r->shelf, q->image.manifest, 0, on_manifest_read, q);
    }
}

/* ---- listing and deleting ---- */

struct listing {
    struct img_routes *r;
    struct mu_http_exchange *x;
    struct mu_jw w;
    char repository[IMG_REPOSITORY_MAX + 2]; /* "": all */
    const struct img_record *record;         /* NULL: the image waits for its majority */
};

static void list_image(void *arg, const struct img_image *image)
{
    struct listing *l = arg;
    const struct img_env *env = l->r->env;
    const struct img_copies *copies = l->r->records->copies;
    if ((l->repository[0] != '\0' && strcmp(l->repository, image->repository) != 0) ||
        !is_allowed(env, l->x, MU_ACTION_VIEW_APPS, image->repository)) {
        return;
    }
    mu_auto_free char *name = img_format_name(image);
    char pushed[MU_TIME_TEXT];
    size_t count = img_copies_count(copies, image);
    uint64_t size = 0;
    for (size_t i = 0; i < image->count; i++) {
        size += image->blobs[i].size;
    }
    mu_time_format(l->record != NULL ? image->pushed_ms : env->host->wall_ms(env->host),
                   pushed);
    mu_jw_object_begin(&l->w);
    mu_jw_kv_string(&l->w, "name", name);
    mu_jw_kv_string(&l->w, "repository", image->repository);
    img_write_digest(&l->w, "digest", image->manifest);
    mu_jw_kv_string(&l->w, "image_id", image->id);
    if (image->copy_of[0] != '\0') {
        img_write_digest(&l->w, "copy_of", image->copy_of);
    }
    /* A viewer who knows the source could test guesses of build arguments against it. */
    if (is_allowed(env, l->x, MU_ACTION_CHANGE_APPS, image->repository)) {
        img_write_build(&l->w, image);
    }
    plug_kv_uint(&l->w, "size", size);
    mu_jw_kv_string(&l->w, "pushed", pushed);
    plug_kv_uint(&l->w, "copies", count);
    plug_kv_uint(&l->w, "masters", copies->masters);
    mu_jw_kv_string(&l->w, "state",
                    l->record == NULL                    ? "uploading"
                    : !img_copies_suffice(copies, image) ? "missing"
                    : count < copies->masters            ? "stored"
                                                         : "complete");
    plug_kv_array(&l->w, "used_by");
    for (size_t i = 0; l->record != NULL && i < l->record->users.count; i++) {
        if (is_allowed(env, l->x, MU_ACTION_VIEW_APPS, l->record->users.v[i] + 1)) {
            mu_jw_string(&l->w, l->record->users.v[i]);
        }
    }
    mu_jw_array_end(&l->w);
    mu_jw_kv_bool(&l->w, "runs", l->record != NULL && l->record->runs);
    mu_jw_object_end(&l->w);
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct listing l = {.r = arg, .x = x};
    struct mu_buf json;
    int len = mu_http_query_get(req->query, "repository", 0, l.repository,
                                sizeof(l.repository));
    if (len != MU_E_NOT_FOUND && (len < 0 || !img_is_repository(l.repository))) {
        plug_refuse(l.r->env->host, x, 400,
                    "'repository' must be a name such as shop/web.");
        return;
    }
    (void)img_find_users(l.r->records); /* without the apps, the list names no users */
    begin_json(&json, &l.w);
    plug_kv_array(&l.w, "images");
    img_records_each_waiting(l.r->records, list_image, &l);
    mu_map_foreach (e, &l.r->records->by_name) {
        l.record = e->value;
        list_image(&l, &l.record->image);
    }
    mu_jw_array_end(&l.w);
    mu_jw_kv_bool(&l.w, "keeps_builds", true);
    img_write_platforms(l.r->env, &l.w);
    mu_jw_object_end(&l.w);
    img_reply(l.r->env, x, 200, &json);
}

static void
on_delete(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct img_routes *r = arg;
    struct img_image parsed;
    char name[MU_STORE_KEY_MAX + 1];
    if (mu_http_query_get(req->query, "name", 0, name, sizeof(name)) < 0 ||
        !img_parse_name(name, &parsed)) {
        plug_refuse(r->env->host, x, 400,
                    "Give the image's whole name, as 'muster image list' shows it.");
        return;
    }
    if (!may_change(r, x, parsed.repository)) {
        return;
    }
    const struct img_record *record = mu_map_get(&r->records->by_name, name);
    int rc = record != NULL ? img_find_users(r->records) : 0;
    if (record == NULL || record->is_leaving) {
        plug_refuse(r->env->host, x, 404, "The masters have no image '%s'.", name);
    } else if (rc < 0 && rc != MU_E_UNSUPPORTED) {
        plug_refuse(r->env->host, x, 503,
                    "The leader has not loaded the apps and jobs. Try again.");
    } else if (record->runs) {
        const char *user = record->users.v[0];
        plug_refuse(r->env->host, x, 409,
                    "The image is in use by %s. Change or remove that first.",
                    is_allowed(r->env, x, MU_ACTION_VIEW_APPS, user + 1) ? user
                                                                         : "another app");
    } else {
        struct request *q = begin_request(r, x);
        q->name = plug_strdup(name);
        img_records_remove(r->records, name, on_changed, q);
    }
}

int img_routes_add(struct img_routes *r, struct mu_error *err)
{
    r->env->routes.to_leader.wait_ms = LEADER_WAIT_MS;
    r->env->routes.to_leader.refuse = plug_refuse_with_reason;
    r->env->routes.to_leader.relays.answer_ms = ANSWER_MS;
    static const struct plug_route rows[] = {
        {"GET", IMG_PATH, MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_list},
        {"POST", IMG_PATH "/missing", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_missing},
        {"PUT", IMG_PATH "/blobs/{digest}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_upload},
        {"POST", IMG_PATH, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_push},
        {"DELETE", IMG_PATH, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_delete},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = r, .admit = admit};
    return plug_routes_add(&r->env->routes, &table, err);
}
