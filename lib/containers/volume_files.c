/* See volume_files.h. */
#include "containers/volume_files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/applying/sent_record.h"
/* NOLINT(include): both users of this file link a copy of the hash functions */
#include "base/hash.h"
#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/tree.h"
#include "os/beyond_posix.h"

/* ---- the format ---- */

void vf_set_hash(char out[VF_HASH_SIZE], const char *hash)
{
    size_t len = strnlen(hash, VF_HASH_SIZE - 1);
    memmove(out, hash, len);
    out[len] = '\0';
}

enum { HASH_BLOCK = 1 << 16 };

uint64_t vf_hash_more(uint64_t hash, const char *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += HASH_BLOCK) {
        hash = mu_siphash(hash, 0, bytes + at,
                          len - at < HASH_BLOCK ? len - at : HASH_BLOCK);
    }
    return hash;
}

bool vf_is_text(const char *bytes, size_t len)
{
    return len == 0 || memchr(bytes, '\0', len < HASH_BLOCK ? len : HASH_BLOCK) == NULL;
}

void vf_format_hash(char out[VF_HASH_SIZE], uint64_t hash)
{
    (void)snprintf(out, VF_HASH_SIZE, "%016" PRIx64, hash);
}

/* A manifest has a million numbers, on which printf() would spend most of a deploy. */
static char *vf_put_number(char *at, int64_t number)
{
    char digits[20];
    size_t count = 0;
    uint64_t rest = number < 0 ? -(uint64_t)number : (uint64_t)number;
    do {
        digits[count++] = (char)('0' + rest % 10);
    } while ((rest /= 10) > 0);
    *at++ = ' ';
    *at = '-';
    at += number < 0;
    while (count > 0) {
        *at++ = digits[--count];
    }
    return at;
}

static char *vf_put_hash(char *at, const char *hash)
{
    *at = ' ';
    vf_set_hash(at + 1, hash[0] != '\0' ? hash : VF_ANY);
    return at + strlen(at);
}

void vf_encode(const struct vf_entry *e, struct mu_buf *out)
{
    const int64_t numbers[] = {e->mode,   e->uid,    e->gid,         e->size,
                               e->time_s, e->offset, (int64_t)e->len};
    /* Version 0.4.0 reads only the first letter. */
    static const char letters[] = "itswaln";
    const bool options[] = {e->is_in_place, e->is_tracked, e->is_seed, e->is_open,
                            e->is_text,     e->is_listed,  e->is_fill};
    char head[256] = {e->kind, '+'}, *at = head + 1 + e->is_extra;
    for (size_t i = 0; i < PLUG_COUNT_OF(numbers); i++) {
        at = vf_put_number(at, numbers[i]);
    }
    at = vf_put_hash(vf_put_hash(at, e->hash), e->was);
    *at++ = ' ';
    const char *first_option = at;
    for (size_t i = 0; i < PLUG_COUNT_OF(options); i++) {
        *at = letters[i];
        at += options[i];
    }
    (void)mu_buf_append(out, head, (size_t)(at - head) - (at == first_option));
    const char *const texts[] = {"", e->path, e->target};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        (void)mu_buf_puts(out, texts[i] != NULL ? texts[i] : "");
        (void)mu_buf_append(out, "", 1);
    }
    (void)mu_buf_append(out, e->len > 0 ? e->data : "", e->len);
}

/* Copy the next word, and move past it. A longer word continues in the next call. */
static bool vf_next_word(const char **io_at, char *out, size_t size)
{
    const char *at = *io_at;
    size_t len = 0;
    while (isspace((unsigned char)*at)) {
        at++;
    }
    while (len + 1 < size && *at != '\0' && !isspace((unsigned char)*at)) {
        out[len++] = *at++;
    }
    out[len] = '\0';
    *io_at = at;
    return len > 0;
}

bool vf_decode(const char **io_at, const char *end, struct vf_entry *out)
{
    const char *at = *io_at, *texts[3];
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        if (at >= end) {
            return false;
        }
        texts[i] = at;
        at += strlen(at) + 1;
    }
    struct vf_entry e = {
        .kind = texts[0][0], .path = texts[1], .target = texts[2], .data = at};
    int64_t len = 0;
    int64_t *const numbers[] = {&e.mode,   &e.uid,    &e.gid, &e.size,
                                &e.time_s, &e.offset, &len};
    const char *word = texts[0] + (e.kind != '\0');
    e.is_extra = word[0] == '+';
    word += e.is_extra;
    for (size_t i = 0; i < PLUG_COUNT_OF(numbers); i++) {
        char number[24];
        if (!vf_next_word(&word, number, sizeof(number)) ||
            mu_parse_i64(number, numbers[i], NULL) < 0) {
            return false;
        }
    }
    if (!vf_next_word(&word, e.hash, sizeof(e.hash)) ||
        !vf_next_word(&word, e.was, sizeof(e.was)) || len < 0 || len > end - at) {
        return false;
    }
    char options[8];
    (void)vf_next_word(&word, options, sizeof(options)); /* most entries have none */
    e.len = (size_t)len;
    e.is_in_place = options[0] == 'i';
    e.is_tracked = strchr(options, 't') != NULL;
    e.is_seed = strchr(options, 's') != NULL;
    e.is_listed = strchr(options, 'l') != NULL;
    e.is_fill = strchr(options, 'n') != NULL;
    e.is_open = strchr(options, 'w') != NULL;
    e.is_text = strchr(options, 'a') != NULL;
    *out = e;
    *io_at = at + len;
    return true;
}

/* ---- finding and reading ---- */

struct vf_place {
    const char *directory; /* the path of `top` */
    int top, dir;
    int parts; /* the directory of the parts: `top`, except in vf_run_prepared() */
    bool skips_syncs;
    int64_t hole_bytes_max; /* of a file that is hashed; 0: no limit */
    /* The first walked_len bytes of `walked` are the path of `dir`, with a final slash.
     * With a length of 0, the next walk starts at `top`. */
    const char *walked;
    size_t walked_len;
    char name[NAME_MAX + 1]; /* in `dir`. "." for the top directory */
    struct mu_buf *out;
    const atomic_bool *is_abandoned;
    struct vf_budget *budget; /* NULL except in vf_unpack() */
};

static void vf_close(const int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd); /* a writer has called fsync() */
    }
}
#define VF_AUTO_FD __attribute__((cleanup(vf_close)))

static int vf_result(long rc)
{
    return rc < 0 ? -errno : 0;
}

static int vf_sync(const struct vf_place *p, int fd)
{
    return p->skips_syncs ? 0 : vf_result(fsync(fd));
}

static int vf_spend(const struct vf_place *p, size_t bytes, bool is_new_path)
{
    if (p->budget == NULL) {
        return 0;
    }
    p->budget->bytes -= (int64_t)bytes;
    p->budget->paths -= is_new_path;
    return p->budget->bytes < 0 || p->budget->paths < 0 ? MU_E_LIMIT : 0;
}

static int vf_open_directory(int dir, const char *name)
{
    struct stat above, st;
    int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return errno == ELOOP ? -ENOTDIR : -errno;
    }
    if (fstat(dir, &above) < 0 || fstat(fd, &st) < 0 || st.st_dev != above.st_dev) {
        vf_close(&fd);
        return -EXDEV;
    }
    return fd;
}

/* A hard link to another user's file may lead to a file of the host. */
static int vf_open_file(int dir, const char *name, int flags, struct stat *out)
{
    struct stat above;
    VF_AUTO_FD int fd = os_handle_open(dir, name);
    if (fd < 0 || fstat(fd, out) < 0 || fstat(dir, &above) < 0) {
        return -errno;
    }
    if (!S_ISREG(out->st_mode)) {
        return -EINVAL;
    }
    if (out->st_nlink > 1 &&
        (flags != O_RDONLY || (geteuid() == 0 && out->st_uid != above.st_uid))) {
        return -EMLINK;
    }
    int opened = os_handle_reopen(fd, flags | O_NONBLOCK);
    return opened < 0 ? -errno : opened;
}

static int vf_set_owner(struct vf_place *p, int fd, struct vf_entry e)
{
    struct stat above;
    if (fstat(p->dir, &above) < 0) {
        return -errno;
    }
    if (os_set_owner(fd, e.uid < 0 ? above.st_uid : (uid_t)e.uid,
                     e.gid < 0 ? above.st_gid : (gid_t)e.gid) < 0) {
        vf_encode(&(struct vf_entry){.kind = VF_OWNER_LOST, .path = e.path}, p->out);
    }
    return 0;
}

static bool vf_is_part(const char *name)
{
    return strncmp(name, VF_PART, strlen(VF_PART)) == 0 && strchr(name, '/') == NULL;
}

static void vf_leave_directory(struct vf_place *p)
{
    vf_close(&p->dir);
    p->dir = -1;
    p->walked_len = 0;
}

/* Open the directory above the path. The caller closes p->dir in any case. */
static int vf_walk(struct vf_place *p, const char *path, bool makes)
{
    if (p->walked_len == 0 || strncmp(path, p->walked, p->walked_len) != 0) {
        vf_leave_directory(p);
        p->dir = vf_open_directory(p->top, ".");
    }
    const char *at = path + p->walked_len;
    p->walked_len = 0;
    memcpy(p->name, ".", sizeof("."));
    for (; p->dir >= 0 && path[0] != '\0'; at++) {
        size_t len = strcspn(at, "/");
        if (len > NAME_MAX || (len <= 2 && strspn(at, ".") == len)) {
            return -EINVAL;
        }
        (void)snprintf(p->name, sizeof(p->name), "%.*s", (int)len, at);
        at += len;
        if (*at == '\0') {
            p->walked = path;
            p->walked_len = (size_t)(at - path) - len;
            break;
        }
        /* If another copy has removed a part, it must not come back without its files. */
        bool is_new =
            makes && !vf_is_part(p->name) && mkdirat(p->dir, p->name, 0700) == 0;
        int next = vf_open_directory(p->dir, p->name);
        if (is_new && next >= 0) {
            (void)vf_set_owner(p, next, (struct vf_entry){.uid = -1, .gid = -1});
            (void)fchmod(next, 0755); /* the directory is usable without it */
            int rc = vf_spend(p, 0, true);
            rc = rc < 0 ? rc : vf_sync(p, p->dir);
            if (rc < 0) {
                vf_close(&next);
                return rc;
            }
        }
        vf_close(&p->dir);
        p->dir = next;
    }
    return p->dir < 0 ? p->dir : 0;
}

static int vf_hash_file(const struct vf_place *p,
                        int dir,
                        const char *name,
                        struct vf_entry *io_entry,
                        uint64_t *out)
{
    struct stat st;
    VF_AUTO_FD int fd = vf_open_file(dir, name, O_RDONLY, &st);
    mu_auto_free char *block = mu_xalloc(HASH_BLOCK);
    ssize_t len = 0;
    *out = VF_FILE;
    if (fd >= 0 && p->hole_bytes_max > 0 &&
        st.st_size - st.st_blocks * 512 > p->hole_bytes_max) {
        return -EFBIG;
    }
    io_entry->is_open = fd >= 0 && os_has_writer(fd);
    io_entry->is_text = true;
    for (bool is_first = true; fd >= 0 && (len = read(fd, block, HASH_BLOCK)) > 0;
         is_first = false) {
        io_entry->is_text &= !is_first || vf_is_text(block, (size_t)len);
        /* A file with terabytes of holes would keep all other users waiting for hours. */
        if (p->is_abandoned != NULL && atomic_load(p->is_abandoned)) {
            return -ECANCELED;
        }
        *out = vf_hash_more(*out, block, (size_t)len);
    }
    return fd < 0 ? fd : vf_result(len);
}

static struct vf_entry vf_entry_of(const struct stat *st)
{
    return (struct vf_entry){.kind = S_ISREG(st->st_mode)   ? VF_FILE
                                     : S_ISDIR(st->st_mode) ? VF_DIRECTORY
                                     : S_ISLNK(st->st_mode) ? VF_LINK
                                                            : VF_OTHER,
                             .mode = st->st_mode & 07777,
                             .uid = st->st_uid,
                             .gid = st->st_gid,
                             .size = st->st_size,
                             .time_s = st->st_mtime};
}

static int vf_look(const struct vf_place *p,
                   int dir,
                   const char *name,
                   bool hashes,
                   char *target,
                   struct vf_entry *out)
{
    struct stat st;
    uint64_t hash = 0;
    *out = (struct vf_entry){.kind = VF_OTHER, .hash = VF_ABSENT};
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    *out = vf_entry_of(&st);
    int rc = 0;
    if (out->kind == VF_LINK) {
        ssize_t len = readlinkat(dir, name, target, PATH_MAX - 1);
        rc = vf_result(len);
        target[len < 0 ? 0 : len] = '\0';
        out->target = target;
        hash = mu_siphash(VF_LINK, 1, target, strlen(target));
    } else if (out->kind != VF_FILE) {
        out->hash[0] = out->kind;
        return 0;
    } else if (!hashes) {
        return 0;
    } else {
        rc = vf_hash_file(p, dir, name, out, &hash);
    }
    vf_format_hash(out->hash, hash);
    return rc;
}

typedef int (*vf_name_cb)(struct vf_place *p, int dir, const char *name);

static int vf_each(struct vf_place *p, int above, const char *name, vf_name_cb cb)
{
    int rc = 0, fd = vf_open_directory(above, name);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (d == NULL) {
        vf_close(&fd);
        return fd < 0 ? fd : -ENOMEM;
    }
    while (rc == 0) {
        errno = 0;
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
        const struct dirent *e = readdir(d);
        if (e == NULL) {
            rc = -errno;
            break;
        }
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
            rc = cb(p, fd, e->d_name);
        }
    }
    (void)closedir(d);
    return rc;
}

static int vf_on_listed(struct vf_place *p, int dir, const char *name)
{
    char target[PATH_MAX];
    struct vf_entry e;
    int rc = vf_look(p, dir, name, false, target, &e);
    e.path = name;
    vf_encode(&e, p->out);
    return rc;
}

static int vf_read(struct vf_place *p, const struct vf_entry *order)
{
    struct stat st;
    VF_AUTO_FD int fd = vf_open_file(p->dir, p->name, O_RDONLY, &st);
    mu_auto_free char *data = mu_xalloc(VF_PIECE_BYTES);
    ssize_t len = fd < 0 ? 0 : pread(fd, data, VF_PIECE_BYTES, order->offset);
    if (fd < 0 || len < 0 || fstat(fd, &st) < 0) {
        return fd < 0 ? fd : -errno;
    }
    struct vf_entry e = vf_entry_of(&st);
    e.data = data;
    e.len = (size_t)len;
    vf_encode(&e, p->out);
    return 0;
}

/* ---- changing ---- */

static int vf_check_was(const struct vf_place *p, const struct vf_entry *order)
{
    char target[PATH_MAX];
    struct vf_entry now;
    if (strcmp(order->was, VF_ANY) == 0) {
        return 0;
    }
    int rc = vf_look(p, p->dir, p->name, true, target, &now);
    /* A database's newest rows can be in its log alone. */
    bool is_in_use =
        p->parts != p->top && now.is_open && !order->is_open && !order->is_in_place;
    return rc == 0 && (is_in_use || strcmp(now.hash, order->was) != 0) ? -ESTALE : rc;
}

static int vf_write_piece(const struct vf_place *p, const struct vf_entry *e)
{
    struct stat st = {0};
    if (!vf_is_part(e->path)) {
        return -EINVAL;
    }
    if (e->offset == 0) {
        int made = openat(p->top, e->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (made < 0) {
            return -errno;
        }
        vf_close(&made);
    }
    VF_AUTO_FD int fd = vf_open_file(p->top, e->path, O_WRONLY | O_APPEND, &st);
    if (fd < 0 || st.st_size != e->offset) {
        return fd < 0 ? fd : -ESTALE;
    }
    for (size_t done = 0; done < e->len;) {
        ssize_t len = write(fd, e->data + done, e->len - done);
        if (len < 0) {
            return -errno;
        }
        done += (size_t)len;
    }
    if (!p->skips_syncs) {
        os_begin_writeback(fd);
    }
    /* Otherwise the last order would wait for the whole of a large file. */
    return (e->offset / VF_PIECE_BYTES) % 32 == 31 ? vf_result(fdatasync(fd)) : 0;
}

/* Give the order's part its owner, mode and time, and return its descriptor. A file never
 * gets the bits setuid and setgid, because the user chooses its owner. */
static int vf_finish_part(struct vf_place *p, const struct vf_entry *e)
{
    struct stat st = {0};
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = e->time_s}};
    int fd =
        vf_is_part(e->target) ? vf_open_file(p->top, e->target, O_WRONLY, &st) : -EINVAL;
    int rc = fd < 0 ? fd : st.st_size != e->size ? -ESTALE : vf_set_owner(p, fd, *e);
    rc = rc < 0 ? rc : vf_result(fchmod(fd, (mode_t)e->mode & 0777));
    rc = rc < 0 || e->time_s == 0 ? rc : vf_result(futimens(fd, times));
    if (rc < 0) {
        vf_close(&fd);
        return rc;
    }
    return fd;
}

/* Give the open file the content, the owner and the mode of the order's part. */
static int vf_overwrite(struct vf_place *p, int to, const struct vf_entry *e)
{
    struct stat st;
    VF_AUTO_FD int from = vf_open_file(p->parts, e->target, O_RDONLY, &st);
    if (from < 0) {
        return from;
    }
    /* A full disk must show before the first byte changes. */
    if (e->size > 0 && os_reserve(to, e->size) < 0 && errno != EOPNOTSUPP) {
        return -errno;
    }
    /* The mode comes first, because the old file may be setuid. */
    int rc = vf_result(fchmod(to, (mode_t)e->mode & 0777));
    rc = rc < 0 ? rc : vf_set_owner(p, to, *e);
    if (strcmp(e->hash, e->was) != 0 || strcmp(e->was, VF_ANY) == 0) {
        for (off_t done = 0; rc == 0 && done < e->size;) {
            ssize_t len = os_copy_bytes(to, from, &done, (size_t)(e->size - done));
            rc = len == 0 ? -ESTALE : vf_result(len);
        }
        rc = rc < 0 ? rc : vf_result(ftruncate(to, e->size));
    }
    return rc < 0 ? rc : vf_sync(p, to);
}

static int vf_make_link(struct vf_place *p, const struct vf_entry *e, const char *part)
{
    (void)unlinkat(p->parts, part, 0); /* it is usually missing */
    if (symlinkat(e->target, p->parts, part) < 0) {
        return -errno;
    }
    /* Through a descriptor, because a task could put a hard link in the link's place. */
    struct stat st = {0};
    VF_AUTO_FD int fd = os_handle_open(p->parts, part);
    bool is_link = fd >= 0 && fstat(fd, &st) == 0 && S_ISLNK(st.st_mode);
    return is_link ? vf_set_owner(p, fd, *e) : 0;
}

/* Rename a file's finished part, or make a link under another name and rename that. The
 * caller syncs the directory. */
static int vf_put(struct vf_place *p, const struct vf_entry *e)
{
    char link[64];
    const char *part = e->target;
    struct stat st = {0};
    int rc = 0;
    if (e->kind == VF_LINK) {
        (void)snprintf(link, sizeof(link), VF_PART "link-%d", os_thread_id());
        part = link;
        rc = vf_make_link(p, e, part);
    } else if (!vf_is_part(part)) {
        return -EINVAL;
    }
    rc = rc < 0 ? rc : vf_check_was(p, e);
    /* What cannot be opened for writing is replaced, such as a running program. */
    VF_AUTO_FD int old = rc == 0 && e->is_in_place && e->kind == VF_FILE
                             ? vf_open_file(p->dir, p->name, O_WRONLY, &st)
                             : -1;
    bool overwrites = old >= 0 && (geteuid() == 0 || st.st_uid == geteuid());
    if (rc == 0) {
        rc = overwrites ? vf_overwrite(p, old, e)
                        : vf_result(renameat(p->parts, part, p->dir, p->name));
    }
    if (rc < 0 || overwrites) {
        (void)unlinkat(p->parts, part, 0); /* or the next copy removes it */
    }
    return rc;
}

static int vf_make_directory(struct vf_place *p, const struct vf_entry *e)
{
    if (mkdirat(p->dir, p->name, 0700) < 0 && errno != EEXIST) {
        return -errno;
    }
    VF_AUTO_FD int fd = vf_open_directory(p->dir, p->name);
    int rc = fd < 0 ? fd : vf_set_owner(p, fd, *e);
    rc = rc < 0 ? rc : vf_result(fchmod(fd, (mode_t)e->mode & 07777));
    rc = rc < 0 ? rc : vf_sync(p, fd);
    return rc < 0 ? rc : vf_sync(p, p->dir);
}

/* A directory that still has files stays, except for a part. */
static int vf_remove(const struct vf_place *p, const struct vf_entry *e)
{
    if (vf_is_part(e->path)) {
        return plug_tree_remove(p->top, e->path, NULL, NULL);
    }
    int rc = vf_check_was(p, e);
    rc = rc < 0 ? rc : vf_result(os_unlink(p->dir, p->name));
    rc = rc == -EISDIR ? vf_result(unlinkat(p->dir, p->name, AT_REMOVEDIR)) : rc;
    rc = rc < 0 ? rc : vf_sync(p, p->dir);
    return rc == -ENOTEMPTY || rc == -ENOENT ? 0 : rc;
}

static int vf_on_old(struct vf_place *p, int dir, const char *name)
{
    return strcmp(name, p->name) == 0 ? 0 : plug_tree_remove(dir, name, NULL, NULL);
}

static int vf_on_staged(struct vf_place *p, int dir, const char *name)
{
    return vf_result(renameat(dir, name, p->top, name));
}

static int vf_swap(struct vf_place *p)
{
    /* Without new content, nothing is removed. */
    VF_AUTO_FD int staged =
        vf_is_part(p->name) ? vf_open_directory(p->top, p->name) : -EINVAL;
    if (staged >= 0) {
        plug_sent_put_back(p->directory); /* the record goes with the old content */
    }
    int rc = staged < 0 ? staged : vf_each(p, p->top, ".", vf_on_old);
    rc = rc < 0 ? rc : vf_each(p, staged, ".", vf_on_staged);
    rc = rc < 0 ? rc : vf_result(unlinkat(p->top, p->name, AT_REMOVEDIR));
    return rc < 0 ? rc : vf_sync(p, p->top);
}

/* Orders name the record of `apply` as a file of the volume, wherever it lies. */
static int vf_walk_to_record(struct vf_place *p)
{
    struct plug_sent_places at;
    vf_leave_directory(p);
    plug_sent_put_aside(p->directory);
    if (!plug_sent_is_aside(p->directory, &at)) {
        return vf_walk(p, PLUG_SENT, false);
    }
    memcpy(p->name, PLUG_SENT, sizeof(PLUG_SENT));
    p->dir = open(at.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return vf_result(p->dir);
}

static int vf_walk_to(struct vf_place *p, const char *path, bool makes)
{
    return strcmp(path, PLUG_SENT) == 0 ? vf_walk_to_record(p) : vf_walk(p, path, makes);
}

static int vf_carry_out(struct vf_place *p, const struct vf_entry *order)
{
    char target[PATH_MAX];
    bool makes =
        order->kind == VF_FILE || order->kind == VF_DIRECTORY || order->kind == VF_LINK;
    int rc = vf_walk_to(p, order->path, makes);
    if (order->kind == VF_STAT) {
        struct vf_entry e = {.kind = VF_OTHER};
        p->hole_bytes_max = order->offset;
        vf_set_hash(e.hash, rc == -ENOTDIR ? VF_BLOCKED : VF_ABSENT);
        rc = rc == 0 ? vf_look(p, p->dir, p->name, order->size == 0, target, &e) : rc;
        e.path = order->path;
        vf_encode(&e, p->out);
        return rc == -ENOENT || rc == -ENOTDIR ? 0 : rc;
    }
    if (rc < 0) {
        return rc;
    }
    switch (order->kind) {
    case VF_LIST:
        return vf_each(p, p->dir, p->name, vf_on_listed);
    case VF_READ:
        return vf_read(p, order);
    case VF_PIECE:
        return vf_write_piece(p, order);
    case VF_REMOVE:
        return vf_remove(p, order);
    case VF_SWAP:
        return vf_swap(p);
    case VF_DIRECTORY:
        return vf_make_directory(p, order);
    default:
        rc = makes ? vf_put(p, order) : -EINVAL;
        return rc < 0 ? rc : vf_sync(p, p->dir);
    }
}

/* Check an order of vf_unpack(), and charge it to the budget. */
static int vf_admit(const struct vf_place *p, const struct vf_entry *order)
{
    if (strlen(order->path) >= PATH_MAX) {
        return -ENAMETOOLONG;
    }
    /* Both would write bytes that the budget misses, or outside the directory. */
    if (order->is_in_place || strcmp(order->path, PLUG_SENT) == 0) {
        return -EINVAL;
    }
    switch (order->kind) {
    case VF_PIECE:
        return vf_spend(p, order->len, order->offset == 0);
    case VF_DIRECTORY:
    case VF_LINK:
        return vf_spend(p, 0, true);
    case VF_FILE:
        return 0; /* it only renames its part */
    default:
        return -EINVAL;
    }
}

const char *vf_reason(int rc)
{
    return rc == -ESTALE      ? "somebody has just changed it"
           : rc == -EMLINK    ? "it is a hard link to another user's file"
           : rc == MU_E_LIMIT ? "the blob has too many paths or bytes"
           : rc == -EXDEV     ? "it lies in another file system"
           : rc == -ENOTDIR   ? "a link or a file is in a directory's place"
                              : mu_strerror(rc);
}

/* A series of reads in one directory opens it once. */
static int vf_run_order(struct vf_place *p, const struct vf_entry *order)
{
    if (order->kind == VF_STAT || order->kind == VF_READ) {
        return vf_carry_out(p, order);
    }
    vf_leave_directory(p);
    int rc = vf_carry_out(p, order);
    vf_leave_directory(p);
    return rc;
}

static int vf_refuse(struct mu_error *err, int rc, const struct vf_entry *order)
{
    return mu_fail(err, rc, "'%.150s': %s", order->path, vf_reason(rc));
}

/* Consecutive orders for files share their waits for the disk: all parts are written,
 * then all are synced, then all are renamed, and then their directory is synced once. */
enum { GROUP_MAX = 64 };
struct vf_group {
    struct vf_entry files[GROUP_MAX];
    int fds[GROUP_MAX]; /* of their finished parts */
    size_t count;
    const char *next_part; /* it has pieces, but no file yet; NULL: none */
};

static void vf_discard_part(const struct vf_place *p, const char *part)
{
    if (part != NULL && vf_is_part(part)) {
        (void)unlinkat(p->top, part, 0); /* or the next copy removes it */
    }
}

static size_t vf_directory_len(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? (size_t)(slash - path) : 0;
}

/* May the order run before the group's files have their names? The record of `apply` is a
 * group of its own, because it must be on the disk before or after the files. */
static bool vf_joins(const struct vf_group *g, const struct vf_entry *order)
{
    if (order->kind != VF_PIECE && order->kind != VF_FILE) {
        return false;
    }
    const char *part = order->kind == VF_PIECE ? order->path : order->target;
    for (size_t i = 0; i < g->count; i++) {
        if (strcmp(g->files[i].target, part) == 0 || vf_is_part(g->files[i].path)) {
            return false;
        }
    }
    if (order->kind == VF_PIECE || g->count == 0) {
        return true;
    }
    const char *first = g->files[0].path;
    size_t len = vf_directory_len(first);
    return g->count < GROUP_MAX && vf_directory_len(order->path) == len &&
           strncmp(order->path, first, len) == 0 && strcmp(first, PLUG_SENT) != 0 &&
           strcmp(order->path, PLUG_SENT) != 0;
}

static int
vf_group_add(struct vf_place *p, struct vf_group *g, const struct vf_entry *order)
{
    if (order->kind == VF_PIECE) {
        g->next_part = order->path;
        return vf_run_order(p, order);
    }
    g->next_part = NULL;
    int rc = vf_walk_to(p, order->path, true);
    int fd = rc < 0 ? rc : vf_finish_part(p, order);
    if (fd < 0) {
        vf_discard_part(p, order->target);
        return fd;
    }
    g->files[g->count] = *order;
    g->fds[g->count++] = fd;
    return 0;
}

/* Put the files in their places, up to the first that fails, and empty the group. */
static int vf_group_settle(struct vf_place *p, struct vf_group *g, struct mu_error *err)
{
    int rc = 0;
    size_t count = g->count, done = 0;
    g->count = 0;
    for (size_t i = 0; i < count; i++) {
        int synced = rc < 0 ? 0 : vf_sync(p, g->fds[i]);
        rc = synced < 0 ? vf_refuse(err, synced, &g->files[i]) : rc;
        vf_close(&g->fds[i]);
    }
    while (rc == 0 && done < count) {
        const struct vf_entry *file = &g->files[done++];
        rc = vf_walk_to(p, file->path, true);
        rc = rc < 0 ? rc : vf_put(p, file);
        /* Also after a failure, because a second try would find the earlier files. */
        int synced = rc < 0 || done == count ? vf_sync(p, p->dir) : 0;
        rc = rc < 0 ? rc : synced;
        rc = rc < 0 ? vf_refuse(err, rc, file) : 0;
    }
    for (; done < count; done++) {
        vf_discard_part(p, g->files[done].target);
    }
    if (rc < 0) {
        vf_discard_part(p, g->next_part);
    }
    return rc;
}

static int
vf_run_orders(struct vf_place *p, const char *orders, size_t len, struct mu_error *err)
{
    mu_auto_free struct vf_group *g = mu_xcalloc(1, sizeof(*g));
    int rc = 0;
    for (const char *at = orders; rc == 0 && at < orders + len;) {
        struct vf_entry order;
        if (!vf_decode(&at, orders + len, &order)) {
            rc = mu_fail(err, -EINVAL, "an order is malformed");
            break;
        }
        if (!vf_joins(g, &order) && (rc = vf_group_settle(p, g, err)) < 0) {
            break;
        }
        rc = p->budget != NULL ? vf_admit(p, &order) : 0;
        if (rc == 0) {
            rc = order.kind == VF_FILE || order.kind == VF_PIECE
                     ? vf_group_add(p, g, &order)
                     : vf_run_order(p, &order);
        }
        rc = rc == 0 && !mu_buf_ok(p->out) ? -E2BIG : rc;
        rc = rc < 0 ? vf_refuse(err, rc, &order) : 0;
    }
    /* The orders before a failed one still count. */
    int settled = vf_group_settle(p, g, err);
    return settled < 0 ? settled : rc;
}

static int
vf_run_at(struct vf_place start, const char *orders, size_t len, struct mu_error *err)
{
    VF_AUTO_FD int top = open(start.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (top < 0) {
        int rc = -errno;
        return mu_fail(err, rc, "%s", mu_strerror(rc));
    }
    start.top = start.parts = top;
    start.dir = -1;
    int rc = vf_run_orders(&start, orders, len, err);
    vf_leave_directory(&start);
    return rc;
}

int vf_run(const char *directory,
           const char *orders,
           size_t len,
           const atomic_bool *is_abandoned,
           struct mu_buf *out,
           struct mu_error *err)
{
    const struct vf_place start = {
        .directory = directory, .out = out, .is_abandoned = is_abandoned};
    return vf_run_at(start, orders, len, err);
}

int vf_run_prepared(const char *directory,
                    int parts,
                    const struct vf_entry *orders,
                    size_t count,
                    bool syncs,
                    int *out_results)
{
    VF_AUTO_FD int top = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (top < 0) {
        return -errno;
    }
    struct mu_buf lost_owners = {.max = VF_ANSWER_MAX}; /* only root can set owners */
    struct vf_place p = {.directory = directory,
                         .top = top,
                         .dir = -1,
                         .parts = parts,
                         .skips_syncs = !syncs,
                         .out = &lost_owners};
    for (size_t i = 0; i < count; i++) {
        /* A removal may take the open directory away, and a new file cannot. */
        out_results[i] = orders[i].kind == VF_FILE ? vf_carry_out(&p, &orders[i])
                                                   : vf_run_order(&p, &orders[i]);
    }
    vf_leave_directory(&p);
    mu_buf_release(&lost_owners);
    return 0;
}

int vf_unpack(const char *directory,
              const char *orders,
              size_t len,
              struct vf_budget *budget,
              struct mu_error *err)
{
    /* Orders that ask for a hash fail, because each one could read a large file again. */
    static const atomic_bool refuses_hashes = true;
    struct mu_buf lost_owners = {.max = VF_ANSWER_MAX}; /* only root can set owners */
    const struct vf_place start = {.directory = directory,
                                   .out = &lost_owners,
                                   .is_abandoned = &refuses_hashes,
                                   .budget = budget,
                                   .skips_syncs = true};
    int rc = vf_run_at(start, orders, len, err);
    mu_buf_release(&lost_owners);
    return rc;
}
