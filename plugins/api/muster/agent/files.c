/* See files.h.
 *
 * A directory is read completely before the first byte is sent. So an error can still
 * become the status of the answer. */
#include "agent/files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/json_writer.h>

#include "agent/sandbox.h"
#include "agent/transfer.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/json_members.h"
#include "requests/answers.h"
#include "requests/arguments.h"

/* A listing shows at most this many entries of a directory. */
#define ENTRIES_MAX 10000
#define NAMES_MAX (10 * ENTRIES_MAX)
#define LIST_MAX ((size_t)64 * 1024 * 1024)

struct file {
    char *sandbox, *path;
    bool is_list;
    /* the result */
    int fd;
    int status;         /* a negative errno code */
    struct mu_buf list; /* the JSON listing; `sent` bytes are already sent */
    size_t sent;
};

/* ---- a directory ---- */

static const char *type_name(mode_t mode)
{
    return S_ISREG(mode)   ? "file"
           : S_ISDIR(mode) ? "dir"
           : S_ISLNK(mode) ? "link"
                           : "other";
}

static void write_entry(struct mu_jw *w, int dir_fd, const char *name)
{
    struct stat st;
    char mode[8];
    /* Show a symbolic link itself, because its target may be outside the sandbox. */
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return; /* deleted since the directory was read */
    }
    (void)snprintf(mode, sizeof(mode), "%04o", (unsigned)(st.st_mode & 07777));
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", name);
    mu_jw_kv_string(w, "type", type_name(st.st_mode));
    mu_jw_kv_int(w, "size", st.st_size);
    mst_write_time(w, "modified",
                   (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000);
    mu_jw_kv_string(w, "mode", mode);
    mu_jw_object_end(w);
}

static int read_directory(struct file *f)
{
    struct mu_strings names = {0};
    struct mu_jw w;
    int fd = plug_open_below(f->sandbox, f->path, O_DIRECTORY);
    int64_t count = fd < 0 ? fd : plug_read_names(fd, NAMES_MAX, &names);
    mu_jw_init(&w, &f->list);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "path", f->path);
    plug_kv_array(&w, "entries");
    for (size_t i = 0; i < names.count && i < ENTRIES_MAX; i++) {
        write_entry(&w, fd, names.v[i]);
    }
    mu_strings_release(&names);
    mu_jw_array_end(&w);
    /* If this number is larger than the number of entries, the client knows that the list
     * is incomplete. */
    mu_jw_kv_int(&w, "count", count);
    mu_jw_object_end(&w);
    plug_close(fd);
    return count < 0 ? (int)count : 0;
}

static enum mst_more read_list(struct file *f, struct mu_buf *out)
{
    if (f->sent == 0) {
        f->status = read_directory(f);
    }
    if (f->status < 0 || !mu_buf_ok(&f->list)) {
        return MST_BROKEN;
    }
    size_t left = f->list.len - f->sent;
    size_t len = left < MST_PIECE_BYTES ? left : MST_PIECE_BYTES;
    (void)mu_buf_append(out, f->list.data + f->sent, len);
    f->sent += len;
    return f->sent == f->list.len ? MST_END : MST_MORE;
}

/* ---- a file ---- */

static int open_file(struct file *f)
{
    struct stat st = {0};
    /* O_NONBLOCK keeps a named pipe in a sandbox from blocking the worker. */
    int fd = plug_open_below(f->sandbox, f->path, O_NONBLOCK);
    if (fd < 0) {
        return fd;
    }
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        close(fd);
        return S_ISDIR(st.st_mode) ? -EISDIR : -EINVAL;
    }
    f->fd = fd;
    return 0;
}

static enum mst_more read_file(struct file *f, struct mu_buf *out)
{
    /* The worker opens the file, because opening can block on a slow disk, too. */
    if (f->fd < 0) {
        f->status = open_file(f);
    }
    if (f->status < 0) {
        return MST_BROKEN;
    }
    /* read() may return less than a piece, for example on a network file system. */
    while (out->len < MST_PIECE_BYTES) {
        size_t room = MST_PIECE_BYTES - out->len;
        char *to = mu_buf_reserve(out, room);
        ssize_t n = to != NULL ? read(f->fd, to, room) : -1;
        if (n <= 0) {
            return n < 0 ? MST_BROKEN : MST_END;
        }
        out->len += (size_t)n;
    }
    return MST_MORE;
}

/* ---- both ---- */

static enum mst_more read_piece(void *source, struct mu_buf *out)
{
    struct file *f = source;
    return f->is_list ? read_list(f, out) : read_file(f, out);
}

static void refuse(const struct file *f, struct mst *m, struct mu_http_exchange *x)
{
    switch (f->status) {
    case -EISDIR:
        mst_refuse(m, x, 400,
                   "'%.512s' is a directory. Use /files?path=DIRECTORY to list it.",
                   f->path);
        break;
    case -ENOTDIR:
        mst_refuse(m, x, 400, "'%.512s' is not a directory.", f->path);
        break;
    case -EINVAL:
        mst_refuse(m, x, 400, "'%.512s' is not a regular file.", f->path);
        break;
    case -EXDEV:
        mst_refuse(m, x, 403, "'%.512s' leads out of the sandbox.", f->path);
        break;
    case -EACCES:
        mst_refuse(m, x, 403, "The agent may not read '%.512s'.", f->path);
        break;
    /* There was no read error, so the listing must have exceeded the size limit of
     * f->list. */
    case 0:
        mst_refuse(m, x, 500, "The directory is too large.");
        break;
    default:
        mst_refuse(m, x, 404, "The sandbox has no '%.512s': %s.", f->path,
                   mu_strerror(f->status));
        break;
    }
}

/* Write the file's name for a header, with escapes as in RFC 8187. */
static void put_name(struct mu_buf *out, const char *path)
{
    const char *slash = strrchr(path, '/');
    for (const char *c = slash != NULL ? slash + 1 : path; *c != '\0'; c++) {
        bool is_plain = (*c >= '0' && *c <= '9') || (*c >= 'a' && *c <= 'z') ||
                        (*c >= 'A' && *c <= 'Z') || strchr("-._", *c) != NULL;
        (void)mu_buf_printf(out, is_plain ? "%c" : "%%%02X", (unsigned char)*c);
    }
}

static bool begin(void *source, struct mst *m, struct mu_http_exchange *x)
{
    const struct file *f = source;
    struct mu_buf disposition;
    if (f->status < 0 || !mu_buf_ok(&f->list)) {
        refuse(f, m, x);
        return false;
    }
    mu_buf_init(&disposition, 8192);
    (void)mu_buf_puts(&disposition, "attachment; filename*=UTF-8''");
    put_name(&disposition, f->path);
    /* A browser must never run a task's file as a web page of this server's origin. */
    const struct mu_http_header headers[] = {
        {"Content-Type", f->is_list ? "application/json" : "application/octet-stream"},
        {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"},
        {"Content-Disposition", mu_buf_str(&disposition)},
    };
    /* The last header makes a browser save the answer as a file. Leave it out for a
     * directory listing, which only programs read. */
    m->host->http_stream_begin(x, 200, headers,
                               PLUG_COUNT_OF(headers) - (f->is_list ? 1 : 0), true);
    mu_buf_release(&disposition);
    return true;
}

static void release(void *source)
{
    struct file *f = source;
    plug_close(f->fd);
    mu_buf_release(&f->list);
    free(f->sandbox);
    free(f->path);
    free(f);
}

static const struct mst_transfer_ops ops = {
    .read = read_piece, .begin = begin, .release = release};

static void start(struct mst *m, struct mu_http_exchange *x, bool is_list)
{
    char path[MST_TEXT_MAX];
    struct mst_sandbox sandbox;
    if (!mst_get_text(m, x, "path", path)) {
        return;
    }
    if (path[0] == '\0' && !is_list) {
        mst_refuse(m, x, 400, "The parameter 'path' must name a file of the sandbox.");
        return;
    }
    if (!mst_sandbox_wanted(m, x, MU_ACTION_ACCESS_SANDBOXES, &sandbox)) {
        return;
    }
    struct file *f = PLUG_NEW(struct file);
    *f = (struct file){.is_list = is_list, .fd = -1, .sandbox = sandbox.directory};
    f->path = plug_strdup(path);
    mu_buf_init(&f->list, LIST_MAX);
    mst_transfer_start(m, x, &ops, f);
}

void mst_on_files(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    (void)req;
    start(arg, x, true);
}

void mst_on_file(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    start(arg, x, false);
}
