/* See output_times.h. */
#include "output_times.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MOMENT_BYTES ((off_t)sizeof(struct plug_moment))
#define HOLE_STEP ((off_t)64 * 1024)

int plug_times_open_folder(const char *sandbox)
{
    char path[PATH_MAX];
    const char *slash = strrchr(sandbox, '/');
    if (slash == NULL || slash - sandbox >= PATH_MAX) {
        return -1;
    }
    memcpy(path, sandbox, (size_t)(slash - sandbox));
    path[slash - sandbox] = '\0';
    return open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static bool is_own_plain_file(const struct stat *st)
{
    return S_ISREG(st->st_mode) && st->st_nlink == 1 && st->st_uid == geteuid();
}

int plug_times_open(int folder, const char *sandbox, const char *stream, int flags)
{
    char name[NAME_MAX + 1];
    struct stat st;
    if (folder < 0 || snprintf(name, sizeof(name), PLUG_TIMES_NAME,
                               strrchr(sandbox, '/') + 1, stream) > NAME_MAX) {
        return -1;
    }
    /* The tasks of a pod may be able to write to this directory. */
    if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !is_own_plain_file(&st)) {
        return -1;
    }
    int fd = openat(folder, name, flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
                    0600);
    if (fd >= 0 && (fstat(fd, &st) < 0 || !is_own_plain_file(&st))) {
        close(fd);
        return -1;
    }
    return fd;
}

static off_t count_moments(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 ? st.st_size / MOMENT_BYTES : 0;
}

static struct plug_moment moment_at(int fd, off_t index)
{
    struct plug_moment m;
    bool is_whole = pread(fd, &m, sizeof(m), index * MOMENT_BYTES) == MOMENT_BYTES;
    return is_whole ? m : (struct plug_moment){0};
}

/* The index of the first moment whose time or offset is at least `value`. */
static off_t first_moment_from(int fd, bool by_time, int64_t value)
{
    off_t low = 0, high = count_moments(fd);
    while (low < high) {
        off_t middle = low + (high - low) / 2;
        struct plug_moment m = moment_at(fd, middle);
        if ((by_time ? m.wall_ms : m.offset) < value) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void drop_before(int fd, off_t end)
{
    off_t hole = end / HOLE_STEP * HOLE_STEP;
    if (hole > 0 &&
        fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, hole) < 0) {
        (void)!ftruncate(fd, 0);
    }
}

void plug_times_append(int fd,
                       const struct plug_moment *moments,
                       size_t count,
                       uint64_t max_bytes)
{
    if (fd < 0 || count == 0) {
        return;
    }
    off_t index = count_moments(fd);
    /* The output was emptied, or is written again after a failure. */
    if (index > 0 && moment_at(fd, index - 1).offset >= moments[0].offset) {
        index = first_moment_from(fd, false, moments[0].offset);
        (void)!ftruncate(fd, index * MOMENT_BYTES);
    }
    off_t begin = index * MOMENT_BYTES, end = begin + (off_t)count * MOMENT_BYTES;
    (void)!pwrite(fd, moments, (size_t)(end - begin), begin);
    if (max_bytes == 0 || (uint64_t)end <= max_bytes ||
        begin / HOLE_STEP == end / HOLE_STEP) {
        return;
    }
    drop_before(fd, end - (off_t)max_bytes);
}

void plug_times_forget(int fd, int64_t offset)
{
    off_t kept = first_moment_from(fd, false, offset + 1) - 1;
    drop_before(fd, kept * MOMENT_BYTES);
}

size_t plug_times_read(int fd, int64_t offset, struct plug_moment *out, size_t max)
{
    off_t next = first_moment_from(fd, false, offset + 1);
    ssize_t len =
        pread(fd, out, max * sizeof(*out), (next > 0 ? next - 1 : 0) * MOMENT_BYTES);
    return len > 0 ? (size_t)len / sizeof(*out) : 0;
}

int64_t plug_times_find(int fd, int64_t wall_ms)
{
    off_t index = first_moment_from(fd, true, wall_ms);
    /* Output without a time may be new enough, too. */
    if (index == 0 || moment_at(fd, index - 1).wall_ms == 0) {
        return 0;
    }
    return index < count_moments(fd) ? moment_at(fd, index).offset : INT64_MAX;
}
