/* See unpack.h. */
#include "unpack.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "containers/images/packed.h"
#include "kit/alloc.h"
#include "shelf.h"

enum {
    DOWNLOADS_MAX = 4, /* each holds one layer in memory */
    FIRST_LAYER = 2,   /* the manifest and the configuration come before it */
};

/* It always waits for exactly one of a master, a worker and a timer. */
struct download {
    struct img_unpacker *u;
    char *tree;
    struct img_image image; /* count 0: the manifest is not read yet */
    size_t at;              /* the index of the blob that is on its way */
    struct mu_buf layer;
    struct vf_budget budget;
    uint64_t received_bytes;
    unsigned retries;
    struct mu_error err; /* code 0: none */
};

struct unpack_request {
    struct mu_list link;
    struct img_unpacker *u;
    struct mu_task_info *task;
    char *anchor;
    size_t at;                 /* the index in the task's files */
    struct download *download; /* NULL: it waits for its timer, or for a free slot */
    struct mu_timer *timer;
    struct mu_error err; /* code 0: none */
    mu_secrets_cb cb;
    void *arg;
};

static void step_request(void *arg);
static void step_download(void *arg);

static void wake_request(struct unpack_request *q)
{
    if (q->timer == NULL) {
        q->timer = q->u->env->host->timer_start(q->u->env->host, 0, step_request, q);
    }
}

/* ---- downloads ---- */

static void end_download(struct download *d)
{
    struct img_unpacker *u = d->u;
    mu_list_each (struct unpack_request, q, &u->requests, link) {
        if (q->download == d) {
            q->download = NULL;
            q->err = d->err;
        }
        if (q->download == NULL && !u->env->is_stopping) {
            wake_request(q);
        }
    }
    (void)mu_map_remove(&u->downloads, d->tree);
    u->env->busy--;
    img_image_release(&d->image);
    mu_buf_release(&d->layer);
    free(d->tree);
    free(d);
}

static bool is_download_wanted(const struct download *d)
{
    mu_list_each (struct unpack_request, q, &d->u->requests, link) {
        if (q->download == d) {
            return !d->u->env->is_stopping;
        }
    }
    return false;
}

static int verify_digest(struct mu_slice bytes, const char *hex, struct mu_error *err)
{
    char found[IMG_HEX + 1];
    img_shelf_hash(bytes.data, bytes.len, found);
    if (strcmp(found, hex) != 0) {
        return mu_fail(err, MU_E_CORRUPT,
                       "a master has sent a damaged copy of " IMG_SHA "%.12s", hex);
    }
    return 0;
}

static int begin_tree(struct download *d)
{
    uint64_t total_bytes = 0;
    for (size_t i = FIRST_LAYER; i < d->image.count; i++) {
        total_bytes += d->image.blobs[i].size;
    }
    return img_tree_begin(d->tree, total_bytes, &d->budget, &d->err);
}

/* On a worker. */
static void unpack_layer(void *arg)
{
    struct download *d = arg;
    const struct mu_slice layer = {mu_buf_str(&d->layer), d->layer.len};
    if (verify_digest(layer, d->image.blobs[d->at].hex, &d->err) < 0 ||
        (d->at == FIRST_LAYER && begin_tree(d) < 0) ||
        img_tree_add_layer(d->tree, layer, &d->budget, &d->err) < 0) {
        return;
    }
    mu_buf_clear(&d->layer);
    if (++d->at == d->image.count) {
        d->err.code = img_tree_complete(d->tree, &d->err);
    }
}

static void take_manifest(struct download *d, struct mu_slice text)
{
    if (verify_digest(text, d->image.manifest, &d->err) < 0 ||
        img_decode_manifest(text.data, text.len, NULL, &d->image, &d->err) < 0) {
        return;
    }
    if (!d->image.is_packed || d->image.count <= FIRST_LAYER) {
        (void)mu_fail(&d->err, MU_E_INVALID,
                      "'blob' names a container image, or has no layers");
    }
}

static void
on_blob_piece(void *arg, const char *from, const struct mu_http_answer *answer)
{
    struct download *d = arg;
    const struct mu_host *host = d->u->env->host;
    bool has_news = img_registry_learn(d->u->registry, from, answer);
    d->retries = answer->status == 200 ? 0 : d->retries + 1;
    if (answer->status == 404 && d->retries > 1) {
        (void)mu_fail(&d->err, MU_E_NOT_FOUND,
                      "no master has them. Upload them again with 'muster compose up'");
    } else if (d->retries > IMG_RETRIES_MAX) {
        (void)mu_fail(&d->err, MU_E_UNAVAILABLE, "the masters have not sent them: %s",
                      img_failure(answer));
    } else if (answer->status != 200) {
        (void)host->timer_start(host, has_news ? 0 : IMG_RETRY_MS, step_download, d);
        return;
    } else if (d->image.count == 0) {
        take_manifest(d, (struct mu_slice){answer->body, answer->body_len});
    } else if (answer->body_len == 0 ||
               mu_buf_append(&d->layer, answer->body, answer->body_len) < 0) {
        (void)mu_fail(&d->err, MU_E_CORRUPT, "a layer is truncated or too large");
    }
    d->received_bytes += answer->body_len;
    d->u->received_bytes += answer->body_len;
    step_download(d);
}

static void step_download(void *arg)
{
    struct download *d = arg;
    const struct mu_host *host = d->u->env->host;
    if (d->err.code < 0 || d->at == d->image.count || !is_download_wanted(d)) {
        end_download(d);
    } else if (d->image.count == 0) {
        img_registry_ask(d->u->registry, d->image.manifest, 0, on_blob_piece, d);
    } else if (d->layer.len < d->image.blobs[d->at].size) {
        img_registry_ask(d->u->registry, d->image.blobs[d->at].hex, d->layer.len,
                         on_blob_piece, d);
    } else if (host->work(host, unpack_layer, step_download, d) < 0) {
        (void)mu_fail(&d->err, -EAGAIN, "the agent cannot start a thread");
        end_download(d);
    }
}

static void await_download(struct unpack_request *q, const char *name, const char *tree)
{
    struct img_unpacker *u = q->u;
    q->download = mu_map_get(&u->downloads, tree);
    if (q->download != NULL || u->downloads.count == DOWNLOADS_MAX) {
        return;
    }
    struct download *d = PLUG_NEW(struct download);
    *d = (struct download){.u = u, .tree = plug_strdup(tree), .at = FIRST_LAYER};
    mu_buf_init(&d->layer, PLUG_PACKED_LAYER_MAX);
    if (!img_parse_name(name, &d->image)) {
        (void)mu_fail(&d->err, MU_E_INVALID, "'%s' is not the name of a blob", name);
    }
    (void)mu_map_put(&u->downloads, tree, d);
    u->env->busy++;
    q->download = d;
    step_download(d);
}

/* ---- requests ---- */

/* Returns false if the tree is missing. */
static bool mount_tree(struct mu_task_info *task, const char *target, const char *tree)
{
    struct stat st;
    mu_auto_free char *root = plug_format("%s/" PLUG_PACKED_ROOT, tree);
    if (lstat(root, &st) < 0) {
        return false;
    }
    (void)mu_volumes_add(&task->container.volumes, target, root, true);
    /* The agent creates mount points in these. A file there would change its owner. */
    if (S_ISDIR(st.st_mode)) {
        mu_strings_add(&task->own_volumes, root);
    }
    return true;
}

static void step_request(void *arg)
{
    struct unpack_request *q = arg;
    const struct mu_files *files = &q->task->files;
    mu_auto_free char *failure = NULL;
    q->timer = NULL;
    for (; failure == NULL && q->at < files->count; q->at++) {
        const struct mu_task_file *f = &files->v[q->at];
        mu_auto_free char *tree = NULL;
        if (f->kind != MU_FILE_BLOB) {
            continue;
        }
        if (q->err.code < 0 ||
            img_trees_claim(&q->u->trees, f->source, q->anchor, &tree, &q->err) < 0) {
            failure = plug_format("the files of %s: %s", f->path, q->err.text);
        } else if (!mount_tree(q->task, f->path, tree)) {
            await_download(q, f->source, tree);
            return;
        }
    }
    mu_secrets_cb cb = q->cb;
    void *cb_arg = q->arg;
    img_unpack_cancel(q);
    cb(cb_arg, failure != NULL ? MU_E_IMAGE : 0, failure, NULL);
}

void *img_unpack_begin(struct img_unpacker *u,
                       struct mu_task_info *task,
                       const char *anchor,
                       mu_secrets_cb cb,
                       void *arg)
{
    struct unpack_request *q = PLUG_NEW(struct unpack_request);
    *q = (struct unpack_request){
        .u = u, .task = task, .anchor = plug_strdup(anchor), .cb = cb, .arg = arg};
    mu_list_append(&u->requests, &q->link);
    wake_request(q);
    return q;
}

void img_unpack_cancel(void *request)
{
    struct unpack_request *q = request;
    q->u->env->host->timer_cancel(q->u->env->host, q->timer);
    mu_list_remove(&q->link);
    free(q->anchor);
    free(q);
}

uint64_t img_unpack_progress(const void *request, struct mu_buf *out)
{
    const struct unpack_request *q = request;
    if (q->download == NULL) {
        (void)mu_buf_puts(out, "waiting to fetch its files until other downloads finish");
        return q->u->received_bytes;
    }
    (void)mu_buf_printf(out, "fetching the files of %s from the masters: %" PRIu64 " MiB",
                        q->task->files.v[q->at].path, q->download->received_bytes >> 20);
    return q->download->received_bytes;
}

void img_unpacker_init(struct img_unpacker *u, struct img_registry *registry)
{
    *u = (struct img_unpacker){
        .env = registry->env,
        .registry = registry,
        .trees = {.env = registry->env, .unpacking = &u->downloads}};
    mu_list_init(&u->requests);
}

void img_unpacker_release(struct img_unpacker *u)
{
    mu_map_release(&u->downloads);
    free(u->trees.dir);
}
