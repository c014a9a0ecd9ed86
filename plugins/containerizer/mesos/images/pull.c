#include "pull.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/images/disk.h"
#include "credentials/digest.h"
#include "head.h"
#include "helper/spec.h"
#include "helper/unpack.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "layout.h"
#include "tool.h"

enum {
    WATCH_MS = 1000,
    PROGRESS_LOG_MS = 10000,
    /* A registry or a network may hang without an error. There is no limit for the whole
     * pull, because a large image may take hours. */
    STALL_MS = 600000,
    TEXT_SIZE = 1024,
    ARGS_MAX = 16 + NAT_LAYERS_MAX,
};

/* A pull fails when the free space on the disk falls below a reserve, so that one image
 * cannot fill the disk for all other writers. The reserve is RESERVE_SHARE of the disk's
 * size, but at most RESERVE_BYTES_MAX. */
#define RESERVE_SHARE 0.05
#define RESERVE_BYTES_MAX (1024.0 * 1024 * 1024)

enum step {
    PREPARE,
    ASK,
    MARK,
    COPY,
    READ,
    PROBE,
    HOLD,
    COMPARE,
    SPLIT,
    GZIP,
    UNPACK,
    SYNC,
    SAVE,
    STEPS
};

/* How skopeo reads a file of the images' folder. Its error tells which form to try next.
 */
enum form { DOCKER_ONE, DOCKER_NAMED, OCI_ONE, OCI_NAMED };

struct nat_pull {
    struct nat_store *s;
    struct nat_image_name name;
    char *folder, *login, *origin;
    nat_pull_cb cb; /* NULL: cancelled */
    void *arg;

    bool only_asks, renews_flat, may_head;
    struct nat_head *head; /* NULL: none is under way */
    enum step step;
    enum form form;
    struct nat_tool *tool; /* NULL: this step runs no program */
    char *dir;             /* in work/ */
    int dir_fd;            /* for sync_files(); -1: not open */
    char *source;          /* the image's name by its digest; NULL: not known yet */
    char digest[NAT_DIGEST_SIZE];
    bool is_pinned;    /* the store has the image already */
    bool must_convert; /* the manifest or skopeo is old */
    bool must_flatten; /* an archive cannot be unpacked into an overlay */
    bool can_stack;    /* the result of the step "probe" */
    struct nat_layout_image image;
    struct nat_layers layers; /* the store holds them; empty before the step "hold" */
    size_t at;                /* the layer that is being unpacked */
    bool lacks_archives, needs_gzip;
    /* Why give_up() has killed the program of this step. Empty if it has not. */
    char verdict[256];

    /* for the worker thread */
    int code;
    struct mu_error err;

    struct mu_timer *timer;
    bool is_measuring;
    struct plug_disk disk;
    int disk_status;
    uint64_t started_ms, moved_ms, logged_ms;
    /* The bytes that the programs have written, in total and in this step. */
    uint64_t mark, written;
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

static void finish(struct nat_pull *p, int code, const char *text)
{
    const struct mu_host *host = host_of(p);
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
        p->cb(p->arg, p->s->n->is_stopping ? -ECANCELED : MU_E_IMAGE, full, NULL);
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
    static const char none[] = "{}";
    char *path = plug_format("%s/auth.json", p->dir);
    const char *text = p->login == NULL ? none : p->login;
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
    p->may_head = p->folder == NULL && nat_head_is_allowed();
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
    (void)!nat_shelf_list_layers(&p->s->shelf, &known, NULL);
    p->code = nat_layout_create(p->dir, &known.blobs, &p->err);
    nat_layer_list_release(&known);
}

static void on_marked(void *arg)
{
    struct nat_pull *p = arg;
    go_on(p, p->code, p->err.text, COPY);
}

static void read_image(void *arg)
{
    struct nat_pull *p = arg;
    p->code = nat_layout_read(p->dir, &p->image, &p->err);
}

static void on_image_read(void *arg)
{
    struct nat_pull *p = arg;
    if (p->code == MU_E_UNSUPPORTED && !p->must_convert) {
        p->must_convert = true;
        go_on(p, 0, "", COPY);
        return;
    }
    memcpy(p->digest, p->image.digest, sizeof(p->digest));
    const struct nat_stock_image *stored = nat_stock_get(&p->s->stock, p->digest);
    p->is_pinned = p->code == 0 && stored != NULL && !stored->is_flat &&
                   nat_store_pin(p->s, p->digest);
    go_on(p, p->code, p->err.text, p->is_pinned ? SAVE : p->must_flatten ? HOLD : PROBE);
}

static void begin_read(struct nat_pull *p)
{
    if (digest_start(&p->err) < 0) {
        finish(p, MU_E_UNAVAILABLE, p->err.text);
        return;
    }
    plug_jobs_work(&p->s->n->jobs, read_image, on_image_read, p);
}

/* Where a layer is: in the store, or in the pull's directory. The caller frees it. */
static char *layer_dir(const struct nat_pull *p, size_t index)
{
    const struct nat_layer *layer = &p->layers.v[index];
    return layer->is_stored ? nat_shelf_layer_dir(&p->s->shelf, layer->key)
                            : nat_layout_layer_dir(p->dir, layer);
}

/* Advance p->at to the next layer that the store lacks. Returns false if none is left. */
static bool find_missing_layer(struct nat_pull *p)
{
    while (p->at < p->layers.count && p->layers.v[p->at].is_stored) {
        p->at++;
    }
    return p->at < p->layers.count;
}

static void on_layers_held(void *arg, int status, const char *text)
{
    go_on(arg, status, text, COMPARE);
}

static void hold_layers(struct nat_pull *p)
{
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
    if (!find_missing_layer(p)) {
        go_on(p, 0, "", SYNC);
    } else {
        go_on(p, 0, "", p->lacks_archives ? COPY : SPLIT);
    }
}

static void split(void *arg)
{
    struct nat_pull *p = arg;
    p->code = nat_layout_write_layer(p->dir, &p->image, &p->layers.v[p->at],
                                     &p->needs_gzip, &p->err);
}

static void on_split(void *arg)
{
    struct nat_pull *p = arg;
    go_on(p, p->code, p->err.text, p->needs_gzip ? GZIP : UNPACK);
}

static void sync_files(void *arg)
{
    struct nat_pull *p = arg;
    p->code = nat_layout_write_image(p->dir, &p->image, &p->layers, &p->err);
    /* An image has thousands of files. One call for the whole file system is much faster
     * than one for each of them. */
    if (p->code == 0 && syncfs(p->dir_fd) < 0) {
        int why = -errno;
        p->code = mu_fail(&p->err, why, "sync '%s': %s", p->dir, mu_strerror(why));
    }
}

static void on_synced(void *arg)
{
    struct nat_pull *p = arg;
    go_on(p, p->code, p->err.text, SAVE);
}

/* ---- steps that are programs ---- */

struct args {
    const char *v[ARGS_MAX];
    size_t count;
};

static void put(struct args *a, const char *arg)
{
    a->v[a->count++] = arg; /* ARGS_MAX is above what the longest command needs */
}

static void put_skopeo(struct args *a)
{
    put(a, "skopeo");
    /* If the operator has a policy for image signatures, skopeo applies it. If there is
     * no policy file, turn the check off, because skopeo would otherwise refuse every
     * image. */
    if (access("/etc/containers/policy.json", F_OK) < 0) {
        put(a, "--insecure-policy");
    }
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

static bool try_next_form(struct nat_pull *p, const char *error)
{
    static const struct {
        enum form from, to;
        const char *error;
    } moves[] = {
        {DOCKER_ONE, DOCKER_NAMED, "expected 1 item"},
        {DOCKER_ONE, OCI_ONE, "manifest.json: file does not exist"},
        {DOCKER_ONE, OCI_ONE, "manifest.json\": file does not exist"}, /* skopeo 1.18 */
        {OCI_ONE, OCI_NAMED, "more than one image"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(moves); i++) {
        if (moves[i].from == p->form && strstr(error, moves[i].error) != NULL) {
            p->form = moves[i].to;
            return true;
        }
    }
    return false;
}

static void on_copied(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    const struct mu_host *host = host_of(p);
    p->tool = NULL;
    if (status < 0 && !p->must_convert &&
        strstr(text, "unknown flag: --preserve-digests") != NULL) {
        host->log(host, MU_WARN,
                  "skopeo is older than 1.6, and drops an image's health check",
                  "image=%s", p->name.full);
        p->must_convert = true;
        go_on(p, 0, "", COPY);
        return;
    }
    if (status < 0 && p->folder != NULL && p->verdict[0] == '\0' &&
        try_next_form(p, text)) {
        go_on(p, 0, "", COPY);
        return;
    }
    if (status < 0 && p->form == OCI_ONE &&
        strstr(text, "index.json: no such file") != NULL) {
        text = "its file is neither from 'docker save' nor an OCI archive";
    }
    go_on(p, status, text, p->lacks_archives ? SPLIT : READ);
}

static void on_probed(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    const struct mu_host *host = host_of(p);
    p->tool = NULL;
    p->can_stack = status == 0;
    if (status < 0 && status != -ECANCELED) {
        host->log(host, MU_WARN, "image is unpacked whole, and shares no layers",
                  "image=%s store=%s reason=%s", p->name.full, p->s->shelf.dir, text);
    }
    go_on(p, status == -ECANCELED ? status : 0, text, HOLD);
}

static void on_recompressed(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    p->tool = NULL;
    go_on(p, status, text, UNPACK);
}

/* Begin again in a new directory, and make the whole image one layer. */
static void restart_flattened(struct nat_pull *p, const char *reason)
{
    const struct mu_host *host = host_of(p);
    host->log(host, MU_WARN, "image is unpacked whole, and shares no layers",
              "image=%s store=%s reason=%s", p->name.full, p->s->shelf.dir, reason);
    nat_store_let_go(p->s, &p->layers);
    free(p->layers.v);
    p->layers = (struct nat_layers){0};
    nat_layout_image_release(&p->image);
    plug_close(p->dir_fd);
    p->dir_fd = -1;
    nat_store_discard(p->s, p->dir);
    free(mu_steal(&p->dir));
    p->at = 0;
    p->can_stack = p->lacks_archives = false;
    p->must_flatten = true;
    go_on(p, 0, "", PREPARE);
}

static void on_unpacked(void *arg, int status, const char *text)
{
    struct nat_pull *p = arg;
    p->tool = NULL;
    /* An overlay refuses to create the device 0:0, which is its own form of a whiteout.
     * Some image builders leave such devices in their archives. */
    if (status < 0 && p->can_stack && p->verdict[0] == '\0' &&
        strstr(text, "mknod") != NULL) {
        restart_flattened(p, text);
        return;
    }
    p->at++;
    go_on(p, status, text, find_missing_layer(p) ? SPLIT : SYNC);
}

static void
run_in(struct nat_pull *p, const char *dir, const struct args *a, nat_tool_cb cb)
{
    p->written = 0;
    const struct nat_tool_ask ask = {.dir = dir, .argv = a->v};
    p->tool = nat_tool_start(p->s->n, &ask, cb, p);
}

static void run(struct nat_pull *p, const struct args *a, nat_tool_cb cb)
{
    run_in(p, p->dir, a, cb);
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
    struct args a = {0};
    char *image = plug_format("docker://%s", p->name.full);
    put_skopeo(&a);
    put(&a, "inspect");
    put(&a, "--no-tags");
    put(&a, "--format={{.Digest}}");
    put(&a, "--authfile=auth.json");
    /* Otherwise skopeo verifies, unless the host's registries.conf says `insecure`. */
    if (p->name.is_plain) {
        put(&a, "--tls-verify=false");
    }
    put(&a, image);
    run(p, &a, on_asked);
    free(image);
}

static char *archive_source(const struct nat_pull *p)
{
    switch (p->form) {
    case DOCKER_ONE:
        break;
    case DOCKER_NAMED:
        return plug_format("docker-archive:archive.tar:%s", p->name.given);
    case OCI_ONE:
        return plug_strdup("oci-archive:archive.tar");
    case OCI_NAMED:
        /* The index names its images by their tags. `given` has a tag or a digest. */
        return plug_format("oci-archive:archive.tar%s", strrchr(p->name.given, ':'));
    }
    return plug_strdup("docker-archive:archive.tar");
}

static void copy(struct nat_pull *p)
{
    struct args a = {0};
    /* Copy by digest, because the tag may have moved to another image since
     * ask_registry(). */
    char *image =
        p->folder != NULL ? archive_source(p) : plug_format("docker://%s", p->source);
    put_skopeo(&a);
    put(&a, "copy");
    /* skopeo still checks signatures, but it cannot write them into the layout. */
    put(&a, "--remove-signatures");
    if (!p->must_convert) {
        /* A conversion to the OCI format would drop Docker's health check from the
         * configuration, and change the digests of archives. */
        put(&a, "--preserve-digests");
    }
    if (p->folder == NULL) {
        put(&a, "--src-authfile=auth.json");
        if (p->name.is_plain) {
            put(&a, "--src-tls-verify=false");
        }
    }
    put(&a, image);
    put(&a, "oci:layout:latest");
    run(p, &a, on_copied);
    free(image);
}

/* The pull's directory gets upper/, work/ and root/, which are not used afterwards. */
static void probe(struct nat_pull *p)
{
    const struct args a = {.v = {p->s->n->helper, NAT_UNPACK_MODE, ".", "empty", "--"}};
    run(p, &a, on_probed);
}

/* umoci before 0.5 cannot read zstd. The result is unpacked in a moment, so speed counts
 * more than size. The policy for signatures has been applied to the download. */
static void recompress(struct nat_pull *p)
{
    mu_auto_free char *from = plug_format("oci:%zu/layout:latest", p->at);
    mu_auto_free char *to = plug_format("oci:%zu/gzip:latest", p->at);
    const struct args a = {.v = {"skopeo", "--insecure-policy", "copy",
                                 "--dest-compress-format=gzip", "--dest-compress-level=1",
                                 from, to}};
    run(p, &a, on_recompressed);
}

/* umoci resolves all links and ".." inside its target directory. It fails if an archive
 * does not have the digest that the configuration names. */
static void unpack(struct nat_pull *p)
{
    struct args a = {0};
    struct mu_strings below = {0};
    mu_auto_free char *dir = plug_format("%s/%zu", p->dir, p->at);
    mu_auto_free char *image =
        plug_format("--image=%s:latest", p->needs_gzip ? "gzip" : "layout");
    for (size_t i = 0; i < p->at; i++) {
        mu_auto_free char *layer = layer_dir(p, i);
        mu_strings_add(&below, layer);
    }
    if (p->can_stack) {
        put(&a, p->s->n->helper);
        put(&a, NAT_UNPACK_MODE);
        put(&a, ".");
        put(&a, "../empty");
        for (size_t i = 0; i < below.count; i++) {
            put(&a, below.v[i]);
        }
        put(&a, "--");
    }
    put(&a, "umoci");
    put(&a, "raw");
    put(&a, "unpack");
    if (geteuid() != 0) {
        /* Only root can create files that belong to other users. */
        put(&a, "--rootless");
    }
    put(&a, image);
    /* Keep the target one relative name. umoci resolves a whiteout named ".wh..." to the
     * target's parent. That is then ".", which umoci refuses to remove. */
    put(&a, p->can_stack ? "root" : "upper");
    run_in(p, dir, &a, on_unpacked);
    mu_strings_release(&below);
}

/* ---- the last step ---- */

static void on_saved(void *arg, int status, const char *text)
{
    /* Do not use go_on() here. Once the image is in the store, the pull has succeeded,
     * even if it was cancelled meanwhile. */
    finish(arg, status, text);
}

static void save(struct nat_pull *p)
{
    char *dir = plug_format("%s/image", p->dir);
    struct mu_pairs layers = {0};
    for (size_t i = 0; i < p->layers.count; i++) {
        if (!p->layers.v[i].is_stored) {
            mu_auto_free char *path = layer_dir(p, i);
            mu_pairs_set(&layers, p->layers.v[i].key, path);
        }
    }
    const struct nat_store_new image = {.dir = p->is_pinned ? NULL : dir,
                                        .layers = &layers,
                                        .digest = p->digest,
                                        .names = {p->name.full, p->source}};
    nat_store_add(p->s, &image, on_saved, p);
    mu_pairs_release(&layers);
    free(dir);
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
    case COPY:
        copy(p);
        break;
    case READ:
        begin_read(p);
        break;
    case PROBE:
        probe(p);
        break;
    case HOLD:
        hold_layers(p);
        break;
    case COMPARE:
        plug_jobs_work(jobs, compare, on_compared, p);
        break;
    case SPLIT:
        plug_jobs_work(jobs, split, on_split, p);
        break;
    case GZIP:
        recompress(p);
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
    p->disk_status = plug_disk_measure(p->s->shelf.dir, &p->disk);
}

static bool is_disk_short(const struct nat_pull *p)
{
    double reserve = p->disk.all_bytes * RESERVE_SHARE;
    reserve = reserve < RESERVE_BYTES_MAX ? reserve : RESERVE_BYTES_MAX;
    return p->disk_status == 0 && p->disk.free_bytes < reserve;
}

static void on_measured(void *arg)
{
    struct nat_pull *p = arg;
    p->is_measuring = false;
    if (is_disk_short(p)) {
        char text[sizeof(p->verdict)];
        (void)snprintf(text, sizeof(text),
                       "the disk is almost full: only %.0f MB are free in '%.128s'",
                       p->disk.free_bytes / 1e6, p->s->shelf.dir);
        give_up(p, text);
    }
    maybe_free(p);
}

/* Update the progress with the bytes that the program has written since the last
 * check. */
static void look(struct nat_pull *p, uint64_t now_ms)
{
    uint64_t written = 0;
    bool is_known = p->tool != NULL && nat_tool_written(p->tool, &written);
    if (is_known && written == p->written) {
        return;
    }
    /* The steps without a program are short, or they wait for the disk. So they always
     * count as progress. A program also counts as making progress if the kernel does not
     * report how much it has written. */
    p->mark += is_known ? written - p->written : 1;
    p->written = is_known ? written : p->written;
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
                  "image=%s seconds=%" PRIu64 " step=%s done_bytes=%" PRIu64,
                  p->name.full, (now_ms - p->started_ms) / 1000,
                  p->step < SPLIT ? "copy" : "unpack", p->written);
    }
    if (!p->is_measuring) {
        p->is_measuring = true;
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
                        p->only_asks      ? "asking the registry about"
                        : p->step < SPLIT ? "pulling"
                                          : "unpacking",
                        p->name.given);
    if (p->written > 0) {
        (void)mu_buf_printf(text, ": %" PRIu64 " kB so far", p->written / 1000);
    }
}
