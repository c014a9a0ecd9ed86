/* See scratch.h. */
#include "program/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "parts.h"

/* The process does one step. A master's step has no scratch. */
static const char *own_scratch;
/* The file `claim` in the scratch has "BYTES DIRECTORY", and counts while it is locked.
 */
static int own_claim = -1;

static char *parent_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return mu_xstrndup(path, slash != NULL ? (size_t)(slash - path) + 1 : 0);
}

int scratch_make_dir(const char *path, struct mu_error *err)
{
    mu_auto_free char *parent = parent_of(path);
    bool is_made = (mkdir(parent, 0700) == 0 || errno == EEXIST) &&
                   (mkdir(path, 0700) == 0 || errno == EEXIST);
    return is_made ? 0 : child_errno(err, "make", path);
}

static int remove_all(const char *path, struct mu_error *err)
{
    mu_auto_free char *parent = parent_of(path);
    int dir = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = dir < 0 ? -errno : plug_tree_remove(dir, path + strlen(parent), NULL, NULL);
    plug_close(dir);
    errno = -rc;
    return rc < 0 && rc != -ENOENT ? child_errno(err, "remove", path) : 0;
}

static int remove_places(const char *scratch, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0; i++) {
        mu_auto_free char *link = mu_xasprintf("%s/place-%zu", scratch, i);
        char place[PATH_MAX] = "";
        if (readlink(link, place, sizeof(place) - 1) <= 0) {
            break;
        }
        rc = remove_all(place, err);
    }
    return rc;
}

int scratch_remove(const char *scratch, struct mu_error *err)
{
    int rc = remove_places(scratch, err);
    return rc < 0 ? rc : remove_all(scratch, err);
}

/* The root of a MOUNT disk may still belong to the user of its last volume, who could put
 * a link where the place was. */
static int make_place(const char *place, struct mu_error *err)
{
    mu_auto_free char *parent = parent_of(place);
    struct stat st;
    if (geteuid() == 0 && stat(parent, &st) == 0 &&
        (st.st_uid != 0 || (st.st_mode & 022) != 0) &&
        (chown(parent, 0, 0) < 0 || chmod(parent, 0755) < 0)) {
        return child_errno(err, "take over", parent);
    }
    return scratch_make_dir(place, err);
}

int scratch_make(const json_t *order, struct mu_error *err)
{
    const char *scratch = plug_get_text(order, ORDER.scratch);
    const json_t *places = plug_get(order, ORDER.places);
    own_scratch = scratch;
    int rc = places != NULL ? scratch_remove(scratch, err) : 0;
    rc = rc < 0 ? rc : scratch_make_dir(scratch, err);
    for (size_t i = 0; rc == 0 && i < json_array_size(places); i++) {
        const char *place = json_string_value(json_array_get(places, i));
        mu_auto_free char *link = mu_xasprintf("%s/place-%zu", scratch, i);
        rc = symlink(place, link) < 0 || plug_sync_dir(scratch) < 0
                 ? child_errno(err, "make", link)
                 : make_place(place, err);
        rc = rc < 0 ? rc : scratch_check_room(place, 0, err);
    }
    return rc;
}

int scratch_check_room(const char *dir, uint64_t bytes, struct mu_error *err)
{
    struct statvfs fs;
    if (statvfs(dir, &fs) < 0) {
        return child_errno(err, "measure", dir);
    }
    /* A quarter more than the limits of kept_disk_is_short() in lib/domain/kept.c. */
    uint64_t reserve =
        MIN((uint64_t)fs.f_blocks * fs.f_frsize / 16, UINT64_C(1280) << 20);
    uint64_t left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left < reserve || left - reserve < bytes) {
        return mu_fail(err, -ENOSPC,
                       "the disk is too full: the copy needs %" PRIu64
                       " MB more, %" PRIu64 " MB must stay free, and %" PRIu64
                       " MB are free. Free up space on the disk of '%s'",
                       bytes >> 20, reserve >> 20, left >> 20, dir);
    }
    return fs.f_favail < MIN(fs.f_files / 16, 12500)
               ? mu_fail(err, -ENOSPC,
                         "the disk is too full: it has few free inodes. Remove files "
                         "from the disk of '%s'",
                         dir)
               : 0;
}

static uint64_t bytes_below(char *dir)
{
    uint64_t bytes = 0;
    FTS *walk = fts_open((char *[]){dir, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    for (const FTSENT *e; walk != NULL && (e = fts_read(walk)) != NULL;) {
        if (e->fts_info == FTS_F) {
            bytes +=
                (uint64_t)e->fts_statp->st_blocks * 512 / MAX(e->fts_statp->st_nlink, 1);
        }
    }
    if (walk != NULL) {
        (void)fts_close(walk); /* it has only read */
    }
    return bytes;
}

/* Add up the claims on this disk. is_exact: leave out the bytes that have arrived. */
static uint64_t claimed_bytes(DIR *works, dev_t disk, bool is_exact)
{
    uint64_t sum = 0;
    rewinddir(works);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread */
    for (const struct dirent *e; (e = readdir(works)) != NULL;) {
        char text[PATH_MAX + 32] = "";
        mu_auto_free char *path = mu_xasprintf("%s/claim", e->d_name);
        int fd = openat(dirfd(works), path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0) {
            (void)plug_read_fd(fd, text, sizeof(text) - 1);
        }
        plug_close(fd);
        struct stat st;
        char *blank = strchr(text, ' ');
        if (blank != NULL && stat(blank + 1, &st) == 0 && st.st_dev == disk) {
            uint64_t bytes = plug_scan_u64(&(const char *){text});
            uint64_t arrived = is_exact ? bytes_below(blank + 1) : 0;
            sum += bytes - MIN(bytes, arrived);
        }
    }
    return sum;
}

static int check_claims(DIR *works, const char *dir, uint64_t bytes, struct mu_error *err)
{
    struct stat st;
    /* Two steps must not both take the last room. The lock ends with `works`. */
    if (flock(dirfd(works), LOCK_EX) < 0 || stat(dir, &st) < 0) {
        return child_errno(err, "measure", dir);
    }
    /* The exact sum walks through other copies, so only a tight disk pays for it. */
    uint64_t others = claimed_bytes(works, st.st_dev, false);
    if (scratch_check_room(dir, bytes + others, NULL) == 0) {
        return 0;
    }
    others = claimed_bytes(works, st.st_dev, true);
    return scratch_check_room(dir, bytes + others, NULL) == 0
               ? 0
               : mu_fail(
                     err, -ENOSPC,
                     "the disk is too full: the copy needs %" PRIu64
                     " MB more, and other copies that are under way need %" PRIu64
                     " MB. Try again after them, or free up space on the disk of '%s'",
                     bytes >> 20, others >> 20, dir);
}

int scratch_claim_room(const char *dir,
                       uint64_t present_bytes,
                       uint64_t final_bytes,
                       struct mu_error *err)
{
    plug_close(own_claim);
    own_claim = -1;
    uint64_t bytes = final_bytes - MIN(final_bytes, present_bytes);
    int rc = scratch_check_room(dir, bytes, err);
    if (rc < 0 || own_scratch == NULL) {
        return rc;
    }
    mu_auto_free char *parent = parent_of(own_scratch),
                      *path = mu_xasprintf("%s/claim", own_scratch);
    DIR *works = opendir(parent);
    if (works == NULL) {
        return child_errno(err, "read", parent);
    }
    rc = check_claims(works, dir, bytes, err);
    if (rc == 0) {
        own_claim = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        rc = own_claim < 0 || flock(own_claim, LOCK_SH) < 0 ||
                     dprintf(own_claim, "%" PRIu64 " %s", final_bytes, dir) < 0
                 ? child_errno(err, "write", path)
                 : 0;
    }
    (void)closedir(works);
    return rc;
}

int scratch_sync(const char *dir, struct mu_error *err)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || syncfs(fd) < 0 ? child_errno(err, "sync", dir) : 0;
    plug_close(fd);
    return rc;
}
