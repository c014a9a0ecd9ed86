/* See run.h. */
#include "run.h"

#include <limits.h>
#include <signal.h>

#include <uv.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum { RUN_PIECE_BYTES = 65536, RUN_LINE_MAX = 64 << 20 };

struct bk_run {
    struct bk_env *env;
    bk_line_cb cb;
    void (*on_socket)(void *arg, uv_stream_t *from);
    void *arg;
    uv_process_t process;
    uv_pipe_t pipe; /* stdin and stdout */
    uv_write_t write;
    char *order;
    struct mu_buf unread;
    json_t *last;
    struct mu_error err; /* the reason if there is no last line */
    int open_handles;
    bool is_stopped;
};

static void on_run_closed(uv_handle_t *handle)
{
    struct bk_run *r = handle->data;
    if (--r->open_handles > 0) {
        return;
    }
    if (r->last == NULL) {
        r->last =
            json_pack("{s:b,s:o}", "ok", false, "reason",
                      bk_string(r->is_stopped ? "the step was cancelled" : r->err.text));
    }
    r->env->host->begin_work(r->env->host, "a step of a volume");
    r->cb(r->arg, r->last, true);
    plug_jobs_end(&r->env->jobs);
    json_decref(r->last);
    mu_buf_release(&r->unread);
    explicit_bzero(r->order, strlen(r->order));
    free(r->order);
    free(r);
}

static void on_run_exit(uv_process_t *process, int64_t status, int signal_number)
{
    struct bk_run *r = process->data;
    (void)mu_fail(&r->err, -EIO, "muster-volume has ended without an answer (%s %d)",
                  signal_number != 0 ? "signal" : "status",
                  signal_number != 0 ? signal_number : (int)status);
    uv_close((uv_handle_t *)process, on_run_closed);
    /* The pipe ends after the bytes that it has, even if the step hangs in the kernel. */
    int fd;
    if (uv_fileno((uv_handle_t *)&r->pipe, &fd) == 0) {
        (void)shutdown(fd, SHUT_RD);
    }
}

static void on_run_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    (void)suggested;
    char *room =
        mu_buf_reserve(&((struct bk_run *)handle->data)->unread, RUN_PIECE_BYTES);
    *out = uv_buf_init(room, room != NULL ? RUN_PIECE_BYTES : 0);
}

static void on_run_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct bk_run *r = stream->data;
    (void)buf;
    if (n < 0) {
        uv_close((uv_handle_t *)stream, on_run_closed);
        return;
    }
    r->env->host->begin_work(r->env->host, "a step of a volume");
    if (r->on_socket != NULL && uv_pipe_pending_count(&r->pipe) > 0) {
        r->on_socket(r->arg, stream);
    }
    r->unread.len += (size_t)n;
    for (const char *end; (end = memchr(r->unread.data, '\n', r->unread.len)) != NULL;) {
        size_t len = (size_t)(end - r->unread.data) + 1;
        json_auto_t *line = json_loadb(r->unread.data, len, 0, NULL);
        mu_buf_consume(&r->unread, len);
        if (line == NULL || r->last != NULL || r->is_stopped) {
            continue;
        }
        if (json_object_get(line, "ok") != NULL) {
            r->last = json_incref(line);
        } else {
            r->cb(r->arg, line, false);
        }
    }
}

/* The program is beside the daemon. */
static char *run_program(void)
{
    char own[PATH_MAX];
    size_t len = sizeof(own);
    const char *slash = uv_exepath(own, &len) == 0 ? strrchr(own, '/') : NULL;
    return mu_xasprintf("%.*smuster-volume", slash != NULL ? (int)(slash - own) + 1 : 0,
                        own);
}

struct bk_run *
bk_run_begin(struct bk_env *env, const json_t *order, bk_line_cb cb, void *arg)
{
    json_auto_t *whole = json_deep_copy(order);
    (void)json_object_set_new(whole, "silenceMs",
                              json_integer((json_int_t)env->silence_ms));
    struct bk_run *r = PLUG_NEW(struct bk_run);
    *r = (struct bk_run){.env = env,
                         .cb = cb,
                         .arg = arg,
                         .order = json_dumps(whole, JSON_COMPACT),
                         .unread.max = RUN_LINE_MAX,
                         .open_handles = 2};
    plug_jobs_begin(&env->jobs);
    uv_loop_t *loop = env->host->loop(env->host);
    uv_stream_t *stream = (uv_stream_t *)&r->pipe;
    int ends[2] = {-1, -1};
    (void)uv_pipe_init(loop, &r->pipe, 1); /* always 0 */
    r->process.data = r->pipe.data = r;
    int rc = uv_socketpair(SOCK_STREAM, 0, ends, 0, 0);
    mu_auto_free char *program = run_program();
    if (rc == 0) {
        char *argv[] = {program, NULL};
        uv_stdio_container_t stdio[] = {{UV_INHERIT_FD, {.fd = ends[1]}},
                                        {UV_INHERIT_FD, {.fd = ends[1]}},
                                        {UV_INHERIT_FD, {.fd = 2}}};
        const uv_process_options_t options = {.exit_cb = on_run_exit,
                                              .file = program,
                                              .args = argv,
                                              .flags = UV_PROCESS_DETACHED,
                                              .stdio_count = 3,
                                              .stdio = stdio};
        (void)uv_pipe_open(&r->pipe, ends[0]); /* a new socket is always accepted */
        rc = uv_spawn(loop, &r->process, &options);
        plug_close(ends[1]);
        if (rc < 0) {
            uv_close((uv_handle_t *)&r->process, on_run_closed);
        }
    } else {
        r->open_handles--;
    }
    static char line_end[] = "\n";
    const uv_buf_t data[] = {{r->order, strlen(r->order)}, {line_end, 1}};
    rc = rc < 0 ? rc : uv_write(&r->write, stream, data, 2, NULL);
    rc = rc < 0 ? rc : uv_read_start(stream, on_run_alloc, on_run_read);
    if (rc < 0) {
        (void)mu_fail(&r->err, rc, "start '%s': %s", program, uv_strerror(rc));
        uv_close((uv_handle_t *)stream, on_run_closed);
    }
    return r;
}

void bk_run_on_socket(struct bk_run *r, void (*cb)(void *arg, uv_stream_t *from))
{
    r->on_socket = cb;
}

void bk_run_stop(struct bk_run *r)
{
    r->is_stopped = true;
    if (uv_is_active((uv_handle_t *)&r->process)) {
        (void)uv_process_kill(&r->process, SIGTERM);
    }
}
