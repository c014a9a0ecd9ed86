#include "pull.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "credentials/digest.h"
#include "head.h"
#include "helper/spec.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "layout.h"
#include "program_calls.h"
#include "skopeo.h"
#include "tool.h"

enum {
    WATCH_MS = 1000,
    PROGRESS_LOG_MS = 10000,
    /* A registry or a network may hang without an error. There is no limit for the whole
     * pull, because a large image may take hours. */
    STALL_MS = 600000,
    TEXT_SIZE = 1024,
};

enum step {
    PREPARE,
    ASK,
    MARK,
    DESCRIBE,
    READ,
    HOLD,
    COMPARE,
    UNPACK,
    SYNC,
    SAVE,
    STEPS
};

struct nat_pull {
    struct nat_store *s;
    struct nat_image_name name;
    char *folder, *login, *origin;
    nat_pull_cb cb; /* NULL: cancelled */
    void *arg;

    bool only_asks, renews_flat, may_head, needs_skopeo;
    struct nat_head *head; /* NULL: none is under way */
    enum step step;
    struct nat_skopeo skopeo;
    struct nat_tool *tool; /* NULL: this step runs no program */
    char *dir;             /* in work/ */
    int dir_fd;            /* for sync_files(); -1: not open */
    char *source;          /* the image's name by its digest; NULL: not known yet */
    char digest[NAT_DIGEST_SIZE];
    bool is_pinned; /* the store has the image already */
    bool can_stack; /* the store's file system can hold layers */
    struct nat_layout_image image;
    struct nat_layers layers; /* the store holds them; empty before the step "hold" */
    bool lacks_archives;
    struct mu_pairs new_layers; /* the keys and directories of the finished ones */
    char *failure;              /* of the step "unpack"; NULL: none */
    bool lacks_space, is_emptied;
    /* Why give_up() has killed the program of this step. Empty if it has not. */
    char verdict[256];

    /* for the worker thread */
    int code;
    struct mu_error err;

    struct mu_timer *timer;
    bool is_measuring;
    char *progress_file; /* for the measurement; NULL: another step runs */
    struct statvfs measured_disk;
    struct nat_unpack_progress measured;
    struct nat_unpack_progress progress; /* from the last measurement */
    uint64_t started_ms, moved_ms, logged_ms;
    /* The bytes that the programs have downloaded, in total and in this step. */
    uint64_t mark, done_bytes;
};

static void begin_step(struct nat_pull *p, enum step step);

static const struct mu_host *host_of(const struct nat_pull *p)
{
    return p->s->n->host;
}

/* ---- the end ---- */

static void pull_free(struct nat_pull *p)
{
    struct plug_jobs *jobs = &p->s->n->jobs;
    nat_image_name_release(&p->name);
    free(p->folder);
    free(p->login);
    free(p->origin);
    free(p->dir);
    plug_close(p->dir_fd);
    free(p->source);
    nat_layout_image_release(&p->image);
    free(p->layers.v);
    mu_pairs_release(&p->new_layers);
    free(p->failure);
    free(p);
    plug_jobs_end(jobs);
}

/* Free the pull when neither a step nor a measurement uses it. */
static void maybe_free(struct nat_pull *p)
{
    if (p->step == STEPS && !p->is_measuring) {
        pull_free(p);
    }
}

static void finish(struct nat_pull *p, int code, const char *text);

static void on_emptied(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    (void)status; /* finish() tries again */
    (void)text;
    p->tool = NULL;
    finish(p, -ENOSPC, p->verdict);
}

/* The caller may pull again at once, so the space must be free when it hears of this. */
static void empty_first(struct nat_pull *p)
{
    const char *const argv[] = {"rm", "-rf", "--one-file-system", "--", p->dir, NULL};
    const struct nat_tool_ask ask = {.dir = p->s->shelf.dir, .argv = argv};
    (void)snprintf(p->verdict, sizeof(p->verdict),
                   "the disk is almost full, and has no space for the image in '%.150s'",
                   p->s->shelf.dir);
    p->is_emptied = true;
    p->tool = nat_tool_start(p->s->n, &ask, on_emptied, p);
}

static void finish(struct nat_pull *p, int code, const char *text)
{
    const struct mu_host *host = host_of(p);
    if (code < 0 && p->lacks_space && !p->is_emptied && p->dir != NULL) {
        empty_first(p);
        return;
    }
    host->timer_cancel(host, p->timer);
    p->timer = NULL;
    if (code == 0) {
        host->log(host, MU_INFO, p->only_asks ? "tag resolved" : "image pulled",
                  "image=%s digest=%s seconds=%" PRIu64, p->name.full, p->digest,
                  (host->now_ms(host) - p->started_ms) / 1000);
    } else if (p->cb != NULL && !p->s->n->is_stopping) {
        host->log(host, MU_WARN, "image cannot be pulled",
                  "image=%s reason=%s credentials=%s", p->name.full, text,
                  p->origin[0] == '\0' ? "none" : p->origin);
    }
    if (p->dir != NULL) {
        /* If the agent dies before the directory is removed, the next agent removes
         * it. */
        nat_store_discard(p->s, p->dir);
    }
    if (p->cb != NULL && code == 0) {
        p->cb(p->arg, 0, "", p->digest);
    } else if (p->cb != NULL) {
        /* Users see this text in the task's status. So it names the image, and the source
         * of the credentials or why there are none. */
        char full[TEXT_SIZE];
        (void)snprintf(full, sizeof(full), "image '%s' cannot be pulled: %s%s%s%s",
                       p->name.given, text, p->origin[0] == '\0' ? "" : " (", p->origin,
                       p->origin[0] == '\0' ? "" : ")"); /* may be cut */
        int status = p->lacks_space ? -ENOSPC : MU_E_IMAGE;
        p->cb(p->arg, p->s->n->is_stopping ? -ECANCELED : status, full, NULL);
    }
    if (p->is_pinned) {
        nat_store_unpin(p->s, p->digest);
    }
    if (p->layers.count > 0) {
        nat_store_let_go(p->s, &p->layers);
    }
    p->step = STEPS;
    maybe_free(p);
}

/* A step is over. Go on with the next one, unless the pull must end. */
static void go_on(struct nat_pull *p, int code, const char *text, enum step next)
{
    if (p->cb == NULL || p->s->n->is_stopping) {
        finish(p, -ECANCELED, "the agent is stopping");
    } else if (code < 0) {
        finish(p, code, p->verdict[0] != '\0' ? p->verdict : text);
    } else {
        begin_step(p, next);
    }
}

/* ---- steps on a worker thread ---- */

static int write_login(const struct nat_pull *p, struct mu_error *err)
{
    char *path = plug_format("%s/" NAT_AUTH_FILE, p->dir);
    const char *text = p->login == NULL ? NAT_NO_AUTH : p->login;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int why = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    int rc = why == 0 ? 0 : mu_fail(err, why, "write '%s': %s", path, mu_strerror(why));
    free(path);
    return rc;
}

/* The archive's name contains a colon, and skopeo would treat that colon as the end of
 * the path. So give skopeo a symbolic link with a simple name. */
static int link_archive(const struct nat_pull *p, struct mu_error *err)
{
    char *file = plug_format("%s/%s.tar", p->folder, p->name.given);
    char *path = plug_format("%s/archive.tar", p->dir);
    int rc = 0;
    if (access(file, R_OK) < 0 || symlink(file, path) < 0) {
        int why = -errno;
        rc = mu_fail(err, why, "read '%s' of --docker_registry: %s", file,
                     mu_strerror(why));
    }
    free(path);
    free(file);
    return rc;
}

static void prepare(void *arg)
{
    struct nat_pull *p = arg;
    p->code = nat_shelf_make_work(&p->s->shelf, &p->dir, &p->err);
    const struct nat_host_rules rules =
        nat_skopeo_find_rules(p->s->n->etc_dir, p->name.repository);
    p->may_head = !rules.may_redirect;
    p->needs_skopeo = p->folder != NULL || rules.has_any;
    /* syncfs() reports a write error once for each open file, and only if the error came
     * after open(). So each pull has its own descriptor, from before its first write. */
    if (p->code == 0 && (p->dir_fd = open(p->dir, O_RDONLY | O_CLOEXEC)) < 0) {
        int why = -errno;
        p->code = mu_fail(&p->err, why, "open '%s': %s", p->dir, mu_strerror(why));
    }
    if (p->code == 0) {
        p->code = p->folder != NULL ? link_archive(p, &p->err) : write_login(p, &p->err);
    }
}

static void on_prepared(void *arg)
{
    struct nat_pull *p = arg;
    bool knows_source = p->folder != NULL || p->source != NULL;
    go_on(p, p->code, p->err.text, knows_source ? MARK : ASK);
}

static void mark_known(void *arg)
{
    struct nat_pull *p = arg;
    struct nat_layer_list known = {0};
    /* After an error, skopeo only downloads more than necessary. */
    if (p->needs_skopeo) {
        (void)!nat_shelf_list_layers(&p->s->shelf, &known, NULL);
    }
    p->code = nat_layout_create(p->dir, &known.blobs, &p->err);
    nat_layer_list_release(&known);
}

static void on_marked(void *arg)
{
    struct nat_pull *p = arg;
    go_on(p, p->code, p->err.text, DESCRIBE);
}

static void read_image(void *arg)
{
    struct nat_pull *p = arg;
    p->code = nat_layout_read(p->dir, &p->image, &p->err);
    p->can_stack = p->code == 0 && nat_layout_can_stack(p->dir);
}

static void on_image_read(void *arg)
{
    struct nat_pull *p = arg;
    if (p->code == MU_E_UNSUPPORTED && !p->skopeo.must_convert) {
        p->needs_skopeo = p->skopeo.must_convert = true;
        go_on(p, 0, "", MARK);
        return;
    }
    memcpy(p->digest, p->image.digest, sizeof(p->digest));
    const struct nat_stock_image *stored = nat_stock_get(&p->s->stock, p->digest);
    p->is_pinned = p->code == 0 && stored != NULL && !stored->is_flat &&
                   nat_store_pin(p->s, p->digest);
    go_on(p, p->code, p->err.text, p->is_pinned ? SAVE : HOLD);
}

static void begin_read(struct nat_pull *p)
{
    if (digest_start(&p->err) < 0) {
        finish(p, MU_E_UNAVAILABLE, p->err.text);
        return;
    }
    plug_jobs_work(&p->s->n->jobs, read_image, on_image_read, p);
}

static void on_layers_held(void *arg, int status, const char *text)
{
    go_on(arg, status, text, COMPARE);
}

static void hold_layers(struct nat_pull *p)
{
    const struct mu_host *host = host_of(p);
    if (!p->can_stack) {
        host->log(host, MU_WARN, "image is unpacked whole, and shares no layers",
                  "image=%s store=%s", p->name.full, p->s->shelf.dir);
    }
    p->layers = nat_layers_plan(&p->image.diff_ids, p->can_stack ? NAT_LAYERS_MAX : 1);
    nat_store_hold(p->s, &p->layers, on_layers_held, p);
}

static void compare(void *arg)
{
    struct nat_pull *p = arg;
    for (size_t i = 0; i < p->layers.count; i++) {
        struct nat_layer *layer = &p->layers.v[i];
        mu_auto_free char *dir = nat_shelf_layer_dir(&p->s->shelf, layer->key);
        layer->is_stored = access(dir, F_OK) == 0;
        /* The store may have unpacked the same archive on top of other layers. */
        if (!layer->is_stored && nat_layout_drop_placeholders(p->dir, &p->image, layer)) {
            p->lacks_archives = true;
        }
    }
}

static void on_compared(void *arg)
{
    struct nat_pull *p = arg;
    enum step next = SYNC;
    for (size_t i = 0; i < p->layers.count; i++) {
        next = p->layers.v[i].is_stored ? next : UNPACK;
    }
    go_on(p, 0, "", p->lacks_archives ? DESCRIBE : next);
}

static void sync_files(void *arg)
{
    struct nat_pull *p = arg;
    struct statvfs disk;
    /* An almost full disk has no space for the layers of a failed pull. */
    bool keeps_none =
        p->failure != NULL && fstatvfs(p->dir_fd, &disk) == 0 && nat_disk_is_short(&disk);
    for (size_t i = 0; !keeps_none && i < p->layers.count; i++) {
        mu_auto_free char *dir = nat_layout_layer_dir(p->dir, &p->layers.v[i]);
        if (!p->layers.v[i].is_stored && (p->failure == NULL || access(dir, F_OK) == 0)) {
            mu_pairs_set(&p->new_layers, p->layers.v[i].key, dir);
        }
    }
    p->code = keeps_none ? -ENOSPC : 0;
    if (p->failure == NULL) {
        p->code = nat_layout_write_image(p->dir, &p->image, &p->layers, &p->err);
    }
    /* An image has thousands of files. One call for the whole file system is much faster
     * than one for each of them. */
    if (p->code == 0 && (p->failure == NULL || p->new_layers.count > 0) &&
        syncfs(p->dir_fd) < 0) {
        int why = -errno;
        p->code = mu_fail(&p->err, why, "sync '%s': %s", p->dir, mu_strerror(why));
    }
}

static void on_synced(void *arg)
{
    struct nat_pull *p = arg;
    p->lacks_space |= p->code == -ENOSPC;
    if (p->code < 0) {
        finish(p, p->code, p->failure != NULL ? p->failure : p->err.text);
    } else {
        begin_step(p, SAVE); /* the work is done, so keep it even after a cancellation */
    }
}

/* ---- steps that are programs ---- */

/* Releases `args`. */
static void run(struct nat_pull *p, struct mu_strings *args, nat_tool_cb cb)
{
    mu_auto_free const char **argv = plug_alloc_array(args->count + 1, sizeof(*argv));
    for (size_t i = 0; i < args->count; i++) {
        argv[i] = args->v[i];
    }
    p->done_bytes = 0;
    const struct nat_tool_ask ask = {.dir = p->dir, .argv = argv};
    p->tool = nat_tool_start(p->s->n, &ask, cb, p);
    mu_strings_release(args);
}

/* The first arguments of muster-image. */
static struct mu_strings image_command(const struct nat_pull *p, const char *mode)
{
    struct mu_strings args = {0};
    mu_auto_free char *registry =
        plug_format("%s%s", p->name.is_plain ? NAT_PLAIN_SOURCE : "", p->name.repository);
    mu_strings_add(&args, p->s->n->image_program);
    mu_strings_add(&args, mode);
    mu_strings_add(&args, p->needs_skopeo ? NAT_LAYOUT_SOURCE : registry);
    return args;
}

static void on_asked(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    char digest[NAT_DIGEST_SIZE];
    p->tool = NULL;
    if (status == 0 && !nat_digest_find(text, digest)) {
        status = MU_E_INVALID;
        text = "the registry names no SHA-256 digest";
    }
    if (status < 0) {
        go_on(p, status, text, ASK);
        return;
    }
    if (p->only_asks) {
        memcpy(p->digest, digest, sizeof(p->digest));
        finish(p, 0, "");
        return;
    }
    p->source = plug_format("%s@sha256:%s", p->name.repository, digest);
    const struct nat_stock_image *image = nat_stock_find(&p->s->stock, p->source);
    if (image != NULL && !(image->is_flat && p->renews_flat)) {
        memcpy(p->digest, image->digest, sizeof(p->digest));
        p->is_pinned = nat_store_pin(p->s, p->digest);
    }
    go_on(p, 0, "", p->is_pinned ? SAVE : MARK);
}

static void on_described(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    p->tool = NULL;
    if (status < 0 && p->needs_skopeo && p->verdict[0] == '\0' &&
        nat_skopeo_adapt(&p->skopeo, p->folder != NULL, &text)) {
        go_on(p, 0, "", DESCRIBE);
        return;
    }
    go_on(p, status, text, p->lacks_archives ? UNPACK : READ);
}

static void on_unpacked(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    p->tool = NULL;
    if (p->s->n->is_stopping) {
        go_on(p, status, text, SYNC);
        return;
    }
    if (status < 0) {
        p->failure = plug_strdup(p->verdict[0] != '\0' ? p->verdict : text);
    }
    begin_step(p, SYNC);
}

static void on_headed(void *arg, const char *digest)
{
    struct nat_pull *p = arg;
    p->head = NULL;
    p->may_head = false;
    if (digest == NULL || p->cb == NULL) {
        go_on(p, 0, "", ASK);
        return;
    }
    mu_auto_free char *text = plug_format("sha256:%s", digest);
    on_asked(p, 0, text);
}

static void ask_registry(struct nat_pull *p)
{
    if (p->may_head) {
        p->head = nat_head_start(host_of(p), &p->name, p->login, on_headed, p);
    }
    if (p->head != NULL) {
        return;
    }
    struct mu_strings args = {0};
    if (p->needs_skopeo) {
        nat_skopeo_ask(&p->name, &args);
    } else {
        args = image_command(p, "resolve");
        mu_strings_add(&args, p->name.full + strlen(p->name.repository) + 1);
    }
    run(p, &args, on_asked);
}

/* It names the digest, because the tag may have moved since ask_registry(). */
static void describe(struct nat_pull *p)
{
    struct mu_strings args = {0};
    if (p->needs_skopeo) {
        nat_skopeo_copy(&p->skopeo, &p->name, p->source, &args);
    } else {
        args = image_command(p, "describe");
        mu_strings_add(&args, strrchr(p->source, ':') + 1);
    }
    run(p, &args, on_described);
}

static void unpack(struct nat_pull *p)
{
    struct mu_strings args = image_command(p, "unpack");
    for (size_t i = 0; i < p->layers.count; i++) {
        const struct nat_layer *layer = &p->layers.v[i];
        mu_auto_free char *dir = layer->is_stored
                                     ? nat_shelf_layer_dir(&p->s->shelf, layer->key)
                                     : nat_layout_layer_dir(".", layer);
        mu_strings_add(&args, dir);
        for (size_t k = layer->first;
             !layer->is_stored && k < layer->first + layer->count; k++) {
            mu_auto_free char *archive = plug_format(
                "+%s:%s:%" PRId64, p->image.blobs.v[k], p->image.diff_ids.v[k],
                p->image.manifest.layers[k].size_bytes);
            mu_strings_add(&args, archive);
        }
    }
    run(p, &args, on_unpacked);
}

/* ---- the last step ---- */

static void on_saved(void *arg, int status, const char *text)
{
    /* Do not use go_on() here. Once the image is in the store, the pull has succeeded,
     * even if it was cancelled meanwhile. */
    struct nat_pull *p = arg;
    finish(p, p->failure != NULL ? MU_E_IMAGE : status,
           p->failure != NULL ? p->failure : text);
}

static void save(struct nat_pull *p)
{
    mu_auto_free char *dir = plug_format("%s/image", p->dir);
    struct nat_store_new image = {.layers = &p->new_layers};
    if (p->failure == NULL) {
        image = (struct nat_store_new){.dir = p->is_pinned ? NULL : dir,
                                       .layers = &p->new_layers,
                                       .digest = p->digest,
                                       .names = {p->name.full, p->source}};
    }
    nat_store_add(p->s, &image, on_saved, p);
}

static void begin_step(struct nat_pull *p, enum step step)
{
    struct plug_jobs *jobs = &p->s->n->jobs;
    p->step = step;
    switch (step) {
    case PREPARE:
        plug_jobs_work(jobs, prepare, on_prepared, p);
        break;
    case ASK:
        ask_registry(p);
        break;
    case MARK:
        plug_jobs_work(jobs, mark_known, on_marked, p);
        break;
    case DESCRIBE:
        describe(p);
        break;
    case READ:
        begin_read(p);
        break;
    case HOLD:
        hold_layers(p);
        break;
    case COMPARE:
        plug_jobs_work(jobs, compare, on_compared, p);
        break;
    case UNPACK:
        unpack(p);
        break;
    case SYNC:
        plug_jobs_work(jobs, sync_files, on_synced, p);
        break;
    case SAVE:
        save(p);
        break;
    case STEPS:
        break;
    }
}

/* ---- watching the programs ---- */

static void give_up(struct nat_pull *p, const char *why)
{
    if (p->tool != NULL && p->verdict[0] == '\0') {
        (void)snprintf(p->verdict, sizeof(p->verdict), "%s", why);
        nat_tool_kill(p->tool);
    }
}

static void measure(void *arg)
{
    struct nat_pull *p = arg;
    char text[sizeof(p->measured) + 1];
    /* After an error, the last figures stay. */
    (void)statvfs(p->s->shelf.dir, &p->measured_disk);
    if (p->progress_file != NULL && plug_read_file(AT_FDCWD, p->progress_file, text,
                                                   sizeof(text)) == sizeof(p->measured)) {
        memcpy(&p->measured, text, sizeof(p->measured));
    }
}

static void on_measured(void *arg)
{
    struct nat_pull *p = arg;
    p->is_measuring = false;
    free(mu_steal(&p->progress_file));
    p->progress = p->measured;
    /* muster-image also stops by itself, but skopeo does not. */
    if (nat_disk_is_short(&p->measured_disk) && p->tool != NULL && p->step != ASK) {
        p->lacks_space = true;
        give_up(p, "the disk is almost full");
    }
    maybe_free(p);
}

/* Update the progress with the bytes that the program has got since the last check. */
static void look(struct nat_pull *p, uint64_t now_ms)
{
    uint64_t done = p->progress.done_bytes;
    bool is_known =
        p->tool != NULL && (p->step == UNPACK || nat_tool_written(p->tool, &done));
    if (is_known && done <= p->done_bytes) {
        return;
    }
    /* The steps without a program are short, or they wait for the disk. So they always
     * count as progress. A program also counts as making progress if the kernel does not
     * report how much it has written. */
    p->mark += is_known ? done - p->done_bytes : 1;
    p->done_bytes = is_known ? done : p->done_bytes;
    p->moved_ms = now_ms;
}

static void on_watch(void *arg)
{
    struct nat_pull *p = arg;
    const struct mu_host *host = host_of(p);
    uint64_t now_ms = host->now_ms(host);
    p->timer = host->timer_start(host, WATCH_MS, on_watch, p);
    look(p, now_ms);
    if (now_ms - p->moved_ms >= STALL_MS) {
        give_up(p, "it made no progress for 10 minutes");
    }
    if (now_ms - p->logged_ms >= PROGRESS_LOG_MS) {
        p->logged_ms = now_ms;
        host->log(host, MU_INFO, "pulling image",
                  "image=%s seconds=%" PRIu64 " done_bytes=%" PRIu64, p->name.full,
                  (now_ms - p->started_ms) / 1000, p->done_bytes);
    }
    if (!p->is_measuring) {
        p->is_measuring = true;
        p->progress_file =
            p->step == UNPACK ? plug_format("%s/" NAT_PROGRESS_FILE, p->dir) : NULL;
        plug_jobs_work(&p->s->n->jobs, measure, on_measured, p);
    }
}

/* ---- the calls ---- */

struct nat_pull *nat_pull_start(struct nat_store *s,
                                const struct nat_pull_ask *ask,
                                nat_pull_cb cb,
                                void *arg)
{
    struct nat_pull *p = PLUG_NEW(struct nat_pull);
    const struct mu_host *host = s->n->host;
    plug_jobs_begin(&s->n->jobs);
    *p = (struct nat_pull){.s = s,
                           .dir_fd = -1,
                           .folder = plug_strdup(ask->folder),
                           .login = plug_strdup(ask->login),
                           .origin = plug_copy(ask->origin, strlen(ask->origin)),
                           .only_asks = ask->only_asks,
                           .renews_flat = ask->renews_flat,
                           .cb = cb,
                           .arg = arg,
                           .started_ms = host->now_ms(host)};
    p->name = (struct nat_image_name){.full = plug_strdup(ask->name->full),
                                      .repository = plug_strdup(ask->name->repository),
                                      .given = plug_strdup(ask->name->given),
                                      .is_plain = ask->name->is_plain};
    if (ask->digest != NULL) {
        p->source = plug_format("%s@sha256:%s", p->name.repository, ask->digest);
    }
    p->moved_ms = p->logged_ms = p->started_ms;
    host->log(host, MU_INFO, p->only_asks ? "resolving tag" : "pulling image",
              "image=%s credentials=%s", p->name.full,
              p->origin[0] == '\0' ? "none" : p->origin);
    p->timer = host->timer_start(host, WATCH_MS, on_watch, p);
    begin_step(p, PREPARE);
    return p;
}

void nat_pull_cancel(struct nat_pull *p)
{
    p->cb = NULL;
    if (p->head != NULL) {
        nat_head_abort(p->head);
    }
    if (p->tool != NULL) {
        nat_tool_kill(p->tool);
    }
}

void nat_pull_progress(const struct nat_pull *p, uint64_t *out_mark, struct mu_buf *text)
{
    /* The program's attempts to reach the registry are no progress. */
    *out_mark = p->only_asks ? 0 : p->mark;
    (void)mu_buf_printf(text, "%s image '%s'",
                        p->only_asks ? "asking the registry about" : "pulling",
                        p->name.given);
    if (p->progress.all_bytes > 0) {
        (void)mu_buf_printf(text, ": %" PRIu64 " kB of %" PRIu64 " kB",
                            p->progress.done_bytes / 1000, p->progress.all_bytes / 1000);
    } else if (p->done_bytes > 0) {
        (void)mu_buf_printf(text, ": %" PRIu64 " kB so far", p->done_bytes / 1000);
    }
}
