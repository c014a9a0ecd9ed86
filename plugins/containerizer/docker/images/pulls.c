#include "pulls.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/app.h>

#include "codec_images.h"
#include "containers/docker/text.h"
#include "containers/images/pins.h"
#include "engine/codec_answers.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "names.h"
#include "pull_stream.h"
#include "syncs.h"

enum {
    INSPECT_TIMEOUT_MS = 30000,
    PROGRESS_LOG_MS = 10000,
    /* While the engine unpacks a large layer, it reports nothing for minutes. */
    STALL_MS = 600000,
    PATH_MAX_BYTES = 4096,
    LAYERS_MAX = 256,
};

struct dkr_image_wait {
    struct image *image;
    struct dkr_image_wait *next;
    char app[MU_APP_ID_MAX]; /* "": the task is of no app, pod or job */
    bool may_use_present;    /* the pull is only for tasks of other groups */
    dkr_image_cb cb;
    void *arg;
};

struct layer {
    char id[64];
    int64_t current, total;
};

/* An image that tasks wait for. All of these tasks have the same credentials. */
struct image {
    struct dkr_images *images;
    struct image *next;
    char *ref;
    char *credentials; /* NULL: none */
    char *credentials_origin;
    bool must_pull, is_pulling, is_done;
    /* Why the pull with credentials has failed. The present pull has none. NULL: none. */
    char *refusal;
    bool is_foreign; /* to one of the tasks */
    struct dkr_call *call;
    struct dkr_sync *sync;
    struct mu_timer *timer; /* progress and stall */
    struct dkr_image_wait *waits;

    struct dkr_pull_stream stream;
    uint64_t started_ms, heard_ms;
    uint64_t mark; /* changes whenever the pull has made progress */
    /* The engine is unpacking or verifying a layer, and may report nothing. */
    bool is_unpacking;
    char error[DKR_TEXT_SIZE]; /* an error that the pull reported */
    /* The last report that is not about a layer. */
    char status[128];
    struct layer *layers;
    size_t layer_count;
};

struct dkr_images {
    const struct mu_host *host;
    struct dkr_engine *engine;
    struct image *first;
    dkr_image_new_cb on_new;
    void *on_new_arg;
    struct dkr_instance *syncer; /* NULL: nothing is synced */
};

struct dkr_images *dkr_images_create(const struct mu_host *host,
                                     struct dkr_engine *engine)
{
    struct dkr_images *images = plug_alloc(sizeof(*images));
    images->host = host;
    images->engine = engine;
    return images;
}

void dkr_images_on_new(struct dkr_images *images, dkr_image_new_cb cb, void *arg)
{
    images->on_new = cb;
    images->on_new_arg = arg;
}

void dkr_images_sync_with(struct dkr_images *images, struct dkr_instance *in)
{
    images->syncer = in;
}

void dkr_images_destroy(struct dkr_images *images)
{
    if (images != NULL) {
        assert(images->first == NULL);
        free(images);
    }
}

static void image_free(struct image *image)
{
    image->images->host->timer_cancel(image->images->host, image->timer);
    dkr_sync_cancel(image->sync);
    dkr_pull_stream_release(&image->stream);
    free(image->layers);
    free(image->ref);
    free(image->credentials);
    free(image->credentials_origin);
    free(image->refusal);
    free(image);
}

static void image_done(struct image *image, enum dkr_outcome outcome, const char *text)
{
    /* A callback may ask for the same image again. That must begin a new check, so take
     * this image off the list first. */
    PLUG_UNLINK(&image->images->first, image);
    image->is_done = true;
    while (image->waits != NULL) {
        /* is_done keeps dkr_images_cancel() from freeing the image if a callback cancels
         * another wait. */
        struct dkr_image_wait *wait = image->waits;
        image->waits = wait->next;
        wait->cb(wait->arg, wait->may_use_present ? DKR_OK : outcome,
                 wait->may_use_present ? "" : text);
        free(wait);
    }
    image_free(image);
}

static void image_refused(struct image *image, const char *why)
{
    /* Users see this text in the task's status. So the text names the image. It also says
     * where the credentials came from, or why there are none. */
    char text[DKR_TEXT_SIZE + 832];
    const char *origin = image->credentials_origin;
    const char *what = image->is_pulling ? "pulled" : "inspected";
    /* The advice comes before the engine's text, because a status cuts long messages. */
    bool is_pin = image->is_pulling && strchr(image->ref, '@') != NULL &&
                  plug_image_has_tag(image->ref);
    const char *advice = is_pin ? "(to run a loaded copy instead, give it a tag that no "
                                  "registry has, on every host) "
                                : "";
    if (image->is_foreign) {
        advice = "(the host's image of this name was built for another group, so build "
                 "or push your own, or give the agent --docker_share_builds) ";
    }
    (void)snprintf(text, /* may be cut */
                   sizeof(text), "image '%.256s' cannot be %s: %s%s%s%s%s", image->ref,
                   what, advice, why, *origin == '\0' ? "" : " (", origin,
                   *origin == '\0' ? "" : ")");
    image->images->host->log(image->images->host, MU_WARN,
                             image->is_pulling ? "image cannot be pulled"
                                               : "image cannot be inspected",
                             "image=%s reason=%s credentials=%s", image->ref, why,
                             *origin == '\0' ? "none" : origin);
    image_done(image, DKR_REFUSED, text);
}

/* ---- pull ---- */

static struct layer *layer_of(struct image *image, const char *id)
{
    for (size_t i = 0; i < image->layer_count; i++) {
        if (dkr_equal(image->layers[i].id, id)) {
            return &image->layers[i];
        }
    }
    if (image->layer_count == LAYERS_MAX) {
        /* Only the progress report uses the layers, so it is acceptable to ignore further
         * layers. */
        return NULL;
    }
    image->layers =
        plug_realloc(image->layers, (image->layer_count + 1) * sizeof(image->layers[0]));
    struct layer *layer = &image->layers[image->layer_count++];
    *layer = (struct layer){0};
    (void)snprintf(layer->id, sizeof(layer->id), "%s", id); /* same size */
    return layer;
}

static void on_record(void *arg, const char *record, size_t len)
{
    struct image *image = arg;
    struct dkr_pull_record r;
    struct mu_error err;

    if (dkr_decode_pull_record(record, len, &r, &err) < 0) {
        (void)snprintf(image->error, sizeof(image->error), "%s", err.text); /* fits */
        return;
    }
    if (r.error[0] != '\0') {
        /* The answer began with the status 200, before the engine pulled anything. So the
         * engine reports a later failure as a record in the body. */
        memcpy(image->error, r.error, sizeof(image->error));
    }
    /* During these steps, the engine may report nothing for minutes. See
     * dkr_images_progress(). */
    image->is_unpacking = dkr_starts_with(r.status, "Extracting") ||
                          dkr_starts_with(r.status, "Verifying Checksum");
    if (r.layer[0] == '\0') {
        memcpy(image->status, r.status, sizeof(image->status));
    } else if (r.total > 0) {
        struct layer *layer = layer_of(image, r.layer);
        if (layer != NULL) {
            /* containerd's store repeats its report while a download hangs. */
            if (layer->current == r.current && dkr_equal(r.status, "Downloading")) {
                return;
            }
            layer->current = r.current;
            layer->total = r.total;
        }
    }
    image->heard_ms = image->images->host->now_ms(image->images->host);
    /* The scheduler watches this number. See progress() in struct
     * mu_containerizer_ops. */
    image->mark++;
}

static void on_pull_data(void *arg, const char *data, size_t len)
{
    struct image *image = arg;
    dkr_pull_stream_feed(&image->stream, data, len, on_record, image);
}

static void add_up(const struct image *image, int64_t *out_current, int64_t *out_total)
{
    *out_current = *out_total = 0;
    for (size_t i = 0; i < image->layer_count; i++) {
        *out_current += image->layers[i].current;
        *out_total += image->layers[i].total;
    }
}

static void log_progress(const struct image *image, const char *message)
{
    const struct mu_host *host = image->images->host;
    int64_t current;
    int64_t total;
    add_up(image, &current, &total);
    host->log(host, MU_INFO, message,
              "image=%s seconds=%" PRIu64 " layers=%zu done_bytes=%" PRId64
              " of_bytes=%" PRId64 " status=%s",
              image->ref, (host->now_ms(host) - image->started_ms) / 1000,
              image->layer_count, current, total, image->status);
}

static void on_progress_due(void *arg)
{
    struct image *image = arg;
    const struct mu_host *host = image->images->host;

    image->timer = NULL;
    if (host->now_ms(host) - image->heard_ms >= STALL_MS) {
        /* A registry or a network may hang without an error. The call itself has no time
         * limit, because a large image may take hours. */
        dkr_engine_cancel(image->call);
        image->call = NULL;
        image_refused(image, "the pull made no progress for 10 minutes");
        return;
    }
    log_progress(image, "pulling image");
    image->timer = host->timer_start(host, PROGRESS_LOG_MS, on_progress_due, image);
}

static void on_image_synced(void *arg)
{
    struct image *image = arg;
    image->sync = NULL;
    image_done(image, DKR_OK, "");
}

static void finish_pull(struct image *image)
{
    struct dkr_images *images = image->images;
    bool is_new = dkr_starts_with(image->status, "Status: Downloaded newer image");
    if (is_new && images->on_new != NULL) {
        images->on_new(images->on_new_arg, image->ref, false);
    }
    if (dkr_starts_with(image->status, "Status: Image is up to date") ||
        images->syncer == NULL) {
        image_done(image, DKR_OK, "");
        return;
    }
    images->host->timer_cancel(images->host, mu_steal(&image->timer));
    image->is_unpacking = true; /* a long sync counts as progress too */
    image->sync = dkr_sync_images(images->syncer, on_image_synced, image);
}

static void start_pull(struct image *image);

/* Registries refuse expired credentials even for a public image. Engines have no common
 * form for that refusal, so any failure before the first layer counts. */
static void pull_refused(struct image *image, const char *why)
{
    const struct mu_host *host = image->images->host;
    if (image->layer_count > 0) {
        image_refused(image, why);
    } else if (image->credentials == NULL || image->refusal != NULL) {
        image_refused(image, image->refusal != NULL ? image->refusal : why);
    } else {
        image->refusal = plug_strdup(why);
        image->error[0] = '\0';
        host->timer_cancel(host, mu_steal(&image->timer));
        dkr_pull_stream_release(&image->stream);
        dkr_pull_stream_init(&image->stream);
        start_pull(image);
    }
}

static void on_pulled(void *arg, const struct dkr_reply *reply)
{
    struct image *image = arg;

    image->call = NULL;
    if (reply->outcome == DKR_REFUSED) {
        pull_refused(image, reply->text);
    } else if (reply->outcome != DKR_OK) {
        image_done(image, reply->outcome, reply->text);
    } else if (image->error[0] != '\0') {
        pull_refused(image, image->error);
    } else if (!dkr_pull_stream_is_complete(&image->stream)) {
        /* The answer ended in the middle of a record, so it is unknown whether the pull
         * is complete. */
        image_refused(image, "the engine's report of the pull is not understood");
    } else {
        const struct mu_host *host = image->images->host;
        host->gauge_set(host, "containerizer/docker/image_pull_ms",
                        (double)(host->now_ms(host) - image->started_ms));
        log_progress(image, "image pulled");
        finish_pull(image);
    }
}

/* Append "repo:tag" or "repo@digest" as two query values. A colon before the last slash
 * belongs to a port, not to a tag. */
static void append_ref(struct mu_buf *path, const char *ref)
{
    const char *slash = strrchr(ref, '/');
    const char *name = slash == NULL ? ref : slash;
    const char *cut = strchr(name, '@');
    /* An "@" begins a digest. Without a digest, the last colon begins the tag. */
    if (cut == NULL) {
        cut = strrchr(name, ':');
    }
    char *repo = cut == NULL ? plug_strdup(ref) : plug_copy(ref, (size_t)(cut - ref));
    (void)mu_buf_puts(path, "fromImage=");
    dkr_url_encode(path, repo);
    /* The engine accepts a digest as the value of `tag`, too. */
    (void)mu_buf_puts(path, "&tag=");
    dkr_url_encode(path, cut == NULL ? "latest" : cut + 1);
    free(repo);
}

static void start_pull(struct image *image)
{
    const struct mu_host *host = image->images->host;
    const char *credentials = image->refusal == NULL ? image->credentials : NULL;
    const char *origin = image->refusal == NULL ? image->credentials_origin : "";
    struct mu_buf path;

    image->is_pulling = true;
    image->started_ms = host->now_ms(host);
    image->heard_ms = image->started_ms;
    host->log(host, MU_INFO, "pulling image", "image=%s credentials=%s", image->ref,
              *origin == '\0' ? "none" : origin);
    mu_buf_init(&path, PATH_MAX_BYTES);
    (void)mu_buf_puts(&path, "/images/create?");
    append_ref(&path, image->ref);
    image->call = dkr_engine_ask(image->images->engine,
                                 &(struct dkr_ask){.method = "POST",
                                                   .path = mu_buf_str(&path),
                                                   .registry_auth = credentials,
                                                   .on_data = on_pull_data},
                                 on_pulled, image);
    image->timer = host->timer_start(host, PROGRESS_LOG_MS, on_progress_due, image);
    mu_buf_release(&path);
}

/* ---- is the image there? ---- */

/* A build holds its group's source code. Tasks of other groups get what any other host
 * would give them under its name: the image of a registry, or none. */
static void judge_present(struct image *image, const struct dkr_reply *reply)
{
    struct dkr_image_seen seen;
    if (dkr_decode_image(reply->body, reply->len, &seen, NULL) < 0) {
        return;
    }
    for (struct dkr_image_wait *wait = image->waits; wait != NULL; wait = wait->next) {
        wait->may_use_present = wait->app[0] == '\0' ||
                                !dkr_name_is_foreign(&seen.names, image->ref, wait->app);
        image->is_foreign = image->is_foreign || !wait->may_use_present;
    }
    image->must_pull = image->is_foreign;
    dkr_seen_release(&seen);
}

static void on_inspected(void *arg, const struct dkr_reply *reply)
{
    struct image *image = arg;

    image->call = NULL;
    if (reply->outcome == DKR_OK && !image->must_pull) {
        judge_present(image, reply);
    }
    if (reply->outcome == DKR_OK && !image->must_pull) {
        image_done(image, DKR_OK, "");
    } else if (reply->outcome == DKR_OK ||
               (reply->outcome == DKR_REFUSED && reply->http_status == 404)) {
        /* The engine does not have the image, or a task that joined the wait insists on a
         * pull. */
        start_pull(image);
    } else if (reply->outcome == DKR_REFUSED) {
        image_refused(image, reply->text);
    } else {
        image_done(image, reply->outcome, reply->text);
    }
}

static void start_inspect(struct image *image)
{
    struct mu_buf path;
    mu_buf_init(&path, PATH_MAX_BYTES);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, image->ref);
    (void)mu_buf_puts(&path, "/json");
    image->call = dkr_engine_ask(image->images->engine,
                                 &(struct dkr_ask){.method = "GET",
                                                   .path = mu_buf_str(&path),
                                                   .timeout_ms = INSPECT_TIMEOUT_MS},
                                 on_inspected, image);
    mu_buf_release(&path);
}

/* ---- waiting ---- */

static bool has_credentials(const struct image *image, const char *credentials)
{
    if (image->credentials == NULL || credentials == NULL) {
        return image->credentials == credentials;
    }
    return dkr_equal(image->credentials, credentials);
}

struct dkr_image_wait *dkr_images_ensure(struct dkr_images *images,
                                         const struct dkr_image_ask *ask,
                                         dkr_image_cb cb,
                                         void *arg)
{
    /* Only tasks with the same credentials share a pull, because the registry must check
     * each set of credentials. */
    struct image *image = images->first;
    while (image != NULL && (!dkr_equal(image->ref, ask->ref) ||
                             !has_credentials(image, ask->credentials))) {
        image = image->next;
    }
    bool is_new = image == NULL;
    if (is_new) {
        image = plug_alloc(sizeof(*image));
        image->images = images;
        image->next = images->first;
        image->ref = plug_strdup(ask->ref);
        image->credentials = plug_strdup(ask->credentials);
        image->credentials_origin =
            plug_strdup(ask->credentials_origin == NULL ? "" : ask->credentials_origin);
        dkr_pull_stream_init(&image->stream);
        images->first = image;
    }
    struct dkr_image_wait *wait = plug_alloc(sizeof(*wait));
    *wait = (struct dkr_image_wait){
        .image = image, .next = image->waits, .cb = cb, .arg = arg};
    if (ask->task_id != NULL && !mu_app_of_task(ask->task_id, wait->app)) {
        wait->app[0] = '\0';
    }
    image->waits = wait;
    /* This task may force a pull while the check for another task is under way. In that
     * case, on_inspected() sees must_pull and pulls the image for both tasks. */
    image->must_pull = image->must_pull || ask->force;
    if (is_new && ask->force) {
        start_pull(image);
    } else if (is_new) {
        start_inspect(image);
    }
    return wait;
}

int dkr_images_progress(const struct dkr_image_wait *wait,
                        uint64_t *out_mark,
                        struct mu_buf *text)
{
    struct image *image = wait->image;
    int64_t current;
    int64_t total;

    if (!image->is_pulling) {
        return -ESRCH;
    }
    /* While the engine unpacks a large layer, it reports nothing for minutes. Treat this
     * silence as progress. STALL_MS still limits its length. */
    image->mark += image->is_unpacking ? 1 : 0;
    *out_mark = image->mark;
    add_up(image, &current, &total);
    (void)mu_buf_printf(text, "pulling image '%s'", image->ref);
    if (total > 0) {
        (void)mu_buf_printf(text, ": %" PRId64 " kB of %" PRId64 " kB", current / 1000,
                            total / 1000);
    }
    return 0;
}

void dkr_images_cancel(struct dkr_image_wait *wait)
{
    if (wait == NULL) {
        return;
    }
    struct image *image = wait->image;
    PLUG_UNLINK(&image->waits, wait);
    free(wait);
    if (image->waits == NULL && !image->is_done) {
        /* No task waits for the image any more. The engine may end the pull when the
         * connection closes. */
        if (image->is_pulling) {
            image->images->host->log(image->images->host, MU_INFO, "pull cancelled",
                                     "image=%s", image->ref);
        }
        /* The engine reports the progress only of layers that it lacks. */
        bool may_be_new =
            image->is_pulling && (!image->must_pull || image->layer_count > 0);
        if (image->call != NULL && may_be_new && image->images->on_new != NULL) {
            image->images->on_new(image->images->on_new_arg, image->ref, true);
        }
        dkr_engine_cancel(image->call);
        PLUG_UNLINK(&image->images->first, image);
        image_free(image);
    }
}
