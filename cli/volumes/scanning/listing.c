/* See listing.h. */
#include "cli/volumes/scanning/listing.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "interfaces/folders.h"
#include "kit/files.h"

/* Bounds the memory for one directory, of which the scan may take only a few names. */
enum { LISTING_NAMES_MAX = 2000000 };

static bool is_unlisted_name(const struct cli_listing *l, const char *name)
{
    if (name[0] != '.') {
        return false;
    }
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
           strcmp(name, ".git") == 0 ||
           (l->path[0] == '\0' && (strcmp(name, PLUG_SENT) == 0 ||
                                   strncmp(name, VF_PART, strlen(VF_PART)) == 0));
}

static char kind_of_mode(mode_t mode)
{
    switch (mode & S_IFMT) {
    case S_IFREG:
        return VF_FILE;
    case S_IFDIR:
        return VF_DIRECTORY;
    case S_IFLNK:
        return VF_LINK;
    default:
        return VF_OTHER;
    }
}

static void add_listed(struct cli_listing *l, const char *name, const struct stat *st)
{
    size_t above = strlen(l->path), size = strlen(name) + 1;
    char *path = mu_arena_alloc(&l->arena, above + 1 + size);
    memcpy(path, l->path, above + 1);
    path[above] = '/';
    memcpy(path + above + (above > 0), name, size);
    struct cli_listed item = {.entry = {.kind = kind_of_mode(st->st_mode),
                                        .mode = st->st_mode & 07777,
                                        .uid = st->st_uid,
                                        .gid = st->st_gid,
                                        .size = st->st_size,
                                        .time_s = st->st_mtime,
                                        .hash = VF_ANY,
                                        .was = VF_ANY,
                                        .path = path,
                                        .target = ""},
                              .stamp = cli_stamp_of(path, st)};
    if (S_ISDIR(st->st_mode)) {
        item.entry.hash[0] = VF_DIRECTORY;
    }
    MU_VEC_PUSH(&l->items, item);
}

static int read_listed_names(struct cli_listing *l, DIR *directory, int fd, dev_t device)
{
    struct stat st;
    if (fstat(fd, &st) < 0) {
        return -errno;
    }
    if (st.st_dev != device) {
        return -EXDEV;
    }
    while (l->items.count < LISTING_NAMES_MAX) {
        errno = 0;
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
        const struct dirent *e = readdir(directory);
        if (e == NULL) {
            return -errno;
        }
        if (is_unlisted_name(l, e->d_name)) {
            continue;
        }
        if (fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
            add_listed(l, e->d_name, &st);
        } else if (errno != ENOENT) {
            return -errno;
        }
    }
    return -E2BIG;
}

void cli_listing_read(int top, dev_t device, const char *path, struct cli_listing *out)
{
    *out = (struct cli_listing){.path = path};
    int fd = openat(top, path[0] != '\0' ? path : ".",
                    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *directory = fd >= 0 ? fdopendir(fd) : NULL;
    if (directory == NULL) {
        out->rc = -errno;
        plug_close(fd);
        return;
    }
    out->rc = read_listed_names(out, directory, fd, device);
    (void)closedir(directory); /* it was only read */
}

void cli_listing_release(struct cli_listing *l)
{
    MU_VEC_RELEASE(&l->items);
    mu_arena_release(&l->arena);
}
