/* The journal's file: lock, replay, append, rewrite (see journal_file.h).
 *
 * A new file is written at path.tmp, locked, filled, synced and then renamed to path. So
 * the file at path always has a complete header, and a header that cannot be read means
 * damage.
 *
 * A process that writes path.tmp holds the lock on it. The lock belongs to the inode, so
 * it survives the rename. This way, the file at path is never unlocked while its journal
 * is open. Another process may still open path just before a rename and lock the old
 * inode after it. So every process checks, after it has the lock, that path still names
 * the inode that it has locked.
 */
#include "journal/journal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/types.h>
#include <unistd.h>

#include <uv.h>

#include <muster/error.h>

#include "base/alloc.h"

/* ---- the directory ---- */

/* Remember the directory of path. The directory must exist. */
static void journal_place_init(struct journal_place *p, const char *path)
{
    const char *slash = strrchr(path, '/');
    mu_auto_free char *dir =
        slash == NULL ? mu_xstrdup(".")
                      : mu_xstrndup(path, slash == path ? 1 : (size_t)(slash - path));
    struct stat st;
    *p = (struct journal_place){.dir = realpath(dir, NULL)};
    if (p->dir != NULL && stat(p->dir, &st) == 0) {
        p->device = st.st_dev;
    }
}

/* Open the directory `name` in `parent`. Create it if it is missing. */
static int enter(int parent, const char *name)
{
    const int how = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    int fd = openat(parent, name, how);
    if (fd < 0 && errno == ENOENT) {
        if (mkdirat(parent, name, 0755) < 0 && errno != EEXIST) {
            return -errno;
        }
        fd = openat(parent, name, how);
    }
    return fd < 0 ? -errno : fd;
}

/* In a directory such as /tmp, everybody may create directories. So a directory in it
 * must belong to this user or to root. Otherwise another user could redirect our
 * files. */
static int check_owner(int parent, int fd)
{
    struct stat above, st;
    if (fstat(parent, &above) < 0 || fstat(fd, &st) < 0) {
        return -errno;
    }
    bool is_public = (above.st_mode & S_IWOTH) != 0;
    return is_public && st.st_uid != 0 && st.st_uid != geteuid() ? -EPERM : 0;
}

static int check_device(int fd, dev_t device)
{
    struct stat st;
    if (fstat(fd, &st) < 0) {
        return -errno;
    }
    return st.st_dev == device ? 0 : -EXDEV;
}

/* Create the directory again, together with missing parents.
 * Errors: -ENOENT (the directory is not known), -EXDEV (the path is on another file
 * system, so the original file system is not mounted), -EPERM (a directory on the path
 * belongs to another user, who may have created it to get our files), errno codes. */
static int journal_place_make(const struct journal_place *p)
{
    if (p->dir == NULL) {
        return -ENOENT;
    }
    mu_auto_free char *path = mu_xstrdup(p->dir);
    int at = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
    int rc = at < 0 ? -errno : 0;
    char *rest = NULL;
    for (char *name = strtok_r(path, "/", &rest); name != NULL && rc == 0;
         name = strtok_r(NULL, "/", &rest)) {
        int next = enter(at, name);
        if (next < 0) {
            rc = next;
            break;
        }
        rc = check_owner(at, next);
        (void)close(at); /* opened with O_PATH: nothing was written */
        at = next;
    }
    if (rc == 0) {
        rc = check_device(at, p->device);
    }
    if (at >= 0) {
        (void)close(at); /* nothing was written */
    }
    return rc;
}

/* ---- the file ---- */

#define READ_BYTES (256u * 1024)
/* The number of zero bytes that reserve() writes after a small group. Appends into the
 * reserve succeed even on a full disk, so a larger reserve would hide a full disk for
 * longer. A file that is shorter than RESERVE_BYTES gets no reserve. */
#define RESERVE_BYTES (32u * 1024)
#define OPEN_ROUNDS 16 /* a try fails if another process renames its file */

static int last_errno(void)
{
    return errno > 0 ? -errno : -EIO;
}

static int write_all(int fd, const uint8_t *data, size_t len, uint64_t offset)
{
    size_t at = 0;
    while (at < len) {
        ssize_t n = pwrite(fd, data + at, len - at, (off_t)(offset + at));
        if (n > 0) {
            at += (size_t)n;
        } else if (n == 0) {
            return -ENOSPC;
        } else if (errno != EINTR) {
            return last_errno();
        }
    }
    return 0;
}

/* Read until len bytes or the end of the file; returns how many, or negative. */
static ssize_t read_all(int fd, uint8_t *data, size_t len, uint64_t offset)
{
    size_t at = 0;
    while (at < len) {
        ssize_t n = pread(fd, data + at, len - at, (off_t)(offset + at));
        if (n > 0) {
            at += (size_t)n;
        } else if (n == 0) {
            break;
        } else if (errno != EINTR) {
            return last_errno();
        }
    }
    return (ssize_t)at;
}

static int sync_data(int fd)
{
    while (fdatasync(fd) < 0) {
        if (errno != EINTR) {
            return last_errno();
        }
    }
    return 0;
}

/* Sync the directory of path. Without this, a crash could undo the rename. */
static int sync_directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    size_t len = slash == NULL ? 0 : (size_t)(slash - path);
    mu_auto_free char *dir = NULL;
    if (slash == NULL) {
        dir = mu_xstrdup(".");
    } else {
        dir = mu_xstrndup(path, len > 0 ? len : 1);
    }
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return last_errno();
    }
    int rc = fsync(fd) < 0 ? last_errno() : 0;
    (void)close(fd); /* read-only: nothing can be lost */
    return rc;
}

static bool is_same(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static bool is_named_by(int fd, const char *path)
{
    struct stat ours;
    struct stat named;
    return fstat(fd, &ours) == 0 && stat(path, &named) == 0 && is_same(&ours, &named);
}

static int lock(int fd, int how)
{
    while (flock(fd, how | LOCK_NB) < 0) {
        if (errno != EINTR) {
            return last_errno();
        }
    }
    return 0;
}

/* Create an empty, locked file at tmp_path. Returns its descriptor or an error. */
static int open_tmp(const struct journal_file *f)
{
    int fd = open(f->tmp_path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return last_errno();
    }
    int rc = lock(fd, LOCK_EX);
    if (rc == 0 && !is_named_by(fd, f->tmp_path)) {
        rc = -EWOULDBLOCK; /* another process has just renamed it to path */
    }
    /* A crash may have left an old file with content. */
    if (rc == 0 && ftruncate(fd, 0) < 0) {
        rc = last_errno();
    }
    if (rc < 0) {
        (void)close(fd); /* nothing was written */
        return rc;
    }
    return fd;
}

static void drop_tmp(const struct journal_file *f, int fd)
{
    (void)unlink(f->tmp_path); /* if it stays, the next open removes it */
    (void)close(fd);           /* its content is not needed */
}

/* Write a header and the frames in data to tmp_path, and sync the file. Returns its
 * locked descriptor or an error. The id, size and next frame number of the file are
 * stored in *to. */
static int write_tmp(const struct journal_file *f,
                     uint8_t *data,
                     size_t len,
                     struct journal_file *to)
{
    int rc = uv_random(NULL, NULL, to->id.bytes, sizeof(to->id.bytes), 0, NULL);
    if (rc < 0) {
        return rc;
    }
    int fd = open_tmp(f);
    if (fd < 0) {
        return fd;
    }
    uint8_t header[JOURNAL_HEADER_BYTES];
    journal_header_encode(&to->id, header);
    to->next_seq = 1 + journal_group_finish(data, len, &to->id, JOURNAL_HEADER_BYTES, 1);
    to->end = JOURNAL_HEADER_BYTES + len;
    rc = write_all(fd, header, sizeof(header), 0);
    if (rc == 0) {
        rc = write_all(fd, data, len, JOURNAL_HEADER_BYTES);
    }
    if (rc == 0 && fsync(fd) < 0) {
        rc = last_errno();
    }
    if (rc < 0) {
        drop_tmp(f, fd);
        return rc;
    }
    return fd;
}

/* Rename the file at tmp_path to path. fd is its descriptor, and next describes it. */
static int install(struct journal_file *f, int fd, const struct journal_file *next)
{
    if (rename(f->tmp_path, f->path) < 0) {
        int rc = last_errno();
        drop_tmp(f, fd);
        return rc;
    }
    if (f->fd >= 0) {
        (void)close(f->fd); /* the old file is not needed any more */
    }
    f->fd = fd;
    f->id = next->id;
    f->end = f->reserved = next->end;
    f->next_seq = next->next_seq;
    f->is_sealed = false;
    return sync_directory_of(f->path);
}

/* ---- files that were deleted ---- */

/* Like fstatat(), but only for the device, the inode and the size. An empty path means
 * the file `at` itself.
 *
 * Every append calls this function, so it must not ask for the file's times. Since Linux
 * 6.13, a query of the times makes the next write store a new time in the inode, however
 * soon that write follows. The extra metadata change makes a commit about 20 % slower. */
static int identify(int at, const char *path, struct stat *out)
{
    struct statx x;
    if (statx(at, path, AT_EMPTY_PATH, STATX_INO | STATX_SIZE, &x) < 0) {
        /* The seccomp profiles of old container engines forbid statx(). */
        return errno == EPERM ? fstatat(at, path, out, AT_EMPTY_PATH) : -1;
    }
    *out = (struct stat){.st_dev = makedev(x.stx_dev_major, x.stx_dev_minor),
                         .st_ino = x.stx_ino,
                         .st_size = (off_t)x.stx_size};
    return 0;
}

static bool is_cut(const struct journal_file *f)
{
    struct stat st;
    return identify(f->fd, "", &st) == 0 && (uint64_t)st.st_size < f->end;
}

/* Check the file at path. Returns -ENOENT if there is none. For -EEXIST and -ENODATA see
 * journal_file_keep(). */
static int look(const struct journal_file *f)
{
    struct stat ours;
    struct stat named;
    if (identify(AT_FDCWD, f->path, &named) < 0) {
        /* Other errors, such as a missing permission, do not mean that the file is
         * gone. */
        return errno == ENOENT || errno == ENOTDIR ? -ENOENT : 0;
    }
    if (identify(f->fd, "", &ours) < 0 || !is_same(&ours, &named)) {
        return -EEXIST;
    }
    return (uint64_t)ours.st_size < f->end ? -ENODATA : 0;
}

static int copy_to(const struct journal_file *f, int fd)
{
    mu_auto_free uint8_t *buf = mu_xalloc(READ_BYTES);
    for (uint64_t at = 0; at < f->end;) {
        size_t want = f->end - at < READ_BYTES ? (size_t)(f->end - at) : READ_BYTES;
        ssize_t n = read_all(f->fd, buf, want, at);
        if (n >= 0 && (size_t)n < want) {
            return -ENODATA; /* the file was also truncated */
        }
        int rc = n < 0 ? (int)n : write_all(fd, buf, want, at);
        if (rc < 0) {
            return rc;
        }
        at += want;
    }
    return fsync(fd) < 0 ? last_errno() : 0;
}

/* Write the missing file again. The copy has the same bytes and the same id, because the
 * checksums of the frames cover the id and the offset. */
static int put_back(struct journal_file *f)
{
    int rc = journal_place_make(&f->place);
    int fd = rc < 0 ? rc : open_tmp(f);
    if (fd < 0) {
        return fd;
    }
    rc = copy_to(f, fd);
    /* As in make_new(): we hold the lock on tmp_path, so no other process can create the
     * journal after this check. */
    if (rc == 0 && access(f->path, F_OK) == 0) {
        rc = -EEXIST;
    }
    if (rc < 0) {
        drop_tmp(f, fd);
        return rc;
    }
    const struct journal_file same = *f;
    rc = install(f, fd, &same);
    f->is_sealed = same.is_sealed;
    f->put_back += rc == 0;
    return rc;
}

int journal_file_keep(struct journal_file *f)
{
    /* Whoever has deleted the file may still be at work, and delete the copy too. */
    f->missing = -ENOENT;
    for (int round = 0; round < OPEN_ROUNDS && f->missing == -ENOENT; round++) {
        int rc = look(f);
        rc = rc == -ENOENT ? put_back(f) : rc;
        f->missing = rc == -EWOULDBLOCK ? -ENOENT : rc; /* see open_tmp() */
    }
    return f->missing;
}

/* ---- changes ---- */

int journal_file_rewrite(struct journal_file *f,
                         uint8_t *data,
                         size_t len,
                         bool *out_is_intact)
{
    struct journal_file next = {0};
    int old = f->fd;
    bool was_missing = false;
    int rc = look(f);
    if (rc == -ENOENT) {
        was_missing = true;
        rc = journal_place_make(&f->place);
    } else if (rc == -ENODATA) {
        rc = 0; /* the new content replaces the truncated file */
    }
    int fd = rc < 0 ? rc : write_tmp(f, data, len, &next);
    rc = fd < 0 ? fd : install(f, fd, &next);
    if (rc < 0) {
        /* If the file was renamed but its directory could not be synced, a power loss may
         * bring the old file back. Records that were appended to the new file would then
         * be lost. */
        *out_is_intact = f->fd == old;
        return rc;
    }
    f->missing = 0;
    f->put_back += was_missing;
    /* The file is one group. Without a seal, damage in it would pass for a torn tail. */
    journal_file_seal(f);
    return 0;
}

/* Write zeros after a group that ends at `end`. The next groups then overwrite the zeros
 * and do not make the file longer.
 *
 * When a write makes the file longer, its sync must also store the new length. On ext4,
 * storing the length needs a commit of the file system's own journal. That commit takes
 * about a fifth of the sync's time, and also waits for the changes of other programs.
 * Blocks that are reserved without being written (fallocate) do not help: their first
 * write changes the metadata, too.
 *
 * No zeros are written after a large group. For large groups, writing the data takes
 * longer than updating the metadata, and writing zeros first would double the data. */
static void reserve(struct journal_file *f, size_t len, uint64_t end)
{
    if (end <= f->reserved || end < RESERVE_BYTES || len > RESERVE_BYTES / 4) {
        return;
    }
    mu_auto_free uint8_t *zeros = mu_xcalloc(1, RESERVE_BYTES);
    f->reserved = end + RESERVE_BYTES;
    if (write_all(f->fd, zeros, RESERVE_BYTES, end) < 0) {
        /* The disk is nearly full. The group itself was written, so this is not an error.
         * If the zeros cannot be cut off either, the next groups overwrite them. */
        f->reserved = ftruncate(f->fd, (off_t)end) == 0 ? end : f->reserved;
    }
}

static int append(struct journal_file *f, uint8_t *data, size_t len, bool reserves)
{
    if (is_cut(f)) { /* a write at f->end would leave a hole */
        f->missing = -ENODATA;
        return f->missing;
    }
    uint64_t before = f->end;
    uint64_t count = journal_group_finish(data, len, &f->id, f->end, f->next_seq);
    int rc = write_all(f->fd, data, len, f->end);
    if (rc == 0 && reserves) {
        reserve(f, len, f->end + len);
    }
    if (rc == 0) {
        rc = sync_data(f->fd);
    }
    if (rc == 0) {
        f->end += len;
        f->next_seq += count;
        f->is_sealed = false;
        rc = journal_file_keep(f);
    }
    if (rc < 0) {
        /* None of these records was acknowledged, so they can be cut off. If the
         * truncation fails too, the next open cuts off an incomplete record, but replays
         * the complete ones. */
        if (f->end > before) {
            f->end = before;
            f->next_seq -= count;
        }
        f->reserved = f->end;
        if (ftruncate(f->fd, (off_t)f->end) == 0) {
            (void)sync_data(f->fd);
        }
    }
    return rc;
}

int journal_file_append(struct journal_file *f, uint8_t *data, size_t len)
{
    return append(f, data, len, true);
}

void journal_file_seal(struct journal_file *f)
{
    if (f->is_sealed || f->next_seq == 1) { /* 1: the file has no record */
        return;
    }
    /* Cut off the reserved zeros, so that a cleanly closed file ends with its seal. */
    if (f->reserved > f->end && ftruncate(f->fd, (off_t)f->end) == 0) {
        f->reserved = f->end;
    }
    uint8_t frame[JOURNAL_FRAME_BYTES];
    journal_frame_begin(JOURNAL_SEAL, 0, frame);
    if (append(f, frame, sizeof(frame), false) == 0) {
        f->is_sealed = true;
    }
}

/* Feed the whole file to scan. The caller need not initialise scan. It stays zeroed if
 * the file's header is not valid. The file is not changed.
 * Errors: MU_E_CORRUPT, MU_E_UNSUPPORTED, errno codes of a read. */
static int journal_file_scan(int fd,
                             struct journal_scan *scan,
                             mu_journal_record_cb on_record,
                             void *arg,
                             struct mu_error *err)
{
    struct journal_id id;
    *scan = (struct journal_scan){.offset = 0};
    size_t cap = READ_BYTES;
    size_t len = 0;
    mu_auto_free uint8_t *buf = mu_xalloc(cap);
    ssize_t n = read_all(fd, buf, JOURNAL_HEADER_BYTES, 0);
    if (n < 0) {
        return mu_fail(err, (int)n, "read: %s", mu_strerror((int)n));
    }
    int rc = journal_header_decode(buf, (size_t)n, &id, err);
    if (rc < 0) {
        return rc;
    }
    journal_scan_init(scan, &id);
    for (bool is_end = false; !is_end;) {
        if (scan->want > cap) { /* at most one record of the maximum size */
            cap = scan->want;
            buf = mu_xrealloc(buf, cap);
        }
        n = read_all(fd, buf + len, cap - len, scan->offset + len);
        if (n < 0) {
            return mu_fail(err, (int)n, "read: %s", mu_strerror((int)n));
        }
        len += (size_t)n;
        is_end = len < cap;
        uint64_t before = scan->offset;
        rc = journal_scan_feed(scan, buf, len, is_end, on_record, arg, err);
        if (rc < 0) {
            return rc;
        }
        size_t consumed = (size_t)(scan->offset - before);
        len -= consumed;
        memmove(buf, buf + consumed, len);
    }
    return 0;
}

/* Cut off everything after good_end, and sync the file. The replayed records may have
 * been only in the page cache, if the process that wrote them was killed. The same holds
 * for the rename of a rewrite. */
static int settle(struct journal_file *f, const struct journal_scan *scan)
{
    f->id = scan->id;
    /* `rest` includes the reserved zeros. Frames may have been written there even if a
     * crash has left no trace of them, so their numbers must not be used again. */
    uint64_t rest = scan->offset - scan->good_end;
    f->end = f->reserved = scan->good_end;
    f->torn_bytes = journal_scan_torn_bytes(scan);
    f->next_seq = journal_scan_next_seq(scan, rest);
    f->is_sealed = scan->is_sealed;
    if (rest > 0 && ftruncate(f->fd, (off_t)f->end) < 0) {
        return last_errno();
    }
    int rc = sync_data(f->fd);
    rc = rc < 0 ? rc : sync_directory_of(f->path);
    if (rc < 0) {
        return rc;
    }
    if (rest > 0) {
        /* Write a seal, which has a higher number than every frame in the cut bytes. So
         * these frames stay invalid, even if a crash brings the bytes back. */
        f->is_sealed = false;
        journal_file_seal(f);
    }
    return 0;
}

/* Open and lock the file at path. Returns -ESTALE if path names another file by the time
 * we have the lock. */
static int open_locked(struct journal_file *f)
{
    int fd = open(f->path, O_RDWR | O_CLOEXEC);
    if (fd < 0) {
        return last_errno();
    }
    struct stat st;
    int rc = fstat(fd, &st) < 0 ? last_errno() : 0;
    if (rc == 0 && !S_ISREG(st.st_mode)) {
        rc = -EINVAL;
    }
    if (rc == 0) {
        rc = lock(fd, LOCK_EX);
    }
    if (rc == 0 && !is_named_by(fd, f->path)) {
        rc = -ESTALE;
    }
    if (rc < 0) {
        (void)close(fd); /* nothing was written */
        return rc;
    }
    f->fd = fd;
    return 0;
}

/* Create an empty journal. Returns -ESTALE if another process has created one
 * meanwhile. */
static int make_new(struct journal_file *f)
{
    struct journal_file next = {0};
    int fd = write_tmp(f, NULL, 0, &next);
    if (fd < 0) {
        return fd;
    }
    /* We hold the lock on tmp_path. Another process needs that lock to create the
     * journal, so the journal cannot appear after this check. */
    if (access(f->path, F_OK) == 0) {
        drop_tmp(f, fd);
        return -ESTALE;
    }
    return install(f, fd, &next);
}

/* Open and lock the file at path, or create it. Returns 1 for a new file. */
static int acquire(struct journal_file *f)
{
    int rc = -ESTALE;
    for (int round = 0; round < OPEN_ROUNDS && rc == -ESTALE; round++) {
        rc = open_locked(f);
        if (rc == -ENOENT) {
            rc = make_new(f);
            rc = rc == 0 ? 1 : rc;
        }
    }
    return rc;
}

int journal_file_open(struct journal_file *f,
                      const char *path,
                      mu_journal_record_cb on_record,
                      void *arg,
                      struct mu_error *err)
{
    *f = (struct journal_file){
        .path = mu_xstrdup(path), .tmp_path = mu_xasprintf("%s.tmp", path), .fd = -1};
    int rc = acquire(f);
    if (rc == -EWOULDBLOCK || rc == -ESTALE) {
        rc = -EWOULDBLOCK;
        (void)mu_fail(err, rc,
                      "journal '%s' is locked: another muster uses this work_dir", path);
    } else if (rc < 0) {
        (void)mu_fail(err, rc, "open journal '%s': %s", path, mu_strerror(rc));
    } else if (rc == 0) {
        /* A process that was killed during a rewrite may have left this file. */
        (void)unlink(f->tmp_path);
        struct journal_scan scan;
        rc = journal_file_scan(f->fd, &scan, on_record, arg, err);
        if (rc == 0) {
            rc = settle(f, &scan);
            if (rc < 0) {
                (void)mu_fail(err, rc, "cut and sync: %s", mu_strerror(rc));
            }
        }
        if (rc < 0) {
            (void)mu_wrap(err, rc, "journal '%s'", path);
        }
    }
    if (rc < 0) {
        journal_file_close(f);
        return rc;
    }
    journal_place_init(&f->place, path);
    return 0;
}

void journal_file_close(struct journal_file *f)
{
    if (f->path != NULL && f->fd >= 0) {
        (void)close(f->fd); /* all that was acknowledged is durable */
    }
    free(f->path);
    free(f->tmp_path);
    free(mu_steal(&f->place.dir));
    *f = (struct journal_file){.fd = -1};
}

static int replace(struct journal_file *f,
                   const char *aside,
                   const struct mu_buf *records,
                   size_t count)
{
    /* A file of this name is left from an attempt that was interrupted. */
    if ((unlink(aside) < 0 && errno != ENOENT) || link(f->path, aside) < 0) {
        return last_errno();
    }
    size_t len = 0;
    for (size_t i = 0; i < count; i++) {
        len += JOURNAL_FRAME_BYTES + records[i].len;
    }
    mu_auto_free uint8_t *data = mu_xalloc(len);
    for (size_t i = 0, at = 0; i < count; at += JOURNAL_FRAME_BYTES + records[i++].len) {
        journal_frame_begin(JOURNAL_RECORD, (uint32_t)records[i].len, data + at);
        memcpy(data + at + JOURNAL_FRAME_BYTES, records[i].data, records[i].len);
    }
    bool is_intact;
    int rc = sync_directory_of(aside);
    return rc < 0 ? rc : journal_file_rewrite(f, data, len, &is_intact);
}

static void skip_record(void *arg, const void *data, size_t len)
{
    (void)arg;
    (void)data;
    (void)len;
}

int journal_replace(const char *path,
                    const char *aside,
                    const struct mu_buf *records,
                    size_t count,
                    struct mu_error *err)
{
    struct journal_file f;
    int rc = journal_file_open(&f, path, skip_record, NULL, err);
    if (rc == 0) {
        rc = replace(&f, aside, records, count);
        if (rc < 0) {
            (void)mu_fail(err, rc, "replace '%s': %s", path, mu_strerror(rc));
        }
        journal_file_close(&f);
    }
    return rc;
}

/* ---- reading without a change ---- */

/* A writer holds an exclusive lock on the file (journal_file.h). A
 * reader takes a shared lock on the same file. A shared lock needs no write permission,
 * and several readers can work at the same time. */

struct visit {
    const struct journal_scan *scan;
    mu_journal_visit_cb on_record;
    void *arg;
};

static void on_scanned(void *arg, const void *data, size_t len)
{
    const struct visit *v = arg;
    /* The scanner advances its offset after this call, so the offset still belongs to
     * this frame. */
    v->on_record(v->arg, v->scan->offset, data, len);
}

/* Find the process that has locked a file. Returns 0 if /proc/locks does not show the
 * process. This happens if the process runs in another container, or if /proc/locks and
 * stat() give different device or inode numbers for the file. A line of /proc/locks looks
 * like this: "1: FLOCK ADVISORY WRITE 4711 fd:01:1234 0 EOF". */
static uint64_t find_holder(const struct stat *st)
{
    FILE *f = fopen("/proc/locks", "re");
    if (f == NULL) {
        return 0;
    }
    uint64_t holder = 0;
    char line[256];
    while (holder == 0 && fgets(line, sizeof(line), f) != NULL) {
        int64_t pid = 0;
        unsigned int major_number = 0;
        unsigned int minor_number = 0;
        uint64_t inode = 0;
        /* NOLINTNEXTLINE(cert-err34-c): the kernel's numbers fit */
        int n = sscanf(line, "%*s FLOCK %*s WRITE %" SCNd64 " %x:%x:%" SCNu64, &pid,
                       &major_number, &minor_number, &inode);
        if (n == 4 && pid > 0 && inode == st->st_ino &&
            major_number == major(st->st_dev) && minor_number == minor(st->st_dev)) {
            holder = (uint64_t)pid;
        }
    }
    (void)fclose(f); /* read-only: nothing can be lost */
    return holder;
}

static int refuse_locked(const char *path, const struct stat *st, struct mu_error *err)
{
    uint64_t holder = find_holder(st);
    char who[64] = "another process";
    if (holder > 0) {
        (void)snprintf(who, sizeof(who), "process %" PRIu64, holder);
    }
    return mu_fail(err, -EWOULDBLOCK, "'%s' is in use by %s", path, who);
}

/* Open and lock the file at path. Returns its descriptor or an error. -ESTALE means that
 * path names another file by now. */
static int open_shared(const char *path, struct stat *out, struct mu_error *err)
{
    /* O_NONBLOCK, because opening a FIFO would block. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 || fstat(fd, out) < 0) {
        int rc = -errno;
        if (fd >= 0) {
            (void)close(fd); /* read-only: nothing can be lost */
        }
        return mu_fail(err, rc, "open '%s': %s", path, mu_strerror(rc));
    }
    int rc = 0;
    struct stat named;
    if (!S_ISREG(out->st_mode)) {
        rc = mu_fail(err, MU_E_INVALID, "'%s' is not a regular file", path);
    } else if ((rc = lock(fd, LOCK_SH)) == -EWOULDBLOCK) {
        rc = refuse_locked(path, out, err);
    } else if (rc < 0) {
        (void)mu_fail(err, rc, "lock '%s': %s", path, mu_strerror(rc));
    } else if (stat(path, &named) < 0 || !is_same(&named, out)) {
        rc = mu_fail(err, -ESTALE, "'%s' was replaced meanwhile: try again", path);
    } else if (fstat(fd, out) < 0) { /* the final size: no process can write now */
        rc = mu_fail(err, -errno, "stat '%s': %s", path, mu_strerror(-errno));
    }
    if (rc < 0) {
        (void)close(fd); /* read-only: nothing can be lost */
        return rc;
    }
    return fd;
}

int journal_read(void *unused,
                 const char *path,
                 mu_journal_visit_cb on_record,
                 void *arg,
                 struct mu_journal_report *out,
                 struct mu_error *err)
{
    (void)unused; /* plugins call this function, and pass an argument here */
    struct stat st;
    int fd = -ESTALE;
    for (int round = 0; round < OPEN_ROUNDS && fd == -ESTALE; round++) {
        fd = open_shared(path, &st, err);
    }
    if (fd < 0) {
        return fd;
    }
    struct journal_scan scan;
    struct visit v = {.scan = &scan, .on_record = on_record, .arg = arg};
    struct mu_error damage = {0};
    int rc = journal_file_scan(fd, &scan, on_scanned, &v, &damage);
    (void)close(fd); /* releases the lock, and read-only: nothing can be lost */
    if (rc < 0 && rc != MU_E_CORRUPT && rc != MU_E_UNSUPPORTED) {
        return mu_fail(err, rc, "'%s': %s", path, damage.text);
    }
    *out = (struct mu_journal_report){
        .size_bytes = (uint64_t)st.st_size,
        .good_end = scan.good_end,
        .torn_bytes = rc == 0 ? journal_scan_torn_bytes(&scan) : 0,
        .is_sealed = scan.is_sealed && scan.offset == scan.good_end,
        .damage = damage,
    };
    return 0;
}
