#include "unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/parse.h"
#include "feed.h"
#include "images/program_calls.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "marks.h"

/* Docker downloads as many at once, so registries expect that. */
enum { WORKERS = 3 };

struct layer {
    const char *path;
    char *partial, *report;
    const struct img_archive *archives;
    size_t archive_count;
    uint64_t size_bytes;
    bool is_taken, needs_lower;
};

struct unpacking {
    struct layer *layers;
    size_t layer_count;
    struct img_archive *archives;
    int progress_fd;
    pthread_mutex_t lock; /* for the rest, and for `is_taken` */
    struct nat_unpack_progress progress;
    int code;
    struct mu_error *err;
};

struct worker {
    struct unpacking *u;
    struct img_source *source;
    pthread_t thread;
};

static bool parse_archive(const char *text, struct img_archive *out)
{
    const char *size = text + 2 * sizeof(out->blob);
    if (strlen(text) <= 2 * sizeof(out->blob)) {
        return false;
    }
    memcpy(out->blob, text, IMG_DIGITS);
    memcpy(out->diff_id, text + sizeof(out->blob), IMG_DIGITS);
    return mu_parse_u64(size, &out->size_bytes, NULL) == 0;
}

static int parse_layers(struct unpacking *u, char **args)
{
    size_t count = 0;
    while (args[count] != NULL) {
        count++;
    }
    u->layers = plug_alloc_array(count + 1, sizeof(*u->layers));
    u->archives = plug_alloc_array(count + 1, sizeof(*u->archives));
    for (size_t i = 0; i < count; i++) {
        if (args[i][0] != '+') {
            u->layers[u->layer_count++] =
                (struct layer){.path = args[i],
                               .partial = plug_format("%s.partial", args[i]),
                               .report = plug_format("%s.report", args[i]),
                               .archives = &u->archives[i + 1],
                               .is_taken = args[i][0] == '/'};
        } else if (i > 0 && parse_archive(args[i] + 1, &u->archives[i])) {
            u->layers[u->layer_count - 1].archive_count++;
            u->layers[u->layer_count - 1].size_bytes += u->archives[i].size_bytes;
            u->progress.all_bytes += u->archives[i].size_bytes;
        } else {
            return mu_fail(u->err, MU_E_INVALID, "'%s' names no archive", args[i]);
        }
    }
    return 0;
}

static void on_progress(void *arg, size_t more_bytes)
{
    struct unpacking *u = arg;
    pthread_mutex_lock(&u->lock);
    u->progress.done_bytes += more_bytes;
    /* This fails on a full disk, and the unpacking then says so. */
    (void)!pwrite(u->progress_fd, &u->progress, sizeof(u->progress), 0);
    pthread_mutex_unlock(&u->lock);
}

/* The largest layer comes first, so that the threads end at about the same time. */
static struct layer *take_layer(struct unpacking *u)
{
    struct layer *best = NULL;
    pthread_mutex_lock(&u->lock);
    for (size_t i = 0; u->code == 0 && i < u->layer_count; i++) {
        struct layer *layer = &u->layers[i];
        if (!layer->is_taken && (best == NULL || layer->size_bytes > best->size_bytes)) {
            best = layer;
        }
    }
    if (best != NULL) {
        best->is_taken = true;
    }
    pthread_mutex_unlock(&u->lock);
    return best;
}

static int check_call(int result, const char *path, struct mu_error *err)
{
    int rc = -errno;
    return result < 0 ? mu_fail(err, rc, "make '%s': %s", path, mu_strerror(rc)) : 0;
}

static int unpack_layer(const struct worker *w, struct layer *layer, struct mu_error *err)
{
    int rc = check_call(mkdir(layer->partial, 0755), layer->partial, err);
    for (size_t i = 0; rc == 0 && i < layer->archive_count; i++) {
        const struct img_feed_ask ask = {.archive = &layer->archives[i],
                                         .dir = layer->partial,
                                         .report = layer->report,
                                         .has_lower = layer > w->u->layers,
                                         .has_earlier = i > 0,
                                         .on_progress = on_progress,
                                         .arg = w->u};
        rc = img_feed(w->source, &ask, err);
        rc = rc < 0 ? mu_wrap(err, rc, "layer %.12s", ask.archive->blob)
                    : img_marks_hide(layer->report, layer->partial, &layer->needs_lower,
                                     err);
    }
    return rc < 0 || layer->needs_lower
               ? rc
               : check_call(rename(layer->partial, layer->path), layer->path, err);
}

static void *work(void *arg)
{
    const struct worker *w = arg;
    struct unpacking *u = w->u;
    struct mu_error err;
    for (struct layer *layer; (layer = take_layer(u)) != NULL;) {
        int rc = unpack_layer(w, layer, &err);
        pthread_mutex_lock(&u->lock);
        if (rc < 0 && u->code == 0) {
            u->code = mu_fail(u->err, rc, "%s", err.text);
        }
        pthread_mutex_unlock(&u->lock);
    }
    return NULL;
}

static int run_workers(struct unpacking *u, const char *source)
{
    struct worker workers[WORKERS] = {0};
    size_t started = 0;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < WORKERS; i++) {
        workers[i].u = u;
        rc = img_source_open(source, &workers[i].source, u->err);
    }
    /* This thread is the last worker, so the work is done even if no thread starts. */
    while (rc == 0 && started + 1 < WORKERS &&
           pthread_create(&workers[started].thread, NULL, work, &workers[started]) == 0) {
        started++;
    }
    if (rc == 0) {
        (void)work(&workers[WORKERS - 1]);
    }
    for (size_t i = 0; i < WORKERS; i++) {
        if (i < started) {
            (void)pthread_join(workers[i].thread, NULL);
        }
        img_source_close(workers[i].source);
    }
    return rc < 0 ? rc : u->code;
}

/* Complete the layers that had to wait for those below them. */
static int complete_layers(const struct unpacking *u)
{
    struct mu_strings lower = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < u->layer_count; i++) {
        const struct layer *layer = &u->layers[i];
        if (layer->needs_lower) {
            rc = img_marks_inherit(layer->report, layer->partial, &lower, u->err);
        }
        if (layer->needs_lower && rc == 0) {
            rc = check_call(rename(layer->partial, layer->path), layer->path, u->err);
        }
        mu_strings_add(&lower, layer->path);
    }
    mu_strings_release(&lower);
    return rc;
}

int img_unpack(char **args, struct mu_error *err)
{
    struct unpacking u = {.lock = PTHREAD_MUTEX_INITIALIZER, .err = err};
    u.progress_fd = open(NAT_PROGRESS_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    int rc = check_call(u.progress_fd, NAT_PROGRESS_FILE, err);
    if (rc == 0) {
        rc = parse_layers(&u, args + 1);
    }
    if (rc == 0) {
        on_progress(&u, 0);
        rc = run_workers(&u, args[0]);
    }
    if (rc == 0) {
        rc = complete_layers(&u);
    }
    for (size_t i = 0; i < u.layer_count; i++) {
        free(u.layers[i].partial);
        free(u.layers[i].report);
    }
    free(u.layers);
    free(u.archives);
    plug_close(u.progress_fd);
    return rc;
}
