#include "seed.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "kit/files.h"
#include "kit/tree.h"

#define STAGING ".muster-seeding"
#define COMPLETE ".muster-seeded"
#define OPEN_DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

enum { SEED_DEPTH_MAX = 200, HARD_LINKS_MAX = 256, SEED_BUFFER_SIZE = 64 << 10 };

struct seeding {
    /* Copied files that have more names. Further such files become separate copies. */
    struct {
        dev_t device;
        ino_t inode;
        int fd;
    } linked[HARD_LINKS_MAX];
    size_t linked_count;
    char names[SEED_BUFFER_SIZE], value[SEED_BUFFER_SIZE];
};

typedef int (*entry_cb)(void *arg, int dir, const char *name);

/* Stops at the first result that is not 0, and returns it. */
static int each_entry(int dir, entry_cb cb, void *arg)
{
    int fd = openat(dir, ".", OPEN_DIRECTORY);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (d == NULL) {
        int rc = -errno;
        plug_close(fd);
        return rc;
    }
    int rc = 0;
    while (rc == 0) {
        errno = 0;
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): this program has one thread */
        const struct dirent *e = readdir(d);
        if (e == NULL) {
            rc = -errno;
            break;
        }
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
            rc = cb(arg, dir, e->d_name);
        }
    }
    closedir(d);
    return rc;
}

/* ---- copying ---- */

/* The owner comes first, because a change of owner clears setuid bits and file
 * capabilities. */
static int copy_attributes(struct seeding *s, int from, int to, const struct stat *st)
{
    const struct timespec times[] = {st->st_atim, st->st_mtim};
    if (fchown(to, st->st_uid, st->st_gid) < 0 || fchmod(to, st->st_mode & 07777) < 0) {
        return -errno;
    }
    ssize_t size = flistxattr(from, s->names, sizeof(s->names));
    for (char *name = s->names; name < s->names + size; name += strlen(name) + 1) {
        /* Muster itself stores facts in the attributes "user.muster." of a volume. */
        bool is_wanted =
            (strncmp(name, "user.", 5) == 0 && strncmp(name, "user.muster.", 12) != 0) ||
            strncmp(name, "system.posix_acl_", 17) == 0 ||
            strcmp(name, "security.capability") == 0;
        ssize_t len = is_wanted ? fgetxattr(from, name, s->value, sizeof(s->value)) : -1;
        if (len >= 0 && fsetxattr(to, name, s->value, (size_t)len, 0) < 0 &&
            errno != ENOTSUP) {
            return -errno;
        }
    }
    return futimens(to, times) < 0 ? -errno : 0;
}

static int copy_content(int from, int to)
{
    ssize_t n;
    do {
        n = sendfile(to, from, NULL, 1 << 30);
    } while (n > 0);
    return n < 0 ? -errno : 0;
}

static int copy_file(
    struct seeding *s, int from_dir, int to_dir, const char *name, const struct stat *st)
{
    for (size_t i = 0; st->st_nlink > 1 && i < s->linked_count; i++) {
        if (s->linked[i].device == st->st_dev && s->linked[i].inode == st->st_ino) {
            return linkat(s->linked[i].fd, "", to_dir, name, AT_EMPTY_PATH) < 0 ? -errno
                                                                                : 0;
        }
    }
    int from = openat(from_dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    int to = from < 0
                 ? -1
                 : openat(to_dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = to < 0 ? -errno : copy_content(from, to);
    if (rc == 0) {
        rc = copy_attributes(s, from, to, st);
    }
    plug_close(from);
    if (rc == 0 && st->st_nlink > 1 && s->linked_count < HARD_LINKS_MAX) {
        s->linked[s->linked_count].device = st->st_dev;
        s->linked[s->linked_count].inode = st->st_ino;
        s->linked[s->linked_count++].fd = to;
    } else {
        plug_close(to);
    }
    return rc;
}

/* A link or a FIFO gets its mode at its creation, because chmod() follows links. */
static int copy_special(
    struct seeding *s, int from_dir, int to_dir, const char *name, const struct stat *st)
{
    const struct timespec times[] = {st->st_atim, st->st_mtim};
    if (S_ISLNK(st->st_mode)) {
        ssize_t len = readlinkat(from_dir, name, s->value, sizeof(s->value) - 1);
        if (len < 0) {
            return -errno;
        }
        s->value[len] = '\0';
    }
    int rc = S_ISLNK(st->st_mode) ? symlinkat(s->value, to_dir, name)
                                  : mkfifoat(to_dir, name, st->st_mode & 0777);
    return rc < 0 ||
                   fchownat(to_dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) <
                       0 ||
                   utimensat(to_dir, name, times, AT_SYMLINK_NOFOLLOW) < 0
               ? -errno
               : 0;
}

struct seed_level {
    struct seeding *seeding;
    int to_dir;
    unsigned depth;
};

static int copy_entry(void *arg, int from_dir, const char *name)
{
    const struct seed_level *level = arg;
    struct seeding *s = level->seeding;
    struct stat st;
    if (fstatat(from_dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return -errno;
    }
    if (S_ISREG(st.st_mode)) {
        return copy_file(s, from_dir, level->to_dir, name, &st);
    }
    if (S_ISLNK(st.st_mode) || S_ISFIFO(st.st_mode)) {
        return copy_special(s, from_dir, level->to_dir, name, &st);
    }
    if (!S_ISDIR(st.st_mode)) {
        return 0; /* an image must not put device nodes onto the host */
    }
    if (level->depth == SEED_DEPTH_MAX) {
        return -ELOOP;
    }
    if (mkdirat(level->to_dir, name, 0700) < 0) {
        return -errno;
    }
    int from = openat(from_dir, name, OPEN_DIRECTORY);
    int to = from < 0 ? -1 : openat(level->to_dir, name, OPEN_DIRECTORY);
    struct seed_level below = {s, to, level->depth + 1};
    int rc = to < 0 ? -errno : each_entry(from, copy_entry, &below);
    if (rc == 0) {
        rc = copy_attributes(s, from, to, &st);
    }
    plug_close(to);
    plug_close(from);
    return rc;
}

/* ---- the volume ---- */

static int is_data(void *arg, int dir, const char *name)
{
    (void)arg, (void)dir;
    return strcmp(name, STAGING) != 0;
}

/* A file that a running container has created meanwhile stays. */
static int move_up(void *arg, int staging, const char *name)
{
    const int *volume = arg;
    int rc = renameat2(staging, name, *volume, name, RENAME_NOREPLACE);
    if (rc < 0 && errno == EINVAL) { /* NFS lacks that flag */
        rc = renameat(staging, name, *volume, name);
    }
    return rc < 0 && errno != EEXIST ? -errno : 0;
}

static int finish_moves(int volume, bool must_sync)
{
    int complete = openat(volume, COMPLETE, OPEN_DIRECTORY);
    int rc = complete < 0 ? -errno : each_entry(complete, move_up, &volume);
    plug_close(complete);
    if (rc == 0) {
        rc = plug_tree_remove(volume, COMPLETE, NULL, NULL);
    }
    return rc == 0 && must_sync && fsync(volume) < 0 ? -errno : rc;
}

static int fill_volume(struct seeding *s, int from, int volume, bool must_sync)
{
    struct stat st;
    int rc = plug_tree_remove(volume, STAGING, NULL, NULL);
    if (rc < 0) {
        return rc;
    }
    if (fstat(from, &st) < 0 || mkdirat(volume, STAGING, 0700) < 0) {
        return -errno;
    }
    int staging = openat(volume, STAGING, OPEN_DIRECTORY);
    rc = staging < 0 ? -errno
                     : each_entry(from, copy_entry, &(struct seed_level){s, staging, 0});
    /* One sync of the file system costs less than one for each of many files. */
    bool has_files = rc == 0 && each_entry(staging, is_data, NULL) > 0;
    if (has_files && must_sync && syncfs(volume) < 0) {
        rc = -errno;
    }
    if (rc == 0) {
        rc = copy_attributes(s, from, volume, &st);
    }
    plug_close(staging);
    if (rc == 0 && renameat(volume, STAGING, volume, COMPLETE) < 0) {
        rc = -errno;
    }
    if (rc < 0) {
        (void)plug_tree_remove(volume, STAGING, NULL, NULL); /* or the next start does */
        return rc;
    }
    return finish_moves(volume, has_files && must_sync);
}

static bool has_complete_copy(int volume)
{
    struct stat st;
    return fstatat(volume, COMPLETE, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISDIR(st.st_mode);
}

static int seed_if_empty(int from, int volume, bool must_sync)
{
    /* Look for data first. If it comes from moves in progress, their source still exists.
     */
    int rc = each_entry(volume, is_data, NULL);
    if (rc < 0 || (rc > 0 && !has_complete_copy(volume))) {
        return rc < 0 ? rc : 0;
    }
    /* Replicas that share the volume may start at once. Only an unfinished volume is
     * locked, so a program that locks its data directory does not hold up a start. */
    if (flock(volume, LOCK_EX) < 0) {
        return -errno;
    }
    if (has_complete_copy(volume)) {
        return finish_moves(volume, must_sync);
    }
    rc = each_entry(volume, is_data, NULL);
    if (rc != 0) {
        return rc < 0 ? rc : 0;
    }
    struct seeding *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return -ENOMEM;
    }
    mode_t before = umask(0);
    rc = fill_volume(s, from, volume, must_sync);
    (void)umask(before);
    for (size_t i = 0; i < s->linked_count; i++) {
        close(s->linked[i].fd);
    }
    free(s);
    return rc < 0 ? rc : 1;
}

int nat_seed(int image_dir, int volume, bool must_sync)
{
    int from = openat(image_dir, ".", OPEN_DIRECTORY);
    int to = from < 0 ? -1 : openat(volume, ".", OPEN_DIRECTORY);
    int rc = to < 0 ? -errno : seed_if_empty(from, to, must_sync);
    bool is_file = to < 0 && rc == -ENOTDIR;
    plug_close(to);
    plug_close(from);
    return is_file ? 0 : rc;
}
