/* See scan.h. */
#include "cli/volumes/scan.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/checkout.h"
#include "cli/fields.h"
#include "cli/volumes/scanning/encoding.h"
#include "cli/volumes/scanning/git_paths.h"
#include "cli/volumes/scanning/hashing.h"
#include "cli/volumes/scanning/listing.h"
#include "cli/volumes/scanning/threads.h"
#include "kit/files.h"

/* Of files, and of directories. The record of a volume must hold all paths. */
enum { SCANNED_MAX = 200000 };
/* The number of directories that are listed at once. */
enum { WALK_BATCH = 512 };

/* ---- the rules of the mount ---- */

static bool is_path_in(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

bool cli_scan_skips(const json_t *folder, const char *path)
{
    size_t i;
    const json_t *skip;
    bool skips = cli_text(folder, "only")[0] != '\0' && !cli_is(folder, "only", path);
    json_array_foreach (json_object_get(folder, "skip"), i, skip) {
        skips = skips || is_path_in(path, json_string_value(skip));
    }
    return skips;
}

static bool
is_local_data(const struct cli_scan *scan, const json_t *folder, const char *path)
{
    size_t i;
    const json_t *one;
    bool is_in_data = false;
    json_array_foreach (json_object_get(folder, "onlyTracked"), i, one) {
        const char *data = json_string_value(one);
        is_in_data |= data[0] == '\0' || is_path_in(path, data);
    }
    return is_in_data && json_object_get(scan->tracked, path) == NULL;
}

bool cli_scan_omits(const struct cli_scan *scan, const char *path)
{
    mu_auto_free char *above = mu_xstrdup(path);
    bool omits = json_object_get(scan->omitted, path) != NULL;
    while (!omits && above[0] != '\0') {
        const char *slash = strrchr(above, '/');
        above[slash != NULL ? slash - above : 0] = '\0';
        omits = json_is_true(json_object_get(scan->omitted, above));
    }
    return omits;
}

void cli_scan_drop_ignored(const struct cli_scan *scan, struct cli_entries *paths)
{
    cli_git_drop_ignored(scan, paths);
}

/* The innermost rule above the path decides. A directory also counts as the way to a path
 * that does. */
static bool sends_ignored_path(const json_t *folder, const char *path)
{
    bool sends = json_is_true(json_object_get(folder, "sendsIgnored"));
    size_t longest = 0;
    const char *below;
    const json_t *rule;
    json_object_foreach (json_object_get(folder, "sendsBelow"), below, rule) {
        if (json_is_true(rule) && is_path_in(below, path)) {
            return true;
        }
        if (is_path_in(path, below) && strlen(below) > longest) {
            longest = strlen(below);
            sends = json_is_true(rule);
        }
    }
    return sends;
}

bool cli_scan_only_fills(const struct cli_scan *scan,
                         const json_t *folder,
                         const char *path)
{
    if (scan->tracked == NULL || json_object_get(scan->tracked, path) != NULL) {
        return false;
    }
    /* The innermost rule decides. */
    const json_t *rules = json_object_get(folder, "writable");
    mu_auto_free char *above = mu_xstrdup(path);
    while (json_object_get(rules, above) == NULL && above[0] != '\0') {
        const char *slash = strrchr(above, '/');
        above[slash != NULL ? slash - above : 0] = '\0';
    }
    return json_is_true(json_object_get(rules, above));
}

/* ---- the walk ---- */

struct checkout_walk {
    struct cli_scan *scan;
    const json_t *folder;
    int64_t max_bytes;
    bool has_skips;                  /* whether a rule of `folder` leaves paths out */
    int top;                         /* the open folder */
    struct cli_git_paths *git;       /* NULL: all files count */
    MU_VEC(struct cli_stamp) stamps; /* of the entries */
    MU_VEC(const char *) directories;
    dev_t device;              /* of the folder */
    struct cli_listing *batch; /* of the directories from `batch_start` on */
    size_t batch_start;
};

static void check_size(const struct checkout_walk *w, const struct vf_entry *next)
{
    struct cli_scan *scan = w->scan;
    bool is_directory = next->kind == VF_DIRECTORY;
    size_t count =
        is_directory ? scan->entries.count - scan->file_count : scan->file_count;
    if (w->max_bytes > 0 && scan->bytes > w->max_bytes) {
        scan->is_too_large = true;
        scan->error = mu_arena_printf(
            &scan->end.arena, "'%s' has more than %" PRId64 " MiB to send.",
            cli_end_join(&scan->end, scan->end.folder, cli_text(w->folder, "only")),
            w->max_bytes >> 20);
    } else if (count >= SCANNED_MAX) {
        scan->error = mu_arena_printf(
            &scan->end.arena,
            "'%s' has more than 200,000 %s to send. Put them into the image.",
            scan->end.folder, is_directory ? "directories" : "files");
    }
}

static int
stop_at_other(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)path;
    (void)st;
    (void)at;
    return type != FTW_D;
}

static bool has_only_directories(const char *path)
{
    enum { OPEN_DIRECTORIES_MAX = 16 };
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs */
    return nftw(path, stop_at_other, OPEN_DIRECTORIES_MAX, FTW_PHYS) == 0;
}

/* Whether a path counts that git has not named. */
static bool
takes_unnamed(struct cli_scan *scan, const json_t *folder, const struct vf_entry *e)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", scan->end.folder, e->path);
    /* git names no empty directories. An empty file that is mounted has nothing to hide.
     */
    bool is_empty = e->kind == VF_DIRECTORY
                        ? has_only_directories(path)
                        : e->size == 0 && cli_is(folder, "only", e->path);
    if (!is_empty && (e->kind == VF_OTHER || !sends_ignored_path(folder, e->path))) {
        json_t *name = json_string(e->path);
        (void)json_array_append_new(scan->withheld,
                                    name != NULL ? name : json_string("?"));
        return false;
    }
    (void)json_object_set_new_nocheck(scan->ignored, e->path, json_true());
    return true;
}

static void check_entry(struct cli_scan *scan, const struct vf_entry *e)
{
    const char *fault = e->kind == VF_OTHER ? "is a socket, pipe or device" : NULL;
    bool is_printable = mu_utf8_is_valid(e->path, strlen(e->path));
    fault = !is_printable ? "has a name that is not UTF-8" : fault;
    /* Tools make such links, as in .venv/bin, and mean a path of the image. */
    if (e->kind == VF_LINK && json_object_get(scan->ignored, e->path) == NULL) {
        mu_auto_free char *real =
            realpath(cli_end_join(&scan->end, scan->end.folder, e->path), NULL);
        mu_auto_free char *top = realpath(scan->end.folder, NULL);
        if (real != NULL && top != NULL && !is_path_in(real, top)) {
            fault = "is a symlink that points outside the mounted directory";
        }
    }
    if (fault != NULL) {
        scan->error = mu_arena_printf(
            &scan->end.arena, "'%s' %s, so it cannot be sent.",
            cli_end_join(&scan->end, scan->end.folder, is_printable ? e->path : ""),
            fault);
    }
}

static bool is_left_out(const struct checkout_walk *w, const char *path)
{
    return w->has_skips &&
           (cli_scan_skips(w->folder, path) || is_local_data(w->scan, w->folder, path));
}

static void take_listed(struct checkout_walk *w, const struct cli_listed *item)
{
    struct cli_scan *scan = w->scan;
    struct vf_entry e = item->entry;
    if (is_left_out(w, e.path)) {
        return;
    }
    bool needs_verdict = w->git != NULL && (!e.is_tracked || e.kind == VF_DIRECTORY);
    enum cli_git_verdict verdict =
        needs_verdict ? cli_git_paths_judge(w->git, e.path) : CLI_GIT_ABOVE;
    if (verdict == CLI_GIT_UNNAMED && !takes_unnamed(scan, w->folder, &e)) {
        return;
    }
    scan->bytes += e.kind != VF_DIRECTORY ? e.size : 0;
    check_entry(scan, &e);
    check_size(w, &e);
    if (scan->error != NULL) {
        return;
    }
    e.path = mu_arena_strdup(&scan->end.arena, e.path);
    MU_VEC_PUSH(&scan->entries, e);
    MU_VEC_PUSH(&w->stamps, item->stamp);
    if (e.kind != VF_DIRECTORY) {
        scan->file_count++;
        return;
    }
    MU_VEC_PUSH(&w->directories, e.path);
    if (verdict == CLI_GIT_NAMED) {
        cli_git_paths_enter(w->git, e.path);
    }
}

static void take_listing(struct checkout_walk *w, const struct cli_listing *l)
{
    struct cli_scan *scan = w->scan;
    if (l->rc < 0) {
        scan->error = mu_arena_printf(
            &scan->end.arena, "In '%s', '%s': %s.", scan->end.folder, l->path,
            l->rc == -EXDEV ? "it lies in another file system" : mu_strerror(l->rc));
    }
    for (size_t i = 0; i < l->items.count && scan->error == NULL; i++) {
        take_listed(w, &l->items.v[i]);
    }
}

static void on_directory_job(void *arg, size_t index)
{
    const struct checkout_walk *w = arg;
    struct cli_listing *l = &w->batch[index];
    cli_listing_read(w->top, w->device, w->directories.v[w->batch_start + index], l);
    for (size_t i = 0; i < l->items.count; i++) {
        struct vf_entry *e = &l->items.v[i].entry;
        e->is_tracked = json_object_get(w->scan->tracked, e->path) != NULL;
    }
}

static void search_untracked(struct checkout_walk *w, size_t count)
{
    MU_VEC(const char *) paths = {0};
    for (const struct cli_listing *l = w->batch; l < w->batch + count; l++) {
        for (size_t i = 0; i < l->items.count; i++) {
            const struct vf_entry *e = &l->items.v[i].entry;
            if (!e->is_tracked && !is_left_out(w, e->path)) {
                MU_VEC_PUSH(&paths, e->path);
            }
        }
    }
    cli_git_paths_search(w->git, paths.v, paths.count);
    MU_VEC_RELEASE(&paths);
}

/* Breadth-first. Only the listing runs on several threads, so the order is always the
 * same. A label of services depends on the order of `ignored`. */
static void walk_directories(struct checkout_walk *w)
{
    struct stat st = {0};
    (void)fstat(w->top, &st); /* after a failure, the first listing fails too */
    w->device = st.st_dev;
    w->batch = mu_xcalloc(WALK_BATCH, sizeof(*w->batch));
    MU_VEC_PUSH(&w->directories, "");
    while (w->batch_start < w->directories.count && w->scan->error == NULL) {
        size_t count = w->directories.count - w->batch_start;
        count = count < WALK_BATCH ? count : WALK_BATCH;
        cli_threads_run(count, on_directory_job, w);
        if (w->git != NULL) {
            search_untracked(w, count);
        }
        for (size_t i = 0; i < count; i++) {
            if (w->scan->error == NULL) {
                take_listing(w, &w->batch[i]);
            }
            cli_listing_release(&w->batch[i]);
        }
        w->batch_start += count;
    }
    free(mu_steal(&w->batch));
}

static void hash_walked(const struct checkout_walk *w)
{
    /* One command may scan a folder with and without its ignored files. */
    const char *folder = w->scan->end.folder;
    mu_auto_free char *name =
        mu_xasprintf("%d %s/%s", json_is_true(json_object_get(w->folder, "sendsIgnored")),
                     folder, cli_text(w->folder, "only"));
    mu_auto_free char *cache =
        cli_hash_cache_path(name, folder, cli_text(w->folder, "project"));
    cli_hashing_run(w->scan, w->stamps.v, w->top, cache);
}

/* A directory of which git ignores every file is sent too. */
static void mark_extras(struct cli_scan *scan)
{
    bool has_counted = false;
    for (size_t i = 0; !has_counted && i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        has_counted =
            e->kind != VF_DIRECTORY && json_object_get(scan->ignored, e->path) == NULL;
    }
    for (size_t i = 0; has_counted && i < scan->entries.count; i++) {
        struct vf_entry *e = &scan->entries.v[i];
        e->is_extra = json_object_get(scan->ignored, e->path) != NULL;
    }
}

/* Returns false if git has failed. */
static bool try_scan(const json_t *folder, bool asks_git, struct cli_scan *out)
{
    *out = (struct cli_scan){.end = {.folder = cli_text(folder, "folder")},
                             .ignored = json_object(),
                             .omitted = json_object(),
                             .withheld = json_array()};
    out->skips_hashes = json_is_true(json_object_get(folder, "skipsHashes"));
    struct checkout_walk w = {
        .scan = out,
        .folder = folder,
        .max_bytes = cli_integer(folder, "maxBytes"),
        .has_skips = !cli_is(folder, "only", "") ||
                     json_object_get(folder, "skip") != NULL ||
                     json_object_get(folder, "onlyTracked") != NULL,
        .top = open(out->end.folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (w.top < 0) {
        if (errno != ENOENT) {
            out->error = mu_arena_printf(&out->end.arena, "In '%s', %s.", out->end.folder,
                                         mu_strerror(-errno));
        }
        return true;
    }
    struct cli_git_paths git = {0};
    if (asks_git) {
        cli_git_paths_init(&git, out);
        w.git = &git;
    }
    walk_directories(&w);
    if (out->error == NULL) {
        hash_walked(&w);
    }
    plug_close(w.top);
    MU_VEC_RELEASE(&w.stamps);
    MU_VEC_RELEASE(&w.directories);
    cli_git_paths_release(&git);
    cli_entries_sort(&out->entries);
    mark_extras(out);
    /* A repository in this one makes the directories above it tracked. */
    for (size_t i = 0; i < out->entries.count; i++) {
        struct vf_entry *e = &out->entries.v[i];
        if (e->kind == VF_DIRECTORY && !e->is_tracked) {
            e->is_tracked = json_object_get(out->tracked, e->path) != NULL;
        }
    }
    return !git.has_failed;
}

static void scan_checkout(const json_t *folder, struct cli_scan *out)
{
    /* If everything is the release's, the scan can do without git. */
    if (!try_scan(folder, cli_git_has_repository(cli_text(folder, "folder")), out) &&
        json_is_true(json_object_get(folder, "sendsIgnored")) &&
        json_object_size(json_object_get(folder, "sendsBelow")) == 0 &&
        json_object_size(json_object_get(folder, "writable")) == 0) {
        cli_scan_release(out);
        (void)try_scan(folder, false, out);
    }
}

int64_t cli_mode_to_deploy(int64_t mode, bool is_tracked, bool is_read_only)
{
    bool is_from_umask = S_ISDIR(mode) ? is_read_only : S_ISREG(mode) && is_tracked;
    return is_from_umask ? mode & ~(int64_t)S_IWOTH : mode;
}

void cli_scan_settle_mode(const struct cli_scan *scan,
                          const json_t *folder,
                          struct vf_entry *e)
{
    if ((e->mode & S_IWOTH) == 0) {
        return; /* saves the lookups */
    }
    e->mode &= cli_mode_to_deploy(cli_mode_with_type(e),
                                  json_object_get(scan->tracked, e->path) != NULL,
                                  json_is_true(json_object_get(folder, "readOnly")));
}

/* ---- reusing a scan ---- */

struct cli_scans {
    struct cli_scans *next;
    json_t *rules;
    struct cli_scan scan;
};

/* The fields of `folder` that a scan depends on. */
static json_t *copy_scan_rules(const json_t *folder)
{
    static const char *const keys[] = {
        "folder",   "only",        "skip",        "sendsIgnored", "sendsBelow",
        "maxBytes", "skipsHashes", "onlyTracked", "writable",     "project"};
    json_t *rules = json_object();
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        (void)json_object_set_new(rules, keys[i],
                                  json_deep_copy(json_object_get(folder, keys[i])));
    }
    return rules;
}

static const struct cli_scan *add_scan(struct cli_scans **io_scans, const json_t *folder)
{
    struct cli_scans *first = mu_xcalloc(1, sizeof(*first));
    first->next = *io_scans;
    first->rules = copy_scan_rules(folder);
    scan_checkout(first->rules, &first->scan);
    *io_scans = first;
    return &first->scan;
}

void cli_scans_destroy(struct cli_scans *scans)
{
    while (scans != NULL) {
        struct cli_scans *next = scans->next;
        cli_scan_release(&scans->scan);
        json_decref(scans->rules);
        free(scans);
        scans = next;
    }
}

/* The copy borrows the strings. */
static void copy_scan(const struct cli_scan *scan, struct cli_scan *out)
{
    *out = *scan;
    out->end = (struct cli_end){.folder = scan->end.folder};
    out->entries = (struct cli_entries){0};
    if (scan->entries.count > 0) {
        out->entries.v =
            mu_xmemdup(scan->entries.v, scan->entries.count * sizeof(*scan->entries.v));
        out->entries.count = out->entries.cap = scan->entries.count;
    }
    json_incref(out->ignored);
    json_incref(out->tracked);
    json_incref(out->omitted);
    json_incref(out->withheld);
}

void cli_scan_read(const struct cli_scans *earlier,
                   const json_t *folder,
                   struct cli_scan *out)
{
    json_auto_t *rules = copy_scan_rules(folder);
    while (earlier != NULL && !json_equal(earlier->rules, rules)) {
        earlier = earlier->next;
    }
    if (earlier != NULL) {
        copy_scan(&earlier->scan, out);
    } else {
        scan_checkout(folder, out);
    }
    for (size_t i = 0; i < out->entries.count; i++) {
        cli_scan_settle_mode(out, folder, &out->entries.v[i]);
    }
}

void cli_scan_release(struct cli_scan *scan)
{
    MU_VEC_RELEASE(&scan->entries);
    json_decref(scan->ignored);
    json_decref(scan->tracked);
    json_decref(scan->omitted);
    json_decref(scan->withheld);
    cli_end_release(&scan->end);
}

json_t *cli_folder_scan(struct cli_scans **io_scans, const json_t *folder)
{
    /* Docker makes a missing folder like this. */
    struct stat st = {.st_mode = S_IFDIR | 0755};
    bool exists = stat(cli_text(folder, "folder"), &st) == 0;
    json_auto_t *top = cli_encode_rights(st.st_mode, st.st_uid, st.st_gid);
    if (json_is_true(json_object_get(folder, "onlyTop"))) {
        /* git is asked only if its response matters. */
        if (cli_mode_to_deploy(st.st_mode, true, false) != st.st_mode) {
            (void)json_object_set_new(
                top, "isTracked",
                json_boolean(cli_checkout_tracks(cli_text(folder, "folder"))));
        }
        return exists ? json_pack("{sOsI}", "top", top, "bytes", (json_int_t)st.st_size)
                      : NULL;
    }
    json_t *result = cli_encode_scan(add_scan(io_scans, folder));
    (void)json_object_set(result, "top", top);
    return result;
}
