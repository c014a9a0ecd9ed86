#include "attach.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include <muster/buf.h>

#include "common/alloc.h"
#include "engine/codec_answers.h"
#include "settings/values.h"
#include "text.h"

enum {
    READ_SIZE = 64 * 1024,
    /* Space for an incomplete HTTP head and one more read. */
    ANSWER_MAX = 2 * READ_SIZE,
    /* The position of the status in "HTTP/1.1 101 UPGRADED". */
    STATUS_AT = 9,
};

struct dkr_attach {
    uv_pipe_t pipe;
    uv_connect_t connect;
    const struct dkr_attach_events *events; /* NULL: no more callbacks */
    void *arg;
    char *request;
    struct mu_buf answer; /* received before the streams began */
    struct mu_buf input;  /* written before the streams began */
    bool is_streaming, has_input_end, is_paused;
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
static void begin_streams(struct dkr_attach *a, size_t head_len)
{
    struct mu_buf answer = a->answer;

    mu_buf_init(&a->answer, ANSWER_MAX);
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
    if (a->events != NULL && answer.len > head_len) {
        a->events->data(a->arg, answer.data + head_len, answer.len - head_len);
    }
    mu_buf_release(&answer);
}

/* Return the length of the body. -1: the head has no Content-Length, so the body ends
 * with the connection. */
static int64_t body_length(const char *head)
{
    static const char name[] = "\r\nContent-Length:";
    char text[24];
    int64_t length = -1;
    const char *at = strcasestr(head, name);
    const char *body = strstr(head, "\r\n\r\n");

    if (at == NULL || at > body) {
        /* There is no such header. A match after the end of the head is part of the
         * body. */
        return -1;
    }
    at += strlen(name);
    at += strspn(at, " ");
    (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(at, "\r "), at); /* cut */
    return dkr_parse_int(text, &length, NULL) == 0 ? length : -1;
}

static void refuse(struct dkr_attach *a, int status, size_t head_len)
{
    char text[DKR_TEXT_SIZE];
    dkr_decode_error(status, a->answer.data + head_len, a->answer.len - head_len, text);
    end(a, DKR_REFUSED, text);
}

static void take_answer(struct dkr_attach *a, bool is_end)
{
    const char *head = mu_buf_str(&a->answer);
    const char *body = strstr(head, "\r\n\r\n");
    int64_t status = 0;
    char number[4] = "";

    if (body == NULL || body - head < STATUS_AT + 3 ||
        !dkr_starts_with(head, "HTTP/1.")) {
        /* Wait for the rest of the head, unless no more can arrive or the head is
         * malformed. */
        if (is_end || body != NULL || !mu_buf_ok(&a->answer)) {
            end(a, DKR_UNKNOWN, "the answer to the start request is not valid");
        }
        return;
    }
    memcpy(number, head + STATUS_AT, 3);
    size_t head_len = (size_t)(body - head) + 4;
    if (dkr_parse_int(number, &status, NULL) < 0) {
        end(a, DKR_UNKNOWN, "the answer to the start request is not valid");
    } else if (status == 101 || status == 200) {
        /* 101 is the answer to "Connection: Upgrade". An engine that does not upgrade
         * answers with 200, and then sends the same stream. */
        begin_streams(a, head_len);
    } else {
        /* The body has the reason, so wait until it is complete. */
        int64_t length = body_length(head);
        bool is_whole = length >= 0 && a->answer.len - head_len >= (uint64_t)length;
        if (is_whole || is_end || !mu_buf_ok(&a->answer)) {
            refuse(a, (int)status, head_len);
        }
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct dkr_attach *a = stream->data;

    if (n < 0 && a->is_streaming) {
        /* The engine closes the connection when the program's output ends. */
        end(a, DKR_OK, "");
    } else if (n < 0 && a->answer.len == 0) {
        end(a, DKR_UNKNOWN, "the docker engine closed the connection");
    } else if (n < 0) {
        take_answer(a, true);
    } else if (n > 0 && a->is_streaming) {
        a->events->data(a->arg, buf->base, (size_t)n);
    } else if (n > 0) {
        (void)mu_buf_append(&a->answer, buf->base, (size_t)n); /* take_answer checks it */
        take_answer(a, false);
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
        status = update_reading(a);
    }
    if (status < 0) {
        end(a, DKR_UNREACHED, mu_strerror(status));
        return;
    }
    send_bytes(a, a->request, strlen(a->request));
}

/* ---- life ---- */

struct dkr_attach *dkr_attach_create(const struct mu_host *host,
                                     const struct dkr_attach_events *events,
                                     void *arg)
{
    struct dkr_attach *a = plug_alloc(sizeof(*a));

    a->events = events;
    a->arg = arg;
    mu_buf_init(&a->answer, ANSWER_MAX);
    mu_buf_init(&a->input, MU_EXEC_UNREAD_MAX);
    (void)uv_pipe_init(host->loop(host), &a->pipe, 0); /* always 0 */
    a->pipe.data = a;
    a->connect.data = a;
    return a;
}

void dkr_attach_start(struct dkr_attach *a,
                      const char *socket,
                      const char *path,
                      bool has_terminal)
{
    /* HTTP/1.1 requires a Host header, even on a unix socket. */
    static const char form[] = "POST %s HTTP/1.1\r\n"
                               "Host: localhost\r\n"
                               "Connection: Upgrade\r\n"
                               "Upgrade: tcp\r\n"
                               "Content-Type: application/json\r\n"
                               "Content-Length: %zu\r\n"
                               "\r\n"
                               "%s";
    /* Without a terminal, the engine sends stdout and stderr in frames. So they can be
     * told apart. */
    const char *body = has_terminal ? "{\"Detach\":false,\"Tty\":true}"
                                    : "{\"Detach\":false,\"Tty\":false}";
    size_t size = sizeof(form) + strlen(path) + strlen(body) + 20;

    a->request = plug_alloc(size);
    (void)snprintf(a->request, size, form, path, strlen(body), body); /* fits */
    uv_pipe_connect(&a->connect, &a->pipe, socket, on_connected);
}

static void on_closed(uv_handle_t *handle)
{
    struct dkr_attach *a = handle->data;
    mu_cb closed_cb = a->closed_cb;
    void *arg = a->closed_arg;

    mu_buf_release(&a->answer);
    mu_buf_release(&a->input);
    free(a->request);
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
