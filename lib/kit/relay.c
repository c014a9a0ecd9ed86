/* See relay.h.
 *
 * A relay begins with the client's HTTP exchange (x), and then gets a target. When the
 * first byte of the answer arrives, the relay takes over the client's connection, and x
 * becomes a stream. The relay stops reading from one side while too many bytes wait to be
 * sent to the other side. So a relay holds little memory, and a slow reader slows only
 * its own sender. */
#include "kit/relay.h"

#include <errno.h>
#include <strings.h>

#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/relay_body.h"
#include "kit/relay_veto.h"

#define ANSWER_MS 60000u
#define STATUS_LINE_MAX 1024u
/* Limit for a request's head and body together. The HTTP server's limits are lower. */
#define REQUEST_MAX (64u * 1024 * 1024)

struct plug_relay {
    const char *body; /* see relay_body.h */
    struct plug_relays *all;
    struct plug_relay *next, *before;
    const struct plug_relay_end *events;
    plug_relay_veto_cb veto;
    void *arg;
    struct mu_http_exchange *x; /* NULL: the client has gone, or `client` is set */
    struct mu_stream *client, *target;
    struct mu_timer *timer; /* until the answer begins */
    bool is_connected;      /* the target may have got the request */
    /* The status line of the answer. Used only if answer_head is set. */
    struct mu_buf status_line;
    /* The client may send bytes after the request. */
    bool is_upgrade;
};

/* ---- the end ---- */

/* Close the connections, and free the relay. If the client still waits for its answer,
 * the caller answers x. */
static void release(struct plug_relay *r)
{
    struct plug_relays *all = r->all;
    const struct mu_host *host = all->host;
    host->timer_cancel(host, r->timer);
    if (r->x != NULL) {
        host->http_on_close(r->x, NULL, NULL);
    }
    if (r->client != NULL) {
        host->stream_close(r->client);
    }
    if (r->target != NULL) {
        host->stream_close(r->target);
    }
    if (r->before != NULL) {
        r->before->next = r->next;
    } else {
        all->first = r->next;
    }
    if (r->next != NULL) {
        r->next->before = r->before;
    }
    all->count--;
    mu_buf_release(&r->status_line);
    free(r);
}

static void end(struct plug_relay *r)
{
    const struct plug_relay_end *events = r->events;
    void *arg = r->arg;
    release(r);
    if (events->over != NULL) {
        events->over(arg);
    }
}

void plug_relay_refuse(struct plug_relay *r, int status, const char *text)
{
    const struct plug_relay_end *events = r->events;
    struct mu_http_exchange *x = r->x;
    void *arg = r->arg;
    /* text may belong to the relay or to its stream, which end here. */
    char *copy = plug_strdup(text);
    release(r);
    events->refused(arg, x, status, copy);
    free(copy);
}

void plug_relay_abort(struct plug_relay *r, const char *text)
{
    if (r->x != NULL) {
        plug_relay_refuse(r, r->is_connected ? 502 : 503, text);
    } else {
        end(r);
    }
}

void plug_relays_stop(struct plug_relays *all)
{
    while (all->first != NULL) {
        plug_relay_abort(all->first, "this process is stopping");
    }
}

static void on_client_gone(void *arg)
{
    struct plug_relay *r = arg;
    r->x = NULL;
    end(r);
}

static void on_late(void *arg)
{
    struct plug_relay *r = arg;
    r->timer = NULL;
    plug_relay_refuse(r, 504, "the other side has not responded in time");
}

/* ---- copying ---- */

/* Pass the data on. If the reader is slow, the writer has to wait. */
static void copy(struct plug_relay *r,
                 struct mu_stream *from,
                 struct mu_stream *to,
                 const char *data,
                 size_t len)
{
    const struct mu_host *host = r->all->host;
    /* `from` is paused before the buffer of `to` is full, so `to` always accepts the
     * data. An error means that the connection is over, and closed() follows. */
    (void)host->stream_write(to, data, len);
    if (host->stream_unsent(to) > MU_STREAM_LOW_BYTES) {
        host->stream_pause(from, true);
    }
}

static void on_client_data(void *arg, const char *data, size_t len)
{
    struct plug_relay *r = arg;
    /* Without an upgrade, drop the bytes that the client sends after its request. The
     * answer tells the client that the connection will be closed. */
    if (r->is_upgrade) {
        copy(r, r->client, r->target, data, len);
    }
}

static void on_client_room(void *arg)
{
    struct plug_relay *r = arg;
    r->all->host->stream_pause(r->target, false);
}

static void on_client_closed(void *arg, int status, const char *why)
{
    struct plug_relay *r = arg;
    (void)status;
    (void)why;
    r->client = NULL;
    end(r);
}

static const struct mu_stream_events client_events = {
    .struct_size = sizeof(struct mu_stream_events),
    .data = on_client_data,
    .room = on_client_room,
    .closed = on_client_closed,
};

/* The answer begins. From here on, the relay only copies bytes. */
static void take_client(struct plug_relay *r)
{
    const struct mu_host *host = r->all->host;
    struct mu_http_exchange *x = r->x;
    host->timer_cancel(host, r->timer);
    r->timer = NULL;
    r->x = NULL;
    r->client = host->http_take(x, &client_events, r);
    if (host->stream_unsent(r->target) > MU_STREAM_LOW_BYTES) {
        host->stream_pause(r->client, true); /* the request is not sent completely */
    }
}

/* Return true if the status line belongs to a final answer. Interim answers, such as 103,
 * are refused, because the relay inserts its protective headers (answer_head) only after
 * the first status line. The final answer would reach the client without these
 * headers. */
static bool is_last_answer(const struct plug_relay *r, bool *out_upgrades)
{
    const char *line = mu_buf_str(&r->status_line);
    *out_upgrades = r->is_upgrade && strncmp(line, "HTTP/1.1 101 ", 13) == 0;
    return *out_upgrades ||
           (strncmp(line, "HTTP/1.1 ", 9) == 0 && line[9] >= '2' && line[9] <= '5');
}

/* When the status line is complete, pass it on, followed by answer_head. Returns how many
 * bytes of `data` belong to the status line. Returns len if the line is not complete or
 * the relay has ended. */
static size_t pass_status_line(struct plug_relay *r, const char *data, size_t len)
{
    const char *end_of_line = memchr(data, '\n', len);
    size_t part = end_of_line != NULL ? (size_t)(end_of_line - data) + 1 : len;
    bool upgrades = false;
    bool fits = mu_buf_append(&r->status_line, data, part) == 0;
    if (!fits || (end_of_line != NULL && !is_last_answer(r, &upgrades))) {
        plug_relay_refuse(r, 502, "the other side sent an invalid answer");
        return len;
    }
    if (end_of_line != NULL) {
        const char *objection = r->veto != NULL ? r->veto(r->arg, r->x) : NULL;
        if (objection != NULL) {
            plug_relay_refuse(r, 409, objection);
            return len;
        }
        take_client(r);
        copy(r, r->target, r->client, r->status_line.data, r->status_line.len);
        if (!upgrades) { /* answer_head protects web pages; an upgrade is no page */
            const char *head = r->all->answer_head;
            copy(r, r->target, r->client, head, strlen(head));
        }
    }
    return part;
}

static void on_target_data(void *arg, const char *data, size_t len)
{
    struct plug_relay *r = arg;
    if (r->client == NULL && r->all->answer_head != NULL) {
        size_t part = pass_status_line(r, data, len);
        if (part == len) {
            return; /* r may have ended */
        }
        data += part;
        len -= part;
    } else if (r->client == NULL) {
        take_client(r);
    }
    copy(r, r->target, r->client, data, len);
}

static void on_target_room(void *arg)
{
    struct plug_relay *r = arg;
    if (r->client != NULL) {
        r->all->host->stream_pause(r->client, false);
    }
}

static void on_target_opened(void *arg)
{
    struct plug_relay *r = arg;
    r->is_connected = true;
}

static void on_target_closed(void *arg, int status, const char *why)
{
    struct plug_relay *r = arg;
    r->target = NULL;
    if (r->client != NULL) {
        end(r); /* the client gets the bytes that are unsent */
    } else if (!r->is_connected) {
        plug_relay_refuse(r, 503, why);
    } else if (status == 0) {
        plug_relay_refuse(r, 502,
                          "the other side has closed the connection without an answer");
    } else {
        plug_relay_refuse(r, 502, why);
    }
}

const struct mu_stream_events plug_relay_target = {
    .struct_size = sizeof(struct mu_stream_events),
    .opened = on_target_opened,
    .data = on_target_data,
    .room = on_target_room,
    .closed = on_target_closed,
};

/* ---- the request ---- */

struct plug_relay *plug_relay_begin(struct plug_relays *all,
                                    struct mu_http_exchange *x,
                                    const struct plug_relay_end *events,
                                    void *arg)
{
    struct plug_relay *r = PLUG_NEW(struct plug_relay);
    r->all = all;
    r->x = x;
    mu_buf_init(&r->status_line, STATUS_LINE_MAX);
    r->events = events;
    r->arg = arg;
    r->next = all->first;
    if (r->next != NULL) {
        r->next->before = r;
    }
    all->first = r;
    all->count++;
    all->host->http_on_close(x, on_client_gone, r);
    return r;
}

void plug_relay_set_veto(struct plug_relay *r, plug_relay_veto_cb cb)
{
    r->veto = cb;
}

static const char *header(const struct mu_http_request *req, const char *name)
{
    return mu_http_header_get(req->headers, req->header_count, name);
}

/* Write the request line and the headers. "Connection: close" matters even for an
 * upgrade: if the target refuses the upgrade, the client must not send its next request
 * to the same target. */
static int write_head(const struct plug_relay *r,
                      const struct mu_http_request *req,
                      const char *path,
                      const char *query,
                      struct mu_buf *out)
{
    struct plug_hops h;
    int rc = plug_hops_request(&h, req, r->all->self);
    const char *accept = header(req, "Accept-Encoding");
    (void)mu_buf_printf(out, "%s %s%s%s HTTP/1.1\r\n", req->method, path,
                        query[0] != '\0' ? "?" : "", query);
    for (size_t i = 0; i < h.count; i++) {
        /* A less trusted target could sign in as the client with these. */
        if (r->all->answer_head == NULL ||
            (strcasecmp(h.v[i].name, "Authorization") != 0 &&
             strcasecmp(h.v[i].name, "Cookie") != 0)) {
            (void)mu_buf_printf(out, "%s: %s\r\n", h.v[i].name, h.v[i].value);
        }
    }
    if (accept != NULL) { /* the target may compress: we only copy its answer */
        (void)mu_buf_printf(out, "Accept-Encoding: %s\r\n", accept);
    }
    if (r->is_upgrade) {
        (void)mu_buf_printf(out, "Connection: Upgrade, close\r\nUpgrade: %s\r\n",
                            header(req, "Upgrade"));
    } else {
        (void)mu_buf_puts(out, "Connection: close\r\n");
    }
    size_t body_len = r->body != NULL ? strlen(r->body) : req->body_len;
    if (body_len > 0 || strcmp(req->method, "GET") != 0) {
        (void)mu_buf_printf(out, "Content-Length: %zu\r\n", body_len);
    }
    (void)mu_buf_puts(out, "\r\n");
    plug_hops_release(&h);
    return rc;
}

void plug_relay_set_body(struct plug_relay *r, const char *text)
{
    r->body = text;
}

void plug_relay_send(struct plug_relay *r,
                     struct mu_stream *target,
                     const char *path,
                     const char *query)
{
    struct plug_relays *all = r->all;
    const struct mu_host *host = all->host;
    const struct mu_http_request *req = host->http_request_of(r->x);
    struct mu_buf text;
    r->target = target;
    r->is_upgrade = header(req, "Upgrade") != NULL;
    mu_buf_init(&text, REQUEST_MAX);
    int rc = write_head(r, req, path != NULL ? path : req->path,
                        query != NULL ? query : req->query, &text);
    if (r->body != NULL) {
        (void)mu_buf_puts(&text, r->body);
    } else {
        (void)mu_buf_append(&text, req->body, req->body_len);
    }
    if (rc < 0 || !mu_buf_ok(&text)) {
        plug_relay_refuse(r, 431, "the request has too many headers to be passed on");
    } else {
        (void)host->stream_write(target, mu_buf_str(&text), text.len);
        r->timer = host->timer_start(
            host, all->answer_ms != 0 ? all->answer_ms : ANSWER_MS, on_late, r);
    }
    mu_buf_release(&text);
}

const char *plug_relay_path_after(const char *path, size_t count)
{
    for (size_t i = 0; i < count && path[0] == '/'; i++) {
        path += 1 + strcspn(path + 1, "/");
    }
    return path[0] == '/' ? path : "/";
}
