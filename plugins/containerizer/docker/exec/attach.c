#include "attach.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include <muster/buf.h>

#include "engine/codec_answers.h"
#include "kit/alloc.h"
#include "kit/http_wire.h"

enum {
    READ_SIZE = 64 * 1024,
    MESSAGE_MAX = 128 * 1024, /* of the request, and of the answer before the streams */
};

struct dkr_attach {
    uv_pipe_t pipe;
    uv_connect_t connect;
    const struct dkr_attach_events *events; /* NULL: no more callbacks */
    void *arg;
    struct mu_buf request;
    struct plug_answer answer;
    struct mu_buf input; /* written before the streams began */
    bool is_answering, is_streaming, has_input_end, is_paused;
    /* The size of the write that was refused with -EAGAIN. 0: there is none. */
    size_t refused;
    mu_cb closed_cb;
    void *closed_arg;
};

struct write {
    uv_write_t req;
    char data[];
};

static void end(struct dkr_attach *a, enum dkr_outcome outcome, const char *text)
{
    const struct dkr_attach_events *events = a->events;
    /* `ended` is the last event. */
    a->events = NULL;
    (void)uv_read_stop((uv_stream_t *)&a->pipe); /* always 0 */
    events->ended(a->arg, outcome, text);
}

/* ---- out ---- */

static bool has_room(const struct dkr_attach *a, size_t len)
{
    size_t unread =
        a->input.len + uv_stream_get_write_queue_size((const uv_stream_t *)&a->pipe);
    /* The caller has checked that len is at most MU_EXEC_UNREAD_MAX, so this cannot
     * wrap. */
    return unread <= MU_EXEC_UNREAD_MAX - len;
}

static void on_written(uv_write_t *req, int status)
{
    struct dkr_attach *a = req->handle->data;

    free(req->data);
    /* If the write failed, on_read() gets an error, too, and reports the end. */
    if (status == 0 && a->events != NULL && a->refused > 0 && has_room(a, a->refused)) {
        a->refused = 0;
        a->events->writable(a->arg);
    }
}

static void send_bytes(struct dkr_attach *a, const void *data, size_t len)
{
    /* libuv needs the bytes until on_written(), so copy them. */
    struct write *w = plug_realloc(NULL, sizeof(*w) + len);
    uv_buf_t buf = uv_buf_init(w->data, (unsigned)len);

    memcpy(w->data, data, len);
    w->req.data = w;
    if (uv_write(&w->req, (uv_stream_t *)&a->pipe, &buf, 1, on_written) < 0) {
        /* The connection is broken: on_read() gets an error, too. */
        free(w);
    }
}

static void on_shut_down(uv_shutdown_t *req, int status)
{
    /* If the shutdown has failed, on_read() gets an error, too. */
    (void)status;
    free(req);
}

/* Close only our half of the connection. The program reads the end of its input, and its
 * output continues. */
static void send_end(struct dkr_attach *a)
{
    uv_shutdown_t *req = plug_alloc(sizeof(*req));
    if (uv_shutdown(req, (uv_stream_t *)&a->pipe, on_shut_down) < 0) {
        free(req);
    }
}

int dkr_attach_write(struct dkr_attach *a, const void *data, size_t len)
{
    if (a->events == NULL || a->has_input_end) {
        return -EPIPE;
    }
    if (len == 0) {
        /* The owner ends the input. If the streams have not begun, only set the flag.
         * begin_streams() then sends the buffered input and closes stdin. */
        a->has_input_end = true;
        if (a->is_streaming) {
            send_end(a);
        }
        return 0;
    }
    if (len > MU_EXEC_UNREAD_MAX) {
        return -EINVAL;
    }
    if (!has_room(a, len)) {
        a->refused = len;
        return -EAGAIN;
    }
    if (a->is_streaming) {
        send_bytes(a, data, len);
        return 0;
    }
    return mu_buf_append(&a->input, data, len);
}

/* ---- in ---- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)handle, (void)suggested;
    buf->base = plug_realloc(NULL, READ_SIZE);
    buf->len = READ_SIZE;
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf);

/* Start or stop reading. Before the streams begin, reading never pauses, because the head
 * of the answer is needed. */
static int update_reading(struct dkr_attach *a)
{
    uv_stream_t *stream = (uv_stream_t *)&a->pipe;
    bool is_wanted = a->events != NULL && !(a->is_paused && a->is_streaming);
    return is_wanted ? uv_read_start(stream, on_alloc, on_read) : uv_read_stop(stream);
}

void dkr_attach_pause(struct dkr_attach *a, bool is_paused)
{
    if (a->is_paused != is_paused) {
        a->is_paused = is_paused;
        if (a->is_streaming) {
            (void)update_reading(a); /* reading worked before, so it works again */
        }
    }
}

/* The head of the answer is complete: the streams begin. The engine drops input that
 * arrives before it has answered, so the input waited until now. Output may follow
 * directly after the head. */
static void begin_streams(struct dkr_attach *a, const char *data, size_t len)
{
    a->is_streaming = true;
    if (a->input.len > 0) {
        send_bytes(a, a->input.data, a->input.len);
        mu_buf_release(&a->input);
    }
    if (a->has_input_end) {
        send_end(a);
    }
    a->events->opened(a->arg);
    (void)update_reading(a); /* the owner may have paused already */
    if (a->events != NULL && len > 0) {
        a->events->data(a->arg, data, len);
    }
}

/* The answer is over, and no streams have begun. The body of a refusal has the reason. */
static void refuse(struct dkr_attach *a)
{
    const struct plug_answer *answer = &a->answer;
    char text[DKR_TEXT_SIZE];
    if (answer->status == 0) {
        end(a, DKR_UNKNOWN,
            a->is_answering ? "the answer to the start request is not valid"
                            : "the docker engine closed the connection");
        return;
    }
    dkr_decode_error(answer->status, mu_buf_str(&answer->body), answer->body.len, text);
    end(a, DKR_REFUSED, text);
}

static void take_answer(struct dkr_attach *a, const char *data, size_t len)
{
    a->is_answering = true;
    enum plug_answer_step step = plug_answer_read(&a->answer, &data, &len);
    if (step == PLUG_ANSWER_HEAD) {
        /* 101 is the answer to "Connection: Upgrade". An engine that does not upgrade
         * answers with 200, and then sends the same stream. */
        if (a->answer.status == 101 || a->answer.status == 200) {
            begin_streams(a, data, len);
            return;
        }
        step = plug_answer_read(&a->answer, &data, &len);
    }
    if (step != PLUG_ANSWER_MORE) {
        refuse(a);
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct dkr_attach *a = stream->data;

    if (n < 0 && a->is_streaming) {
        /* The engine closes the connection when the program's output ends. */
        end(a, DKR_OK, "");
    } else if (n < 0) {
        refuse(a);
    } else if (n > 0 && a->is_streaming) {
        a->events->data(a->arg, buf->base, (size_t)n);
    } else if (n > 0) {
        take_answer(a, buf->base, (size_t)n);
    }
    free(buf->base);
}

static void on_connected(uv_connect_t *req, int status)
{
    struct dkr_attach *a = req->data;

    if (a->events == NULL) {
        return; /* closed by its owner */
    }
    if (status == 0) {
        status = mu_buf_ok(&a->request) ? update_reading(a) : -EINVAL;
    }
    if (status < 0) {
        end(a, DKR_UNREACHED, mu_strerror(status));
        return;
    }
    send_bytes(a, a->request.data, a->request.len);
}

/* ---- life ---- */

struct dkr_attach *dkr_attach_create(const struct mu_host *host,
                                     const struct dkr_attach_events *events,
                                     void *arg)
{
    struct dkr_attach *a = plug_alloc(sizeof(*a));

    a->events = events;
    a->arg = arg;
    mu_buf_init(&a->request, MESSAGE_MAX);
    plug_answer_init(&a->answer, MESSAGE_MAX);
    mu_buf_init(&a->input, MU_EXEC_UNREAD_MAX);
    (void)uv_pipe_init(host->loop(host), &a->pipe, 0); /* always 0 */
    a->pipe.data = a;
    a->connect.data = a;
    return a;
}

void dkr_attach_start(struct dkr_attach *a,
                      const char *socket,
                      const char *path,
                      const char *body)
{
    /* HTTP/1.1 requires a Host header, even on a unix socket. */
    plug_request_begin(&a->request, "POST", path, "localhost");
    plug_request_upgrade(&a->request, "tcp");
    plug_request_header(&a->request, "Content-Type", "application/json");
    plug_request_end(&a->request, body, strlen(body));
    uv_pipe_connect(&a->connect, &a->pipe, socket, on_connected);
}

static void on_closed(uv_handle_t *handle)
{
    struct dkr_attach *a = handle->data;
    mu_cb closed_cb = a->closed_cb;
    void *arg = a->closed_arg;

    plug_answer_release(&a->answer);
    mu_buf_release(&a->input);
    mu_buf_release(&a->request);
    free(a);
    closed_cb(arg);
}

void dkr_attach_close(struct dkr_attach *a, mu_cb closed_cb, void *arg)
{
    a->events = NULL;
    a->closed_cb = closed_cb;
    a->closed_arg = arg;
    uv_close((uv_handle_t *)&a->pipe, on_closed);
}
