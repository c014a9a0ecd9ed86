/* See restic.h. Agents order upload, forget, delete, download and extract. The leader
 * orders check, save and recover, for the repository `cluster`.
 *
 * A snapshot has one folder with *parts*: volumes/NAME, or muster/state and
 * muster/pushed_images. Its tags have the size of each part. restic also writes a
 * snapshot if it could not read some files. We forget that one at once, but may die
 * first, so each download compares the sizes. The tag depth= is that of a dump (dump.h),
 * or 0 for whole volumes. The tag rawlinks= counts the links to names that are not UTF-8.
 */
#include "program/restic.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/time.h>

#include "base/utf8.h"
#include "containers/database_logs.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "machine/pruning.h"
#include "parts.h"
#include "program/child.h"
#include "program/dump.h"
#include "program/paths.h"
#include "program/repository.h"
#include "program/reserve.h"
#include "program/scratch.h"

#define STATE_PART "state"
#define IMAGES_PART "pushed_images"
#define JUDGED_FILE "judged"

enum { LISTED_MAX = 200 };

/* A file with several names counts once. */
struct total {
    json_int_t bytes, disk_bytes; /* with and without holes */
    json_int_t raw_links;         /* to names that are not UTF-8 */
};

struct step {
    struct repository r;
    const json_t *order;
    json_t *result;
    json_t *snapshots; /* as restic lists them, but newest first */
    struct total restored;
    bool has_deleted; /* the leader needs the new list even after a failure */
    struct mu_error *err;
};

static int fail_at(struct step *s, int code, const char *path)
{
    return mu_fail(s->err, code, "%s: '%s'", mu_strerror(code), path);
}

/* ---- snapshots ---- */

/* The rest of the tag that begins with `prefix`, or NULL. */
static const char *tag_of(const json_t *snapshot, const char *prefix)
{
    size_t i;
    json_t *tag;
    json_array_foreach (plug_get(snapshot, SNAPSHOT.tags), i, tag) {
        if (json_is_string(tag) &&
            strncmp(json_string_value(tag), prefix, strlen(prefix)) == 0) {
            return json_string_value(tag) + strlen(prefix);
        }
    }
    return NULL;
}

/* The number at the end of that tag, or 0. */
static uint64_t size_of(const json_t *snapshot, const char *prefix)
{
    const char *at = tag_of(snapshot, prefix);
    at = at == NULL ? "" : strchr(at, ':') != NULL ? strchr(at, ':') + 1 : at;
    return plug_scan_u64(&at);
}

static json_int_t time_of(const json_t *snapshot)
{
    int64_t ms;
    return mu_time_parse(plug_get_text(snapshot, SNAPSHOT.time), &ms, NULL) == 0 ? ms : 0;
}

static bool has_id(const json_t *snapshot, const char *id)
{
    return id[0] != '\0' &&
           strncmp(plug_get_text(snapshot, SNAPSHOT.id), id, strlen(id)) == 0;
}

static bool is_from(const json_t *snapshot, const char *origin)
{
    return strcmp(plug_get_text(snapshot, SNAPSHOT.hostname), origin) == 0;
}

static void add_snapshot(struct step *s, json_t *snapshot)
{
    size_t at = 0, end = json_array_size(s->snapshots);
    while (at < end) {
        size_t middle = (at + end) / 2;
        if (time_of(json_array_get(s->snapshots, middle)) > time_of(snapshot)) {
            at = middle + 1;
        } else {
            end = middle;
        }
    }
    (void)json_array_insert(s->snapshots, at, snapshot);
}

static void add_snapshots(struct step *s, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        add_snapshot(s, json_array_get(list, i));
    }
}

/* The newest snapshot of that cluster, or NULL. */
static const json_t *latest_of(const struct step *s, const char *origin)
{
    size_t i;
    json_t *one;
    json_array_foreach (s->snapshots, i, one) {
        if (is_from(one, origin)) {
            return one;
        }
    }
    return NULL;
}

/* A snapshot from a clock that was ahead would stay the latest for trials and restores,
 * and `keep` would remove the newer ones. */
static int expect_latest(struct step *s, const char *id)
{
    const json_t *latest = latest_of(s, s->r.origin);
    return has_id(latest, id)
               ? 0
               : mu_fail(
                     s->err, MU_E_CONFLICT,
                     "the earlier backup %s is dated %.19s, and hides the new one: "
                     "set the hosts' clocks, or delete it with 'muster volume forget'",
                     plug_get_text(latest, SNAPSHOT.short_id),
                     plug_get_text(latest, SNAPSHOT.time));
}

static int read_list(struct step *s, json_t **out)
{
    /* Without snapshots, `forget` prints nothing. */
    *out = json_loads(s->r.output.len > 0 ? s->r.output.data : "[]",
                      JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, NULL);
    return *out != NULL ? 0 : mu_fail(s->err, MU_E_PROTOCOL, "restic's list is not JSON");
}

static int list_snapshots(struct step *s)
{
    json_auto_t *list = NULL;
    int rc =
        repository_run(&s->r, WORDS("snapshots", "--json", "--no-lock"), NULL, s->err);
    rc = rc < 0 ? rc : read_list(s, &list);
    add_snapshots(s, list);
    return rc;
}

/* restic only warns of a snapshot that it cannot load, but that may be the latest. */
static int list_for_restore(struct step *s, bool wants_latest)
{
    int rc = list_snapshots(s);
    const char *warnings = mu_buf_str(&s->r.errors);
    if (rc == 0 && wants_latest &&
        (strstr(warnings, "Ignoring") != NULL ||
         strstr(warnings, "could not load") != NULL)) {
        return mu_fail(
            s->err, -EIO,
            "the repository has a damaged snapshot, so the latest backup is not "
            "known: name one with --backup=ID");
    }
    return rc;
}

static void report_snapshots(struct step *s)
{
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(s->snapshots) && i < LISTED_MAX; i++) {
        const json_t *one = json_array_get(s->snapshots, i);
        const char *bytes = tag_of(one, "bytes=");
        json_t *size =
            bytes != NULL ? json_integer((json_int_t)plug_scan_u64(&bytes)) : NULL;
        (void)json_array_append_new(list, json_pack("{s:s, s:I, s:o*}", BACKUP.id.key,
                                                    plug_get_text(one, SNAPSHOT.short_id),
                                                    BACKUP.time.key, time_of(one),
                                                    BACKUP.bytes.key, size));
    }
    (void)json_object_set_new(s->result, RESULT.snapshots.key, list);
}

/* ---- parts ---- */

/* The beginning of a part's tag. restic splits tags at commas. */
static char *label_of(const char *name)
{
    char *label = mu_xasprintf("/%s/", name);
    for (char *comma = label; (comma = strchr(comma, ',')) != NULL;) {
        *comma = '/';
    }
    return label;
}

/* name -> bytes, for each part of the snapshot. */
static json_t *sizes_of_parts(const json_t *snapshot)
{
    size_t i;
    json_t *tag, *sizes = json_object();
    json_array_foreach (plug_get(snapshot, SNAPSHOT.tags), i, tag) {
        const char *text = json_is_string(tag) ? json_string_value(tag) : "";
        const char *end = strrchr(text, '/');
        if (text[0] != '/' || end == text) {
            continue;
        }
        mu_auto_free char *name = mu_xstrndup(text + 1, (size_t)(end - text) - 1);
        for (char *slash = name; (slash = strchr(slash, '/')) != NULL;) {
            *slash = ',';
        }
        mu_auto_free char *label = label_of(name);
        (void)json_object_set_new(sizes, name,
                                  json_integer((json_int_t)size_of(snapshot, label)));
    }
    return sizes;
}

static bool is_raw_link(const char *path)
{
    char name[PATH_MAX];
    ssize_t len = readlink(path, name, sizeof(name));
    return len > 0 && !mu_utf8_is_valid(name, (size_t)len);
}

/* restic's issue 3311. */
static void warn_of_links(struct step *s, json_int_t count)
{
    plug_set(s->result, RESULT.warning,
             json_sprintf("restic before 0.16 changes links to names that are not UTF-8, "
                          "and this backup has %lld: give all hosts a later restic, and "
                          "make a new backup",
                          count));
}

static bool keeps_raw_links(struct step *s)
{
    static const char prefix[] = "restic 0.";
    if (repository_run(&s->r, WORDS("version"), NULL, &(struct mu_error){0}) < 0) {
        return false;
    }
    const char *at = mu_buf_str(&s->r.output);
    return strncmp(at, prefix, strlen(prefix)) != 0 ||
           plug_scan_u64(&(const char *){at + strlen(prefix)}) >= 16;
}

/* Return "FILES:BYTES" for the regular files below path, and add to *total. */
static char *measure(const char *path, struct total *total)
{
    mu_auto_free char *root = mu_xstrdup(path);
    long long files = 0, bytes = 0;
    FTS *walk = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (const FTSENT *e; walk != NULL && (e = fts_read(walk)) != NULL;) {
        /* An error counts as a file, so that no restored tree has this size. */
        files += e->fts_info == FTS_F || e->fts_info == FTS_DNR ||
                 e->fts_info == FTS_NS || e->fts_info == FTS_ERR;
        if (e->fts_info == FTS_F) {
            json_int_t names = (json_int_t)MAX(e->fts_statp->st_nlink, 1);
            bytes += e->fts_statp->st_size;
            total->bytes += e->fts_statp->st_size / names;
            total->disk_bytes += e->fts_statp->st_blocks * 512 / names;
        }
        total->raw_links += e->fts_info == FTS_SL && is_raw_link(e->fts_path);
        child_note(NULL, "counts the files");
    }
    if (walk != NULL) {
        (void)fts_close(walk); /* it has only read */
    }
    return mu_xasprintf("%lld:%lld", files, bytes);
}

/* parts: name -> path. */
static int back_up(struct step *s, const char *top, json_t *parts, const json_t *given)
{
    json_auto_t *options = json_deep_copy(given);
    const char *name;
    json_t *path;
    struct total sum = {0};
    json_object_foreach (parts, name, path) {
        struct stat st;
        mu_auto_free char *at = mu_xasprintf("%s/%s/%s", s->r.dir, top, name);
        /* restic would save a link instead of the data, and succeed. */
        if (lstat(at, &st) < 0 || !S_ISDIR(st.st_mode)) {
            return fail_at(s, -ENOTDIR, at);
        }
        mu_auto_free char *label = label_of(name), *size = measure(at, &sum);
        (void)json_array_append_new(options, json_sprintf("--tag=%s%s", label, size));
    }
    if (sum.raw_links > 0) {
        (void)json_array_append_new(options,
                                    json_sprintf("--tag=rawlinks=%lld", sum.raw_links));
        if (!keeps_raw_links(s)) {
            warn_of_links(s, sum.raw_links);
        }
    }
    mu_auto_free char *total =
        mu_xasprintf("--tag=bytes=%lld,disk=%lld", sum.bytes, sum.disk_bytes);
    int rc = repository_run(&s->r,
                            WORDS("backup", "--json", "--host", s->r.origin, total, top),
                            options, s->err);
    mu_auto_free char *id = mu_xstrdup(s->r.snapshot);
    if (id[0] == '\0') {
        return rc < 0 ? rc
                      : mu_fail(s->err, MU_E_PROTOCOL, "restic has named no snapshot");
    }
    if (rc < 0) {
        struct mu_error second; /* the first reason matters */
        (void)repository_run(&s->r, WORDS("forget", id), NULL, &second);
        return rc;
    }
    return json_object_update_new(s->result, json_pack("{s:s, s:I}", RESULT.snapshot.key,
                                                       id, RESULT.bytes.key, sum.bytes));
}

static json_t *include_option(const char *top, const char *name)
{
    MU_AUTO_BUF(pattern, 8192);
    for (const char *c = name; *c != '\0'; c++) {
        (void)mu_buf_printf(&pattern, "%s%c", strchr("*?[]\\", *c) != NULL ? "\\" : "",
                            *c);
    }
    return json_sprintf("--include=/%s/%s", top, mu_buf_str(&pattern));
}

static int fill_stage(struct step *s,
                      const char *id,
                      const char *stage,
                      uint64_t bytes,
                      const json_t *options)
{
    /* restic checks the hash of each piece that it reads. Without a lock, this also works
     * with a target that is full or read-only. */
    const char *const *words =
        WORDS("restore", "--quiet", "--no-lock", "--verify", "--target", stage, id);
    int rc = scratch_make_dir(stage, s->err);
    rc = rc < 0 ? rc : scratch_claim_room(stage, 0, bytes, s->err);
    if (rc < 0) {
        return rc;
    }
    child_note(NULL, "restores the backup %.8s", id);
    rc = repository_run_cached(&s->r, words, options, s->err);
    if (rc != -ENOSPC) {
        return rc;
    }
    /* restic 0.14 does not restore a link over an existing one. */
    rc = plug_tree_remove(AT_FDCWD, stage, NULL, NULL);
    rc = rc < 0 ? fail_at(s, rc, stage) : scratch_make_dir(stage, s->err);
    rc = rc < 0 ? rc : scratch_claim_room(stage, 0, bytes, s->err);
    child_note(NULL, "restores slowly, because the disk has no space for a cache");
    return rc < 0 ? rc : repository_run(&s->r, words, options, s->err);
}

/* The path in the snapshot that the part `name` gets, or NULL. *out_to is its place: the
 * part, or a path in it. The order's `parts` map such places to paths in the snapshot. A
 * place inside a part is restored alone. The others serve only if the snapshot has no
 * part of that name. */
static const char *source_of(const struct step *s,
                             const json_t *snapshot,
                             const char *name,
                             const char **out_to)
{
    json_t *parts = plug_get(s->order, ORDER.parts);
    const char *first = json_object_iter_key(json_object_iter(parts));
    size_t len = strlen(name);
    if (first != NULL && strchr(first, '/') != NULL) {
        *out_to = first;
        return strncmp(first, name, len) == 0 && first[len] == '/'
                   ? plug_text(parts, first)
                   : NULL;
    }
    mu_auto_free char *label = label_of(name);
    *out_to = name;
    return tag_of(snapshot, label) == NULL && json_object_get(parts, name) != NULL
               ? plug_text(parts, name)
               : name;
}

static int
check_size(struct step *s, const json_t *snapshot, const char *folder, const char *name)
{
    mu_auto_free char *from = mu_xasprintf("%s/%s", folder, name);
    mu_auto_free char *label = label_of(name), *size = measure(from, &s->restored);
    const char *saved_size = tag_of(snapshot, label);
    struct stat st;
    bool exists = lstat(from, &st) == 0 && S_ISDIR(st.st_mode);
    return saved_size == NULL || (exists && strcmp(saved_size, size) == 0)
               ? 0
               : mu_fail(s->err, MU_E_CORRUPT,
                         "the backup %.8s lacks files of '%s': name another one with "
                         "--backup=ID",
                         plug_get_text(snapshot, SNAPSHOT.id), name);
}

/* Move the part `name` from the restored `folder` to `path`, which ends with that name.
 */
static int take_part(struct step *s,
                     const json_t *snapshot,
                     const char *folder,
                     const char *name,
                     json_t *path)
{
    const char *to, *from = source_of(s, snapshot, name, &to),
                    *text = json_string_value(path);
    mu_auto_free char *above = mu_xstrndup(text, (size_t)(strrchr(text, '/') - text));
    if (from != NULL && strchr(from, '/') == NULL && strchr(to, '/') != NULL) {
        /* The record of a deploy describes a whole volume. */
        mu_auto_free char *record = mu_xasprintf("%s/" PLUG_SENT, from);
        (void)paths_move(folder, record, folder,
                         ".unused/" PLUG_SENT); /* or it has none */
    }
    int rc = from != NULL ? paths_move(folder, from, above, to) : -ENOENT;
    if (rc < 0) {
        return rc == -ENOENT ? 0 : fail_at(s, rc, from);
    }
    (void)json_object_set(plug_get(s->result, RESULT.directories), name, path);
    (void)json_object_set_new(plug_get(s->result, RESULT.parts), to, json_string(from));
    return 0;
}

/* Restore parts whose paths have one parent. `stage` lies beside them, on their disk. */
static int restore_beside(struct step *s,
                          const json_t *snapshot,
                          const char *top,
                          json_t *parts,
                          const char *stage)
{
    const char *name, *to;
    json_t *path;
    /* Only a whole part can be compared with its tag. */
    json_auto_t *needed = json_object();
    json_object_foreach (parts, name, path) {
        const char *from = source_of(s, snapshot, name, &to);
        if (from != NULL) {
            (void)json_object_setn_new(needed, from, strcspn(from, "/"), json_true());
        }
    }
    if (json_object_size(needed) == 0) {
        return 0;
    }
    int rc = repository_run(&s->r, WORDS("restore", "--help"), NULL, s->err);
    bool has_holes =
        strstr(mu_buf_str(&s->r.output), "--sparse") != NULL; /* since 0.15 */
    json_auto_t *options = json_pack("[s*]", has_holes ? "--sparse" : NULL);
    uint64_t bytes = 0;
    json_object_foreach (needed, name, path) {
        mu_auto_free char *label = label_of(name);
        bytes += size_of(snapshot, label);
        (void)json_array_append_new(options, include_option(top, name));
    }
    bytes = MIN(bytes, size_of(snapshot, has_holes ? "disk=" : "bytes="));
    rc = rc < 0
             ? rc
             : fill_stage(s, plug_get_text(snapshot, SNAPSHOT.id), stage, bytes, options);
    mu_auto_free char *folder = mu_xasprintf("%s/%s", stage, top);
    json_object_foreach (needed, name, path) {
        rc = rc < 0 ? rc : check_size(s, snapshot, folder, name);
    }
    json_object_foreach (parts, name, path) {
        rc = rc < 0 ? rc : take_part(s, snapshot, folder, name, path);
    }
    return rc;
}

static int restore(struct step *s, const json_t *snapshot, const char *top, json_t *parts)
{
    json_auto_t *stages = json_object();
    const char *key;
    json_t *value, *found = json_object();
    json_object_foreach (parts, key, value) {
        const char *path = plug_text(parts, key), *slash = strrchr(path, '/');
        if (slash == NULL) {
            json_decref(found);
            return fail_at(s, MU_E_INVALID, path);
        }
        mu_auto_free char *stage =
            mu_xasprintf("%.*s/.restic-%d", (int)(slash - path), path, getpid());
        json_auto_t *one = json_pack("{s:{s:O}}", stage, key, value);
        (void)json_object_update_recursive(stages, one);
    }
    int rc = json_object_update_new(
        s->result, json_pack("{s:s, s:I, s:o}", RESULT.snapshot.key,
                             plug_get_text(snapshot, SNAPSHOT.short_id), RESULT.time.key,
                             time_of(snapshot), RESULT.directories.key, found));
    json_object_foreach (stages, key, value) {
        rc = rc < 0 ? rc : restore_beside(s, snapshot, top, value, key);
        (void)plug_tree_remove(AT_FDCWD, key, NULL,
                               NULL); /* or it goes with the scratch */
    }
    json_object_foreach (rc < 0 ? found : NULL, key, value) {
        (void)plug_tree_remove(AT_FDCWD, json_string_value(value), NULL, NULL);
    }
    /* A volume that fits may lack the directory. The leader then keeps the present one.
     */
    if (rc < 0 || json_object_size(found) > 0 ||
        plug_get(s->order, ORDER.parts) != NULL) {
        return rc;
    }
    json_auto_t *sizes = sizes_of_parts(snapshot);
    const char *other = json_object_iter_key(json_object_iter(sizes));
    return mu_fail(s->err, MU_E_NOT_FOUND, "the backup %s has none of the volumes%s%s",
                   plug_get_text(snapshot, SNAPSHOT.short_id),
                   other != NULL ? ". Give the app a volume with the name " : "",
                   other != NULL ? other : "");
}

static bool wants_latest(const struct step *s)
{
    return strcmp(plug_get_text(s->order, ORDER.snapshot), "latest") == 0;
}

/* "latest" is the newest snapshot of `origin`, even a bad one. An older one in its place
 * would let a trial pass, and a restore lose data in silence. */
static const json_t *find_wanted(struct step *s, const char *origin)
{
    const char *id = plug_get_text(s->order, ORDER.snapshot);
    const json_t *one, *found = wants_latest(s) ? latest_of(s, origin) : NULL;
    size_t i, count = 0;
    json_array_foreach (s->snapshots, i, one) {
        if (has_id(one, id)) {
            found = count++ == 0 ? one : NULL;
        }
    }
    if (found == NULL) {
        (void)mu_fail(s->err, MU_E_NOT_FOUND, "the repository has %s backup '%s'",
                      count > 1 ? "more than one" : "no", id);
    }
    return found;
}

/* ---- the steps of agents ---- */

/* Tell the sizes of the new snapshot, and the largest that each volume and the whole have
 * had since the order's time `accepted`. The list of snapshots may be too short for that.
 */
static void report_sizes(struct step *s, const json_t *saved)
{
    json_int_t since_ms = plug_get_number(s->order, ORDER.accepted);
    /* A time in the future is from a wrong clock. */
    since_ms = since_ms <= time_of(saved) ? since_ms : 0;
    json_auto_t *by_name = json_object();
    size_t i;
    const char *name;
    json_t *one, *bytes, *peaks = json_array();
    json_array_foreach (s->snapshots, i, one) {
        if (!is_from(one, s->r.origin) || time_of(one) < since_ms) {
            continue;
        }
        json_auto_t *sizes = sizes_of_parts(one);
        (void)json_object_set_new(sizes, "",
                                  json_integer((json_int_t)size_of(one, "bytes=")));
        json_object_foreach (sizes, name, bytes) {
            if (json_integer_value(bytes) >
                plug_get_number(json_object_get(by_name, name), PEAK.bytes)) {
                (void)json_object_set_new(
                    by_name, name,
                    json_pack("{s:s, s:O, s:s}", PEAK.volume.key, name, PEAK.bytes.key,
                              bytes, PEAK.id.key, plug_get_text(one, SNAPSHOT.short_id)));
            }
        }
    }
    json_object_foreach (by_name, name, one) {
        (void)json_array_append(peaks, one);
    }
    (void)json_object_set_new(s->result, RESULT.peaks.key, peaks);
    (void)json_object_set_new(s->result, RESULT.volumes.key, sizes_of_parts(saved));
}

static json_t *rules_of(const json_t *order)
{
    const char *name;
    json_t *count, *rules = json_array();
    json_object_foreach (plug_get(order, ORDER.keep), name, count) {
        if (json_integer_value(count) > 0) {
            (void)json_array_append_new(
                rules, json_sprintf("--keep-%s=%lld", name, json_integer_value(count)));
        }
    }
    return rules;
}

/* restic cannot spare a snapshot by its id, so a dry run applies the rules. */
static int judge_snapshots(struct step *s, const json_t *rules, json_t **out_groups)
{
    int rc = repository_run(
        &s->r, WORDS("forget", "--json", "--dry-run", "--no-lock", "--group-by=host"),
        rules, s->err);
    return rc < 0 ? rc : read_list(s, out_groups);
}

/* Each start of restic derives its key for half a second. The dry run lists all snapshots
 * too, so one start serves both this step and the next one, `forget`. */
static int list_after_upload(struct step *s)
{
    json_auto_t *rules = rules_of(s->order), *groups = NULL;
    if (json_array_size(rules) == 0) {
        return list_snapshots(s);
    }
    int rc = judge_snapshots(s, rules, &groups);
    if (rc < 0) {
        return rc;
    }
    for (size_t i = 0; i < json_array_size(groups); i++) {
        add_snapshots(s, plug_get(json_array_get(groups, i), RESTIC_GROUP.keep));
        add_snapshots(s, plug_get(json_array_get(groups, i), RESTIC_GROUP.remove));
    }
    mu_auto_free char *path = mu_xasprintf("%s/" JUDGED_FILE, s->r.dir);
    json_auto_t *judged = json_pack("[O, O]", rules, groups);
    (void)json_dump_file(judged, path, JSON_COMPACT); /* or `forget` asks again */
    return 0;
}

/* The groups that this work's upload has got for the same rules, or NULL. */
static json_t *take_judged(const struct step *s, const json_t *rules)
{
    mu_auto_free char *path = mu_xasprintf("%s/" JUDGED_FILE, s->r.dir);
    json_auto_t *judged = json_load_file(path, 0, NULL);
    return unlink(path) == 0 && json_equal(json_array_get(judged, 0), rules)
               ? json_incref(json_array_get(judged, 1))
               : NULL;
}

/* ---- freeing space ---- */

static int run_with_any_cache(struct step *s, const char *const *words)
{
    int rc = repository_run_cached(&s->r, words, NULL, s->err);
    return rc == -ENOSPC ? repository_run(&s->r, words, NULL, s->err) : rc;
}

/* `prune` copies the live parts of its packs before it deletes any. So the packs without
 * live parts go first, and again if the copies have not fitted. */
static int prune_without_space(struct step *s, const json_t *ids)
{
    const char *const *drop_whole = WORDS("prune", "--quiet", "--max-repack-size=0");
    child_note(NULL, "frees space on the target");
    reserve_release(&s->r);
    int rc = json_array_size(ids) == 0
                 ? 0
                 : repository_run(&s->r, WORDS("forget", "--quiet"), ids, s->err);
    rc = rc < 0 ? rc : run_with_any_cache(s, drop_whole);
    rc = rc < 0 ? rc : run_with_any_cache(s, WORDS("prune", "--quiet"));
    rc = rc == -EDQUOT ? run_with_any_cache(s, drop_whole) : rc;
    reserve_make(&s->r);
    return rc;
}

static int prune(struct step *s, const json_t *ids)
{
    int rc =
        repository_run_cached(&s->r, WORDS("forget", "--quiet", "--prune"), ids, s->err);
    /* The snapshots may be gone already, and then `forget --prune` would prune nothing.
     */
    if (rc == -ENOSPC) {
        rc = repository_run(&s->r, WORDS("forget", "--quiet"), ids, s->err);
        rc = rc < 0 ? rc : repository_run(&s->r, WORDS("prune", "--quiet"), NULL, s->err);
    }
    return rc == -EDQUOT ? prune_without_space(s, ids) : rc;
}

/* Add the ids of the snapshots that go to `ids`, and list the others in s->snapshots. */
static int
choose_expired(struct step *s, enum bk_scope scope, int64_t judged_ms, json_t *ids)
{
    json_auto_t *rules = rules_of(s->order), *all = json_array();
    if (json_array_size(rules) == 0) {
        return mu_fail(s->err, MU_E_INVALID, "'keep' must keep a backup");
    }
    json_auto_t *groups = take_judged(s, rules);
    int rc = groups != NULL ? 0 : judge_snapshots(s, rules, &groups);
    size_t i;
    json_t *one;
    json_array_foreach (groups, i, one) {
        (void)json_array_extend(all,
                                plug_get(one, RESTIC_GROUP.keep)); /* it may be null */
    }
    size_t kept_count = json_array_size(all);
    json_array_foreach (groups, i, one) {
        (void)json_array_extend(all, plug_get(one, RESTIC_GROUP.remove));
    }
    mu_auto_free struct bk_snapshot *facts =
        mu_xcalloc(json_array_size(all) + 1, sizeof(*facts));
    for (i = 0; i < json_array_size(all); i++) {
        const json_t *snapshot = json_array_get(all, i);
        facts[i] = (struct bk_snapshot){
            .time_ms = time_of(snapshot),
            .is_own = is_from(snapshot, s->r.origin),
            .is_kept = i < kept_count,
            .is_proven = has_id(snapshot, plug_get_text(s->order, ORDER.spare))};
    }
    bk_pruning_choose(facts, json_array_size(all), scope, judged_ms);
    for (i = 0; i < json_array_size(all); i++) {
        json_t *snapshot = json_array_get(all, i);
        if (facts[i].goes) {
            (void)json_array_append(ids, plug_get(snapshot, SNAPSHOT.id));
        } else {
            add_snapshot(s, snapshot);
        }
    }
    return rc;
}

/* This step follows a backup that has just been judged. */
static int forget(struct step *s)
{
    json_auto_t *ids = json_array();
    int rc = choose_expired(s, BK_PRUNE_ANY, INT64_MAX, ids);
    const char *saved =
        plug_get_text(s->result, RESULT.snapshot); /* in the step `save` */
    rc = rc < 0 || saved[0] == '\0' ? rc : expect_latest(s, saved);
    return rc < 0 || json_array_size(ids) == 0 ? rc : prune(s, ids);
}

/* Why the backup is worth more than others, or NULL. */
static const char *worth_of(struct step *s, const json_t *snapshot)
{
    size_t i;
    const json_t *part;
    json_array_foreach (plug_get(s->order, ORDER.shrunk), i, part) {
        if (has_id(snapshot, plug_get_text(part, SHRUNK.backup))) {
            return "the backup with the data from before it shrank";
        }
    }
    if (has_id(snapshot, plug_get_text(s->order, ORDER.spare))) {
        return "the last backup that has passed a test restore";
    }
    return snapshot == latest_of(s, s->r.origin) ? "the newest backup" : NULL;
}

static int check_deletable(struct step *s, const json_t *snapshot)
{
    const char *id = plug_get_text(snapshot, SNAPSHOT.short_id);
    if (!is_from(snapshot, s->r.origin)) {
        return mu_fail(s->err, MU_E_CONFLICT, "the backup %s belongs to another cluster",
                       id);
    }
    const char *worth = worth_of(s, snapshot);
    if (worth == NULL || plug_get_flag(s->order, ORDER.force)) {
        return 0;
    }
    return mu_fail(s->err, MU_E_CONFLICT,
                   "%s is %s. To delete it anyway, add --allow-data-loss", id, worth);
}

/* Delete the order's `snapshot`. If it is gone, an earlier attempt may still have left
 * its data. */
static int delete_named(struct step *s)
{
    json_auto_t *ids = json_array();
    int rc = list_snapshots(s);
    for (size_t i = json_array_size(s->snapshots); rc == 0 && i-- > 0;) {
        const json_t *one = json_array_get(s->snapshots, i);
        if (has_id(one, plug_get_text(s->order, ORDER.snapshot))) {
            rc = check_deletable(s, one);
            (void)json_array_append(ids, plug_get(one, SNAPSHOT.id));
            (void)json_array_remove(s->snapshots, i);
        }
    }
    if (rc == 0 && json_array_size(ids) > 1) {
        rc = mu_fail(s->err, MU_E_CONFLICT, "several backups have this id");
    }
    if (rc < 0) {
        return rc;
    }
    s->has_deleted = true;
    return json_array_size(ids) > 0 ? prune(s, ids) : prune_without_space(s, ids);
}

/* Remove the parts of failed uploads, and the backups that may go. Returns false if that
 * has failed. The step keeps the upload's error. */
static bool free_space(struct step *s, enum bk_scope scope, int64_t judged_ms)
{
    struct mu_error first = *s->err;
    json_auto_t *ids = json_array();
    int rc = scope == BK_PRUNE_NONE ? 0 : choose_expired(s, scope, judged_ms, ids);
    rc = rc < 0 ? rc : prune_without_space(s, ids);
    (void)json_array_clear(s->snapshots);
    s->has_deleted |= json_array_size(ids) > 0;
    *s->err = first;
    return rc == 0;
}

/* Like back_up(). If the target is full, free space and try once more. */
static int
back_up_or_free(struct step *s, const char *top, json_t *parts, const json_t *options)
{
    reserve_make(&s->r);
    int rc = back_up(s, top, parts, options);
    /* A leader of 0.6.0 sends no scope, which means BK_PRUNE_NONE. */
    if (rc == -EDQUOT &&
        free_space(s, (enum bk_scope)plug_get_number(s->order, ORDER.scope),
                   plug_get_number(s->order, ORDER.judged))) {
        rc = back_up(s, top, parts, options);
        if (rc == -EDQUOT) {
            (void)free_space(s, BK_PRUNE_NONE, 0); /* other repositories need the space */
        }
    }
    return rc;
}

/* ---- uploads and downloads ---- */

static int upload(struct step *s)
{
    json_t *parts = plug_get(s->order, ORDER.directories);
    json_auto_t *options = json_pack(
        "[s, o]", "--force",
        json_sprintf("--tag=depth=%zu", dump_depth(plug_get_text(s->order, ORDER.dump))));
    int rc = back_up_or_free(s, "volumes", parts, options);
    if (rc == MU_E_NOT_FOUND) {
        rc = repository_run(&s->r, WORDS("init"), NULL, s->err);
        rc = rc < 0 ? rc : back_up_or_free(s, "volumes", parts, options);
    }
    if (rc == -EDQUOT) {
        const struct mu_error full = *s->err;
        return mu_fail(
            s->err, rc,
            "%.170s. Lower 'keep', or delete a backup with 'muster volume forget'",
            full.text);
    }
    rc = rc < 0 ? rc : list_after_upload(s);
    for (size_t i = 0; i < json_array_size(s->snapshots); i++) {
        if (has_id(json_array_get(s->snapshots, i),
                   plug_get_text(s->result, RESULT.snapshot))) {
            report_sizes(s, json_array_get(s->snapshots, i));
            return expect_latest(s, plug_get_text(s->result, RESULT.snapshot));
        }
    }
    return rc < 0 ? rc : mu_fail(s->err, -EIO, "the target does not list the new backup");
}

/* A snapshot of 0.3.0 lacks the tag. It counts as a dump if it has nothing but the path
 * that the app dumps to now. Another single entry may be a dump or a whole volume. */
static int report_dump(struct step *s, const json_t *snapshot)
{
    const char *expected = plug_get_text(s->order, ORDER.dump);
    bool has_tag = tag_of(snapshot, "depth=") != NULL;
    size_t depth = has_tag ? size_of(snapshot, "depth=") : dump_depth(expected);
    /* A dump lies at another depth in its new place, and a place inside a volume is
     * restored like a dump. */
    void *part = json_object_iter(plug_get(s->result, RESULT.parts));
    if (part != NULL && (depth > 0 || strchr(json_object_iter_key(part), '/') != NULL)) {
        size_t from = dump_depth(json_string_value(json_object_iter_value(part)));
        depth = dump_depth(json_object_iter_key(part)) + MAX(depth, from) - from;
    }
    mu_auto_free char *found = dump_find(plug_get(s->result, RESULT.directories), depth);
    if (has_tag && depth > 0 && found == NULL) {
        return mu_fail(s->err, MU_E_CORRUPT,
                       "the dump in the backup %s cannot be found: name another one with "
                       "--backup=ID",
                       plug_get_text(snapshot, SNAPSHOT.short_id));
    }
    bool is_dump = found != NULL && (has_tag || strcmp(found, expected) == 0);
    if (!has_tag && !is_dump &&
        json_object_size(plug_get(s->result, RESULT.volumes)) == 1) {
        mu_auto_free char *only = dump_find(plug_get(s->result, RESULT.directories), 2);
        plug_set(s->result, RESULT.maybeDump, bk_string(only != NULL ? only : ""));
    }
    return json_object_set_new(s->result, RESULT.dump.key,
                               bk_string(is_dump ? found : ""));
}

/* The backups of another cluster count only while this one has made none. */
static const json_t *find_for_agent(struct step *s)
{
    int rc = list_for_restore(s, wants_latest(s));
    const char *origin =
        latest_of(s, s->r.origin) != NULL
            ? s->r.origin
            : plug_get_text(json_array_get(s->snapshots, 0), SNAPSHOT.hostname);
    return rc < 0 ? NULL : find_wanted(s, origin);
}

static int download(struct step *s)
{
    const json_t *wanted = find_for_agent(s);
    if (wanted == NULL) {
        return MU_E_NOT_FOUND;
    }
    (void)json_object_set_new(s->result, RESULT.volumes.key, sizes_of_parts(wanted));
    (void)json_object_set_new(s->result, RESULT.parts.key, json_object());
    int rc = restore(s, wanted, "volumes", plug_get(s->order, ORDER.directories));
    /* The tag counts for all volumes. Either host's restic may have changed the links. */
    json_int_t raw_links = (json_int_t)size_of(wanted, "rawlinks=");
    if (s->restored.raw_links < raw_links &&
        json_object_size(plug_get(s->result, RESULT.directories)) ==
            json_object_size(plug_get(s->result, RESULT.volumes))) {
        warn_of_links(s, raw_links);
    }
    return rc < 0 ? rc : report_dump(s, wanted);
}

/* Restore only the order's `path`, which is VOLUME[/PATH], and its log. BK_EXTRACTED
 * stands for the volume. */
static int extract(struct step *s)
{
    const char *path = plug_get_text(s->order, ORDER.path);
    if (!paths_is_plain(path)) {
        return mu_fail(s->err, MU_E_INVALID, "the path has an empty name, '.' or '..'");
    }
    const json_t *wanted = find_for_agent(s);
    if (wanted == NULL) {
        return MU_E_NOT_FOUND;
    }
    const char *id = plug_get_text(wanted, SNAPSHOT.id),
               *short_id = plug_get_text(wanted, SNAPSHOT.short_id);
    mu_auto_free char *volume = mu_xstrndup(path, strcspn(path, "/"));
    mu_auto_free char *stage = mu_xasprintf("%s/stage", s->r.dir),
                      *folder = mu_xasprintf("%s/volumes", stage);
    json_auto_t *options = json_pack("[o]", include_option("volumes", path));
    /* A database file lacks the latest commits without its log. */
    static const char *const logs[] = PLUG_DATABASE_LOG_SUFFIXES;
    for (size_t i = 0; strcmp(volume, path) != 0 && i < MU_COUNT_OF(logs); i++) {
        mu_auto_free char *log = mu_xasprintf("%s%s", path, logs[i]);
        (void)json_array_append_new(options, include_option("volumes", log));
    }
    /* The size is not known, and only the run with a cache stops before the disk is full.
     */
    int rc = repository_run_cached(
        &s->r,
        WORDS("restore", "--quiet", "--no-lock", "--verify", "--target", stage, id),
        options, s->err);
    if (rc == 0 && strcmp(volume, path) == 0) {
        rc = check_size(s, wanted, folder, volume);
    }
    if (rc < 0) {
        return rc;
    }
    rc = paths_move(folder, volume, s->r.dir, BK_EXTRACTED);
    plug_set(s->result, RESULT.snapshot, json_string(short_id));
    if (rc == -ENOENT) {
        return mu_fail(s->err, MU_E_NOT_FOUND,
                       "the backup %s has no such file or directory", short_id);
    }
    return rc < 0 ? fail_at(s, rc, volume) : 0;
}

/* ---- the steps of the leader ---- */

/* `cat` writes a lock, reads the repository's configuration, and deletes the lock. */
static int check(struct step *s)
{
    int rc = repository_run(&s->r, WORDS("cat", "config"), NULL, s->err);
    /* A new repository in a bare mount point would take all later backups. */
    if (rc == MU_E_NOT_FOUND && plug_get_flag(s->order, ORDER.mustExist)) {
        return mu_fail(s->err, rc,
                       "its backups are missing: mount its disk, or begin without them "
                       "with --replace");
    }
    if (rc == MU_E_NOT_FOUND) {
        rc = repository_run(&s->r, WORDS("init"), NULL, s->err);
        rc = rc < 0 ? rc : repository_run(&s->r, WORDS("cat", "config"), NULL, s->err);
    }
    (void)json_object_set_new(s->result, RESULT.hostKey.key, repository_host_key(&s->r));
    return rc;
}

/* Blobs never change, so a link keeps one that the master removes meanwhile. */
static int link_blobs(struct step *s, const char *from, const char *to)
{
    struct dirent **names = NULL;
    int rc = mkdir(to, 0700) < 0 && errno != EEXIST ? fail_at(s, -errno, to) : 0;
    int count = scandir(from, &names, NULL, NULL);
    rc = count < 0 && errno != ENOENT ? fail_at(s, -errno, from) : rc;
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;
        mu_auto_free char *old = mu_xasprintf("%s/%s", from, name);
        mu_auto_free char *new = mu_xasprintf("%s/%s", to, name);
        struct child copy = {.argv = WORDS("cp", "-p", "--", old, new)};
        if (rc == 0 && strspn(name, "0123456789abcdef") == 64 &&
            strstr(name, ".part") == NULL && link(old, new) < 0 && errno != ENOENT &&
            errno != EEXIST && child_run(&copy, s->err) != 0) {
            (void)unlink(new); /* it may be missing */
            rc = mu_fail(s->err, -EIO, "an image cannot be copied: %s", copy.last_error);
        }
        free(names[i]);
    }
    free(names);
    return rc;
}

static json_t *parts_of_cluster(const struct step *s)
{
    return json_pack("{s:s+, s:s+}", STATE_PART, s->r.dir, "/muster/state", IMAGES_PART,
                     s->r.dir, "/muster/pushed_images");
}

static int save(struct step *s)
{
    json_auto_t *parts = parts_of_cluster(s);
    /* A new link changes a blob's ctime, and restic would read all images again. */
    json_auto_t *options =
        json_pack("[s, s+, o]", "--ignore-ctime",
                  "--tag=target=", plug_get_text(s->order, ORDER.target),
                  json_sprintf("--tag=apps=%lld",
                               (long long)plug_get_number(s->order, ORDER.apps)));
    int rc = link_blobs(s, plug_get_text(s->order, ORDER.images),
                        plug_text(parts, IMAGES_PART));
    rc = rc < 0 ? rc : back_up_or_free(s, "muster", parts, options);
    if (rc == 0 && forget(s) < 0) {
        plug_set(s->result, RESULT.pruning, bk_string(s->err->text));
    }
    return rc;
}

/* A cluster that has attached the target later must not hide the one before it. */
static int refuse_doubt(struct step *s, const char *origin)
{
    MU_AUTO_BUF(choices, 4096);
    json_auto_t *seen = json_object();
    bool has_older = false;
    size_t i;
    json_t *one;
    json_array_foreach (s->snapshots, i, one) {
        const char *host = plug_get_text(one, SNAPSHOT.hostname),
                   *apps = tag_of(one, "apps=");
        if (apps != NULL && json_object_get(seen, host) == NULL) {
            (void)json_object_set_new(seen, host, json_true());
            (void)mu_buf_printf(&choices, "%s--backup=%s (%.16s, apps: %s)",
                                choices.len > 0 ? " or " : "",
                                plug_get_text(one, SNAPSHOT.short_id),
                                plug_get_text(one, SNAPSHOT.time), apps);
            has_older = has_older || strcmp(host, origin) < 0;
        }
    }
    return has_older
               ? mu_fail(s->err, MU_E_CONFLICT,
                         "several clusters have saved there, so choose %s", choices.data)
               : 0;
}

static int recover(struct step *s)
{
    json_auto_t *parts = parts_of_cluster(s);
    int rc = list_for_restore(s, wants_latest(s));
    const char *origin =
        plug_get_text(json_array_get(s->snapshots, 0), SNAPSHOT.hostname);
    const char *images = plug_get_text(s->order, ORDER.images);
    rc = rc == 0 && wants_latest(s) ? refuse_doubt(s, origin) : rc;
    const json_t *wanted = rc < 0 ? NULL : find_wanted(s, origin);
    rc = wanted == NULL ? MU_E_NOT_FOUND : restore(s, wanted, "muster", parts);
    if (rc < 0) {
        return rc;
    }
    const char *target = tag_of(wanted, "target=");
    (void)json_object_set_new(s->result, RESULT.target.key, json_string(target));
    rc = link_blobs(s, plug_text(parts, IMAGES_PART), images);
    int fd = open(images, O_RDONLY | O_CLOEXEC);
    rc = rc == 0 && syncfs(fd) < 0 ? fail_at(s, -errno, images) : rc;
    plug_close(fd);
    return rc;
}

int restic_step(const json_t *order, json_t *result, struct mu_error *err)
{
    static const struct {
        const char *name;
        int (*run)(struct step *s);
        bool is_first_contact;
    } steps[] = {{"upload", upload, false},     {"forget", forget, false},
                 {"download", download, false}, {"extract", extract, false},
                 {"check", check, true},        {"save", save, false},
                 {"recover", recover, true},    {"delete", delete_named, false}};
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        if (strcmp(steps[i].name, plug_get_text(order, ORDER.step)) != 0) {
            continue;
        }
        json_auto_t *snapshots = json_array();
        struct step s = {
            .order = order, .result = result, .snapshots = snapshots, .err = err};
        int rc = repository_open(&s.r, order, steps[i].is_first_contact, err);
        rc = rc < 0 ? rc : steps[i].run(&s);
        bool has_list = rc >= 0;
        if (rc < 0) {
            struct mu_error second; /* the first reason matters */
            s.err = &second;
            (void)json_object_clear(result);
            (void)json_array_clear(snapshots);
            has_list = s.has_deleted && list_snapshots(&s) == 0;
        }
        repository_close(&s.r);
        if (has_list) {
            report_snapshots(&s);
        }
        return MIN(rc, 0);
    }
    return mu_fail(err, MU_E_UNSUPPORTED, "there is no step '%s'",
                   plug_get_text(order, ORDER.step));
}
