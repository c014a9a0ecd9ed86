#include "pipes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "helper/pty.h"
#include "kit/files.h"

/* Read at most this much in one loop iteration, so that a program with much output does
 * not block the agent. */
#define TURN_BYTES (64u << 10)
/* Read at most this much after the program's end. A pipe holds less than this, so the
 * limit is reached only if a process outside of the container still writes to the
 * pipe. */
#define REST_BYTES (2u << 20)

static void on_closed(uv_handle_t *handle)
{
    struct nat_pipes *p = handle->data;
    p->handles--;
    if (p->handles == 0 && p->is_closing) {
        p->events->closed(p->arg);
    }
}

static void close_one(struct nat_pipes *p, int i)
{
    if (p->v[i].fd >= 0) {
        uv_close((uv_handle_t *)&p->v[i].poll, on_closed);
        /* uv_close() has stopped using the descriptor, so it can be closed. */
        close(p->v[i].fd);
        p->v[i].fd = -1;
    }
}

/* ---- what the program writes ---- */

/* This never blocks, because uv_poll_init() has made the descriptors non-blocking. */
static void read_some(struct nat_pipes *p, int i, size_t max)
{
    size_t seen = 0;
    while (p->v[i].fd >= 0 && !p->is_paused && seen < max) {
        ssize_t n = read(p->v[i].fd, p->data, sizeof(p->data));
        if (n > 0) {
            seen += (size_t)n;
            /* The owner may pause inside this callback. */
            p->events->output(p->arg, i, p->data, (size_t)n);
        } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
            close_one(p, i);
            if (p->v[1].fd < 0 && p->v[2].fd < 0 && p->events->silent != NULL) {
                p->events->silent(p->arg);
            }
        } else if (errno == EAGAIN) {
            return;
        }
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status; /* read() returns the error, too */
    (void)events;
    struct nat_pipes *p = poll->data;
    read_some(p, poll == &p->v[1].poll ? 1 : 2, TURN_BYTES);
}

static void watch_output(struct nat_pipes *p)
{
    for (int i = 1; i <= 2; i++) {
        if (p->v[i].fd >= 0 && p->is_paused) {
            (void)uv_poll_stop(&p->v[i].poll);
        } else if (p->v[i].fd >= 0) {
            (void)uv_poll_start(&p->v[i].poll, UV_READABLE, on_readable);
        }
    }
}

void nat_pipes_pause(struct nat_pipes *p, bool is_paused)
{
    p->is_paused = is_paused;
    watch_output(p);
}

void nat_pipes_drain(struct nat_pipes *p)
{
    read_some(p, 1, REST_BYTES);
    read_some(p, 2, REST_BYTES);
}

/* ---- what the program reads ---- */

/* Returns false if the program has closed its stdin. */
static bool write_some(struct nat_pipes *p, const char *data, size_t len, size_t *out_n)
{
    *out_n = 0;
    while (*out_n < len) {
        ssize_t n = write(p->v[0].fd, data + *out_n, len - *out_n);
        if (n >= 0) {
            *out_n += (size_t)n;
        } else if (errno != EINTR) {
            return errno == EAGAIN;
        }
    }
    return true;
}

static void on_writable(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct nat_pipes *p = poll->data;
    size_t n = 0;
    bool is_read =
        status == 0 && write_some(p, mu_buf_str(&p->unread), p->unread.len, &n);
    mu_buf_consume(&p->unread, n);
    if (!is_read) {
        /* The program has closed its stdin, so discard the unread input. */
        mu_buf_clear(&p->unread);
    }
    if (!is_read || (p->unread.len == 0 && p->is_input_over)) {
        close_one(p, 0);
    } else if (p->unread.len == 0) {
        (void)uv_poll_stop(&p->v[0].poll);
    }
    /* Also call writable() when the program has closed its stdin. The owner's next write
     * then fails. */
    if (p->has_refused && p->unread.len <= MU_EXEC_UNREAD_MAX / 2) {
        p->has_refused = false;
        p->events->writable(p->arg);
    }
}

static int end_input(struct nat_pipes *p)
{
    p->is_input_over = true;
    /* The program must first receive the buffered bytes. on_writable() closes the pipe
     * after it has written them. */
    if (p->unread.len == 0) {
        close_one(p, 0);
    }
    return 0;
}

int nat_pipes_write(struct nat_pipes *p, const void *data, size_t len)
{
    if (p->v[0].fd < 0 || p->is_input_over) {
        return -EPIPE;
    }
    if (len == 0) {
        return end_input(p);
    }
    if (len > MU_EXEC_UNREAD_MAX) {
        return -EINVAL;
    }
    if (p->unread.len + len > MU_EXEC_UNREAD_MAX) {
        p->has_refused = true;
        return -EAGAIN;
    }
    size_t n = 0;
    /* Bytes that are already buffered must be sent first. */
    if (p->unread.len == 0 && !write_some(p, data, len, &n)) {
        close_one(p, 0);
        return -EPIPE;
    }
    if (n < len) {
        (void)mu_buf_append(&p->unread, (const char *)data + n, len - n); /* it fits */
        (void)uv_poll_start(&p->v[0].poll, UV_WRITABLE, on_writable);
    }
    return 0;
}

/* ---- open and close ---- */

/* fds[0] is for reading, fds[1] for writing. A value of -1 means "not open". */
static void close_pair(int fds[2])
{
    for (int i = 0; i < 2; i++) {
        plug_close(fds[i]);
    }
}

/* All three streams are the same terminal. The agent needs two descriptors, because it
 * uses one libuv poll handle for writing and another for reading, and each handle needs
 * its own descriptor. */
static int repeat_first(int pairs[3][2])
{
    pairs[1][0] = fcntl(pairs[0][1], F_DUPFD_CLOEXEC, 0);
    pairs[1][1] = fcntl(pairs[0][0], F_DUPFD_CLOEXEC, 0);
    pairs[2][1] = fcntl(pairs[0][0], F_DUPFD_CLOEXEC, 0);
    return pairs[1][0] < 0 || pairs[1][1] < 0 || pairs[2][1] < 0 ? -errno : 0;
}

static int make_pipes(bool has_stdin, int pairs[3][2])
{
    int rc = has_stdin ? pipe2(pairs[0], O_CLOEXEC) : 0;
    if (rc == 0 && !has_stdin) {
        /* The program reads an end of file at once. */
        pairs[0][0] = open("/dev/null", O_RDONLY | O_CLOEXEC);
        rc = pairs[0][0] < 0 ? -1 : 0;
    }
    for (int i = 1; i <= 2 && rc == 0; i++) {
        rc = pipe2(pairs[i], O_CLOEXEC);
    }
    return rc < 0 ? -errno : 0;
}

static int make_relay(bool has_terminal, int pairs[3][2])
{
    const int type = SOCK_STREAM | SOCK_CLOEXEC;
    if (has_terminal) {
        return socketpair(AF_UNIX, type, 0, pairs[0]) < 0 ? -errno : repeat_first(pairs);
    }
    return pipe2(pairs[0], O_CLOEXEC) < 0 || socketpair(AF_UNIX, type, 0, pairs[1]) < 0 ||
                   socketpair(AF_UNIX, type, 0, pairs[2]) < 0
               ? -errno
               : 0;
}

/* `rc` is the result of making the pairs. */
static int adopt_pairs(
    struct nat_pipes *p, uv_loop_t *loop, int rc, int pairs[3][2], int out_program_fds[3])
{
    if (rc < 0) {
        for (int i = 0; i < 3; i++) {
            close_pair(pairs[i]);
        }
        return rc;
    }
    mu_buf_init(&p->unread, MU_EXEC_UNREAD_MAX);
    for (int i = 0; i < 3; i++) {
        /* The program reads from its stdin, and writes to the other two. */
        int program_end = i == 0 ? 0 : 1;
        out_program_fds[i] = pairs[i][program_end];
        p->v[i].fd = pairs[i][1 - program_end];
        if (p->v[i].fd >= 0) {
            (void)uv_poll_init(loop, &p->v[i].poll, p->v[i].fd); /* cannot fail here */
            p->v[i].poll.data = p;
            p->handles++;
        }
    }
    watch_output(p);
    return 0;
}

int nat_pipes_open(struct nat_pipes *p,
                   uv_loop_t *loop,
                   const struct mu_exec_spec *spec,
                   const char *ptmx,
                   int out_program_fds[3],
                   const struct nat_pipes_events *events,
                   void *arg)
{
    int pairs[3][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
    p->is_terminal = spec->has_terminal;
    p->events = events;
    p->arg = arg;
    int rc = p->is_terminal ? nat_pty_open(ptmx, spec->rows, spec->columns, &pairs[0][1],
                                           &pairs[0][0])
                            : make_pipes(spec->has_stdin, pairs);
    if (rc == 0 && p->is_terminal) {
        rc = repeat_first(pairs);
    }
    return adopt_pairs(p, loop, rc, pairs, out_program_fds);
}

int nat_pipes_open_relay(struct nat_pipes *p,
                         uv_loop_t *loop,
                         bool has_terminal,
                         int out_supervisor_fds[3],
                         const struct nat_pipes_events *events,
                         void *arg)
{
    int pairs[3][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
    p->events = events;
    p->arg = arg;
    int rc = make_relay(has_terminal, pairs);
    return adopt_pairs(p, loop, rc, pairs, out_supervisor_fds);
}

void nat_pipes_resize(struct nat_pipes *p, uint16_t rows, uint16_t columns)
{
    if (p->is_terminal && p->v[1].fd >= 0) {
        nat_pty_resize(p->v[1].fd, rows, columns);
    }
}

bool nat_pipes_hang_up(struct nat_pipes *p)
{
    if (p->is_terminal) {
        close_one(p, 0);
        close_one(p, 1);
    }
    return p->is_terminal;
}

bool nat_pipes_close(struct nat_pipes *p)
{
    p->is_closing = true;
    mu_buf_release(&p->unread);
    for (int i = 0; i < 3; i++) {
        close_one(p, i);
    }
    return p->handles > 0;
}
