/* See image_gc.h. One round measures the disk, lists the containers, lists the images,
 * removes one image, and measures again. */
#include "image_gc.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec_images.h"
#include "container/container.h"
#include "containers/docker/text.h"
#include "containers/images/codec_gc_config.h"
#include "containers/images/disk.h"
#include "containers/images/pins.h"
#include "engine/engine.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "pulled.h"

enum {
    ASK_TIMEOUT_MS = 60000,
    /* The engine may go on with a cancelled pull for minutes. */
    CANCELLED_PULL_MS = 10000,
    CANCELLED_LOOKS = 60,
    /* Removing a large image from a slow disk takes minutes. */
    REMOVE_TIMEOUT_MS = 600000,
    PATH_MAX_BYTES = 4096,
    /* When a task uses an image, the time of use is written to the stored list only if
     * the stored time is older than this. Otherwise each start of a task would write the
     * file. */
    STORE_USE_MS = 3600000,
    RUNS_MAX = 4096,
};

/* Keeps the list of pulled images in <work_dir>/meta/docker-images.json. Each change
 * writes the whole list again, on a worker thread. Loop thread. */

struct dkr_pulled_file {
    struct dkr_instance *in;
    struct dkr_pulled_list list; /* after a change, call pulled_file_save() */
    /* NULL if the file is not open or there is no work_dir. Then nothing is stored. */
    char *path;
    bool is_saving, is_changed;
};

enum { FILE_MAX_BYTES = 16 * 1024 * 1024 };

struct save {
    struct dkr_pulled_file *file;
    char *path, *text;
    int status;
};

/* On a worker thread: write the list. */
static void on_save(void *arg)
{
    struct save *s = arg;
    char tmp[PATH_MAX_BYTES];
    (void)snprintf(tmp, sizeof(tmp), "%s.new", s->path); /* the length was checked */
    s->status = plug_replace_file(AT_FDCWD, tmp, s->path, 0600, s->text, strlen(s->text));
}

static void pulled_file_save(struct dkr_pulled_file *f);

static void on_saved(void *arg)
{
    struct save *s = arg;
    struct dkr_pulled_file *f = s->file;
    struct dkr_instance *in = f->in;
    f->is_saving = false;
    if (s->status < 0) {
        in->host->log(
            in->host, MU_WARN,
            "list of pulled images cannot be written, the next pull tries again",
            "path=%s error=%s", s->path, mu_strerror(s->status));
    }
    free(s->path);
    free(s->text);
    free(s);
    if (f->is_changed) {
        pulled_file_save(f);
    }
}

static void pulled_file_save(struct dkr_pulled_file *f)
{
    struct dkr_instance *in = f->in;
    if (f->path == NULL || in->is_stopping) {
        return;
    }
    /* If a save is under way, on_saved() begins the next save. */
    f->is_changed = f->is_saving;
    if (f->is_saving) {
        /* Two saves at the same time would write to the same new file. */
        return;
    }
    struct save *s = plug_alloc(sizeof(*s));
    *s = (struct save){.file = f,
                       .path = plug_strdup(f->path),
                       .text = dkr_encode_pulled(&f->list),
                       .status = -ECANCELED};
    f->is_saving = true;
    if (s->text == NULL) {
        /* The list cannot be encoded. Report that as a failed save. */
        plug_jobs_later(&in->jobs, on_saved, s);
    } else {
        plug_jobs_work(&in->jobs, on_save, on_saved, s);
    }
}

/* Read the list. This blocks the loop, but only once, at the start. */
static void read_list(struct dkr_pulled_file *f)
{
    const struct mu_host *host = f->in->host;
    struct mu_error err;
    struct mu_buf text;
    FILE *stream = fopen(f->path, "re");
    if (stream == NULL) {
        /* No image was pulled yet. */
        return;
    }
    mu_buf_init(&text, FILE_MAX_BYTES);
    char piece[1024];
    size_t n = 0;
    do {
        n = fread(piece, 1, sizeof(piece), stream);
        (void)mu_buf_append(&text, piece, n);
    } while (n == sizeof(piece));
    (void)fclose(stream); /* it was only read */
    if (dkr_decode_pulled(mu_buf_str(&text), text.len, &f->list, &err) < 0) {
        host->log(host, MU_WARN,
                  "list of pulled images cannot be read, these images are never removed",
                  "path=%s error=%s", f->path, err.text);
    }
    mu_buf_release(&text);
}

/* Read the list. Call it once, when the work_dir exists. */
static void pulled_file_open(struct dkr_pulled_file *f, struct dkr_instance *in)
{
    const char *work_dir = in->host->work_dir(in->host);
    char path[PATH_MAX_BYTES - 8]; /* space for ".new" */
    f->in = in;
    if (work_dir == NULL || snprintf(path, sizeof(path), "%s/meta/docker-images.json",
                                     work_dir) >= (int)sizeof(path)) {
        /* Without a file, there is no list, and so no image is ever removed. */
        return;
    }
    f->path = plug_strdup(path);
    read_list(f);
}

static void pulled_file_release(struct dkr_pulled_file *f)
{
    dkr_pulled_release(&f->list);
    free(f->path);
    *f = (struct dkr_pulled_file){0};
}

/* Its image may still appear. */
struct cancelled_pull {
    struct cancelled_pull *next;
    char *ref;
    unsigned looks_left;
};

struct dkr_image_gc {
    struct dkr_instance *in;
    struct plug_gc_config config;
    struct dkr_pulled_file file;
    struct dkr_storage storage;
    bool knows_storage;
    char *measured_dir; /* for the log */
    struct mu_timer *timer;
    struct cancelled_pull *cancelled;
    struct mu_timer *cancelled_timer;
    bool is_busy; /* a round is under way */
    /* The disk was short of space at the last measurement. */
    bool was_short;
    /* A warning was already logged that the disk is short of space and that no image can
     * be removed. */
    bool has_warned;
    struct dkr_stock stock;
    char removing[DKR_ENGINE_ID_SIZE];
    bool removes_name; /* only one of that image's names goes */
    bool lacks_leader; /* in this round */
};

/* ---- one round ---- */

static void measure(struct dkr_image_gc *gc);

static void on_watch_due(void *arg);

static void end_round(struct dkr_image_gc *gc)
{
    struct dkr_instance *in = gc->in;
    dkr_stock_release(&gc->stock);
    gc->is_busy = false;
    if (gc->timer == NULL && gc->file.list.count > 0 && !in->is_stopping) {
        /* Without an image in the list, there is nothing to remove, so do not measure. */
        gc->timer =
            in->host->timer_start(in->host, gc->config.interval_ms, on_watch_due, gc);
    }
}

static void
ask(struct dkr_image_gc *gc, const char *method, const char *path, dkr_reply_cb cb)
{
    (void)dkr_engine_ask(gc->in->engine,
                         &(struct dkr_ask){.method = method,
                                           .path = path,
                                           .timeout_ms = method[0] == 'D'
                                                             ? REMOVE_TIMEOUT_MS
                                                             : ASK_TIMEOUT_MS},
                         cb, gc);
}

static bool is_needed(void *arg, const char *ref)
{
    struct dkr_image_gc *gc = arg;
    return plug_gc_is_excluded(&gc->config, ref) ||
           dkr_containers_start_from(gc->in, ref);
}

/* Skip the chosen image for the rest of the round. */
static void hold_chosen(struct dkr_image_gc *gc)
{
    for (size_t i = 0; i < gc->file.list.count; i++) {
        gc->file.list.v[i].is_held |= dkr_equal(gc->file.list.v[i].id, gc->removing);
    }
}

static void on_removed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_image_gc *gc = arg;
    const struct mu_host *host = gc->in->host;
    bool is_gone = reply->outcome == DKR_OK || reply->http_status == 404;
    dkr_stock_release(&gc->stock);
    if (gc->removes_name && reply->outcome == DKR_OK) {
        host->log(host, MU_DEBUG, "name of an image removed", "image=%s", gc->removing);
    } else if (is_gone && !gc->removes_name) {
        host->log(host, MU_INFO, "image removed to free disk space", "image=%s disk=%s",
                  gc->removing, gc->measured_dir);
        dkr_pulled_drop(&gc->file.list, gc->removing);
        pulled_file_save(&gc->file);
    } else if (reply->outcome == DKR_REFUSED) {
        /* The engine still needs the image, although the lists of containers and images
         * show no reason. */
        host->log(host, gc->has_warned ? MU_DEBUG : MU_WARN, "image not removed",
                  "image=%s reason=%s", gc->removing, reply->text);
        hold_chosen(gc);
    } else {
        end_round(gc); /* the engine is unavailable */
        return;
    }
    /* Measure again after each image, so that no more images are removed than
     * necessary. */
    measure(gc);
}

static void remove_chosen(struct dkr_image_gc *gc)
{
    const char *name = dkr_stock_extra_name(&gc->stock, gc->removing);
    struct mu_buf path;
    mu_buf_init(&path, PATH_MAX_BYTES);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, name != NULL ? name : gc->removing);
    gc->removes_name = name != NULL;
    /* Without "force", the engine refuses to remove an image that is in use. */
    ask(gc, "DELETE", mu_buf_str(&path), on_removed);
    mu_buf_release(&path);
}

static void remove_one(struct dkr_image_gc *gc);

static void on_need_known(void *arg, enum plug_need need)
{
    struct dkr_image_gc *gc = arg;
    const struct mu_host *host = gc->in->host;
    if (gc->in->is_stopping) {
        end_round(gc);
    } else if (need == PLUG_UNNEEDED) {
        remove_chosen(gc);
    } else {
        host->log(host, gc->has_warned ? MU_DEBUG : MU_INFO,
                  need == PLUG_NEEDED
                      ? "built image stays, because a release needs it"
                      : "built images stay, because the leader cannot tell their users",
                  "image=%s", gc->removing);
        gc->lacks_leader = need == PLUG_NEED_UNKNOWN;
        hold_chosen(gc);
        remove_one(gc);
    }
    plug_jobs_end(&gc->in->jobs);
}

/* Returns false if the chosen image must stay. Otherwise the round goes on later. */
static bool begin_removal(struct dkr_image_gc *gc)
{
    struct mu_strings names = {0};
    if (!dkr_stock_names_of_build(&gc->file.list, &gc->stock, gc->removing, &names)) {
        remove_chosen(gc);
        return true;
    }
    void *instance = NULL;
    const struct plug_pushed_calls *images =
        gc->lacks_leader ? NULL : plug_pushed_find(gc->in->host, &instance);
    bool has_asked =
        images != NULL && images->ask_need(instance, &names, on_need_known, gc);
    if (has_asked) {
        plug_jobs_begin(&gc->in->jobs);
    }
    mu_strings_release(&names);
    return has_asked;
}

static void remove_one(struct dkr_image_gc *gc)
{
    const struct mu_host *host = gc->in->host;
    if (dkr_pulled_compare(&gc->file.list, &gc->stock) > 0) {
        /* Another program has removed images, so the list has changed. */
        pulled_file_save(&gc->file);
    }
    if (dkr_pulled_adopt(&gc->file.list, &gc->stock, host->wall_ms(host)) > 0) {
        pulled_file_save(&gc->file);
    }
    const struct dkr_pulled *image;
    while ((image = dkr_pulled_oldest(&gc->file.list, &gc->stock, is_needed, gc)) !=
           NULL) {
        memcpy(gc->removing, image->id, sizeof(gc->removing));
        if (begin_removal(gc)) {
            return;
        }
        hold_chosen(gc);
    }
    if (!gc->has_warned) {
        /* Log this once, not at every measurement. */
        host->log(host, MU_WARN,
                  "disk of the docker engine is almost full, and no image that Muster "
                  "pulled can be removed",
                  "disk=%s", gc->measured_dir);
    }
    gc->has_warned = true;
    end_round(gc);
}

static void on_images(void *arg, const struct dkr_reply *reply)
{
    struct dkr_image_gc *gc = arg;
    struct mu_error err;
    if (reply->outcome != DKR_OK || gc->in->is_stopping ||
        dkr_decode_images(reply->body, reply->len, &gc->stock, &err) < 0) {
        end_round(gc);
    } else {
        remove_one(gc);
    }
}

/* The list of containers is requested before the list of images. A container that starts
 * in between keeps its image, because the engine does not remove an image that is in
 * use. */
static void on_containers(void *arg, const struct dkr_reply *reply)
{
    struct dkr_image_gc *gc = arg;
    struct mu_error err;
    if (reply->outcome != DKR_OK || gc->in->is_stopping ||
        dkr_decode_used_images(reply->body, reply->len, &gc->stock, &err) < 0) {
        end_round(gc);
    } else {
        ask(gc, "GET", "/images/json?all=1", on_images);
    }
}

/* ---- the disk ---- */

struct look {
    struct dkr_image_gc *gc;
    char *dir;
    char *snapshotter; /* NULL: the images are in dir */
    int status;
    double free_share;
};

/* The engine does not say where containerd keeps the images. It uses the host's
 * containerd if there is one. Otherwise it starts a containerd with a directory in its
 * data root. */
static void follow_containerd(struct look *l)
{
    char config[4096]; /* the key is near the beginning */
    struct plug_disk disk;
    if (plug_read_file(AT_FDCWD, "/etc/containerd/config.toml", config, sizeof(config)) <
        0) {
        config[0] = '\0';
    }
    char *root = dkr_decode_containerd_root(config);
    char *dir = plug_format("%s/" DKR_SNAPSHOTTERS ".%s", root, l->snapshotter);
    if (plug_disk_measure(dir, &disk) != -ENOENT) {
        mu_text_set(&l->dir, dir);
    }
    free(dir);
    free(root);
}

static void on_look(void *arg)
{
    struct look *l = arg;
    struct plug_disk disk;
    if (l->snapshotter != NULL) {
        follow_containerd(l);
    }
    l->status = plug_disk_measure(l->dir, &disk);
    l->free_share = l->status == 0 ? plug_disk_free_share(&disk) : 1;
}

static void take_measure(struct dkr_image_gc *gc, const struct look *l)
{
    const struct mu_host *host = gc->in->host;
    bool is_short = l->status == 0 && l->free_share < gc->config.headroom;
    /* The agent removes old sandboxes first. If that helps, the disk is not short at the
     * next measurement. */
    bool may_remove = is_short && gc->was_short;
    if (l->status < 0) {
        /* The engine runs on another host or in a container, so its disk is not visible
         * here. */
        bool is_news = gc->measured_dir == NULL || !dkr_equal(gc->measured_dir, l->dir);
        host->log(host, is_news ? MU_WARN : MU_DEBUG,
                  "free space of the docker engine's disk is not known",
                  "disk=%s error=%s", l->dir, mu_strerror(l->status));
    }
    mu_text_set(&gc->measured_dir, l->dir);
    gc->was_short = is_short;
    gc->has_warned = gc->has_warned && is_short;
    if (may_remove && !gc->in->is_stopping) {
        ask(gc, "GET", "/containers/json?all=1", on_containers);
    } else {
        end_round(gc);
    }
}

static void on_looked(void *arg)
{
    struct look *l = arg;
    take_measure(l->gc, l);
    free(l->snapshotter);
    free(l->dir);
    free(l);
}

static void measure(struct dkr_image_gc *gc)
{
    struct dkr_instance *in = gc->in;
    if (in->is_stopping) {
        end_round(gc);
        return;
    }
    struct look *l = plug_alloc(sizeof(*l));
    *l = (struct look){.gc = gc, .dir = plug_strdup(in->images_dir)};
    if (l->dir == NULL) {
        l->dir = plug_strdup(gc->storage.data_root);
        l->snapshotter = plug_strdup(gc->storage.snapshotter);
    }
    plug_jobs_work(&in->jobs, on_look, on_looked, l);
}

static void release_storage(struct dkr_image_gc *gc)
{
    free(gc->storage.data_root);
    free(gc->storage.snapshotter);
    gc->storage = (struct dkr_storage){0};
}

static void on_info(void *arg, const struct dkr_reply *reply)
{
    struct dkr_image_gc *gc = arg;
    struct mu_error err;
    release_storage(gc);
    if (reply->outcome != DKR_OK ||
        dkr_decode_storage(reply->body, reply->len, &gc->storage, &err) < 0) {
        end_round(gc);
    } else {
        gc->knows_storage = true;
        measure(gc);
    }
}

static void on_watch_due(void *arg)
{
    struct dkr_image_gc *gc = arg;
    gc->timer = NULL;
    gc->is_busy = true;
    gc->lacks_leader = false;
    for (size_t i = 0; i < gc->file.list.count; i++) {
        /* The engine may allow the removal by now. */
        gc->file.list.v[i].is_held = false;
    }
    if (!gc->knows_storage && gc->in->images_dir == NULL) {
        ask(gc, "GET", "/info", on_info);
    } else {
        measure(gc);
    }
}

static void watch(struct dkr_image_gc *gc)
{
    /* end_round() starts the timer if the list has images. */
    if (!gc->is_busy) {
        end_round(gc);
    }
}

/* ---- pulls and uses of images ---- */

struct arrival {
    struct dkr_image_gc *gc;
    char *ref;
};

static void forget_cancelled(struct dkr_image_gc *gc, struct cancelled_pull *pull)
{
    PLUG_UNLINK(&gc->cancelled, pull);
    free(pull->ref);
    free(pull);
}

static void stop_looking_for(struct dkr_image_gc *gc, const char *ref)
{
    for (struct cancelled_pull *pull = gc->cancelled; pull != NULL; pull = pull->next) {
        if (dkr_equal(pull->ref, ref)) {
            forget_cancelled(gc, pull);
            return;
        }
    }
}

static void on_arrived(void *arg, const struct dkr_reply *reply)
{
    struct arrival *a = arg;
    struct dkr_image_gc *gc = a->gc;
    const struct mu_host *host = gc->in->host;
    struct dkr_image_seen seen;
    struct mu_error err;
    if (reply->outcome == DKR_OK &&
        dkr_decode_image(reply->body, reply->len, &seen, &err) == 0) {
        stop_looking_for(gc, a->ref);
        if (dkr_pulled_note(&gc->file.list, &seen, a->ref, host->wall_ms(host))) {
            pulled_file_save(&gc->file);
            watch(gc);
        }
        dkr_seen_release(&seen);
    }
    free(a->ref);
    free(a);
}

static void look_up_arrival(struct dkr_image_gc *gc, const char *ref)
{
    struct mu_buf path;
    if (gc->file.path == NULL) {
        /* Without a stored list, no image is ever removed. */
        return;
    }
    /* Ask for the id of the image, because its name may belong to another image later. */
    struct arrival *a = plug_alloc(sizeof(*a));
    *a = (struct arrival){.gc = gc, .ref = plug_strdup(ref)};
    mu_buf_init(&path, PATH_MAX_BYTES);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, ref);
    (void)mu_buf_puts(&path, "/json");
    (void)dkr_engine_ask(gc->in->engine,
                         &(struct dkr_ask){.method = "GET",
                                           .path = mu_buf_str(&path),
                                           .timeout_ms = ASK_TIMEOUT_MS},
                         on_arrived, a);
    mu_buf_release(&path);
}

static void on_cancelled_due(void *arg);

static void watch_cancelled(struct dkr_image_gc *gc)
{
    const struct mu_host *host = gc->in->host;
    if (gc->cancelled != NULL && gc->cancelled_timer == NULL) {
        gc->cancelled_timer =
            host->timer_start(host, CANCELLED_PULL_MS, on_cancelled_due, gc);
    }
}

static void on_cancelled_due(void *arg)
{
    struct dkr_image_gc *gc = arg;
    gc->cancelled_timer = NULL;
    for (struct cancelled_pull *pull = gc->cancelled, *next; pull != NULL; pull = next) {
        next = pull->next;
        look_up_arrival(gc, pull->ref);
        if (--pull->looks_left == 0) {
            forget_cancelled(gc, pull);
        }
    }
    watch_cancelled(gc);
}

void dkr_image_gc_on_pulled(void *arg, const char *ref, bool is_cancelled)
{
    struct dkr_image_gc *gc = arg;
    if (!is_cancelled) {
        look_up_arrival(gc, ref);
    } else if (!gc->in->is_stopping && strchr(ref, '@') != NULL) {
        /* Under a tag, somebody could load their only copy of an image meanwhile. */
        stop_looking_for(gc, ref);
        struct cancelled_pull *pull = plug_alloc(sizeof(*pull));
        *pull = (struct cancelled_pull){gc->cancelled, plug_strdup(ref), CANCELLED_LOOKS};
        gc->cancelled = pull;
        watch_cancelled(gc);
    }
}

void dkr_image_gc_on_used(struct dkr_image_gc *gc, const char *ref)
{
    const struct mu_host *host = gc->in->host;
    for (size_t i = 0; ref != NULL && i < gc->file.list.count; i++) {
        struct dkr_pulled *image = &gc->file.list.v[i];
        if (dkr_equal(image->ref, ref) || plug_image_is_pin_of(ref, image->ref)) {
            int64_t now_ms = host->wall_ms(host);
            bool is_news = now_ms - image->used_ms >= STORE_USE_MS;
            image->used_ms = is_news ? now_ms : image->used_ms;
            if (is_news) {
                pulled_file_save(&gc->file);
            }
        }
    }
}

const char *dkr_image_gc_get_run(const struct dkr_image_gc *gc, const char *key)
{
    return mu_pairs_get(&gc->file.list.runs, key);
}

void dkr_image_gc_set_run(struct dkr_image_gc *gc, const char *key, const char *id)
{
    struct mu_pairs *runs = &gc->file.list.runs;
    mu_pairs_set(runs, key, id);
    if (runs->count > RUNS_MAX) {
        free(runs->v[0].key);
        free(runs->v[0].value);
        memmove(runs->v, runs->v + 1, --runs->count * sizeof(*runs->v));
    }
    pulled_file_save(&gc->file);
}

void dkr_image_gc_on_engine_change(struct dkr_image_gc *gc)
{
    gc->knows_storage = false;
}

/* ---- life ---- */

int dkr_image_gc_create(struct dkr_instance *in,
                        const char *config,
                        struct dkr_image_gc **out,
                        struct mu_error *err)
{
    struct plug_gc_config parsed;
    int rc = plug_decode_gc_config(config, &parsed, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--image_gc_config");
    }
    struct dkr_image_gc *gc = plug_alloc(sizeof(*gc));
    gc->in = in;
    gc->config = parsed;
    *out = gc;
    return 0;
}

void dkr_image_gc_destroy(struct dkr_image_gc *gc)
{
    if (gc != NULL) {
        plug_gc_config_release(&gc->config);
        pulled_file_release(&gc->file);
        dkr_stock_release(&gc->stock);
        release_storage(gc);
        while (gc->cancelled != NULL) {
            forget_cancelled(gc, gc->cancelled);
        }
        free(gc->measured_dir);
        free(gc);
    }
}

void dkr_image_gc_start(struct dkr_image_gc *gc)
{
    pulled_file_open(&gc->file, gc->in);
    if (gc->file.path != NULL) {
        watch(gc);
    }
}

void dkr_image_gc_stop(struct dkr_image_gc *gc)
{
    gc->in->host->timer_cancel(gc->in->host, mu_steal(&gc->cancelled_timer));
    gc->in->host->timer_cancel(gc->in->host, gc->timer);
    gc->timer = NULL;
}
