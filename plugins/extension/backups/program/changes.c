/* See changes.h. */
#include "program/changes.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "program/patch.h"
#include "program/scratch.h"
#include "shapes.h"

enum { LARGE_BYTES = 1 << 20 };

struct walk {
    const char *from;
    int peer;
    struct changes *found;
    struct hashes known;
    bool may_settle;
    uint64_t disk_bytes;
    uint64_t stamp;
};

static int compare_hashes(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static bool has_hash(const struct hashes *h, uint64_t hash)
{
    return h->count > 0 &&
           bsearch(&hash, h->v, h->count, sizeof(hash), compare_hashes) != NULL;
}

static void add_hash(struct hashes *h, uint64_t hash)
{
    h->v = plug_grow(h->v, h->count, &h->cap, sizeof(hash));
    h->v[h->count++] = hash;
}

static void sort_hashes(struct hashes *h)
{
    if (h->count > 0) {
        qsort(h->v, h->count, sizeof(*h->v), compare_hashes);
    }
}

/* `visit` gets the path below `top` too, and returns false with errno. It may be NULL. */
static int walk_tree(const char *top,
                     bool (*visit)(struct walk *w, const FTSENT *e, const char *below),
                     struct walk *w,
                     struct mu_error *err)
{
    mu_auto_free char *root = mu_xstrdup(top);
    FTS *tree = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (tree == NULL) {
        return child_errno(err, "read", top);
    }
    int rc = 0;
    for (const FTSENT *e; rc == 0 && (e = fts_read(tree)) != NULL;) {
        if (e->fts_info == FTS_F || e->fts_info == FTS_D) {
            uint64_t links = e->fts_info == FTS_F ? MAX(e->fts_statp->st_nlink, 1) : 1;
            w->disk_bytes += (uint64_t)e->fts_statp->st_blocks * 512 / links;
        }
        errno = EINTR;
        if (child_is_cancelled() ||
            (visit != NULL && !visit(w, e, e->fts_path + strlen(top)))) {
            rc = child_errno(err, "copy", e->fts_name);
        }
    }
    rc = rc == 0 && errno != 0 ? child_errno(err, "read", top) : rc;
    (void)fts_close(tree);
    return rc;
}

/* ---- the source ---- */

/* After its pages are written, the next write through mmap() changes a file's ctime. */
static bool settle_file(const FTSENT *e)
{
    /* A second change in the same tick of the clock would not show.
     * NOLINT(banned): this program has no host */
    if (e->fts_statp->st_ctime + 1 >= time(NULL)) {
        return false;
    }
    int fd = open(e->fts_path, OPEN_SOURCE);
    /* write() sets the ctime when it begins, and may then stall. This waits for its lock
     * of the inode. On XFS, each read does that. */
    (void)lseek(fd, 0, SEEK_DATA);
    bool is_clean =
        fd >= 0 && sync_file_range(fd, 0, 0,
                                   SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                       SYNC_FILE_RANGE_WAIT_AFTER) == 0;
    plug_close(fd);
    return is_clean;
}

/* If the first program of `dump | gzip` fails, the status is 0 and the file has a size.
 */
static bool is_compressed_nothing(const FTSENT *e)
{
    static const struct {
        const char *magic;
        off_t size;
    } empties[] = {
        {"\x1f\x8b\x08", 20}, /* gzip */
        {"BZh", 14},          /* bzip2 */
        {"\xfd\x37\x7a", 32}, /* xz */
        {"\x28\xb5\x2f", 13}, /* zstd */
        {"\x04\x22\x4d", 15}, /* lz4 */
    };
    bool is_empty = false;
    for (size_t i = 0; i < MU_COUNT_OF(empties); i++) {
        if (e->fts_statp->st_size == empties[i].size) {
            char magic[3];
            int fd = open(e->fts_path, OPEN_SOURCE);
            is_empty |=
                plug_read_fd(fd, magic, sizeof(magic)) == (ssize_t)sizeof(magic) &&
                memcmp(magic, empties[i].magic, sizeof(magic)) == 0;
            plug_close(fd);
        }
    }
    return is_empty;
}

static bool visit_source(struct walk *w, const FTSENT *e, const char *below)
{
    if (e->fts_info != FTS_F) {
        return true; /* rsync reports what it cannot read */
    }
    const struct stat *st = e->fts_statp;
    const int64_t facts[] = {(int64_t)st->st_ino, st->st_size, st->st_ctim.tv_sec,
                             st->st_ctim.tv_nsec};
    uint64_t path = mu_hash64(0, below, strlen(below));
    uint64_t state = mu_hash64(path, facts, sizeof(facts));
    bool is_same = has_hash(&w->known, state);
    if (is_same) {
        add_hash(&w->found->same, path);
    } else {
        w->found->changed_files++;
        w->found->changed_bytes += (uint64_t)st->st_size;
    }
    if (is_same || (w->may_settle && settle_file(e))) {
        add_hash(&w->found->settled, state);
    }
    if (!w->found->has_data) {
        w->found->has_data = st->st_size > 0 && !is_compressed_nothing(e);
    }
    return true;
}

int changes_find(const char *from,
                 const char *memory,
                 bool is_last,
                 struct changes *out,
                 struct mu_error *err)
{
    struct statfs fs;
    struct walk w = {.found = out};
    /* On tmpfs, for example, a write through mmap() can always go unnoticed. */
    w.may_settle = !is_last && statfs(from, &fs) == 0 &&
                   (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
                    (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC);
    FILE *file = fopen(memory, "re");
    if (file != NULL) {
        for (uint64_t hash; fread(&hash, sizeof(hash), 1, file) == 1;) {
            add_hash(&w.known, hash);
        }
        (void)fclose(file);
        (void)unlink(memory);
    }
    int rc = walk_tree(from, visit_source, &w, err);
    /* Files that were known and are not the same have changed or gone. */
    out->changed_files = MAX(out->changed_files, w.known.count - out->same.count);
    free(w.known.v);
    sort_hashes(&out->same);
    sort_hashes(&out->settled);
    out->disk_bytes = w.disk_bytes;
    return rc;
}

void changes_remember(const struct changes *c, const char *memory)
{
    /* After a failure, the next pass only has more to compare. */
    int fd = open(memory, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    (void)plug_write_all(fd, (const char *)c->settled.v,
                         c->settled.count * sizeof(uint64_t));
    plug_close(fd);
}

void changes_release(struct changes *c)
{
    free(c->same.v);
    free(c->settled.v);
}

/* ---- stamps ---- */

static bool visit_stamped(struct walk *w, const FTSENT *e, const char *below)
{
    /* The root of a MOUNT disk brings its own. A launch puts the record aside. */
    if (strcmp(below, "/lost+found") == 0 || strcmp(below, "/" PLUG_SENT) == 0) {
        return true;
    }
    errno = e->fts_errno;
    if (errno != 0) {
        return false;
    }
    uint64_t hash = mu_hash64(0, below, strlen(below));
    if (e->fts_info != FTS_D && e->fts_info != FTS_DP) {
        const struct stat *st = e->fts_statp;
        const int64_t facts[] = {(int64_t)st->st_ino, st->st_size, st->st_mtim.tv_sec,
                                 st->st_mtim.tv_nsec};
        hash = mu_hash64(hash, facts, sizeof(facts));
    }
    w->stamp += hash; /* the order of the entries does not count */
    return true;
}

int changes_stamp(const json_t *order, json_t *result, struct mu_error *err)
{
    json_t *all = plug_get(order, ORDER.directories);
    struct walk w = {0};
    int rc = 0;
    for (void *at = json_object_iter(all); rc == 0 && at != NULL;
         at = json_object_iter_next(all, at)) {
        rc = walk_tree(json_string_value(json_object_iter_value(at)), visit_stamped, &w,
                       err);
    }
    if (rc == 0) {
        (void)json_object_set_new(result, RESULT.stamp.key,
                                  json_sprintf("%016" PRIx64, w.stamp));
    }
    return rc;
}

/* ---- the copy ---- */

static bool visit_copy(struct walk *w, const FTSENT *e, const char *below)
{
    const struct stat *st = e->fts_statp;
    if (e->fts_info == FTS_D && (st->st_mode & S_IRWXU) != S_IRWXU) {
        /* For an agent without root. rsync sets the mode again. */
        return chmod(e->fts_path, st->st_mode | S_IRWXU) == 0;
    }
    if (e->fts_info != FTS_F || has_hash(&w->known, mu_hash64(0, below, strlen(below)))) {
        errno = e->fts_errno;
        return errno == 0;
    }
    /* A write in place would reach other names, which may be other files by now. */
    bool may_stay =
        st->st_size >= LARGE_BYTES && st->st_nlink == 1 && (st->st_mode & S_IWUSR) != 0;
    if (may_stay && w->from != NULL) {
        mu_auto_free char *from = mu_xasprintf("%s%s", w->from, below);
        may_stay = patch_file(from, e->fts_path);
    } else if (may_stay) {
        may_stay = patch_from_peer(w->peer, below, e->fts_path);
    }
    return may_stay || unlink(e->fts_path) == 0;
}

int changes_prepare(const struct changes *c,
                    const char *from,
                    int peer,
                    const char *to,
                    struct mu_error *err)
{
    struct walk w = {.from = from, .peer = peer, .known = c->same};
    int rc = walk_tree(to, NULL, &w, err);
    rc = rc < 0 ? rc : scratch_claim_room(to, w.disk_bytes, c->disk_bytes, err);
    return rc < 0 ? rc : walk_tree(to, visit_copy, &w, err);
}
