/* See reader.h. */
#include "reader.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "containers/sandbox_file.h"

/* Bytes in one answer to MU_FILE_READ, as in Mesos. */
#define READ_MAX 65536
/* The listing of a larger directory is cut off at these limits. */
#define LIST_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define NAMES_MAX 100000

MU_PRINTF(3, 4)
static void fail(struct file_reader *r, int status, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    r->status = status;
    (void)vsnprintf(r->text, sizeof(r->text), fmt, ap);
    va_end(ap);
}

/* Open the requested path. Returns a negative errno code if that fails. */
static int open_wanted(const struct file_reader *r, int flags)
{
    if (r->directory != NULL) {
        return plug_open_below(r->directory, r->rest, flags);
    }
    /* The operator has chosen the path of the log, so it may be a symbolic link. */
    int fd = r->rest[strspn(r->rest, "/")] == '\0'
                 ? open(r->log, flags | O_RDONLY | O_CLOEXEC)
                 : -1;
    return fd < 0 ? -ENOENT : fd;
}

/* If the path does not exist or leads out of the sandbox (-EXDEV), store the error and
 * return true. */
static bool refuse(struct file_reader *r, int code)
{
    if (code == -EXDEV) {
        fail(r, 400, "'%.400s' is inaccessible.\n", r->path);
    } else if (code == -ENOENT) {
        fail(r, 404, "%s", "");
    }
    /* The callers treat other errors in different ways. For example, list() answers with
     * an empty list if the path is not a directory. */
    return code == -EXDEV || code == -ENOENT;
}

/* ---- directories ---- */

/* The size of the buffer for getgrgid_r() and getpwuid_r(). A group's entry lists the
 * group's members, so it can be long. */
#define OWNER_MAX (64u << 10)

struct owners {
    uid_t uid;
    gid_t gid;
    bool is_known;
    char *buf;
};

/* Store a copy of the name in `r`, and return the copy. If `name` is NULL, use the number
 * instead. */
static const char *keep(struct file_reader *r, const char *name, unsigned number)
{
    char text[24];
    (void)snprintf(text, sizeof(text), "%u", number);
    mu_strings_add(&r->owners, name != NULL ? name : text);
    return r->owners.v[r->owners.count - 1];
}

static void set_owner(struct file_reader *r,
                      struct owners *last,
                      const struct stat *st,
                      struct mu_file_row *row)
{
    struct passwd pw, *user = NULL;
    struct group gr, *group = NULL;
    /* Reuse the names of the previous file if the owner is the same, as it usually is.
     * Looking up a name is slow, because it reads system files. */
    if (last->is_known && last->uid == st->st_uid && last->gid == st->st_gid) {
        row->group = r->owners.v[r->owners.count - 2];
        row->user = r->owners.v[r->owners.count - 1];
        return;
    }
    *last = (struct owners){st->st_uid, st->st_gid, true, last->buf};
    /* Keep the group's name before the user is read, because both use the same buffer. */
    (void)getgrgid_r(st->st_gid, &gr, last->buf, OWNER_MAX, &group);
    row->group = keep(r, group != NULL ? group->gr_name : NULL, st->st_gid);
    (void)getpwuid_r(st->st_uid, &pw, last->buf, OWNER_MAX, &user);
    row->user = keep(r, user != NULL ? user->pw_name : NULL, st->st_uid);
}

static void list(struct file_reader *r)
{
    struct mu_strings names = {0};
    int fd = open_wanted(r, O_DIRECTORY);
    if (refuse(r, fd)) {
        return;
    }
    r->status = 200;
    if (fd < 0) {
        return; /* for a file, the list is empty, as in Mesos */
    }
    (void)plug_read_names(fd, NAMES_MAX, &names);
    r->rows = mu_xcalloc(names.count, sizeof(*r->rows));
    struct owners last = {.buf = mu_xalloc(OWNER_MAX)};
    size_t path_len = strlen(r->path), bytes = 0;
    bool has_slash = path_len > 0 && r->path[path_len - 1] == '/';
    for (size_t i = 0; i < names.count && bytes < LIST_BYTES_MAX; i++) {
        struct stat st;
        /* Show a symbolic link itself, because its target may be outside the sandbox. */
        if (fstatat(fd, names.v[i], &st, AT_SYMLINK_NOFOLLOW) < 0) {
            continue; /* deleted since the directory was read */
        }
        struct mu_file_row *row = &r->rows[r->row_count++];
        row->path = mu_xasprintf("%s%s%s", r->path, has_slash ? "" : "/", names.v[i]);
        row->mode = st.st_mode;
        row->links = st.st_nlink;
        row->size = st.st_size;
        row->modified_s = st.st_mtim.tv_sec;
        set_owner(r, &last, &st, row);
        bytes += path_len + strlen(names.v[i]) + sizeof(*row);
    }
    free(last.buf);
    mu_strings_release(&names);
    close(fd);
}

/* ---- files ---- */

static int open_file(struct file_reader *r, const char *verb)
{
    struct stat st;
    /* O_NONBLOCK keeps a named pipe in a sandbox from blocking the worker. */
    int fd = open_wanted(r, O_NONBLOCK);
    if (refuse(r, fd)) {
        return -1;
    }
    if (fd < 0 || fstat(fd, &st) < 0) {
        fail(r, fd == -EACCES ? 403 : 404, "%s", "");
    } else if (S_ISDIR(st.st_mode)) {
        fail(r, 400, "Cannot %s a directory.\n", verb);
    } else if (!S_ISREG(st.st_mode)) {
        fail(r, 400, "Cannot %s anything but a regular file.\n", verb);
    } else {
        r->size = st.st_size;
        return fd;
    }
    if (fd >= 0) {
        close(fd);
    }
    return -1;
}

static void read_piece(struct file_reader *r)
{
    int fd = open_file(r, "read");
    if (fd < 0) {
        return;
    }
    /* As in Mesos, the offset -1 asks for the size of the file. */
    if (r->offset < 0) {
        r->offset = r->size;
        r->length = 0;
    }
    size_t want = r->length >= 0 && r->length < READ_MAX ? (size_t)r->length : READ_MAX;
    char buf[READ_MAX / 64];
    while (r->body.len < want) {
        size_t room = want - r->body.len < sizeof(buf) ? want - r->body.len : sizeof(buf);
        ssize_t n = pread(fd, buf, room, r->offset + (off_t)r->body.len);
        if (n <= 0) {
            break; /* the end or an error: answer with what was read */
        }
        mu_buf_append(&r->body, buf, (size_t)n);
    }
    close(fd);
    r->status = 200;
}

static void next_chunk(struct file_reader *r)
{
    char buf[FILES_CHUNK_BYTES / 128];
    mu_buf_clear(&r->body);
    while (r->body.len < FILES_CHUNK_BYTES) {
        ssize_t n = read(r->fd, buf, sizeof(buf));
        if (n <= 0) {
            /* The caller cuts the connection after an error. Otherwise the client would
             * mistake a partial file for the complete file. */
            r->is_broken = n < 0;
            close(r->fd);
            r->fd = -1;
            return;
        }
        mu_buf_append(&r->body, buf, (size_t)n);
    }
}

void file_reader_run(struct file_reader *r)
{
    if (r->fd >= 0) {
        next_chunk(r);
        return;
    }
    if (r->status != 0) {
        return;
    }
    switch ((enum mu_file_verb)r->verb) {
    case MU_FILE_LIST:
        list(r);
        return;
    case MU_FILE_READ:
        read_piece(r);
        return;
    case MU_FILE_COPY:
        r->fd = open_file(r, "download");
        if (r->fd >= 0) {
            r->status = 200;
            next_chunk(r);
        }
        return;
    }
    fail(r, 501, "This version does not support this file operation.\n");
}

void file_reader_init(struct file_reader *r, uint32_t verb)
{
    *r = (struct file_reader){.verb = verb, .offset = -1, .length = -1, .fd = -1};
    mu_buf_init(&r->body, 2 * (size_t)FILES_CHUNK_BYTES);
}

void file_reader_release(struct file_reader *r)
{
    if (r->fd >= 0) {
        close(r->fd);
    }
    for (size_t i = 0; i < r->row_count; i++) {
        free((char *)(uintptr_t)r->rows[i].path);
    }
    free(r->rows);
    mu_strings_release(&r->owners);
    mu_buf_release(&r->body);
    free(r->path);
    free(r->directory);
    free(r->rest);
    free(r->log);
}
