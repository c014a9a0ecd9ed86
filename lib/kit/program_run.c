/* See program_run.h. */
#include "program_run.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include "base/alloc.h"

#define HANDLES 3
#define PIECE 4096u

struct program_run {
    const struct mu_host *host;
    char *name; /* for error texts: the program and its argument */
    program_cb cb;
    void (*line)(void *arg, const char *text, size_t len);
    void (*socket)(void *arg, uv_stream_t *from);
    mu_cb left;
    void *arg;
    uv_process_t process;
    uv_pipe_t in, out;
    uv_write_t write;
    struct mu_buf input, answer;
    struct mu_timer *limit;
    int open_handles;
    bool is_running, is_late, is_stopped;
    struct program_result result;
};

/* A full answer gets a size that does not fit, which marks it as too long. */
static size_t next_piece(const struct program_run *r)
{
    size_t left = r->answer.max - r->answer.len;
    return left > 0 && left < PIECE ? left : PIECE;
}

/* Only the last `fresh` bytes of the answer can hold the end of a line. */
static void tell_lines(struct program_run *r, size_t fresh)
{
    while (r->line != NULL && r->left == NULL && fresh > 0) {
        char *end = memchr(r->answer.data + r->answer.len - fresh, '\n', fresh);
        if (end == NULL) {
            return;
        }
        size_t len = (size_t)(end - r->answer.data);
        *end = '\0';
        r->line(r->arg, r->answer.data, len);
        mu_buf_consume(&r->answer, len + 1);
        fresh = r->answer.len;
    }
}

/* ---- the end ---- */

static void on_closed(uv_handle_t *handle)
{
    struct program_run *r = handle->data;
    if (--r->open_handles > 0) {
        return;
    }
    if (r->left != NULL) {
        r->left(r->arg);
    } else {
        r->result.answer = (struct mu_slice){mu_buf_str(&r->answer), r->answer.len};
        r->cb(r->arg, &r->result);
    }
    if (r->input.len > 0) {
        explicit_bzero(r->input.data, r->input.len);
    }
    mu_buf_release(&r->input);
    mu_buf_release(&r->answer);
    free(r->name);
    free(r);
}

static void close_all(struct program_run *r)
{
    uv_handle_t *const handles[HANDLES] = {(uv_handle_t *)&r->process,
                                           (uv_handle_t *)&r->in, (uv_handle_t *)&r->out};
    r->host->timer_cancel(r->host, r->limit);
    r->limit = NULL;
    for (int i = 0; i < HANDLES; i++) {
        if (!uv_is_closing(handles[i])) {
            uv_close(handles[i], on_closed);
        }
    }
}

/* Read the bytes that are in the pipe. Do not wait for end of file, because other
 * processes may keep the pipe open. */
static void read_rest(struct program_run *r)
{
    int fd;
    ssize_t n = 1;
    while (n > 0 && uv_fileno((uv_handle_t *)&r->out, &fd) == 0) {
        char piece[PIECE];
        n = read(fd, piece, next_piece(r)); /* the pipe never blocks */
        if (n > 0) {
            (void)mu_buf_append(&r->answer, piece, (size_t)n);
            tell_lines(r, mu_buf_ok(&r->answer) ? (size_t)n : 0);
        }
    }
}

static void on_exit_status(uv_process_t *process, int64_t status, int signal_number)
{
    struct program_run *r = process->data;
    struct mu_error *err = &r->result.err;
    r->is_running = false;
    r->result.exit_status = (int)status;
    r->result.signal_number = signal_number;
    read_rest(r);
    if (r->is_late) {
        r->result.status =
            mu_fail(err, -ETIMEDOUT, "'%s' timed out and was killed", r->name);
    } else if (signal_number != 0) {
        r->result.status = mu_fail(err, -ECANCELED, "'%s' was ended by signal %d",
                                   r->name, signal_number);
    } else if (status != 0) {
        r->result.status =
            mu_fail(err, -EIO, "'%s' ended with status %d", r->name, (int)status);
    } else if (!mu_buf_ok(&r->answer)) {
        r->result.status =
            mu_fail(err, -E2BIG, "'%s' printed too much output: the limit is %zu bytes",
                    r->name, r->answer.max);
    }
    close_all(r);
}

void program_run_stop(struct program_run *r)
{
    if (r->is_running && !r->is_stopped) {
        (void)kill(r->process.pid, SIGTERM); /* it may just have ended */
    }
    r->is_stopped = true;
}

void program_run_kill(const struct program_run *r)
{
    if (r->is_running) {
        (void)kill(-r->process.pid, SIGKILL); /* on_exit_status() follows */
    }
}

static void on_limit(void *arg)
{
    struct program_run *r = arg;
    r->limit = NULL;
    r->is_late = true;
    program_run_kill(r);
}

void program_run_leave(struct program_run *r, mu_cb left, void *arg)
{
    r->left = left;
    r->arg = arg;
    close_all(r);
}

/* ---- input and output ---- */

static void on_written(uv_write_t *write, int status)
{
    struct program_run *r = write->data;
    (void)status; /* the program need not read its input */
    if (!uv_is_closing((uv_handle_t *)&r->in)) {
        uv_close((uv_handle_t *)&r->in, on_closed);
    }
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct program_run *r = handle->data;
    (void)suggested;
    size_t size = next_piece(r);
    char *room = mu_buf_reserve(&r->answer, size);
    /* If the buffer is full, on_read() gets UV_ENOBUFS, and the answer is marked as too
     * long. */
    *out = uv_buf_init(room, room != NULL ? (unsigned)size : 0);
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct program_run *r = stream->data;
    (void)buf;
    if (n > 0) {
        r->answer.len += (size_t)n;
        r->answer.data[r->answer.len] = '\0';
        if (r->socket != NULL && uv_pipe_pending_count(&r->out) > 0) {
            r->socket(r->arg, stream);
        }
        tell_lines(r, (size_t)n);
    } else if (n == UV_ENOBUFS && r->line != NULL) {
        /* Such a run may have no time limit, so the program must lose its reader. */
        uv_close((uv_handle_t *)stream, on_closed);
    } else if (n < 0) {
        (void)uv_read_stop(stream);
    }
}

/* ---- the start ---- */

static int spawn(struct program_run *r, const struct program_order *o)
{
    size_t count = 0;
    while (o->args != NULL && o->args[count] != NULL) {
        count++;
    }
    /* uv_spawn() changes no argument. */
    mu_auto_free char **argv = mu_xcalloc(count + 3, sizeof(*argv));
    memcpy(argv, (const char *[]){o->program, o->verb}, 2 * sizeof(*argv));
    if (count > 0) {
        memcpy(argv + (o->verb != NULL ? 2 : 1), o->args, count * sizeof(*argv));
    }
    uv_stdio_container_t stdio[3] = {
        {.flags = UV_CREATE_PIPE | UV_READABLE_PIPE,
         .data.stream = (uv_stream_t *)&r->in},
        {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
         .data.stream = (uv_stream_t *)&r->out},
        {.flags = UV_INHERIT_FD,
         .data.fd = o->errors_fd > 0 ? o->errors_fd : STDERR_FILENO},
    };
    if (o->output_fd > 0) {
        stdio[1] =
            (uv_stdio_container_t){.flags = UV_INHERIT_FD, .data.fd = o->output_fd};
    }
    const uv_process_options_t options = {.exit_cb = on_exit_status,
                                          .file = o->program,
                                          .args = argv,
                                          .env = o->env,
                                          .cwd = o->dir,
                                          .flags = UV_PROCESS_DETACHED,
                                          .stdio_count = 3,
                                          .stdio = stdio};
    return uv_spawn(r->host->loop(r->host), &r->process, &options);
}

struct program_run *program_run_begin(const struct mu_host *host,
                                      const struct program_order *order,
                                      program_cb cb,
                                      void *arg)
{
    struct program_run *r = MU_NEW(struct program_run);
    r->host = host;
    r->name = order->verb != NULL ? mu_xasprintf("%s %s", order->program, order->verb)
                                  : mu_xstrdup(order->program);
    r->line = order->line;
    r->socket = order->socket;
    r->cb = cb;
    r->arg = arg;
    if (order->input != NULL) {
        r->input = *order->input;
        *order->input = (struct mu_buf){0};
    }
    r->open_handles = HANDLES;
    mu_buf_init(&r->answer, order->answer_max);
    (void)uv_pipe_init(host->loop(host), &r->in, 0);                  /* always 0 */
    (void)uv_pipe_init(host->loop(host), &r->out, r->socket != NULL); /* always 0 */
    r->process.data = r->in.data = r->out.data = r->write.data = r;
    int rc = spawn(r, order);
    if (rc < 0) {
        r->result.start_status = rc;
        r->result.status =
            mu_fail(&r->result.err, -ENOEXEC, "start '%s': %s", r->name, uv_strerror(rc));
        close_all(r); /* cb follows in a later loop iteration */
        return r;
    }
    r->is_running = true;
    if (order->started != NULL) {
        order->started(arg, r->process.pid);
    }
    if (order->limit_ms != MU_NEVER_MS) {
        r->limit = host->timer_start(host, order->limit_ms, on_limit, r);
    }
    uv_buf_t data = uv_buf_init(r->input.data, (unsigned)r->input.len);
    if (r->input.len == 0 ||
        uv_write(&r->write, (uv_stream_t *)&r->in, &data, 1, on_written) < 0) {
        uv_close((uv_handle_t *)&r->in, on_closed);
    }
    if (order->output_fd <= 0) {
        (void)uv_read_start((uv_stream_t *)&r->out, on_alloc, on_read);
    }
    return r;
}
