/* See websocket.h. */
#include "websocket.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <wslay/wslay.h>

#include <muster/buf.h>

#include "base/base64.h"
#include "kit/alloc.h"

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

/* The server's part of the handshake of WebSockets.
 *
 * RFC 6455, section 4.2.2: the server proves that it has understood the request, by a
 * SHA-1 hash of the browser's key. The hash protects no secret, so the speed and strength
 * of the hash do not matter. OpenSSL has SHA-1 too, but using it would add 2 MB of memory
 * to each idle master. */

/* The key and the GUID have 60 bytes. With the end mark and the length, they fill two
 * blocks. */
enum { KEY_LEN = 24, BLOCK = 64, BLOCKS = 2, HASH = 20 };

static uint32_t rotate(uint32_t v, unsigned bits)
{
    return v << bits | v >> (32 - bits);
}

static uint32_t read_word(const unsigned char *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

/* Process one block of SHA-1. The variables have the names of RFC 3174, section 6.1. */
static void add_block(uint32_t h[5], const unsigned char *block)
{
    uint32_t w[80];
    for (size_t t = 0; t < 80; t++) {
        w[t] = t < 16 ? read_word(block + 4 * t)
                      : rotate(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);
    }
    uint32_t a = h[0], b = h[1], c = h[2], d = h[3], e = h[4];
    for (size_t t = 0; t < 80; t++) {
        uint32_t f = t < 20   ? ((b & c) | (~b & d)) + 0x5a827999
                     : t < 40 ? (b ^ c ^ d) + 0x6ed9eba1
                     : t < 60 ? ((b & c) | (b & d) | (c & d)) + 0x8f1bbcdc
                              : (b ^ c ^ d) + 0xca62c1d6;
        uint32_t next = rotate(a, 5) + f + e + w[t];
        e = d;
        d = c;
        c = rotate(b, 30);
        b = a;
        a = next;
    }
    h[0] += a;
    h[1] += b;
    h[2] += c;
    h[3] += d;
    h[4] += e;
}

static void hash(const char *text, unsigned char out[HASH])
{
    uint32_t h[5] = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0};
    unsigned char data[BLOCKS * BLOCK] = {0};
    size_t len = strlen(text);
    memcpy(data, text, len);
    data[len] = 0x80;
    data[sizeof(data) - 2] = (unsigned char)(len * 8 >> 8);
    data[sizeof(data) - 1] = (unsigned char)(len * 8);
    for (size_t i = 0; i < BLOCKS; i++) {
        add_block(h, data + i * BLOCK);
    }
    for (size_t i = 0; i < HASH; i++) {
        out[i] = (unsigned char)(h[i / 4] >> (24 - 8 * (i % 4)));
    }
}

/* Append the value of Sec-WebSocket-Accept that belongs to the browser's
 * Sec-WebSocket-Key. A key has 24 characters. Any further characters are ignored. */
static void append_proof(const char *key, struct mu_buf *out)
{
    char text[BLOCK];
    unsigned char sum[HASH];
    (void)snprintf(text, sizeof(text), "%.*s258EAFA5-E914-47DA-95CA-C5AB0DC85B11",
                   KEY_LEN, key);
    hash(text, sum);
    base64_append(out, sum, HASH, BASE64_PADDED);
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
    struct mu_buf head;
    mu_buf_init(&head, 1024);
    (void)mu_buf_puts(&head, "HTTP/1.1 101 Switching Protocols\r\n"
                             "Upgrade: websocket\r\n"
                             "Connection: Upgrade\r\n"
                             "Sec-WebSocket-Accept: ");
    append_proof(key, &head);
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
