/* See refill.h. */
#include "containers/refill.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "kit/files.h"
#include "kit/tree.h"

#define REFILL_ATTRIBUTE "trusted.muster.filled"
/* The old files move here first. While the attribute exists, they may have to move back.
 * Without it, they are garbage. */
#define REFILL_ASIDE ".muster-old-image"
#define REFILL_OPEN (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

enum { REFILL_DEPTH_MAX = 200 };

/* The value of the attribute. It means nothing on another host, so it has the byte order
 * of this one. */
struct fill_record {
    uint64_t image, count, sum;
};

typedef int (*refill_entry_cb)(void *arg, int dir, const char *name);

/* Stops at the first result that is not 0, and returns it. */
static int visit_entries(int parent, const char *name, refill_entry_cb cb, void *arg)
{
    int fd = openat(parent, name, REFILL_OPEN);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (d == NULL) {
        int rc = -errno;
        plug_close(fd);
        return rc;
    }
    int rc = 0;
    for (bool has_more = true; rc == 0 && has_more;) {
        errno = 0;
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
        const struct dirent *e = readdir(d);
        has_more = e != NULL;
        if (!has_more) {
            rc = -errno;
        } else if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
            rc = cb(arg, fd, e->d_name);
        }
    }
    (void)closedir(d); /* nothing was written */
    return rc;
}

/* ---- the record ---- */

/* FNV-1a */
static uint64_t fold_bytes(uint64_t hash, const void *data, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        hash = (hash ^ ((const unsigned char *)data)[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

static uint64_t hash_of_name(const char *name)
{
    return fold_bytes(UINT64_C(0xcbf29ce484222325), name, strlen(name));
}

struct measurement {
    struct fill_record found;
    uint64_t count_max; /* a database may have grown far beyond the image's files */
    unsigned depth;
};

/* The top directory does not count, because the agent sets its owner at each start. */
static int measure_entry(void *arg, int dir, const char *name)
{
    struct measurement *m = arg;
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return -errno;
    }
    if (++m->found.count > m->count_max || m->depth > REFILL_DEPTH_MAX) {
        return -E2BIG;
    }
    /* No program can set the ctime, but it may not move within one tick of the clock. The
     * mtime covers that, because it is the image's. */
    const int64_t facts[] = {(int64_t)st.st_ino, st.st_size,        st.st_mode,
                             st.st_uid,          st.st_gid,         st.st_mtim.tv_sec,
                             st.st_mtim.tv_nsec, st.st_ctim.tv_sec, st.st_ctim.tv_nsec};
    /* A sum does not depend on the order of the entries. */
    m->found.sum += fold_bytes(hash_of_name(name), facts, sizeof(facts));
    m->depth++;
    int rc = S_ISDIR(st.st_mode) ? visit_entries(dir, name, measure_entry, m) : 0;
    m->depth--;
    return rc;
}

/* Returns -ENODATA if there is no record, and another error if that is not known. */
static int read_fill_record(int volume, struct fill_record *out)
{
    ssize_t len = fgetxattr(volume, REFILL_ATTRIBUTE, out, sizeof(*out));
    if (len < 0) {
        return -errno;
    }
    return len == sizeof(*out) ? 0 : -EINVAL;
}

static bool is_given_up(const atomic_bool *is_cancelled)
{
    return is_cancelled != NULL && atomic_load(is_cancelled);
}

void plug_refill_record(const char *volume,
                        const char *image,
                        const atomic_bool *is_cancelled)
{
    struct measurement m = {.found.image = hash_of_name(image), .count_max = UINT64_MAX};
    /* After a cancellation, the walk may have seen the writes of the next container. */
    if (visit_entries(AT_FDCWD, volume, measure_entry, &m) < 0 || m.found.count == 0 ||
        is_given_up(is_cancelled)) {
        return;
    }
    /* If this fails, the volume keeps its files. */
    (void)setxattr(volume, REFILL_ATTRIBUTE, &m.found, sizeof(m.found), 0);
}

/* ---- emptying ---- */

static bool has_files_aside(int volume)
{
    struct stat st;
    return fstatat(volume, REFILL_ASIDE, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISDIR(st.st_mode);
}

bool plug_refill_is_due(const char *volume, const char *image)
{
    struct fill_record record = {0};
    int fd = open(volume, REFILL_OPEN);
    bool is_due =
        fd >= 0 &&
        ((read_fill_record(fd, &record) == 0 && record.image != hash_of_name(image)) ||
         has_files_aside(fd));
    plug_close(fd);
    return is_due;
}

/* A file that a user has copied into the volume since a crash stays. */
static int move_entry(void *arg, int dir, const char *name)
{
    const int *to = arg;
    struct stat st;
    if (strcmp(name, REFILL_ASIDE) == 0 ||
        fstatat(*to, name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        return 0;
    }
    return renameat(dir, name, *to, name) < 0 ? -errno : 0;
}

static int forget_fill(int volume)
{
    return fremovexattr(volume, REFILL_ATTRIBUTE) < 0 ? -errno : 0;
}

/* Finish or undo what clear_locked() has begun. */
static int settle_aside(int volume)
{
    struct fill_record unused;
    if (!has_files_aside(volume)) {
        return 0;
    }
    int rc = read_fill_record(volume, &unused) == -ENODATA
                 ? 0
                 : visit_entries(volume, REFILL_ASIDE, move_entry, &volume);
    return rc < 0 ? rc : plug_tree_remove(volume, REFILL_ASIDE, NULL, NULL);
}

static int clear_locked(int volume, const char *image, const atomic_bool *is_cancelled)
{
    struct fill_record record = {0};
    int rc = settle_aside(volume);
    if (rc < 0 || read_fill_record(volume, &record) < 0 ||
        record.image == hash_of_name(image)) {
        return rc;
    }
    struct measurement m = {.count_max = record.count};
    if (visit_entries(volume, ".", measure_entry, &m) < 0 ||
        m.found.count != record.count || m.found.sum != record.sum) {
        (void)forget_fill(volume); /* or the next start walks the files again */
        return 0;
    }
    /* The next launch either sees this directory, or has cancelled this call by now. */
    if (mkdirat(volume, REFILL_ASIDE, 0700) < 0) {
        return -errno;
    }
    int aside = openat(volume, REFILL_ASIDE, REFILL_OPEN);
    rc = aside < 0 ? -errno : 0;
    if (rc == 0 && !is_given_up(is_cancelled)) {
        rc = visit_entries(volume, ".", move_entry, &aside);
        rc = rc < 0 ? rc : forget_fill(volume);
    }
    plug_close(aside);
    int settled = settle_aside(volume);
    return rc < 0 ? rc : settled;
}

int plug_refill_clear(const char *volume,
                      const char *image,
                      const atomic_bool *is_cancelled)
{
    if (!plug_refill_is_due(volume, image)) {
        return 0;
    }
    /* A cancelled launch may still be at work. Waiting for it could take for ever,
     * because a container that reads the volume can hold this lock too. */
    int fd = open(volume, REFILL_OPEN);
    int rc = fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0
                 ? -errno
                 : clear_locked(fd, image, is_cancelled);
    plug_close(fd);
    return rc;
}
