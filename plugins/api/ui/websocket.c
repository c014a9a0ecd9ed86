/* See websocket.h. */
#include "websocket.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include <wslay/wslay.h>

#include <muster/buf.h>

#include "common/alloc.h"
#include "proof.h"

/* Limit for frames queued for a browser that does not read. The owner of a websocket
 * stops sending long before this limit. The limit is still needed, because each ping
 * queues a pong, and a client could ping forever. */
#define WAITING_FRAMES_MAX 100
/* Maximum bytes of the reason in a Close frame (RFC 6455, section 5.5). */
#define REASON_MAX 123

struct websocket {
    const struct mu_host *host;
    struct mu_stream *stream;
    wslay_event_context_ptr frames;
    const struct websocket_events *events;
    void *arg;
    /* Bytes that wslay has not read yet. They are valid during on_data(). */
    const char *input;
    size_t input_len;
    /* wslay is on the call stack. So the object must live until wslay returns. */
    bool is_busy;
    bool is_closed;
};

static void destroy(struct websocket *w)
{
    wslay_event_context_free(w->frames);
    free(w);
}

/* ---- between wslay and the stream ---- */

static ssize_t
pull(wslay_event_context_ptr frames, uint8_t *out, size_t cap, int flags, void *arg)
{
    struct websocket *w = arg;
    size_t len = w->input_len < cap ? w->input_len : cap;
    (void)flags;
    if (len == 0 || w->is_closed) {
        wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    memcpy(out, w->input, len);
    w->input += len;
    w->input_len -= len;
    return (ssize_t)len;
}

static ssize_t push(
    wslay_event_context_ptr frames, const uint8_t *data, size_t len, int flags, void *arg)
{
    struct websocket *w = arg;
    (void)flags;
    if (w->host->stream_write(w->stream, data, len) < 0) {
        /* on_room() tries again. */
        wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    return (ssize_t)len;
}

static void on_message(wslay_event_context_ptr frames,
                       const struct wslay_event_on_msg_recv_arg *m,
                       void *arg)
{
    struct websocket *w = arg;
    (void)frames;
    if (!wslay_is_ctrl_frame(m->opcode) && !w->is_closed) {
        w->events->message(w->arg, m->msg, m->msg_length);
    }
}

/* ---- events of the stream ---- */

/* End a websocket whose browser has sent a Close frame, violates the protocol, or sends
 * pings without reading the pongs. */
static void hang_up(struct websocket *w)
{
    w->host->stream_close(w->stream);
    w->events->closed(w->arg);
    destroy(w);
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct websocket *w = arg;
    w->input = data;
    w->input_len = len;
    w->is_busy = true;
    int rc = wslay_event_recv(w->frames);
    if (!w->is_closed) {
        (void)wslay_event_send(w->frames); /* replies to Ping and Close frames */
    }
    w->is_busy = false;
    if (w->is_closed) {
        destroy(w);
    } else if (rc != 0 || wslay_event_get_close_received(w->frames) ||
               wslay_event_get_queued_msg_count(w->frames) > WAITING_FRAMES_MAX) {
        hang_up(w);
    }
}

static void on_room(void *arg)
{
    struct websocket *w = arg;
    (void)wslay_event_send(w->frames);
    if (w->events->room != NULL) {
        w->events->room(w->arg);
    }
}

static void on_closed(void *arg, int status, const char *why)
{
    struct websocket *w = arg;
    (void)status;
    (void)why;
    w->events->closed(w->arg);
    destroy(w);
}

static const struct mu_stream_events stream_events = {
    .struct_size = sizeof(stream_events),
    .data = on_data,
    .room = on_room,
    .closed = on_closed,
};

/* ---- the handshake ---- */

static const char *header(const struct mu_http_request *req, const char *name)
{
    const char *value = mu_http_header_get(req->headers, req->header_count, name);
    return value != NULL ? value : "";
}

static struct websocket *refuse(const struct mu_host *host, struct mu_http_exchange *x)
{
    static const struct mu_http_header headers[] = {
        {"Content-Type", "text/plain"},
        {"Upgrade", "websocket"},
        {"Sec-WebSocket-Version", "13"},
    };
    static const char text[] =
        "This address accepts only WebSocket connections (RFC 6455).\n";
    host->http_reply(x, 426, headers, 3, text, sizeof(text) - 1);
    return NULL;
}

struct websocket *websocket_accept(const struct mu_host *host,
                                   struct mu_http_exchange *x,
                                   const struct mu_http_request *req,
                                   const struct websocket_events *events,
                                   void *arg)
{
    static const struct wslay_event_callbacks callbacks = {
        .recv_callback = pull,
        .send_callback = push,
        .on_msg_recv_callback = on_message,
    };
    const char *key = header(req, "sec-websocket-key");
    if (strcasecmp(header(req, "upgrade"), "websocket") != 0 || strlen(key) != 24 ||
        strcmp(header(req, "sec-websocket-version"), "13") != 0) {
        return refuse(host, x);
    }
    char proof[PROOF_SIZE];
    proof_of(key, proof);
    struct mu_buf head;
    mu_buf_init(&head, 1024);
    (void)mu_buf_puts(&head, "HTTP/1.1 101 Switching Protocols\r\n"
                             "Upgrade: websocket\r\n"
                             "Connection: Upgrade\r\n"
                             "Sec-WebSocket-Accept: ");
    (void)mu_buf_puts(&head, proof);
    (void)mu_buf_puts(&head, "\r\n\r\n");

    struct websocket *w = PLUG_NEW(struct websocket);
    w->host = host;
    w->events = events;
    w->arg = arg;
    if (wslay_event_context_server_init(&w->frames, &callbacks, w) != 0) {
        abort(); /* out of memory */
    }
    wslay_event_config_set_max_recv_msg_length(w->frames, WEBSOCKET_MESSAGE_MAX);
    w->stream = host->http_take(x, &stream_events, w);
    (void)host->stream_write(w->stream, head.data, head.len);
    mu_buf_release(&head);
    return w;
}

/* ---- for the owner ---- */

static void
send_message(struct websocket *w, uint8_t opcode, const void *data, size_t len)
{
    const struct wslay_event_msg m = {opcode, data, len};
    /* This fails only after a Close frame. Then the message is of no use. */
    (void)wslay_event_queue_msg(w->frames, &m);
    (void)wslay_event_send(w->frames);
}

void websocket_send_text(struct websocket *w, const char *text, size_t len)
{
    send_message(w, WSLAY_TEXT_FRAME, text, len);
}

void websocket_send_bytes(struct websocket *w, const void *data, size_t len)
{
    send_message(w, WSLAY_BINARY_FRAME, data, len);
}

void websocket_ping(struct websocket *w)
{
    send_message(w, WSLAY_PING, NULL, 0);
}

size_t websocket_unsent(const struct websocket *w)
{
    return w->host->stream_unsent(w->stream) +
           wslay_event_get_queued_msg_length(w->frames);
}

void websocket_pause(struct websocket *w, bool is_paused)
{
    w->host->stream_pause(w->stream, is_paused);
}

/* Return how much of the reason fits into a frame. Cut only between UTF-8 characters,
 * because browsers do not show a reason that ends inside a character. */
static size_t reason_len(const char *reason)
{
    size_t len = strlen(reason);
    if (len <= REASON_MAX) {
        return len;
    }
    len = REASON_MAX;
    while (len > 0 && ((unsigned char)reason[len] & 0xc0) == 0x80) {
        len--;
    }
    return len;
}

void websocket_close(struct websocket *w, enum websocket_code code, const char *reason)
{
    (void)wslay_event_queue_close(w->frames, (uint16_t)code, (const uint8_t *)reason,
                                  reason_len(reason));
    (void)wslay_event_send(w->frames);
    w->host->stream_close(w->stream);
    w->is_closed = true;
    if (!w->is_busy) {
        destroy(w);
    }
}
