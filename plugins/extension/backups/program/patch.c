/* See patch.h. Between peers, numbers have 64 bits and are little-endian:
 *
 *   target: the length of the path (0: the end), a random seed, the path
 *   source: the size (0: no such file), and the time in seconds and nanoseconds
 *   and for each batch of the file,
 *   target: the hash of each block
 *   source: an enum verdict in one byte for each block, and the blocks that differ */
#include "program/patch.h"

#include <endian.h>
#include <linux/openat2.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/hash.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "program/child.h"

enum {
    BLOCK_BYTES = 4096,
    PIECE_BYTES = 128 << 10,
    BATCH_BLOCKS = 2048,
    BATCH_BYTES = BATCH_BLOCKS * BLOCK_BYTES
};
enum verdict { BLOCK_SAME, BLOCK_DIFFERS, BLOCK_UNREADABLE };

struct batch {
    size_t len, count;
    uint64_t own[BATCH_BLOCKS], theirs[BATCH_BLOCKS];
    char verdicts[BATCH_BLOCKS], data[BATCH_BYTES];
};

static bool put_block(int fd, const char *data, size_t len, off_t at)
{
    bool is_zero = data[0] == 0 && memcmp(data, data + 1, len - 1) == 0;
    return (is_zero && fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at,
                                 (off_t)len) == 0) ||
           pwrite(fd, data, len, at) == (ssize_t)len;
}

bool patch_file(const char *from, const char *to)
{
    mu_auto_free char *fresh = mu_xalloc(PIECE_BYTES), *old = mu_xalloc(PIECE_BYTES);
    int in = open(from, OPEN_SOURCE), out = open(to, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    struct stat st;
    bool is_ok =
        fstat(in, &st) == 0 && S_ISREG(st.st_mode) && ftruncate(out, st.st_size) == 0;
    for (off_t at = 0; is_ok && at < st.st_size; at += PIECE_BYTES) {
        size_t len = (size_t)MIN(st.st_size - at, PIECE_BYTES);
        is_ok = !child_is_cancelled() && pread(in, fresh, len, at) == (ssize_t)len &&
                pread(out, old, len, at) == (ssize_t)len;
        for (size_t i = 0; is_ok && i < len; i += BLOCK_BYTES) {
            size_t part = MIN(len - i, BLOCK_BYTES);
            is_ok = memcmp(fresh + i, old + i, part) == 0 ||
                    put_block(out, fresh + i, part, at + (off_t)i);
        }
    }
    is_ok = is_ok && futimens(out, (struct timespec[]){st.st_atim, st.st_mtim}) == 0;
    plug_close(in);
    return close(out) == 0 && is_ok;
}

static bool goes_on(int peer, bool is_ok)
{
    if (!is_ok) {
        (void)shutdown(peer, SHUT_RDWR);
    }
    return is_ok;
}

static bool tell_peer(int peer, const void *data, size_t len)
{
    return goes_on(peer, !child_is_cancelled() && plug_write_all(peer, data, len) == 0);
}

static bool hear_peer(int peer, void *out, size_t len)
{
    return goes_on(peer, plug_read_fd(peer, out, len) == (ssize_t)len);
}

static size_t block_len(const struct batch *b, size_t i)
{
    return MIN(b->len - i * BLOCK_BYTES, BLOCK_BYTES);
}

static bool read_batch(int fd, off_t at, off_t size, uint64_t seed, struct batch *b)
{
    b->len = (size_t)MIN(size - at, BATCH_BYTES);
    b->count = (b->len + BLOCK_BYTES - 1) / BLOCK_BYTES;
    bool is_read = pread(fd, b->data, b->len, at) == (ssize_t)b->len;
    for (size_t i = 0; i < b->count; i++) {
        b->own[i] =
            is_read ? htole64(mu_hash64(seed, b->data + i * BLOCK_BYTES, block_len(b, i)))
                    : 0;
    }
    return is_read;
}

bool patch_from_peer(int peer, const char *below, const char *to)
{
    uint64_t ask[2] = {htole64(strlen(below))}, facts[3] = {0};
    bool is_up =
        getentropy(&ask[1], sizeof(ask[1])) == 0 && tell_peer(peer, ask, sizeof(ask)) &&
        tell_peer(peer, below, strlen(below)) && hear_peer(peer, facts, sizeof(facts));
    off_t size = (off_t)le64toh(facts[0]);
    int fd = open(to, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    bool is_ok = size > 0 && ftruncate(fd, size) == 0;
    mu_auto_free struct batch *b = mu_xalloc(sizeof(*b));
    /* The exchange goes on after a failure of the file, so that both sides stay in step.
     */
    for (off_t at = 0; is_up && at < size; at += (off_t)b->len) {
        is_ok = read_batch(fd, at, size, le64toh(ask[1]), b) && is_ok;
        is_up = tell_peer(peer, b->own, b->count * sizeof(uint64_t)) &&
                hear_peer(peer, b->verdicts, b->count);
        for (size_t i = 0; is_up && i < b->count; i++) {
            if (b->verdicts[i] == BLOCK_DIFFERS) {
                is_up = hear_peer(peer, b->data, block_len(b, i));
                is_ok = is_ok && put_block(fd, b->data, block_len(b, i),
                                           at + (off_t)(i * BLOCK_BYTES));
            } else {
                is_ok = is_ok && b->verdicts[i] == BLOCK_SAME;
            }
        }
    }
    const struct timespec times[] = {
        {0, UTIME_OMIT}, {(time_t)le64toh(facts[1]), (long)le64toh(facts[2])}};
    is_ok = is_ok && is_up && futimens(fd, times) == 0;
    return close(fd) == 0 && is_ok;
}

void patch_end(int peer)
{
    const uint64_t ask[2] = {0};
    (void)tell_peer(peer, ask, sizeof(ask));
}

static void serve_file(int peer, int fd, uint64_t seed)
{
    struct stat st = {0};
    off_t size = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : 0;
    const uint64_t facts[] = {htole64((uint64_t)size),
                              htole64((uint64_t)st.st_mtim.tv_sec),
                              htole64((uint64_t)st.st_mtim.tv_nsec)};
    bool is_up = tell_peer(peer, facts, sizeof(facts));
    mu_auto_free struct batch *b = mu_xalloc(sizeof(*b));
    for (off_t at = 0; is_up && at < size; at += (off_t)b->len) {
        bool is_read = read_batch(fd, at, size, seed, b);
        is_up = hear_peer(peer, b->theirs, b->count * sizeof(uint64_t));
        size_t len = 0;
        for (size_t i = 0; is_up && i < b->count; i++) {
            b->verdicts[i] = !is_read                    ? BLOCK_UNREADABLE
                             : b->own[i] != b->theirs[i] ? BLOCK_DIFFERS
                                                         : BLOCK_SAME;
            if (b->verdicts[i] == BLOCK_DIFFERS) {
                memmove(b->data + len, b->data + i * BLOCK_BYTES, block_len(b, i));
                len += block_len(b, i);
            }
        }
        is_up = is_up && tell_peer(peer, b->verdicts, b->count) &&
                tell_peer(peer, b->data, len);
    }
}

void patch_serve(int peer, const char *volume)
{
    for (uint64_t ask[2]; hear_peer(peer, ask, sizeof(ask)) && ask[0] != 0;) {
        char below[PATH_MAX] = "";
        if (!goes_on(peer, le64toh(ask[0]) < sizeof(below)) ||
            !hear_peer(peer, below, le64toh(ask[0]))) {
            return;
        }
        /* The peer chooses the path. */
        const struct open_how how = {.flags = OPEN_SOURCE,
                                     .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
        int dir = open(volume, O_PATH | O_CLOEXEC);
        int fd = (int)syscall(SYS_openat2, dir, below + 1, &how, sizeof(how));
        plug_close(dir);
        serve_file(peer, fd, le64toh(ask[1]));
        plug_close(fd);
    }
}
