#include "outputs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "containers/output_limit.h"
#include "containers/output_times.h"
#include "kit/files.h"

/* The time until the next check, after much output, some output, and none. */
#define FLOOD_MS 100
#define BUSY_MS 1000
#define IDLE_MS 2000
#define FLOOD_PART 16 /* "much": over 1/16 of the limit since the last check */

#define TERMINAL_HOLDS (128 << 10) /* at most */
#define REST_MS 1
#define SMALL_PIECE 4096
#define PIECE_SIZE ((size_t)64 << 10) /* a full pipe */

int nat_outputs_open(struct nat_outputs *o,
                     struct nat_terminal *terminal,
                     const struct nat_spec *spec,
                     int times_folder,
                     struct nat_fault *fault)
{
    *o = (struct nat_outputs){.max = spec->output_max,
                              .terminal = terminal,
                              .sandbox = spec->sandbox,
                              .times_folder = times_folder};
    /* These pages cost memory only while they are in use. */
    o->piece = mmap(NULL, PIECE_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
                    -1, 0);
    if (o->piece == MAP_FAILED) {
        return nat_fault_set(fault, errno, "make a buffer for the output");
    }
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        int fds[2];
        /* With -1, even an empty file counts as grown, so the next check comes soon. */
        o->v[i] = (struct nat_output){.pipe_fd = i == 0 ? terminal->fd : -1,
                                      .file_fd = -1,
                                      .client_fd = -1,
                                      .seen = -1};
        if (terminal->fd >= 0) {
            continue;
        }
        /* A program must be able to open its pipe again, also after it has switched to
         * another user. The only path to a pipe is /proc/PID/fd, which other users cannot
         * enter. */
        if (pipe2(fds, O_CLOEXEC) < 0 || fcntl(fds[0], F_SETFL, O_NONBLOCK) < 0 ||
            fchmod(fds[1], 0666) < 0 || dup2(fds[1], STDOUT_FILENO + i) < 0) {
            return nat_fault_set(fault, errno, "make the pipes for the output");
        }
        close(fds[1]);
        o->v[i].pipe_fd = fds[0];
    }
    return 0;
}

void nat_outputs_take(struct nat_outputs *o, const int fds[NAT_OUTPUTS])
{
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        o->v[i].file_fd = fds[i];
    }
    o->has_files = true;
    o->check_ms = 0;
}

/* A fetched archive may have put a link or a FIFO there. */
static int open_in_sandbox(int sandbox, const char *name)
{
    struct stat dir, st;
    int fd = openat(sandbox, name,
                    O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK |
                        O_CLOEXEC,
                    0644);
    if (fd < 0 || fstat(fd, &st) < 0 || fstat(sandbox, &dir) < 0) {
        return -errno;
    }
    if (!S_ISREG(st.st_mode) || st.st_nlink != 1) {
        return -EINVAL;
    }
    return fchown(fd, dir.st_uid, dir.st_gid) < 0 ? -errno : fd;
}

int nat_outputs_open_files(struct nat_outputs *o,
                           const struct nat_spec *spec,
                           struct nat_fault *fault)
{
    static const char *const names[NAT_OUTPUTS] = {"stdout", "stderr"};
    int fds[NAT_OUTPUTS];
    int sandbox = open(spec->sandbox, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        fds[i] = sandbox < 0 ? -errno : open_in_sandbox(sandbox, names[i]);
        if (fds[i] < 0) { /* the supervisor exits, so nothing needs to be closed */
            return nat_fault_set(fault, -fds[i], "open '%s' in the sandbox", names[i]);
        }
    }
    close(sandbox);
    if (spec->notice != NULL) {
        /* If this fails, the agent's log still has the notice. */
        (void)plug_write_all(fds[1], spec->notice, strlen(spec->notice));
    }
    nat_outputs_take(o, fds);
    return 0;
}

struct pollfd nat_outputs_poll(const struct nat_outputs *o, int i)
{
    const struct nat_output *out = &o->v[i];
    if (!o->has_files || o->is_resting || o->terminal->is_client_full) {
        return (struct pollfd){.fd = -1};
    }
    return out->is_client_full ? (struct pollfd){.fd = out->client_fd, .events = POLLOUT}
                               : (struct pollfd){.fd = out->pipe_fd, .events = POLLIN};
}

/* Readers must notice that output is missing. Returns false if the file still takes
 * nothing. */
static bool mention_loss(struct nat_output *out)
{
    char text[128];
    if (out->lost_bytes == 0) {
        return true;
    }
    int len = snprintf(text, sizeof(text), /* fits */
                       "\n[muster: %llu bytes of output are lost, as the disk did not "
                       "take them]\n",
                       (unsigned long long)out->lost_bytes);
    if (write(out->file_fd, text, (size_t)len) != len) {
        return false;
    }
    out->lost_bytes = 0;
    return true;
}

static void note_time(struct nat_outputs *o, int i)
{
    struct nat_output *out = &o->v[i];
    struct timespec t;
    (void)clock_gettime(CLOCK_REALTIME, &t); /* NOLINT(banned): libc is all we have */
    int64_t wall_ms = (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
    if (wall_ms == out->noted_ms) {
        return;
    }
    if (out->noted_ms == 0) {
        out->times_fd = plug_times_open(o->times_folder, o->sandbox,
                                        i == 0 ? "stdout" : "stderr", O_RDWR | O_CREAT);
    }
    out->noted_ms = wall_ms;
    const struct plug_moment now = {lseek(out->file_fd, 0, SEEK_END), wall_ms};
    plug_times_append(out->times_fd, &now, 1, o->max / 4);
}

size_t nat_outputs_copy(struct nat_outputs *o, int i)
{
    struct nat_output *out = &o->v[i];
    out->is_client_full = false;
    ssize_t len = read(out->pipe_fd, o->piece, PIECE_SIZE);
    if (len <= 0) {
        return 0;
    }
    note_time(o, i);
    /* A file takes only a part of the data if there is no room for the rest. */
    ssize_t written = mention_loss(out) ? write(out->file_fd, o->piece, (size_t)len) : 0;
    out->lost_bytes += (uint64_t)(written > 0 ? len - written : len);
    nat_terminal_show(o->terminal, o->piece, (size_t)len);
    if (out->client_fd >= 0 &&
        !nat_stream_pass(out->client_fd, o->piece, (size_t)len, &out->is_client_full)) {
        close(out->client_fd);
        out->client_fd = -1;
    }
    o->unchecked_bytes += (uint64_t)len;
    o->has_used_buffer = true;
    o->has_small_piece = len < SMALL_PIECE;
    return (size_t)len;
}

/* Cut the file if it is too long. Returns by how much it has grown since the last
 * check. */
static uint64_t check_file(struct nat_output *out, uint64_t max)
{
    off_t seen = out->seen;
    out->seen = plug_output_limit(out->file_fd, seen, max);
    return out->seen > seen ? (uint64_t)(out->seen - seen) : 0;
}

static int check_if_due(struct nat_outputs *o, uint64_t now_ms)
{
    if (!o->has_files || (o->max == 0 && !o->has_used_buffer)) {
        return -1;
    }
    const uint64_t much = o->max > 0 ? o->max / FLOOD_PART : UINT64_MAX;
    if (now_ms < o->check_ms && o->unchecked_bytes <= much &&
        o->unchecked_bytes < PLUG_OUTPUT_STEP) {
        return (int)(o->check_ms - now_ms);
    }
    uint64_t growth = 0;
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        growth += check_file(&o->v[i], o->max);
    }
    if (o->has_used_buffer && o->unchecked_bytes == 0) {
        /* An idle supervisor must not keep this memory. */
        (void)madvise(o->piece, PIECE_SIZE, MADV_DONTNEED);
        o->has_used_buffer = false;
    }
    int pause_ms = growth > much ? FLOOD_MS : growth > 0 ? BUSY_MS : IDLE_MS;
    o->unchecked_bytes = 0;
    o->check_ms = now_ms + (uint64_t)pause_ms;
    return pause_ms;
}

int nat_outputs_check(struct nat_outputs *o, uint64_t now_ms)
{
    /* A wake-up for each line would slow down a command that writes many lines. So if
     * small pieces follow each other closely, let the next ones gather in the pipe. */
    o->is_resting = o->has_small_piece && now_ms - o->small_piece_ms <= REST_MS + 1;
    if (o->has_small_piece) {
        o->small_piece_ms = now_ms;
        o->has_small_piece = false;
    }
    int check_ms = check_if_due(o, now_ms);
    return o->is_resting ? REST_MS : check_ms;
}

void nat_outputs_finish(struct nat_outputs *o)
{
    for (int i = 0; o->has_files && i < NAT_OUTPUTS; i++) {
        /* A program beside the command may still write. So copy only the bytes that are
         * there now. */
        int left = TERMINAL_HOLDS; /* a terminal counts only some of its bytes */
        if (o->terminal->fd < 0) {
            (void)ioctl(o->v[i].pipe_fd, FIONREAD, &left); /* cannot fail for a pipe */
        }
        /* A slow client reads the rest after the supervisor has exited. */
        const int buffer_size = 4 * left + (1 << 20);
        int client_fd = o->terminal->fd >= 0 ? o->terminal->client_fd : o->v[i].client_fd;
        if (client_fd >= 0) {
            (void)setsockopt(client_fd, SOL_SOCKET, SO_SNDBUFFORCE, &buffer_size,
                             sizeof(buffer_size)); /* needs root */
        }
        while (left > 0) {
            size_t len = nat_outputs_copy(o, i);
            left = len > 0 ? left - (int)len : 0;
        }
        (void)mention_loss(&o->v[i]);
        (void)check_file(&o->v[i], o->max);
    }
}
