#include "tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "images/program_calls.h"
#include "kit/alloc.h"

#define WHITEOUT ".wh."
#define OPAQUE_WHITEOUT ".wh..wh..opq"

enum {
    LINKS_MAX = 40, /* as in the kernel */
    /* The free space is checked after this many bytes. An entry counts as ENTRY_BYTES. */
    CHECK_BYTES = 1 << 20,
    ENTRY_BYTES = 16 * 1024,
    /* The disk begins to write each piece of this size at once, so that little is left
     * for the final sync. */
    WRITEBACK_BYTES = 1 << 20,
    /* Error codes of this file that no system call has. */
    E_RESERVE = -5000,
    E_TAR,
};

struct dir {
    bool is_implicit;
    struct timespec mtime;
};

/* ---- paths ---- */

/* Returns "/a/b" without "." and "..", or "" for the root. The caller frees it. */
static char *clean_path(const char *path)
{
    char *clean = plug_alloc(strlen(path) + 2);
    size_t len = 0;
    for (size_t n; *path != '\0'; path += n + (path[n] == '/')) {
        n = strcspn(path, "/");
        if (n == 2 && path[0] == '.' && path[1] == '.') {
            while (len > 0 && clean[--len] != '/') {
            }
        } else if (n > 1 || (n == 1 && path[0] != '.')) {
            clean[len++] = '/';
            memcpy(clean + len, path, n);
            len += n;
        }
    }
    clean[len] = '\0';
    return clean;
}

static char *parent_of(const char *path)
{
    return plug_copy(path, (size_t)(strrchr(path, '/') - path));
}

static int result_of(int rc)
{
    return rc < 0 ? -errno : 0;
}

/* ---- what the tree remembers ---- */

static int spend(struct img_tree *t, size_t bytes)
{
    struct statvfs fs;
    t->unchecked_bytes += bytes;
    if (t->unchecked_bytes < CHECK_BYTES) {
        return 0;
    }
    t->unchecked_bytes = 0;
    return statvfs("/", &fs) < 0 ? -errno : nat_disk_is_short(&fs) ? E_RESERVE : 0;
}

static void mark(const struct img_tree *t, enum img_mark kind, const char *path)
{
    if (t->has_lower) {
        (void)fprintf(t->report, "%c%s%c", kind, path, '\0'); /* checked at the end */
    }
}

static void remember_dir(struct img_tree *t, const char *path, struct dir dir)
{
    free(mu_map_put(&t->dirs, path, plug_copy(&dir, sizeof(dir))));
}

static void remember_own(struct img_tree *t, const char *path)
{
    mu_auto_free char *at = t->has_earlier ? plug_strdup(path) : NULL;
    while (at != NULL && at[0] != '\0' && mu_map_put(&t->own, at, t) == NULL) {
        *strrchr(at, '/') = '\0';
    }
}

/* ---- removing ---- */

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

static int remove_tree(const char *path)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the process has one thread */
    return nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS) < 0 && errno != ENOENT
               ? -errno
               : 0;
}

static int remove_earlier(const struct img_tree *t, const char *path);

/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX limits the depth */
static int remove_earlier_below(const struct img_tree *t, const char *path)
{
    struct dirent **names = NULL;
    mu_auto_free char *dir = plug_format("%s/", path);
    int count = t->has_earlier ? scandir(dir, &names, NULL, NULL) : 0;
    int rc = result_of(count);
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;
        if (rc == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0) {
            mu_auto_free char *child = plug_format("%s%s", dir, name);
            rc = remove_earlier(t, child);
        }
        free(names[i]);
    }
    free(names);
    return rc;
}

/* A whiteout never applies to the files of its own archive, in whichever order. */
/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX limits the depth */
static int remove_earlier(const struct img_tree *t, const char *path)
{
    struct stat st;
    if (t->has_earlier && mu_map_get(&t->own, path) == NULL) {
        return remove_tree(path);
    }
    return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) ? remove_earlier_below(t, path)
                                                        : 0;
}

static int white_out(const struct img_tree *t, const char *path)
{
    struct stat st;
    int rc = remove_earlier(t, path);
    if (rc < 0 || !t->has_lower) {
        return rc;
    }
    if (lstat(path, &st) < 0) {
        return result_of(mknod(path, S_IFCHR, 0));
    }
    if (S_ISDIR(st.st_mode)) {
        mark(t, IMG_OPAQUE, path);
    }
    return 0;
}

/* ---- creating ---- */

/* Make `path` a directory. A file or a whiteout in its place has hidden the lower layers,
 * so the directory must hide them too. */
static int make_dir(struct img_tree *t, const char *path)
{
    struct stat st;
    if (lstat(path, &st) == 0) {
        if (S_ISDIR(st.st_mode)) {
            return 0;
        }
        if (unlink(path) < 0) {
            return -errno;
        }
        mark(t, IMG_OPAQUE, path);
    }
    return result_of(mkdir(path, 0755));
}

/* Create the directories that the archive does not list, also those that a link names. */
/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX and LINKS_MAX limit the depth */
static int make_parents(struct img_tree *t, const char *path, int *links)
{
    struct stat st;
    mu_auto_free char *dir = path[0] == '\0' ? plug_strdup("") : parent_of(path);
    if (dir[0] == '\0' || (stat(dir, &st) == 0 && S_ISDIR(st.st_mode))) {
        return 0;
    }
    int rc = make_parents(t, dir, links);
    if (rc < 0) {
        return rc;
    }
    bool exists = lstat(dir, &st) == 0;
    if (exists && S_ISLNK(st.st_mode)) {
        mu_auto_free char *target = plug_alloc(PATH_MAX + 1);
        mu_auto_free char *above = parent_of(dir);
        if (++*links > LINKS_MAX || readlink(dir, target, PATH_MAX) < 0) {
            return -ELOOP;
        }
        mu_auto_free char *joined =
            plug_format("%s/%s/file", target[0] == '/' ? "" : above, target);
        mu_auto_free char *below = clean_path(joined);
        return make_parents(t, below, links);
    }
    if (exists && S_ISDIR(st.st_mode)) {
        return 0; /* a link above has begun to lead here */
    }
    /* A directory replaces a whiteout, or the file of an earlier archive. */
    bool is_earlier = t->has_earlier && mu_map_get(&t->own, dir) == NULL;
    if (exists && !is_earlier && !(S_ISCHR(st.st_mode) && st.st_rdev == 0)) {
        return -ENOTDIR;
    }
    remember_dir(t, dir, (struct dir){.is_implicit = true});
    rc = spend(t, ENTRY_BYTES);
    return rc < 0 ? rc : make_dir(t, dir);
}

static int write_at(int fd, const char *data, size_t len, off_t offset)
{
    for (ssize_t done; len > 0; data += done, offset += done, len -= (size_t)done) {
        if ((done = pwrite(fd, data, len, offset)) < 0) {
            return -errno;
        }
    }
    return 0;
}

static int copy_data(struct img_tree *t, struct archive *tar, int fd, off_t size)
{
    const void *data;
    size_t len;
    la_int64_t offset;
    off_t end = 0, flushed = 0;
    int status;
    while ((status = archive_read_data_block(tar, &data, &len, &offset)) == ARCHIVE_OK) {
        /* Even one byte after a hole takes a block. */
        int rc = spend(t, len + (offset != end ? ENTRY_BYTES : 0));
        if (rc < 0 || (rc = write_at(fd, data, len, offset)) < 0) {
            return rc;
        }
        end = offset + (off_t)len;
        if (end - flushed >= WRITEBACK_BYTES) {
            /* The final sync reports errors. Leave out the last page, which may grow. */
            off_t whole = end - end % WRITEBACK_BYTES;
            (void)sync_file_range(fd, flushed, whole - flushed, SYNC_FILE_RANGE_WRITE);
            flushed = whole;
        }
    }
    if (status != ARCHIVE_EOF) {
        return E_TAR;
    }
    return end < size ? result_of(ftruncate(fd, size)) : 0; /* it ends with a hole */
}

static int
make_file(struct img_tree *t, struct archive *tar, const char *path, off_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return -errno;
    }
    int rc = copy_data(t, tar, fd, size);
    return close(fd) < 0 && rc == 0 ? -errno : rc;
}

static int set_xattrs(const char *path, struct archive_entry *entry)
{
    const char *name;
    const void *value;
    size_t len;
    (void)archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &name, &value, &len) == ARCHIVE_OK) {
        /* Labels and the attributes of overlayfs belong to the host. As in Docker, an
         * attribute that the file system or the type of file cannot have is left out. */
        if (strncmp(name, "trusted.", strlen("trusted.")) != 0 &&
            strcmp(name, "security.selinux") != 0 &&
            lsetxattr(path, name, value, len, 0) < 0 && errno != ENOTSUP &&
            errno != EPERM) {
            return -errno;
        }
    }
    return 0;
}

static int set_time(const char *path, struct timespec mtime)
{
    const struct timespec times[] = {mtime, mtime};
    return result_of(utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW));
}

static int
set_attributes(struct img_tree *t, const char *path, struct archive_entry *entry)
{
    const struct timespec mtime = {archive_entry_mtime(entry),
                                   archive_entry_mtime_nsec(entry)};
    mode_t type = archive_entry_filetype(entry);
    /* The owner comes first, because its change clears setuid bits and capabilities. */
    if (lchown(path, (uid_t)archive_entry_uid(entry), (gid_t)archive_entry_gid(entry)) <
            0 ||
        (type != S_IFLNK && chmod(path, archive_entry_perm(entry) & 07777) < 0)) {
        return -errno;
    }
    int rc = set_xattrs(path, entry);
    if (type == S_IFDIR) {
        remember_dir(t, path, (struct dir){.mtime = mtime}); /* its files come later */
        return rc;
    }
    return rc < 0 ? rc : set_time(path, mtime);
}

static int make_hard_link(const char *path, const char *given_target)
{
    mu_auto_free char *target = clean_path(given_target);
    if (strcmp(target, path) == 0) {
        return 0; /* tar writes this for a file that it was given twice */
    }
    int rc = remove_tree(path);
    return rc < 0 ? rc : result_of(linkat(AT_FDCWD, target, AT_FDCWD, path, 0));
}

static int create(struct img_tree *t,
                  struct archive *tar,
                  struct archive_entry *entry,
                  const char *path)
{
    mode_t type = archive_entry_filetype(entry);
    remember_own(t, path);
    if (archive_entry_hardlink(entry) != NULL) {
        /* libarchive would take the next entries for this one's data. */
        return archive_entry_size(entry) > 0
                   ? -EINVAL
                   : make_hard_link(path, archive_entry_hardlink(entry));
    }
    int rc = type == S_IFDIR ? make_dir(t, path) : remove_tree(path);
    if (rc == 0 && type == S_IFREG) {
        rc = make_file(t, tar, path, archive_entry_size(entry));
    } else if (rc == 0 && type == S_IFLNK) {
        const char *target = archive_entry_symlink(entry);
        rc = target == NULL ? -EINVAL : result_of(symlink(target, path));
    } else if (rc == 0 && type != S_IFDIR) {
        rc = result_of(mknod(path, type, archive_entry_rdev(entry)));
        if (rc == -EPERM) {
            return 0; /* a host in a user namespace has no devices, also under Docker */
        }
    }
    return rc < 0 ? rc : set_attributes(t, path, entry);
}

/* ---- entries ---- */

static int apply_whiteout(struct img_tree *t, const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    const char *hidden = name + strlen(WHITEOUT);
    mu_auto_free char *dir = parent_of(path);
    remember_own(t, dir);
    if (strcmp(name, OPAQUE_WHITEOUT) == 0) {
        mark(t, IMG_OPAQUE, dir);
        return remove_earlier_below(t, dir);
    }
    if (hidden[0] == '\0' || strcmp(hidden, ".") == 0 || strcmp(hidden, "..") == 0) {
        return -EINVAL;
    }
    mu_auto_free char *target = plug_format("%s/%s", dir, hidden);
    return white_out(t, target);
}

static int apply(struct img_tree *t,
                 struct archive *tar,
                 struct archive_entry *entry,
                 const char *path)
{
    int links = 0;
    int rc = strlen(path) >= PATH_MAX ? -ENAMETOOLONG : spend(t, ENTRY_BYTES);
    bool is_whiteout = strncmp(strrchr(path, '/') + 1, WHITEOUT, strlen(WHITEOUT)) == 0;
    if (rc < 0 || (rc = make_parents(t, path, &links)) < 0) {
        /* A file that has replaced a directory hides the directory's files already. */
        return is_whiteout && rc == -ENOTDIR ? 0 : rc;
    }
    if (is_whiteout) {
        return apply_whiteout(t, path);
    }
    /* Some builders leave the whiteouts of overlayfs in their archives. */
    if (archive_entry_filetype(entry) == S_IFCHR && archive_entry_rdev(entry) == 0) {
        return white_out(t, path);
    }
    return create(t, tar, entry, path);
}

int img_tree_add(struct img_tree *t,
                 struct archive *tar,
                 struct archive_entry *entry,
                 struct mu_error *err)
{
    const char *name = archive_entry_pathname(entry);
    mu_auto_free char *path = clean_path(name != NULL ? name : "");
    /* A container's root directory is that of its writable layer. */
    int rc = path[0] == '\0' ? 0 : apply(t, tar, entry, path);
    if (rc == E_RESERVE) {
        return mu_fail(err, -ENOSPC, "the disk is almost full");
    }
    if (rc == -ENOENT && archive_entry_hardlink(entry) != NULL) {
        return mu_fail(err, rc, "'%.100s' is a hard link to '%.100s', which is not in it",
                       path, archive_entry_hardlink(entry));
    }
    const char *why = rc == E_TAR ? archive_error_string(tar) : mu_strerror(rc);
    return rc < 0 ? mu_fail(err, MU_E_INVALID, "unpack '%.100s': %s", path,
                            why != NULL ? why : "the archive is damaged")
                  : 0;
}

int img_tree_finish(struct img_tree *t, struct mu_error *err)
{
    mu_map_foreach (e, &t->dirs) {
        struct dir *dir = e->value;
        if (dir->is_implicit) {
            mark(t, IMG_IMPLICIT, e->key);
        } else {
            (void)set_time(e->key, dir->mtime); /* a later entry may have removed it */
        }
        free(dir);
    }
    mu_map_release(&t->dirs);
    mu_map_release(&t->own);
    return fflush(t->report) != 0 || ferror(t->report)
               ? mu_fail(err, -EIO, "write the list of its directories: %s",
                         mu_strerror(-errno))
               : 0;
}
