#include "name_server.h"

#include <fcntl.h>
#include <signal.h>

#include <uv.h>

#include "addresses.h"
#include "codec_askers.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "network.h"
#include "program.h"

#define SOCKET_FILE "names.sock"

enum {
    REDIAL_MS = 10,
    /* An older server runs on while the one that should replace it fails to start. */
    IDLE_REDIAL_MS = 1000,
    PATIENCE_MS = 5000, /* for the greeting of a process */
    /* The core tells no plugin when a task gets its address, so we look. */
    STARTING_LOOK_MS = 20,
    IDLE_LOOK_MS = 1000,
    BACKLOG_MAX = 16 * 1024 * 1024
};

/* It frees itself when it is closed. */
struct names_connection {
    uv_pipe_t pipe;
    uv_connect_t connect;
    struct trf_names *owner;
    bool is_greeted, has_table;
    size_t snapshot_bytes;
    char *askers; /* the last such line that it has got */
    char input[256];
};
struct names_write {
    uv_write_t request;
    char data[];
};

struct trf_names {
    const struct mu_host *host;
    const struct mu_core *core;
    struct trf_range range; /* of the services */
    const struct trf_names_events *events;
    void *arg;
    int dir_fd;
    struct trf_program *program;
    struct names_connection *connection;
    struct mu_timer *dial_timer, *patience_timer, *look_timer;
    struct mu_map seen_tasks;
    unsigned failures; /* processes in a row that have ended without a greeting */
    bool has_process, was_greeted;

    size_t open_parts; /* the program and the connections */
    mu_cb closed_cb;
    void *closed_arg;
};

static void on_part_closed(void *arg)
{
    struct trf_names *n = arg;
    if (--n->open_parts == 0) {
        mu_cb cb = n->closed_cb;
        void *cb_arg = n->closed_arg;
        plug_close(n->dir_fd);
        mu_map_release(&n->seen_tasks);
        free(n);
        cb(cb_arg);
    }
}

static void on_connection_closed(uv_handle_t *handle)
{
    struct names_connection *c = handle->data;
    struct trf_names *n = c->owner;
    free(c->askers);
    free(c);
    on_part_closed(n);
}

static void disconnect(struct trf_names *n)
{
    n->host->timer_cancel(n->host, mu_steal(&n->dial_timer));
    n->host->timer_cancel(n->host, mu_steal(&n->look_timer));
    if (n->connection != NULL) {
        uv_close((uv_handle_t *)&mu_steal(&n->connection)->pipe, on_connection_closed);
    }
}

static void on_patience_over(void *arg)
{
    struct trf_names *n = arg;
    n->patience_timer = NULL;
    n->host->log(n->host, MU_WARN, "the name server does not answer, and is killed",
                 NULL);
    trf_program_signal(n->program, SIGKILL);
}

static void on_dial(void *arg);

static void dial_again(struct trf_names *n)
{
    disconnect(n);
    n->dial_timer = n->host->timer_start(
        n->host, n->has_process ? REDIAL_MS : IDLE_REDIAL_MS, on_dial, n);
    if (n->has_process && n->patience_timer == NULL) {
        n->patience_timer =
            n->host->timer_start(n->host, PATIENCE_MS, on_patience_over, n);
    }
}

static void on_names_written(uv_write_t *request, int status)
{
    (void)status; /* reading notices a broken connection too */
    free(request);
}

static void write_lines(struct trf_names *n, const struct mu_buf *lines)
{
    uv_stream_t *stream = (uv_stream_t *)&n->connection->pipe;
    if (lines->len == 0) {
        return;
    }
    struct names_write *w = mu_xalloc(sizeof(*w) + lines->len);
    memcpy(w->data, lines->data, lines->len);
    const uv_buf_t part = {.base = w->data, .len = lines->len};
    if (uv_write(&w->request, stream, &part, 1, on_names_written) < 0) {
        free(w);
        dial_again(n);
    } else if (uv_stream_get_write_queue_size(stream) >
               n->connection->snapshot_bytes + BACKLOG_MAX) {
        dial_again(n);
    }
}

void trf_names_send(struct trf_names *n, const struct mu_buf *lines)
{
    struct names_connection *c = n->connection;
    if (c == NULL || !c->is_greeted) {
        return;
    }
    if (c->has_table) {
        write_lines(n, lines);
        return;
    }
    MU_AUTO_BUF(all, SIZE_MAX / 2);
    n->events->snapshot(n->arg, &all);
    c->has_table = all.len > 0;
    c->snapshot_bytes = all.len;
    write_lines(n, &all);
}

static void on_look(void *arg)
{
    struct trf_names *n = arg;
    struct names_connection *c = n->connection;
    MU_AUTO_BUF(line, SIZE_MAX / 2);
    bool is_complete = trf_askers_encode(n->core, n->range, &n->seen_tasks, &line);
    n->look_timer = n->host->timer_start(
        n->host, is_complete ? IDLE_LOOK_MS : STARTING_LOOK_MS, on_look, n);
    if (c->askers == NULL || strcmp(c->askers, mu_buf_str(&line)) != 0) {
        free(c->askers);
        c->askers = plug_strdup(mu_buf_str(&line));
        write_lines(n, &line);
    }
}

void trf_names_expect_task(struct trf_names *n)
{
    if (n->look_timer != NULL) {
        n->host->timer_cancel(n->host, n->look_timer);
        n->look_timer = n->host->timer_start(n->host, 0, on_look, n);
    }
}

static void on_names_alloc(uv_handle_t *handle, size_t wanted, uv_buf_t *out)
{
    struct names_connection *c = handle->data;
    (void)wanted;
    *out = (uv_buf_t){.base = c->input, .len = sizeof(c->input)};
}

static void on_names_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
    struct names_connection *c = stream->data;
    struct trf_names *n = c->owner;
    (void)buffer;
    if (len < 0) {
        dial_again(n);
    } else if (len > 0 && !c->is_greeted) {
        c->is_greeted = n->was_greeted = true;
        n->failures = 0;
        n->host->timer_cancel(n->host, mu_steal(&n->patience_timer));
        n->events->problem(n->arg, NULL);
        on_look(n);
        trf_names_send(n, &(struct mu_buf){0});
    }
}

static void on_names_connected(uv_connect_t *request, int status)
{
    struct names_connection *c = request->handle->data;
    if (c == c->owner->connection &&
        (status < 0 ||
         uv_read_start(request->handle, on_names_alloc, on_names_read) < 0)) {
        dial_again(c->owner);
    }
}

static void on_dial(void *arg)
{
    struct trf_names *n = arg;
    n->dial_timer = NULL;
    struct names_connection *c = n->connection = PLUG_NEW(struct names_connection);
    c->owner = n;
    n->open_parts++;
    (void)uv_pipe_init(n->host->loop(n->host), &c->pipe, 0); /* cannot fail */
    c->pipe.data = c;
    /* A socket's address has room for 108 bytes, and the work directory may be longer. */
    mu_auto_free char *path = plug_format("/proc/self/fd/%d/" SOCKET_FILE, n->dir_fd);
    uv_pipe_connect(&c->connect, &c->pipe, path, on_names_connected);
}

static void on_names_running(void *arg, enum trf_start how)
{
    struct trf_names *n = arg;
    n->has_process = true;
    n->was_greeted = false;
    dial_again(n);
    if (how == TRF_FOUND_OUTDATED) {
        trf_program_replace(n->program);
    }
}

static void on_names_outdated(void *arg)
{
    trf_program_replace(((struct trf_names *)arg)->program);
}

static void on_names_ended(void *arg, const char *why)
{
    struct trf_names *n = arg;
    n->has_process = false;
    n->host->timer_cancel(n->host, mu_steal(&n->patience_timer));
    n->failures += !n->was_greeted;
    n->was_greeted = false;
    if (n->failures > 0) {
        mu_auto_free char *text = plug_format("The name server does not start, so new "
                                              "tasks cannot resolve service names: %s",
                                              why);
        n->events->problem(n->arg, text);
    }
}

struct trf_names *trf_names_open(const struct mu_host *host,
                                 const struct mu_core *core,
                                 const char *program,
                                 const char *dir,
                                 struct trf_range range,
                                 const struct trf_names_events *events,
                                 void *arg)
{
    static const struct trf_program_events program_events = {.running = on_names_running,
                                                             .ended = on_names_ended,
                                                             .outdated =
                                                                 on_names_outdated};
    struct trf_names *n = PLUG_NEW(struct trf_names);
    n->host = host;
    n->core = core;
    n->range = range;
    n->events = events;
    n->arg = arg;
    n->dir_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC); /* or no dial succeeds */
    struct trf_ip ip = trf_ip_format(trf_server_address(range));
    mu_auto_free char *listen_flag = plug_format("--listen=%s:%d", ip.s, TRF_DNS_PORT);
    mu_auto_free char *address_flag = plug_format("--address=%s", ip.s);
    static const char socket_flag[] = "--socket=" SOCKET_FILE;
    const char *const argv[] = {program, socket_flag, listen_flag, address_flag, NULL};
    const struct trf_program_spec spec = {TRF_NAMES_FILES, dir, argv, &program_events, n};
    n->program = trf_program_open(host, &spec);
    n->open_parts = 1;
    return n;
}

bool trf_names_can_answer(const struct trf_names *n)
{
    return n->failures == 0;
}

void trf_names_close(struct trf_names *n, bool must_end, mu_cb closed_cb, void *arg)
{
    n->closed_cb = closed_cb;
    n->closed_arg = arg;
    disconnect(n);
    n->host->timer_cancel(n->host, n->patience_timer);
    trf_program_close(n->program, must_end, on_part_closed, n);
}
