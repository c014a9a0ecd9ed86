/* See scan.h. */
#include "cli/volumes/scan.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "cli/checkout.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "kit/program_call.h"
#include "os/beyond_posix.h"

/* The record of a volume must hold all paths, and a definition all listed ones. */
enum { SCANNED_MAX = 200000, LISTED_MAX = 512 };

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

/* ---- git ---- */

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

static bool is_in_repository(const char *folder)
{
    mu_auto_free char *path = realpath(folder, NULL);
    for (char *end = path != NULL ? path + strlen(path) : NULL; end != NULL;
         end = strrchr(path, '/')) {
        *end = '\0';
        mu_auto_free char *git = mu_xasprintf("%s/.git", path);
        if (access(git, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns git's exit status, or -1. An input_fd of 0 gives it no input. */
static int
run_git(const char *folder, const char *const *argv, int input_fd, struct mu_buf *out)
{
    struct program_call call = {.argv = argv,
                                .dir = folder,
                                .input_fd = input_fd,
                                .errors_fd = STDERR_FILENO,
                                .output = out};
    int status = program_call(&call);
    return status >= 0 && WIFEXITED(status) && mu_buf_ok(out) ? WEXITSTATUS(status) : -1;
}

/* Add the paths below `below` that count for git. The value is true for a path that git
 * has named, and false for a directory above one. */
static void ask_git(struct cli_scan *scan, const char *below, json_t *counted)
{
    static const char *const argv[] = {
        "git",      "ls-files",           "-z", "-t", "--cached",
        "--others", "--exclude-standard", NULL};
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    const char *folder = cli_end_join(&scan->end, scan->end.folder, below);
    if (run_git(folder, argv, 0, &names) != 0) {
        /* Ignored files are often secret, so it is not safe to go on. */
        scan->error = mu_arena_printf(
            &scan->end.arena, "'git ls-files' cannot tell which files of '%s' count.",
            folder);
    }
    const char *all = mu_buf_str(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        /* This is all that git lists in an uninitialized submodule. */
        if (strcmp(name + 1, " ./") == 0) {
            (void)json_object_set_new_nocheck(scan->omitted, below, json_true());
            continue;
        }
        /* A status letter and a space precede each name. */
        json_t *tracked = name[0] != '?' ? scan->tracked : NULL;
        json_t *omitted = name[0] == 'S' ? scan->omitted : NULL;
        mu_auto_free char *path =
            mu_xstrdup(cli_end_join(&scan->end, below, name + strnlen(name, 2)));
        if (path[0] != '\0' && path[strlen(path) - 1] == '/') {
            path[strlen(path) - 1] = '\0';
        }
        (void)json_object_set_new_nocheck(counted, path, json_true());
        (void)json_object_set_new_nocheck(omitted, path, json_true());
        (void)json_object_set_new_nocheck(tracked, path, json_true());
        for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
            *slash = '\0';
            (void)json_object_set_new_nocheck(counted, path, json_false());
            (void)json_object_set_new_nocheck(omitted, path, json_false());
            (void)json_object_set_new_nocheck(tracked, path, json_true());
        }
    }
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

/* git refuses to judge a path behind a symbolic link, so the link stands for it. */
static char *name_for_git(const struct cli_scan *scan, const struct vf_entry *e)
{
    for (const char *slash = e->path; (slash = strchr(slash, '/')) != NULL; slash++) {
        mu_auto_free char *above = mu_xstrndup(e->path, (size_t)(slash - e->path));
        const struct vf_entry *found = cli_entries_find(&scan->entries, above);
        if (found != NULL && found->kind == VF_LINK) {
            return mu_xasprintf("./%s", above);
        }
    }
    /* Without "./", git would read a leading colon as pathspec syntax. */
    return mu_xasprintf("./%s%s", e->path, e->kind == VF_DIRECTORY ? "/" : "");
}

/* Returns false if git cannot tell. */
static bool list_ignored(const struct cli_scan *scan,
                         const struct cli_entries *paths,
                         struct mu_buf *out)
{
    static const char *const argv[] = {"git", "check-ignore", "--no-index",
                                       "-z",  "--stdin",      NULL};
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    for (size_t i = 0; i < paths->count; i++) {
        mu_auto_free char *name = name_for_git(scan, &paths->v[i]);
        (void)mu_buf_append(&names, name, strlen(name) + 1);
    }
    int status = -1, input = os_scratch_file("paths");
    if (input < 0) {
        return false;
    }
    if (mu_buf_ok(&names) &&
        pwrite(input, mu_buf_str(&names), names.len, 0) == (ssize_t)names.len) {
        status = run_git(scan->end.folder, argv, input, out);
    }
    (void)close(input);                /* it was only in memory */
    return status == 0 || status == 1; /* 1: git ignores none of them */
}

void cli_scan_drop_ignored(const struct cli_scan *scan, struct cli_entries *paths)
{
    MU_AUTO_BUF(names, VF_ANSWER_MAX);
    if (paths->count == 0 || scan->tracked == NULL ||
        !list_ignored(scan, paths, &names)) {
        paths->count = 0;
        return;
    }
    json_auto_t *ignored = json_object();
    const char *all = mu_buf_str(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        (void)json_object_set_new_nocheck(ignored, name, json_true());
    }
    size_t count = 0;
    for (size_t i = 0; i < paths->count; i++) {
        mu_auto_free char *name = name_for_git(scan, &paths->v[i]);
        if (json_object_get(ignored, name) == NULL) {
            paths->v[count++] = paths->v[i];
        }
    }
    paths->count = count;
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

static void check_size(struct cli_scan *scan, const json_t *folder)
{
    int64_t most = cli_integer(folder, "maxBytes");
    if (most > 0 && scan->bytes > most) {
        scan->is_too_large = true;
        scan->error = mu_arena_printf(
            &scan->end.arena, "'%s' has more than %" PRId64 " MiB to send.",
            cli_end_join(&scan->end, scan->end.folder, cli_text(folder, "only")),
            most >> 20);
    } else if (scan->entries.count + scan->end.order_count >= SCANNED_MAX) {
        scan->error = mu_arena_printf(
            &scan->end.arena,
            "'%s' has more than 200,000 paths to send. Put them into the image.",
            scan->end.folder);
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
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the command has one thread */
    return nftw(path, stop_at_other, OPEN_DIRECTORIES_MAX, FTW_PHYS) == 0;
}

/* Whether a path counts that git has not named. */
static bool
takes_unnamed(struct cli_scan *scan, const json_t *folder, const struct vf_entry *e)
{
    const char *path = cli_end_join(&scan->end, scan->end.folder, e->path);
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
    const char *path = cli_end_join(&scan->end, scan->end.folder, e->path);
    const char *fault = e->kind == VF_OTHER ? "is a socket, pipe or device" : NULL;
    json_auto_t *text = json_string(e->path);
    fault = text == NULL ? "has a name that is not UTF-8" : fault;
    /* Tools make such links, as in .venv/bin, and mean a path of the image. */
    if (e->kind == VF_LINK && json_object_get(scan->ignored, e->path) == NULL) {
        mu_auto_free char *real = realpath(path, NULL);
        mu_auto_free char *top = realpath(scan->end.folder, NULL);
        if (real != NULL && top != NULL && !is_path_in(real, top)) {
            fault = "is a symlink that points outside the mounted directory";
        }
    }
    if (fault != NULL) {
        scan->error = mu_arena_printf(&scan->end.arena, "'%s' %s, so it cannot be sent.",
                                      text != NULL ? path : scan->end.folder, fault);
    }
}

/* `counted` is NULL if all files count. */
static void scan_directory(struct cli_scan *scan,
                           const json_t *folder,
                           const char *at,
                           json_t *counted)
{
    struct cli_entries all = {0};
    (void)cli_end_list(&scan->end, at, &all);
    for (size_t i = 0; i < all.count && scan->error == NULL; i++) {
        const struct vf_entry *e = &all.v[i];
        const char *name = e->path + strlen(at) + (at[0] != '\0');
        const json_t *count = json_object_get(counted, e->path);
        if (strcmp(name, ".git") == 0 || cli_scan_skips(folder, e->path) ||
            is_local_data(scan, folder, e->path)) {
            continue;
        }
        if (counted != NULL && count == NULL && !takes_unnamed(scan, folder, e)) {
            continue;
        }
        scan->bytes += e->kind != VF_DIRECTORY ? e->size : 0;
        check_entry(scan, e);
        check_size(scan, folder);
        if (scan->error != NULL) {
            break;
        }
        if (e->kind == VF_DIRECTORY && json_is_true(count)) {
            ask_git(scan, e->path, counted); /* a submodule */
        }
        scan->file_count += e->kind != VF_DIRECTORY;
        if (scan->skips_hashes) {
            MU_VEC_PUSH(&scan->entries, *e);
        } else {
            cli_end_queue(&scan->end,
                          &(struct vf_entry){.kind = VF_STAT, .path = e->path});
        }
    }
    (void)cli_end_collect(&scan->end, &scan->entries);
    MU_VEC_RELEASE(&all);
}

/* A directory of which git ignores every file is sent too. */
static void mark_extras(struct cli_scan *scan)
{
    bool has_counted = false;
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        has_counted |=
            e->kind != VF_DIRECTORY && json_object_get(scan->ignored, e->path) == NULL;
    }
    for (size_t i = 0; has_counted && i < scan->entries.count; i++) {
        struct vf_entry *e = &scan->entries.v[i];
        e->is_extra = json_object_get(scan->ignored, e->path) != NULL;
    }
}

static void scan_checkout(const json_t *folder, struct cli_scan *out)
{
    *out = (struct cli_scan){.end = {.folder = cli_text(folder, "folder")},
                             .ignored = json_object(),
                             .omitted = json_object(),
                             .withheld = json_array()};
    out->skips_hashes = json_is_true(json_object_get(folder, "skipsHashes"));
    if (access(out->end.folder, F_OK) < 0 && errno == ENOENT) {
        return;
    }
    json_auto_t *counted = NULL;
    if (is_in_repository(out->end.folder)) {
        counted = json_object();
        out->tracked = json_object();
        ask_git(out, "", counted);
    }
    /* If everything is the release's, the scan can do without git. */
    if (out->error != NULL && json_is_true(json_object_get(folder, "sendsIgnored")) &&
        json_object_size(json_object_get(folder, "sendsBelow")) == 0 &&
        json_object_size(json_object_get(folder, "writable")) == 0) {
        out->error = NULL;
        json_decref(mu_steal(&counted));
        json_decref(mu_steal(&out->tracked));
    }
    scan_directory(out, folder, "", counted);
    for (size_t i = 0; i < out->entries.count && out->error == NULL; i++) {
        if (out->entries.v[i].kind == VF_DIRECTORY) {
            scan_directory(out, folder, out->entries.v[i].path, counted);
        }
    }
    if (out->end.status != CLI_DONE) {
        out->error = mu_arena_printf(&out->end.arena, "In '%s', %s.", out->end.folder,
                                     out->end.err.text);
    }
    cli_entries_sort(&out->entries);
    mark_extras(out);
}

int64_t cli_mode_to_deploy(int64_t mode, bool is_tracked, bool is_read_only)
{
    bool is_from_umask = S_ISDIR(mode) ? is_read_only : S_ISREG(mode) && is_tracked;
    return is_from_umask ? mode & ~(int64_t)S_IWOTH : mode;
}

static int64_t mode_with_type(const struct vf_entry *e)
{
    if (e->kind == VF_DIRECTORY) {
        return S_IFDIR | e->mode;
    }
    return (e->kind == VF_LINK ? S_IFLNK : S_IFREG) | e->mode;
}

void cli_scan_settle_mode(const struct cli_scan *scan,
                          const json_t *folder,
                          struct vf_entry *e)
{
    e->mode &= cli_mode_to_deploy(mode_with_type(e),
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
    static const char *const keys[] = {"folder",       "only",        "skip",
                                       "sendsIgnored", "sendsBelow",  "maxBytes",
                                       "skipsHashes",  "onlyTracked", "writable"};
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
    for (size_t i = 0; i < scan->entries.count; i++) {
        MU_VEC_PUSH(&out->entries, scan->entries.v[i]);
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

/* ---- the answer for the translation ---- */

static json_t *encode_rights(int64_t mode, int64_t uid, int64_t gid)
{
    return json_pack("{sIso}", "mode", (json_int_t)mode, "owner",
                     json_sprintf("%" PRId64 ":%" PRId64, uid, gid));
}

static json_t *encode_found(const struct cli_scan *scan, const struct vf_entry *e)
{
    json_t *found = encode_rights(mode_with_type(e), e->uid, e->gid);
    (void)json_object_set_new(
        found, "isTracked",
        json_boolean(json_object_get(scan->tracked, e->path) != NULL));
    (void)json_object_set_new(found, "path", json_string(e->path));
    (void)json_object_set_new(found, "link", json_string(e->target));
    (void)json_object_set_new(found, "isExtra", json_boolean(e->is_extra));
    return found;
}

/* The hash has only what is the same in every checkout. */
static uint64_t hash_entry(uint64_t hash, const struct vf_entry *e)
{
    hash = mu_siphash(hash, (uint64_t)e->mode & S_IXUSR, e->path, strlen(e->path));
    return mu_siphash(hash, 0, e->hash, strlen(e->hash));
}

static void encode_scan_hashes(const struct cli_scan *scan, json_t *result)
{
    uint64_t hash = 0, plain_hash = 0;
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        if (e->kind != VF_DIRECTORY) {
            hash = hash_entry(hash, e);
            plain_hash = e->is_extra ? plain_hash : hash_entry(plain_hash, e);
        }
    }
    (void)json_object_set_new(result, "hash", json_sprintf("%016" PRIx64, hash));
    (void)json_object_set_new(result, "plainHash",
                              json_sprintf("%016" PRIx64, plain_hash));
}

static json_t *encode_scan(const struct cli_scan *scan)
{
    json_t *files = json_array();
    json_t *entries = scan->entries.count <= LISTED_MAX ? json_array() : NULL;
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        if (e->kind != VF_DIRECTORY) {
            (void)json_array_append_new(files, json_string(e->path));
        }
        if (entries != NULL) {
            (void)json_array_append_new(entries, encode_found(scan, e));
        }
    }
    json_t *result =
        json_pack("{soso*sIsOsbso*}", "files", files, "entries", entries, "bytes",
                  (json_int_t)scan->bytes, "withheld", scan->withheld, "isTooLarge",
                  scan->is_too_large, "error", json_string_nocheck(scan->error));
    (void)json_object_set_new(result, "hasTracked",
                              json_boolean(json_object_size(scan->tracked) > 0));
    if (!scan->skips_hashes) {
        encode_scan_hashes(scan, result);
    }
    return result;
}

json_t *cli_folder_scan(struct cli_scans **io_scans, const json_t *folder)
{
    /* Docker makes a missing folder like this. */
    struct stat st = {.st_mode = S_IFDIR | 0755};
    bool exists = stat(cli_text(folder, "folder"), &st) == 0;
    json_auto_t *top = encode_rights(st.st_mode, st.st_uid, st.st_gid);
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
    json_t *result = encode_scan(add_scan(io_scans, folder));
    (void)json_object_set(result, "top", top);
    return result;
}
