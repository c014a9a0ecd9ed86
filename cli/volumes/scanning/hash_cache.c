/* See hash_cache.h. The file is a hash table with linear probing, as it lies in memory,
 * followed by its checksum. */
#include "cli/volumes/scanning/hash_cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "kit/files.h"
#include "system/clock.h"

/* The checksum starts with this number. Raise it when a slot or its meaning changes. */
enum { HASH_CACHE_FORMAT = 1 };
enum { HASH_CACHE_BYTES_MAX = 64 << 20, HASH_CACHE_KEPT_S = 30 * 24 * 3600 };

struct cli_hash_slot {
    uint64_t key; /* 0: the slot is free */
    char hash[VF_HASH_SIZE];
    uint8_t is_text;
};

struct cli_stamp cli_stamp_of(const char *path, const struct stat *st)
{
    const uint64_t facts[] = {(uint64_t)st->st_dev,          (uint64_t)st->st_ino,
                              (uint64_t)st->st_size,         (uint64_t)st->st_mtim.tv_sec,
                              (uint64_t)st->st_mtim.tv_nsec, (uint64_t)st->st_ctim.tv_sec,
                              (uint64_t)st->st_ctim.tv_nsec};
    uint64_t key =
        mu_siphash(mu_siphash(0, 0, path, strlen(path)), 0, facts, sizeof(facts));
    struct cli_stamp stamp = {.key = key != 0 ? key : 1, .device = (uint64_t)st->st_dev};
    if (__builtin_mul_overflow(st->st_ctim.tv_sec, 1000000000, &stamp.changed_ns) ||
        __builtin_add_overflow(stamp.changed_ns, st->st_ctim.tv_nsec,
                               &stamp.changed_ns)) {
        stamp.changed_ns = INT64_MAX;
    }
    return stamp;
}

/* ---- the table ---- */

void cli_hash_cache_init(struct cli_hash_cache *c, size_t count)
{
    c->slot_count = count + count / 2 + 1;
    c->slots = mu_xcalloc(c->slot_count, sizeof(*c->slots));
}

/* The key's slot, or else a free one. NULL if there is neither. */
static struct cli_hash_slot *find_hash_slot(const struct cli_hash_cache *c, uint64_t key)
{
    for (size_t i = 0; i < c->slot_count; i++) {
        struct cli_hash_slot *slot = &c->slots[(key + i) % c->slot_count];
        if (slot->key == key || slot->key == 0) {
            return slot;
        }
    }
    return NULL;
}

bool cli_hash_cache_get(const struct cli_hash_cache *c, uint64_t key, struct vf_entry *e)
{
    const struct cli_hash_slot *slot = find_hash_slot(c, key);
    if (slot == NULL || slot->key == 0) {
        return false;
    }
    memcpy(e->hash, slot->hash, VF_HASH_SIZE - 1);
    e->hash[VF_HASH_SIZE - 1] = '\0';
    e->is_text = slot->is_text != 0;
    return true;
}

void cli_hash_cache_put(struct cli_hash_cache *c, uint64_t key, const struct vf_entry *e)
{
    struct cli_hash_slot *slot = find_hash_slot(c, key);
    MU_PRE(slot != NULL);
    slot->key = key;
    memcpy(slot->hash, e->hash, VF_HASH_SIZE);
    slot->is_text = e->is_text;
}

void cli_hash_cache_release(struct cli_hash_cache *c)
{
    free(c->slots);
    *c = (struct cli_hash_cache){0};
}

/* ---- the file ---- */

/* Whether the path is in the directory, or will be once it is created. */
static bool will_lie_in(const char *path, const char *directory)
{
    mu_auto_free char *top = realpath(directory, NULL), *above = mu_xstrdup(path);
    mu_auto_free char *real = NULL;
    for (char *slash; real == NULL && (slash = strrchr(above, '/')) != NULL;) {
        *slash = '\0';
        real = realpath(above, NULL);
    }
    size_t len = top != NULL && top[1] != '\0' ? strlen(top) : 0;
    return top != NULL && real != NULL && strncmp(real, top, len) == 0 &&
           (real[len] == '\0' || real[len] == '/');
}

char *cli_hash_cache_path(const char *name, const char *folder, const char *project)
{
    /* NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs */
    const char *base = getenv("XDG_CACHE_HOME"), *below = "";
    if (base == NULL || base[0] != '/') {
        base = getenv("HOME");
        below = "/.cache";
    }
    /* NOLINTEND(concurrency-mt-unsafe) */
    if (base == NULL || base[0] != '/') {
        return NULL;
    }
    mu_auto_free char *path = mu_xasprintf("%s%s/muster/hashes/%016" PRIx64, base, below,
                                           mu_siphash(0, 0, name, strlen(name)));
    return will_lie_in(path, folder) || will_lie_in(path, project) ? NULL
                                                                   : mu_steal(&path);
}

/* Another user could otherwise hide a change from a deploy. */
static bool is_only_ours(const struct stat *st)
{
    return st->st_uid == geteuid() && (st->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static uint32_t checksum_of_slots(const struct cli_hash_cache *c)
{
    return mu_crc32c(HASH_CACHE_FORMAT, c->slots, c->slot_count * sizeof(*c->slots));
}

void cli_hash_cache_load(struct cli_hash_cache *c, const char *path)
{
    struct stat st;
    uint32_t checksum = 0;
    *c = (struct cli_hash_cache){0};
    int fd =
        path != NULL ? open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && is_only_ours(&st) &&
        st.st_size <= HASH_CACHE_BYTES_MAX) {
        c->slot_count = (size_t)st.st_size / sizeof(*c->slots);
        size_t size = c->slot_count * sizeof(*c->slots);
        c->slots = mu_xalloc(size);
        if (plug_read_fd(fd, (char *)c->slots, size) != (ssize_t)size ||
            plug_read_fd(fd, (char *)&checksum, sizeof(checksum)) != sizeof(checksum) ||
            checksum != checksum_of_slots(c)) {
            cli_hash_cache_release(c);
        }
    }
    plug_close(fd);
}

/* Under sudo, HOME may be another user's, who could not use a ~/.cache of root's. So a
 * directory is created only in one that this user owns. */
static bool make_own_directory(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0) {
        mu_auto_free char *above = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
        return above[0] != '\0' && make_own_directory(above) && mkdir(path, 0700) == 0;
    }
    return st.st_uid == geteuid();
}

/* A pipeline may deploy from a new directory each time. */
static void delete_old_caches(const char *path)
{
    int64_t oldest_s = rt_clock_wall_ms() / 1000 - HASH_CACHE_KEPT_S;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *directory = fd >= 0 ? fdopendir(fd) : NULL;
    if (directory == NULL) {
        plug_close(fd);
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; (e = readdir(directory)) != NULL;) {
        struct stat st;
        if (fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(st.st_mode) && st.st_mtime < oldest_s) {
            (void)unlinkat(fd, e->d_name, 0); /* the next save tries again */
        }
    }
    (void)closedir(directory); /* it was only read */
}

void cli_hash_cache_save(const struct cli_hash_cache *c, const char *path)
{
    mu_auto_free char *directory = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    mu_auto_free char *fresh = mu_xasprintf("%s.XXXXXX", path);
    int fd = make_own_directory(directory) ? mkostemp(fresh, O_CLOEXEC) : -1;
    if (fd < 0) {
        return;
    }
    /* Nothing is synced, because the checksum exposes a torn file. */
    uint32_t checksum = checksum_of_slots(c);
    bool is_written = plug_write_all(fd, (const char *)c->slots,
                                     c->slot_count * sizeof(*c->slots)) == 0 &&
                      plug_write_all(fd, (const char *)&checksum, sizeof(checksum)) == 0;
    plug_close(fd);
    if (!is_written || rename(fresh, path) < 0) {
        (void)unlink(fresh); /* or it goes with the old caches */
    }
    delete_old_caches(directory);
}
