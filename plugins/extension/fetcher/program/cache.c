/* See cache.h. */
#include "cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "copy.h"
#include "system/clock.h"
#include "system/file.h"

enum {
    ENTRIES_MAX = 10000, /* each new entry reads the whole directory */
    /* The cache leaves a twentieth of its disk free, but at most this much. */
    RESERVE_BYTES_MAX = 1 << 30,
};

/* The content of KEY.lock. */
struct progress {
    uint64_t size, bytes, moved;
};

struct entry {
    char name[CACHE_NAME_SIZE];
    uint64_t bytes;
    int64_t used_ms;
};

struct survey {
    struct entry *v; /* the least recently used entry comes first */
    size_t count;
    uint64_t entry_bytes, part_bytes;
};

/* ---- names and locks ---- */

static void set_key(struct cache *c, unsigned at)
{
    const struct order *o = c->order;
    mu_auto_free char *text =
        mu_xasprintf("%zu %s %s", strlen(o->user), o->user, o->uris.v[at].uri);
    /* The user's number is not hashed, so no choice of a URI leads to another's entry. */
    (void)snprintf(c->key, sizeof(c->key), "%u-%016" PRIx64 "%016" PRIx64,
                   (unsigned)o->uid, mu_hash64(1, text, strlen(text)),
                   mu_hash64(2, text, strlen(text)));
}

static const char *
name_with(const struct cache *c, const char *end, char out[CACHE_NAME_SIZE])
{
    (void)snprintf(out, CACHE_NAME_SIZE, "%s%.5s", c->key, end); /* fits */
    return out;
}

/* A fetcher that has become the task's user cannot kill this process. */
static void end_with_fetcher(const struct cache *c)
{
    struct pollfd p = {.fd = c->fetcher};
    if (poll(&p, 1, 0) > 0) {
        _exit(0);
    }
}

static void lock_directory(const struct cache *c)
{
    while (flock(c->dir, LOCK_EX) < 0 && errno == EINTR) {
        end_with_fetcher(c);
    }
}

static void unlock_directory(const struct cache *c)
{
    (void)flock(c->dir, LOCK_UN);
}

static int warn_of(const struct cache *c, int code, const char *reason)
{
    return mu_fail(&c->order->board->warning, code, "a file is not cached in '%s': %s",
                   c->order->cache_dir, reason != NULL ? reason : mu_strerror(code));
}

int cache_open(struct cache *c, const struct order *order, int fetcher)
{
    *c = (struct cache){.order = order, .fetcher = fetcher, .lock = -1};
    const char *path = order->cache_dir;
    mu_auto_free char *parent = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    struct mu_error err;
    struct stat st;
    if (parent[0] != '\0' && file_make_dirs(parent, 0755, &err) < 0) {
        return warn_of(c, err.code, err.text);
    }
    if (mkdir(path, 0700) < 0 && errno != EEXIST) {
        return warn_of(c, -errno, NULL);
    }
    c->dir = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (c->dir < 0 || fstat(c->dir, &st) < 0) {
        return warn_of(c, -errno, NULL);
    }
    /* Below /tmp, anybody could have made the directory. */
    return st.st_uid == geteuid() && (st.st_mode & 077) == 0
               ? 0
               : warn_of(c, -EPERM, "other users have access to this directory");
}

/* ---- room ---- */

static int by_last_use(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    return (x->used_ms > y->used_ms) - (x->used_ms < y->used_ms);
}

static bool remove_if_abandoned(const struct cache *c, const char *name)
{
    int fd = openat(c->dir, name, O_RDWR | O_CLOEXEC);
    bool is_removed =
        fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && unlinkat(c->dir, name, 0) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return is_removed;
}

/* The directory must be locked. The caller frees out->v. */
static void take_survey(const struct cache *c, struct survey *out)
{
    *out = (struct survey){.v = mu_xalloc(ENTRIES_MAX * sizeof(*out->v))};
    struct dirent **names = NULL;
    int count = scandirat(c->dir, ".", &names, NULL, NULL);
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name, *dot = strchr(name, '.');
        struct stat st;
        if (fstatat(c->dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode)) {
            /* It is none of the cache's files. */
        } else if (dot != NULL) {
            bool counts = !remove_if_abandoned(c, name) && strcmp(dot, ".part") == 0;
            out->part_bytes += counts ? (uint64_t)st.st_size : 0;
        } else if (out->count == ENTRIES_MAX) {
            (void)unlinkat(c->dir, name, 0); /* several fetchers took the last place */
        } else {
            struct entry *e = &out->v[out->count++];
            (void)snprintf(e->name, sizeof(e->name), "%.63s", name);
            e->bytes = (uint64_t)st.st_size;
            e->used_ms = (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000;
            out->entry_bytes += e->bytes;
        }
        free(names[i]);
    }
    free(names);
    qsort(out->v, out->count, sizeof(*out->v), by_last_use);
}

/* Remove the oldest entries until at most keep_bytes and keep_count are left. A fetcher
 * that is copying an entry has it open, and so loses nothing. */
static void
evict(const struct cache *c, struct survey *s, uint64_t keep_bytes, size_t keep_count)
{
    for (size_t i = 0;
         i < s->count && (s->entry_bytes > keep_bytes || s->count - i > keep_count);
         i++) {
        (void)unlinkat(c->dir, s->v[i].name,
                       0); /* if it stays, the next survey finds it */
        s->entry_bytes -= s->v[i].bytes;
    }
}

static void report_use(const struct cache *c, uint64_t bytes)
{
    c->order->board->cache_used_bytes = bytes;
    c->order->board->cache_measured_us = rt_clock_now_us();
}

/* Keep at most keep_count entries, and measure them. */
static void tidy(const struct cache *c, size_t keep_count)
{
    struct survey s;
    lock_directory(c);
    take_survey(c, &s);
    evict(c, &s, UINT64_MAX, keep_count);
    report_use(c, s.entry_bytes);
    unlock_directory(c);
    free(s.v);
}

/* How many bytes all entries together may have, as far as the disk is concerned. */
static uint64_t room_on_disk(const struct cache *c, const struct survey *s)
{
    struct statvfs disk;
    if (fstatvfs(c->dir, &disk) < 0 || disk.f_blocks == 0) {
        return UINT64_MAX;
    }
    uint64_t reserve = (uint64_t)disk.f_blocks * disk.f_frsize / 20;
    reserve = reserve < RESERVE_BYTES_MAX ? reserve : RESERVE_BYTES_MAX;
    uint64_t room = (uint64_t)disk.f_bavail * disk.f_frsize + s->entry_bytes;
    return room > reserve ? room - reserve : 0;
}

/* Create KEY.part with this size, and return its descriptor. No entry is removed for a
 * file that would not fit anyway. */
static int reserve_part(const struct cache *c, const char *name, uint64_t bytes)
{
    struct survey s;
    lock_directory(c);
    take_survey(c, &s);
    uint64_t limit = c->order->cache_bytes, on_disk = room_on_disk(c, &s);
    uint64_t room = limit > s.part_bytes ? limit - s.part_bytes : 0;
    int fd;
    if (bytes > room || bytes > on_disk) {
        fd = warn_of(c, -ENOSPC,
                     bytes > room ? "it does not fit into --fetcher_cache_size"
                                  : "the disk is almost full");
    } else {
        evict(c, &s, (room < on_disk ? room : on_disk) - bytes, ENTRIES_MAX - 1);
        fd = openat(c->dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0 ||
            ftruncate(fd, (off_t)bytes) < 0) {
            int rc = warn_of(c, -errno, NULL);
            if (fd >= 0) {
                close(fd); /* the next survey removes the file */
            }
            fd = rc;
        }
    }
    report_use(c, s.entry_bytes);
    unlock_directory(c);
    free(s.v);
    return fd;
}

/* ---- finding ---- */

static void mark_as_used(int fd)
{
    /* The kernel's own time stamps advance only every few milliseconds. */
    int64_t ms = rt_clock_wall_ms();
    const struct timespec now = {ms / 1000, ms % 1000 * 1000000};
    (void)futimens(fd, (struct timespec[]){now, now}); /* only the order suffers */
}

static int open_entry(const struct cache *c)
{
    int fd = openat(c->dir, c->key, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        mark_as_used(fd);
    }
    return fd;
}

/* Wait for the lock, and show its holder's progress meanwhile. Returns false if the
 * holder hangs: a stalled download would have failed in half of this time. */
static bool wait_for_holder(const struct cache *c, int lock)
{
    struct fetch_board *b = c->order->board;
    struct progress seen = {0}, now;
    uint64_t idle_ticks = 0, ticks_max = 2 * c->order->stall_ms / CACHE_TICK_MS + 10;
    int rc;
    atomic_store(&b->is_waiting, true);
    while ((rc = flock(lock, LOCK_EX)) < 0 && errno == EINTR &&
           idle_ticks++ < ticks_max) {
        end_with_fetcher(c);
        if (pread(lock, &now, sizeof(now), 0) == sizeof(now) &&
            memcmp(&now, &seen, sizeof(now)) != 0) {
            seen = now;
            idle_ticks = 0;
            atomic_store(&b->size, now.size);
            atomic_store(&b->bytes, now.bytes);
            atomic_fetch_add(&b->moved, 1);
        }
    }
    atomic_store(&b->is_waiting, false);
    atomic_store(&b->size, 0);
    atomic_store(&b->bytes, 0);
    return rc == 0;
}

/* Removing the file tells the waiting fetchers that this one was not killed. If they find
 * no entry, they all get the file themselves, at once. Otherwise each would wait for the
 * failures of all before it. */
static void release_lock(struct cache *c)
{
    char name[CACHE_NAME_SIZE];
    if (c->lock >= 0) {
        (void)unlinkat(c->dir, name_with(c, ".lock", name), 0);
        close(c->lock);
        c->lock = -1;
    }
}

int cache_find(struct cache *c, unsigned at)
{
    char name[CACHE_NAME_SIZE];
    release_lock(c);
    set_key(c, at);
    int entry = open_entry(c);
    if (entry >= 0) {
        return entry;
    }
    lock_directory(c);
    int lock =
        openat(c->dir, name_with(c, ".lock", name), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    bool is_mine = lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0;
    int why = -errno;
    unlock_directory(c);
    if (lock < 0) {
        (void)warn_of(c, why, NULL);
        return -1;
    }
    if (!is_mine && !wait_for_holder(c, lock)) {
        (void)warn_of(c, -ETIMEDOUT, "another task's download of it makes no progress");
        close(lock);
        return -1;
    }
    struct stat st;
    if (fstat(lock, &st) == 0 && st.st_nlink > 0) {
        c->lock = lock;
    } else {
        close(lock);
    }
    entry = open_entry(c);
    if (entry >= 0) {
        release_lock(c);
    }
    return entry;
}

/* ---- storing ---- */

void cache_tick(struct cache *c)
{
    const struct fetch_board *b = c->order->board;
    const struct progress now = {atomic_load(&b->size), atomic_load(&b->bytes),
                                 atomic_load(&b->moved)};
    if (c->lock < 0) {
        return;
    }
    if (now.size > c->order->cache_bytes || now.bytes > c->order->cache_bytes) {
        (void)warn_of(c, -ENOSPC, "it does not fit into --fetcher_cache_size");
        release_lock(c);
    } else {
        (void)!pwrite(c->lock, &now, sizeof(now),
                      0); /* at worst, the others stop waiting */
    }
}

static int fill_part(struct cache *c, int from, int part, uint64_t left)
{
    while (left > 0) {
        ssize_t n =
            copy_piece(from, part, left < COPY_PIECE_BYTES ? left : COPY_PIECE_BYTES);
        if (n <= 0) {
            return n < 0 ? (int)n : -EIO;
        }
        left -= (uint64_t)n;
        atomic_fetch_add(&c->order->board->moved, 1);
        cache_tick(c);
        end_with_fetcher(c);
    }
    return 0;
}

void cache_store(struct cache *c, int fd)
{
    char name[CACHE_NAME_SIZE];
    struct stat st;
    bool has_file = c->lock >= 0 && fd >= 0 && fstat(fd, &st) == 0 &&
                    S_ISREG(st.st_mode) && lseek(fd, 0, SEEK_SET) == 0;
    int part = has_file
                   ? reserve_part(c, name_with(c, ".part", name), (uint64_t)st.st_size)
                   : -1;
    if (part >= 0) {
        int rc = fill_part(c, fd, part, (uint64_t)st.st_size);
        mark_as_used(part);
        /* Without the lock, a survey could miss the file under both names. */
        lock_directory(c);
        rc = rc == 0 && renameat(c->dir, name, c->dir, c->key) < 0 ? -errno : rc;
        unlock_directory(c);
        close(part);
        if (rc < 0) {
            (void)warn_of(c, rc, NULL);
        }
    }
    release_lock(c);
    if (part >= 0) {
        tidy(c, ENTRIES_MAX);
    }
}

void cache_forget(struct cache *c, unsigned at)
{
    release_lock(c);
    set_key(c, at);
    (void)unlinkat(c->dir, c->key, 0); /* it may be gone already */
    tidy(c, ENTRIES_MAX);
}

void cache_yield_disk(struct cache *c, dev_t disk)
{
    struct stat st;
    if (fstat(c->dir, &st) == 0 && st.st_dev == disk) {
        tidy(c, 0);
    }
}
