/* An exchange is a request and its answer. This file passes requests to their handlers,
 * and sends the answers.
 *
 * The exchange is a part of its connection, which serves one request at a time. Its
 * states:
 *   none -> open (the handler has the request) -> none (it has replied)
 *           open -> streaming (it has begun a stream) -> none (the stream has ended)
 *           open or streaming -> dying (the client has gone, on_close runs) -> none
 * Calls on a dying exchange are ignored. So the clean-up code in on_close may safely call
 * a function that ends the stream. */
#include "http/http_exchange.h"

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include <muster/buf.h>
#include <muster/http.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/decimal.h"
#include "http/http_conn.h"
#include "http/http_crowd.h"
#include "http/http_origin.h"
#include "http/http_parse.h"
#include "http/http_share.h"
#include "peers/versions.h"
#include "system/turns.h"

/* ---- the head of an answer ---- */

enum {
    HTTP_LENGTH_NONE = -1,    /* no body by definition: 1xx, 204, 304 */
    HTTP_LENGTH_CHUNKED = -2, /* Transfer-Encoding: chunked */
    HTTP_LENGTH_EOF = -3,     /* the body ends with the connection (HTTP/1.0) */
};
struct http_head {
    int status;
    const struct mu_http_header *headers;
    size_t header_count;
    int64_t body_len; /* or HTTP_LENGTH_* */
    bool gzip;        /* the body is compressed */
    bool vary;        /* other clients may get it compressed: send Vary */
    bool close;       /* Connection: close */
    bool keep_alive;  /* Connection: keep-alive (HTTP/1.0) */
    bool is_live;     /* proxies must pass each piece on at once */
    bool is_secure;   /* the client uses TLS: rewrite our URLs to https:// */
};

static void put(struct mu_buf *b, const char *text, size_t len)
{
    (void)mu_buf_append(b, text, len); /* http_head_format() checks for errors */
}

#define PUT_LITERAL(b, text) put((b), "" text, sizeof(text) - 1)

static void put_number(struct mu_buf *b, uint64_t n)
{
    char digits[MU_DECIMAL_TEXT];
    put(b, digits, mu_u64_format(n, digits));
}

static void put_date(struct http_server *s, struct mu_buf *b)
{
    if (s->cfg.wall_ms == NULL) {
        return;
    }
    time_t second = s->cfg.wall_ms(s->cfg.wall_arg) / 1000;
    struct tm t;
    /* Many answers share a second, so format the date only once for all of them. */
    if (second < 0 || (second != s->date_second && gmtime_r(&second, &t) == NULL)) {
        return;
    }
    if (second != s->date_second) {
        s->date_second = second;
        /* strftime() would follow the locale. */
        (void)snprintf(s->date, sizeof(s->date),
                       "%.3s, %02d %.3s %04d %02d:%02d:%02d GMT",
                       &"SunMonTueWedThuFriSat"[3 * t.tm_wday], t.tm_mday % 100,
                       &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * t.tm_mon],
                       (t.tm_year + 1900) % 10000, t.tm_hour, t.tm_min, t.tm_sec);
    }
    PUT_LITERAL(b, "Date: ");
    put(b, s->date, 29);
    PUT_LITERAL(b, "\r\n");
}

/* Returns whether the server sets this header itself. */
static bool is_ours(const char *name, size_t len)
{
    /* The length alone excludes most headers, which saves comparing their names. */
    switch (len) {
    case 4:
        return strncasecmp(name, "date", 4) == 0;
    case 10:
        return strncasecmp(name, "connection", 10) == 0 ||
               strncasecmp(name, "keep-alive", 10) == 0;
    case 14:
        return strncasecmp(name, "content-length", 14) == 0;
    case 17:
        return strncasecmp(name, "transfer-encoding", 17) == 0;
    default:
        return false;
    }
}

/* Control characters become blanks. Otherwise a value from a user could add headers or
 * begin a second answer. */
static void put_clean(struct mu_buf *b, const char *text, size_t len)
{
    char *at = mu_buf_reserve(b, len);
    if (at == NULL) {
        return;
    }
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        at[i] = (c < 0x20 && c != '\t') || c == 0x7f ? ' ' : text[i];
    }
    b->len += len;
}

/* Returns whether the value is the address of a member of this cluster, with http://.
 * Handlers write http://, because they do not know whether the client uses TLS. If the
 * client uses TLS, the other members speak TLS too, so the caller changes the scheme to
 * https://. */
static bool is_plain_address(const char *name, size_t len, const char *value)
{
    bool is_address = (len == 8 && strncasecmp(name, "location", 8) == 0) ||
                      (len == 17 && strncasecmp(name, "x-marathon-leader", 17) == 0);
    return is_address && strncmp(value, "http://", 7) == 0;
}

static void put_headers(struct mu_buf *b, const struct http_head *h)
{
    for (size_t i = 0; i < h->header_count; i++) {
        const char *name = h->headers[i].name;
        const char *value = h->headers[i].value;
        size_t len = strlen(name);
        /* Only the server knows how the answer is framed, and whether the connection
         * stays open. */
        if (value == NULL || is_ours(name, len)) {
            continue;
        }
        put_clean(b, name, len);
        PUT_LITERAL(b, ": ");
        if (h->is_secure && is_plain_address(name, len, value)) {
            PUT_LITERAL(b, "https://");
            value += 7;
        }
        put_clean(b, value, strlen(value));
        PUT_LITERAL(b, "\r\n");
    }
}

static void put_framing(struct mu_buf *b, const struct http_head *h)
{
    if (h->gzip) {
        PUT_LITERAL(b, "Content-Encoding: gzip\r\n");
    }
    /* RFC 9110, section 12.5.5: this tells caches that a client without gzip needs
     * another copy. */
    if (h->vary) {
        PUT_LITERAL(b, "Vary: Accept-Encoding\r\n");
    }
    if (h->body_len >= 0) {
        PUT_LITERAL(b, "Content-Length: ");
        put_number(b, (uint64_t)h->body_len);
        PUT_LITERAL(b, "\r\n");
    } else if (h->body_len == HTTP_LENGTH_CHUNKED) {
        PUT_LITERAL(b, "Transfer-Encoding: chunked\r\n");
    }
    if (h->is_live) {
        /* Without this, nginx waits until its buffer is full. */
        PUT_LITERAL(b, "X-Accel-Buffering: no\r\n");
    }
    if (h->close) {
        PUT_LITERAL(b, "Connection: close\r\n");
    } else if (h->keep_alive) {
        PUT_LITERAL(b, "Connection: keep-alive\r\n");
    }
}

/* Write the head to out, with the blank line at its end. The old content of out is
 * replaced. */
static void
http_head_format(struct http_server *s, const struct http_head *h, struct mu_buf *out)
{
    mu_buf_clear(out);
    /* Most answers have this status, so its status line is a literal. */
    if (h->status == 200) {
        PUT_LITERAL(out, "HTTP/1.1 200 OK\r\n");
    } else {
        PUT_LITERAL(out, "HTTP/1.1 ");
        put_number(out, (uint64_t)h->status);
        PUT_LITERAL(out, " ");
        const char *text = mu_http_status_text(h->status);
        put(out, text, strlen(text));
        PUT_LITERAL(out, "\r\n");
    }
    put_date(s, out);
    put_headers(out, h);
    put_framing(out, h);
    PUT_LITERAL(out, "\r\n");
    MU_ASSERT(mu_buf_ok(out)); /* only a handler's bug can overflow out */
}

/* ---- the exchange ---- */

static struct http_conn *conn_of(struct mu_http_exchange *x)
{
    MU_PRE(x->magic == HTTP_EXCHANGE_MAGIC);
    return mu_container_of(x, struct http_conn, x);
}

static uv_buf_t buf_of(const void *data, size_t len)
{
    /* libuv also uses this struct for reading, so its pointer is not const. */
    return uv_buf_init((char *)(uintptr_t)data, (unsigned)len);
}

void http_exchange_finish(struct mu_http_exchange *x)
{
    struct http_conn *c = conn_of(x);
    http_crowd_leave(c);
    x->state = EXCHANGE_NONE;
    x->closed_cb = NULL;
    x->drain_cb = NULL;
    http_deflater_destroy(x->deflater);
    x->deflater = NULL;
    http_conn_exchange_done(c);
}

static struct http_visit visit_of(const struct http_conn *c)
{
    return (struct http_visit){.request = &c->x.request,
                               .action = c->x.action,
                               .owner = &c->owner,
                               .is_adopted = c->is_adopted};
}

void http_exchange_tell_gate(const struct http_conn *c, int status)
{
    const struct http_gate *gate = &c->server->gate;
    /* A malformed request has no action, and the gate has not seen it. */
    if (gate->answered != NULL && c->x.action != MU_ACTION_NONE) {
        struct http_visit visit = visit_of(c);
        gate->answered(gate->arg, &visit, status);
    }
}

static void count_answer(struct http_conn *c, int status)
{
    MU_PRE(status >= 200 && status <= 599);
    c->server->stats.responses[status / 100]++;
    http_exchange_tell_gate(c, status);
}

/* ---- whole answers ---- */

static bool has_body(int status)
{
    /* RFC 9110, section 6.4.1: answers with these statuses have no content. */
    return status != 204 && status != 304;
}

/* Returns whether to compress this answer. Sets h->vary if the decision depends on the
 * client's Accept-Encoding. */
static bool may_gzip(const struct http_conn *c, struct http_head *h, size_t len)
{
    if (len < HTTP_GZIP_MIN || len > HTTP_GZIP_MAX || h->header_count == 0) {
        return false;
    }
    const char *type = mu_http_header_get(h->headers, h->header_count, "content-type");
    h->vary = http_gzip_is_textual(type) &&
              mu_http_header_get(h->headers, h->header_count, "content-encoding") == NULL;
    return h->vary && c->x.accept_gzip;
}

/* Compress body into server->packed. Returns false if that fails or saves nothing. */
static bool pack(struct http_server *s, const void *body, size_t len)
{
    if (s->deflater == NULL) {
        s->deflater = http_deflater_create();
    } else {
        http_deflater_reset(s->deflater);
    }
    mu_buf_clear(&s->packed);
    /* Data that is compressed already, or random, would become longer. */
    return http_deflater_run(s->deflater, body, len, true, &s->packed) == 0 &&
           s->packed.len < len;
}

static void prepare_head(struct http_conn *c, struct http_head *h)
{
    const char *connection =
        h->header_count > 0
            ? mu_http_header_get(h->headers, h->header_count, "connection")
            : NULL;
    /* A handler may ask for the end of the connection with this header. */
    if (connection != NULL && strcasecmp(connection, "close") == 0) {
        c->keep_alive = false;
    }
    /* The client must not send another request to a server that stops. */
    if (c->server->stopping) {
        c->keep_alive = false;
    }
    h->close = !c->keep_alive;
    h->is_secure = c->tls != NULL;
    /* A client with HTTP/1.0 keeps the connection only if the answer says so. For
     * HTTP/1.1 this is the default (RFC 9112, section 9.3). */
    h->keep_alive = c->keep_alive && c->http_minor == 0;
}

static void
write_answer(struct http_conn *c, struct http_head *h, const void *body, size_t len)
{
    struct http_server *s = c->server;
    bool with_body = has_body(h->status);
    prepare_head(c, h);
    if (with_body && may_gzip(c, h, len) && pack(s, body, len)) {
        h->gzip = true;
        body = s->packed.data;
        len = s->packed.len;
    }
    h->body_len = with_body ? (int64_t)len : HTTP_LENGTH_NONE;
    http_head_format(s, h, &s->scratch);
    uv_buf_t bufs[2] = {buf_of(s->scratch.data, s->scratch.len), buf_of(body, len)};
    /* The answer to HEAD has the Content-Length of the answer to GET, but no body. */
    bool send_body = with_body && len > 0 && !c->x.head_only;
    (void)http_conn_write(c, bufs, send_body ? 2 : 1); /* a failure closes c */
    /* Do not keep the memory that only a large answer needs. */
    byte_buffer_trim(&s->packed, 256 * 1024);
}

static void answer_error(struct http_conn *c,
                         int status,
                         const char *text,
                         const struct mu_http_header *more);

/* Refuse an answer if too many bytes are waiting for slow clients. Returns the error
 * message, or NULL if the answer may be sent. Only large answers to GET are refused,
 * because a client that has asked for a change must learn whether the change has
 * worked. */
static const char *refuse_answer(struct http_conn *c, size_t len)
{
    const struct http_server *s = c->server;
    if (len <= HTTP_ANSWER_SMALL || c->state == CONN_CLOSED ||
        strcmp(c->x.request.method, "GET") != 0) {
        return NULL;
    }
    /* A client that has read everything gets an answer of any length. */
    bool is_behind = http_share_held(c->client, HTTP_RESOURCE_ANSWERS) > 0;
    return http_share_refuse(c, c->client, HTTP_RESOURCE_ANSWERS, s->unsent_held,
                             is_behind ? len : 0, s->cfg.max_unsent);
}

const struct http_owner *http_exchange_owner(struct mu_http_exchange *x)
{
    return &conn_of(x)->owner;
}

const char *http_exchange_path_key(struct mu_http_exchange *x)
{
    return conn_of(x)->path_key;
}

void http_exchange_reply(struct mu_http_exchange *x,
                         int status,
                         const struct mu_http_header *headers,
                         size_t header_count,
                         const void *body,
                         size_t len)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state == EXCHANGE_OPEN);
    const char *full = refuse_answer(c, len);
    if (full != NULL) {
        answer_error(c, 503, full, NULL);
        return;
    }
    count_answer(c, status);
    /* The client may have disconnected while the handler worked. In that case, send
     * nothing and only end the exchange. */
    if (c->state != CONN_CLOSED) {
        struct http_head h = {
            .status = status, .headers = headers, .header_count = header_count};
        write_answer(c, &h, body, len);
    }
    http_exchange_finish(&c->x);
}

/* ---- the server's own answers ---- */

static void default_error_body(int status, const char *text, struct mu_buf *out)
{
    const char *name = mu_http_status_text(status);
    if (text == NULL || strcmp(text, name) == 0) {
        (void)mu_buf_printf(out, "%d %s.", status, name);
    } else {
        (void)mu_buf_printf(out, "%d %s: %s.", status, name, text);
    }
}

/* Write the body of an error answer to out, and return its Content-Type. text may be
 * NULL. */
static const char *
error_body(struct http_conn *c, int status, const char *text, struct mu_buf *out)
{
    const char *type = "text/plain; charset=utf-8";
    mu_buf_init(out, 4096);
    /* Clients of Marathon expect errors in JSON, and clients of Mesos expect plain
     * text. */
    if (c->listener->error_body != NULL) {
        c->listener->error_body(status, text != NULL ? text : mu_http_status_text(status),
                                out, &type);
    } else {
        default_error_body(status, text, out);
    }
    return type;
}

/* `more` is an additional header, or NULL. */
static void answer_error(struct http_conn *c,
                         int status,
                         const char *text,
                         const struct mu_http_header *more)
{
    struct mu_buf body;
    const char *type = error_body(c, status, text, &body);
    struct mu_http_header headers[2] = {{"Content-Type", type}};
    size_t count = 1;
    if (more != NULL) {
        headers[count++] = *more;
    } else if (status == 503) {
        headers[count++] = (struct mu_http_header){"Retry-After", "1"};
    }
    http_exchange_reply(&c->x, status, headers, count, mu_buf_str(&body), body.len);
    mu_buf_release(&body);
}

void http_exchange_reject(struct http_conn *c, int status, const char *text)
{
    struct mu_buf body;
    const char *type = error_body(c, status, text, &body);
    const struct mu_http_header headers[] = {{"Content-Type", type},
                                             {"Retry-After", "1"}};
    struct http_head h = {
        .status = status, .headers = headers, .header_count = status == 503 ? 2 : 1};
    count_answer(c, status);
    c->keep_alive = false;
    /* The client may still be sending the request that is refused here. */
    c->linger = true;
    c->x.head_only = c->head_done && c->parser.method == HTTP_HEAD;
    /* This value may be from an earlier request on the same connection. */
    c->x.accept_gzip = false;
    write_answer(c, &h, mu_buf_str(&body), body.len);
    mu_buf_release(&body);
    http_conn_finish(c);
}

/* ---- dispatch ---- */

/* Split the request's target into path and query. This changes the text in place. Returns
 * false if the target is neither a path, nor an absolute URL, nor the "*" of OPTIONS. */
static bool split_target(struct http_conn *c)
{
    struct mu_http_request *r = &c->x.request;
    char *at = c->head.data + c->url.at;
    /* RFC 9110, section 7.1: a fragment is for the client only. If the target has a
     * fragment, ignore it. */
    at[strcspn(at, "#")] = '\0';
    /* RFC 9112, section 3.2.2: a server must also accept an absolute URL as the
     * target. */
    if (at[0] != '/' && c->parser.method != HTTP_CONNECT) {
        char *authority = strstr(at, "://");
        if (authority != NULL) {
            at = authority + 3 + strcspn(authority + 3, "/?");
        }
    }
    char *query = strchr(at, '?');
    if (query != NULL) {
        *query = '\0';
    }
    r->query = query != NULL ? query + 1 : "";
    http_router_take_key(at, c->path_key);
    r->path = at[0] != '\0' ? at : "/";
    return r->path[0] == '/' ||
           (c->parser.method == HTTP_OPTIONS && strcmp(r->path, "*") == 0);
}

static int decode_params(struct http_conn *c, const struct http_route_match *m)
{
    struct mu_buf *b = &c->params_text;
    size_t need = 0;
    for (size_t i = 0; i < m->hole_count; i++) {
        need += m->holes[i].len + 1;
    }
    /* Reserve the space for all parameters at once, so that the buffer does not move
     * while c->params points into it. */
    mu_buf_clear(b);
    char *at = need > 0 ? mu_buf_reserve(b, need) : NULL;
    for (size_t i = 0; i < m->hole_count; i++) {
        size_t cap = m->holes[i].len + 1; /* decoding never makes it longer */
        int n = mu_http_decode(m->holes[i].at, m->holes[i].len, false, at, cap);
        if (n < 0) {
            return n;
        }
        c->params[i] = at;
        at += cap;
    }
    c->x.request.params = c->params;
    c->x.request.param_count = m->hole_count;
    return 0;
}

static void begin_exchange(struct http_conn *c)
{
    struct mu_http_exchange *x = &c->x;
    x->state = EXCHANGE_OPEN;
    x->chunked = false;
    x->bounded = false;
    /* The handler of GET also answers HEAD. The server then leaves out the body. */
    x->head_only = c->parser.method == HTTP_HEAD;
    x->accept_gzip = http_gzip_accepted(
        mu_http_header_get(c->headers, c->header_count, "accept-encoding"));
    x->request = (struct mu_http_request){
        .struct_size = sizeof(struct mu_http_request),
        .method = x->head_only ? "GET" : llhttp_method_name(c->parser.method),
        .peer = c->peer,
        .listener = c->listener->name,
        .headers = c->headers,
        .header_count = c->header_count,
    };
}

static void answer_options(struct http_conn *c, uint32_t allow)
{
    char text[HTTP_ALLOW_TEXT_MAX];
    struct mu_http_header header = {
        "Allow", http_router_format_allow(http_router_add_implied(allow), ", ", text)};
    http_exchange_reply(&c->x, 204, &header, 1, NULL, 0);
}

static void answer_no_method(struct http_conn *c, const struct http_route_match *m)
{
    char list[HTTP_ALLOW_TEXT_MAX], quoted[HTTP_ALLOW_TEXT_MAX];
    uint32_t allow = m->is_mesos_endpoint ? m->allow : http_router_add_implied(m->allow);
    const struct mu_http_header headers[] = {
        {"Allow", http_router_format_allow(allow, ", ", list)},
        {"Content-Type", "text/plain; charset=utf-8"}};
    if (!m->is_mesos_endpoint) {
        answer_error(c, 405, NULL, &headers[0]);
        return;
    }
    mu_auto_free char *text = mu_xasprintf(
        "405 Method Not Allowed. Expecting one of { '%s' }, but received '%s'.",
        http_router_format_allow(allow, "', '", quoted), c->x.request.method);
    http_exchange_reply(&c->x, 405, headers, 2, text, strlen(text));
}

static void call_handler(struct http_conn *c, const struct http_route_match *m)
{
    if (decode_params(c, m) < 0) {
        answer_error(c, 400, "the path has a bad escape", NULL);
        return;
    }
    c->x.route = m->target.name;
    turn_begin_work(c->x.route);
    TURN_CALL(m->target.handler, m->target.handler(m->target.arg, &c->x, &c->x.request));
}

/* Returns whether the request was refused. */
static bool refuse_host_name(struct http_conn *c)
{
    const struct http_server *s = c->server;
    const struct mu_http_request *r = &c->x.request;
    /* With TLS, the browser checks the name. A master has checked the requests of a
     * channel. */
    if (c->tls != NULL || c->is_adopted || !http_names_apply_to(&s->names, c->peer)) {
        return false;
    }
    /* Browsers always send a name, but Mesos' drivers do not. */
    const char *host = mu_http_header_get(r->headers, r->header_count, "Host");
    if (host == NULL || host[0] == '\0' ||
        http_name_is_ours(host, strlen(host), s->hostname) ||
        http_name_is_listed(host, &s->names.added) ||
        http_name_is_listed(host, &s->origins)) {
        return false;
    }
    char name[256];
    char text[768];
    (void)snprintf(name, sizeof(name), "%.*s", (int)strcspn(host, ":"), host);
    (void)snprintf(
        text, sizeof(text),
        "someone else may control the host name %s, so Muster does not answer under it "
        "(use the address of the host, or start Muster with --http_host_names=%s)",
        name, name);
    http_log(c->server, MU_WARN, "refused a request under an unknown host name",
             "peer=%s name=%s allow_with=--http_host_names", c->peer, name);
    answer_error(c, 403, text, NULL);
    return true;
}

/* Refuse changes and protocol upgrades that a web page of another site requests. Returns
 * whether the request was refused. */
static bool refuse_foreign(struct http_conn *c)
{
    const struct http_server *s = c->server;
    const char *site = NULL;
    char text[640];
    enum http_origin_verdict verdict =
        http_origin_judge(&c->x.request, &s->origins, s->hostname, &site);
    if (verdict == HTTP_ORIGIN_OK || (verdict == HTTP_ORIGIN_UNKNOWN_NAME &&
                                      http_name_is_listed(site, &s->names.added))) {
        return false;
    }
    if (verdict == HTTP_ORIGIN_FOREIGN) {
        (void)snprintf(text, sizeof(text),
                       "pages of %.200s may not send changes or open connections here "
                       "(to allow it, name the origin in --access_control_allow_origin)",
                       site);
    } else {
        (void)snprintf(text, sizeof(text),
                       "this page was opened as %.200s, a name that someone else may "
                       "control, so it may only read (open it by the address of the "
                       "host, or name %.200s in --access_control_allow_origin)",
                       site, site);
    }
    http_log(c->server, MU_WARN, "refused a request from a web page",
             "peer=%s site=%.200s path=%.200s why=%s", c->peer, site, c->x.request.path,
             verdict == HTTP_ORIGIN_FOREIGN ? "another site" : "unknown host name");
    answer_error(c, 403, text, NULL);
    return true;
}

/* Returns whether the request was refused. */
static bool refuse_embedding(struct http_conn *c)
{
    const struct http_server *s = c->server;
    if (s->allows_embedding || c->is_adopted ||
        !http_origin_embeds(&c->x.request, &s->origins)) {
        return false;
    }
    answer_error(c, 403,
                 "only this server's own pages may embed its responses or use jsonp (to "
                 "allow another page, name its origin in --access_control_allow_origin)",
                 NULL);
    return true;
}

/* Refuse the changes of a CLI whose version is too far from ours. It may still read, and
 * download a newer CLI. Returns whether the request was refused. */
static bool refuse_version(struct http_conn *c)
{
    static const char cli[] = "muster/";
    const struct mu_http_request *r = &c->x.request;
    if (http_only_reads(r)) {
        return false;
    }
    const char *client = mu_http_header_get(r->headers, r->header_count, "User-Agent");
    char reason[PLUG_VERSION_REFUSAL_MAX];
    if (client == NULL || strncmp(client, cli, strlen(cli)) != 0 ||
        !plug_versions_refuse("the CLI", client + strlen(cli), "the cluster",
                              MUSTER_VERSION, reason)) {
        return false;
    }
    mu_auto_free char *text =
        mu_xasprintf("%s, or download the cluster's own CLI at /muster/client", reason);
    answer_error(c, 400, text, NULL);
    return true;
}

/* Let the gate (http_gate.h) check the sender and its permission. Returns whether the
 * request was refused. */
static bool refuse_visitor(struct http_conn *c, bool may_hold)
{
    const struct http_gate *gate = &c->server->gate;
    if (gate->check == NULL) {
        return false;
    }
    struct http_visit visit = visit_of(c);
    visit.holdable = may_hold ? &c->x : NULL;
    visit.acts_for = c->is_subrequest ? mu_buf_str(&c->principal) : NULL;
    const char *principal = NULL;
    struct http_refusal no = {0};
    if (gate->check(gate->arg, &visit, &principal, &no)) {
        c->x.ticket = gate->ticket != NULL ? gate->ticket(gate->arg) : 0;
        if (principal != NULL) {
            mu_buf_clear(&c->principal);
            (void)mu_buf_append(&c->principal, principal, strlen(principal));
            c->x.request.principal = mu_buf_str(&c->principal);
            http_crowd_attribute(c, principal);
        }
        return false;
    }
    const struct mu_http_header retry = {"Retry-After", no.retry_after};
    const struct mu_http_header challenge = {"WWW-Authenticate", no.challenge};
    const struct mu_http_header *more = retry.value != NULL ? &retry : &challenge;
    if (no.status != 0) {
        answer_error(c, no.status, no.text, more->value != NULL ? more : NULL);
    }
    return true;
}

static void admit(struct http_conn *c,
                  enum http_route_result found,
                  const struct http_route_match *m,
                  bool may_hold)
{
    const char *why;
    if (refuse_visitor(c, may_hold)) {
        return;
    }
    /* Decompress the body only after the cheap checks have passed. */
    bool is_small = found == HTTP_ROUTE_FOUND && m->target.body == HTTP_BODY_OPEN;
    int refused = http_parse_take_body(c, is_small, &why);
    if (refused != 0) {
        answer_error(c, refused, why, NULL);
    } else if (found == HTTP_ROUTE_FOUND) {
        call_handler(c, m);
    } else if (found == HTTP_ROUTE_NO_METHOD) {
        answer_no_method(c, m);
    } else {
        answer_error(c, 404, NULL, NULL);
    }
}

static void dispatch(struct http_conn *c)
{
    struct http_listener *l = c->listener;
    struct mu_http_request *r = &c->x.request;
    c->server->stats.requests++;
    c->x.action = MU_ACTION_NONE;
    /* The guard (a callback that runs before each request, see http_server.h) runs first,
     * because it can change what the handler answers. */
    if (l->guard != NULL) {
        l->guard(l->guard_arg);
    }
    begin_exchange(c);
    if (!split_target(c)) {
        answer_error(c, 400, "the request target is not a path", NULL);
        return;
    }
    struct http_route_match m;
    enum http_route_result found =
        http_router_match(l->router, r->method, r->path, strlen(r->path), &m);
    r->path = m.endpoint != NULL ? m.endpoint : r->path;
    c->is_vital = found == HTTP_ROUTE_FOUND && m.target.is_vital;
    c->is_of_agent = c->is_vital && m.target.action == MU_ACTION_REGISTER_AGENTS;
    /* When connections run short, only vital requests are served: see
     * http_crowd.h. */
    http_crowd_attribute(c, NULL);
    const char *why = http_crowd_refuse(c);
    if (why != NULL) {
        c->keep_alive = false;
        answer_error(c, 503, why, NULL);
        return;
    }
    if (refuse_host_name(c) || refuse_foreign(c) || refuse_embedding(c) ||
        refuse_version(c)) {
        return;
    }
    /* Browsers ask with OPTIONS what they may send, and never sign in for that. */
    bool options = c->parser.method == HTTP_OPTIONS;
    if (options && r->path[0] == '*') {
        answer_options(c, http_router_all_methods());
        return;
    }
    if (options && found == HTTP_ROUTE_NO_METHOD) {
        answer_options(c, m.allow);
        return;
    }
    c->x.action =
        found == HTTP_ROUTE_FOUND ? m.target.action : http_gate_default_action(r->method);
    admit(c, found, &m, true);
}

void http_exchange_check_again(void *exchange)
{
    struct http_conn *c = conn_of(exchange);
    const struct http_listener *l = c->listener;
    const struct mu_http_request *r = &c->x.request;
    struct http_route_match m;
    if (c->state == CONN_CLOSED || c->server->stopping) {
        answer_error(c, 503, "the request has not been handled", NULL);
        return;
    }
    if (l->guard != NULL) {
        l->guard(l->guard_arg);
    }
    admit(c, http_router_match(l->router, r->method, r->path, strlen(r->path), &m), &m,
          false);
}

const struct mu_http_request *http_exchange_request(const struct mu_http_exchange *x)
{
    MU_PRE(x->magic == HTTP_EXCHANGE_MAGIC);
    return &x->request;
}

/* ---- streams ---- */

void http_exchange_stream_begin(struct mu_http_exchange *x,
                                int status,
                                const struct mu_http_header *headers,
                                size_t header_count,
                                bool bounded)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state == EXCHANGE_OPEN);
    MU_PRE(has_body(status));
    x->state = EXCHANGE_STREAMING;
    x->bounded = bounded;
    /* The report of an agent is large, and its stream stays open for months. */
    if (!bounded && c->body.max == c->server->cfg.max_agent_body &&
        x->action == MU_ACTION_REGISTER_AGENTS) {
        byte_buffer_trim(&c->body, 0);
        x->request.body = "";
        x->request.body_len = 0;
    }
    (void)http_parse_count_body(c); /* release the body's part of max_bodies */
    const char *full = NULL;
    if (c->state != CONN_CLOSED && !bounded && (full = http_crowd_enter(c)) != NULL) {
        /* For the handler, this looks as if the client had disconnected. */
        http_exchange_reject(c, 503, full);
        return;
    }
    count_answer(c, status);
    if (c->state == CONN_CLOSED) {
        return;
    }
    x->chunked = c->http_minor > 0;
    /* HTTP/1.0 has no chunked encoding, so closing the connection ends the answer. */
    if (!x->chunked) {
        c->keep_alive = false;
        c->until_close = bounded && !x->head_only;
    }
    struct http_head h = {
        .status = status,
        .headers = headers,
        .header_count = header_count,
        .body_len = x->chunked ? HTTP_LENGTH_CHUNKED : HTTP_LENGTH_EOF,
        .is_live = !bounded,
    };
    if (bounded && may_gzip(c, &h, HTTP_GZIP_MIN)) {
        h.gzip = true;
        x->deflater = x->head_only ? NULL : http_deflater_create();
    }
    prepare_head(c, &h);
    http_head_format(c->server, &h, &c->server->scratch);
    (void)mu_buf_append(&c->out, c->server->scratch.data, c->server->scratch.len);
    bool dead = c->eof ? !http_conn_outlives_eof(c) : c->server->stopping && !bounded;
    /* Send the head at the end of this loop iteration, so that the first piece can share
     * the write. */
    http_conn_defer(c, dead ? DEFER_CLOSE : DEFER_FLUSH);
}

/* Send one piece, in chunked encoding if needed. Small pieces are first collected in
 * `out`. */
static int send_piece(struct http_conn *c, const char *data, size_t len)
{
    /* RFC 9112, section 7.1: a chunk begins with its length in hexadecimal digits. */
    char frame[24] = "";
    size_t frame_len = c->x.chunked ? mu_hex_format(len, frame) + 2 : 0;
    memcpy(frame + (c->x.chunked ? frame_len - 2 : 0), "\r\n", 3);
    size_t end_len = c->x.chunked ? 2 : 0;
    if (c->out.len + frame_len + len + end_len <= HTTP_COALESCE_MAX) {
        (void)mu_buf_append(&c->out, frame, frame_len);
        (void)mu_buf_append(&c->out, data, len);
        (void)mu_buf_append(&c->out, "\r\n", end_len);
        http_conn_defer(c, DEFER_FLUSH);
        return 0;
    }
    uv_buf_t bufs[3] = {buf_of(frame, frame_len), buf_of(data, len),
                        buf_of("\r\n", end_len)};
    return http_conn_write(c, bufs, 3);
}

/* Returns whether the stream may hold len more unsent bytes. */
static bool has_room(struct http_conn *c, size_t len)
{
    size_t bound = c->server->cfg.stream_bound_bytes;
    size_t unsent = http_conn_unsent(c);
    if (unsent > 0 && (unsent > bound || len > bound - unsent)) {
        (void)http_conn_flush(c); /* the socket may take some bytes now */
        unsent = http_conn_unsent(c);
    }
    /* If nothing waits, accept a piece of any length. Otherwise a long piece could never
     * be sent. */
    return unsent == 0 || (unsent <= bound && len <= bound - unsent);
}

/* Disconnect a client that reads too slowly, because its unsent bytes would take more and
 * more memory. */
static int cut_slow_reader(struct http_conn *c)
{
    c->server->stats.slow_readers++;
    http_log(
        c->server, MU_INFO, "http client reads its stream too slowly, disconnecting it",
        "peer=%s path=%s unsent=%zu", c->peer, c->x.request.path, http_conn_unsent(c));
    http_conn_close(c);
    return -E2BIG;
}

int http_exchange_stream_write(struct mu_http_exchange *x, const void *data, size_t len)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return -EPIPE;
    }
    MU_PRE(x->state == EXCHANGE_STREAMING);
    if (c->state != CONN_EXCHANGE) {
        return -EPIPE;
    }
    /* In chunked encoding, an empty chunk would end the body. */
    if (x->head_only || len == 0) {
        return 0;
    }
    if (!has_room(c, len)) {
        return c->state == CONN_CLOSED ? -EPIPE : cut_slow_reader(c);
    }
    if (x->deflater == NULL) {
        return send_piece(c, data, len);
    }
    /* One buffer serves all streams, because send_piece() sends or copies its content at
     * once. */
    struct mu_buf *packed = &c->server->packed;
    mu_buf_clear(packed);
    if (http_deflater_run(x->deflater, data, len, false, packed) < 0) {
        return cut_slow_reader(c); /* the compressed piece is too large */
    }
    /* zlib may keep a short piece back for later. An empty chunk would end the body. */
    return packed->len > 0 ? send_piece(c, packed->data, packed->len) : 0;
}

void http_exchange_stream_drain(struct mu_http_exchange *x,
                                size_t low_bytes,
                                mu_cb cb,
                                void *arg)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state == EXCHANGE_STREAMING);
    x->drain_low = low_bytes;
    x->drain_cb = cb;
    x->drain_arg = arg;
    /* If the connection is closing, conn_gone() calls on_close or the drain callback. */
    if (c->state != CONN_CLOSED || c->open_handles == 0) {
        http_conn_defer(c, DEFER_DRAIN);
    }
}

static void maybe_drain(struct http_conn *c)
{
    struct mu_http_exchange *x = &c->x;
    if (x->state != EXCHANGE_STREAMING || x->drain_cb == NULL) {
        return;
    }
    /* While the handles are closing, do nothing. This function runs again when the last
     * handle is closed. */
    if (c->state == CONN_CLOSED && c->open_handles > 0) {
        return;
    }
    size_t unsent = http_conn_unsent(c);
    if (unsent > 0 && unsent >= x->drain_low) {
        return;
    }
    mu_cb cb = x->drain_cb;
    /* Clear drain_cb first, because the callback may set it again. */
    x->drain_cb = NULL;
    turn_begin_work(x->route);
    cb(x->drain_arg);
}

static void end_body(struct http_conn *c)
{
    struct mu_http_exchange *x = &c->x;
    if (x->head_only || c->state != CONN_EXCHANGE) {
        return;
    }
    /* zlib may have kept the last bytes back until now. */
    struct mu_buf *packed = &c->server->packed;
    mu_buf_clear(packed);
    if (x->deflater != NULL &&
        http_deflater_run(x->deflater, NULL, 0, true, packed) < 0) {
        http_conn_close(c); /* the answer would be incomplete */
        return;
    }
    if (packed->len > 0) {
        (void)send_piece(c, packed->data, packed->len); /* a failure closes c */
    }
    if (x->chunked) {
        uv_buf_t last = buf_of("0\r\n\r\n", 5);
        (void)http_conn_write(c, &last, 1);
    }
}

void http_exchange_stream_end(struct mu_http_exchange *x)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state == EXCHANGE_STREAMING);
    end_body(c);
    /* The last small pieces may still wait in `out`. */
    if (c->state != CONN_CLOSED) {
        (void)http_conn_flush(c); /* a failure closes the connection */
    }
    http_exchange_finish(&c->x);
}

void http_exchange_stream_abort(struct mu_http_exchange *x)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state == EXCHANGE_STREAMING);
    http_conn_close(c); /* the client sees no last chunk, or gets a reset */
    http_exchange_finish(&c->x);
}

/* ---- disconnects ---- */

void http_exchange_on_close(struct mu_http_exchange *x, mu_http_closed_cb cb, void *arg)
{
    struct http_conn *c = conn_of(x);
    if (x->state == EXCHANGE_DYING) {
        return;
    }
    MU_PRE(x->state != EXCHANGE_NONE);
    x->closed_cb = cb;
    x->closed_arg = arg;
    /* If the client has gone already, no later event would call cb. */
    bool gone = c->state == CONN_CLOSED ? c->open_handles == 0
                                        : c->eof && !http_conn_outlives_eof(c);
    if (gone && cb != NULL) {
        http_conn_defer(c, DEFER_CLOSE);
    }
}

static bool abandon(struct http_conn *c)
{
    struct mu_http_exchange *x = &c->x;
    mu_http_closed_cb cb = x->closed_cb;
    if (cb == NULL) {
        return false;
    }
    http_crowd_leave(c);
    x->state = EXCHANGE_DYING;
    x->closed_cb = NULL;
    /* on_close ends the exchange for the handler, so no other callback may follow. */
    x->drain_cb = NULL;
    cb(x->closed_arg);
    x->state = EXCHANGE_NONE;
    return true;
}

void http_exchange_terminate(struct http_conn *c)
{
    /* A finite answer may still be completed within the grace period of the server's
     * shutdown. */
    if (c->x.state == EXCHANGE_STREAMING && !c->x.bounded) {
        end_body(c);
        http_conn_close(c);
    }
}

const struct http_conn_events http_exchange_events = {
    .request = dispatch,
    .refuse = http_exchange_reject,
    .sent = maybe_drain,
    .gone = abandon,
};
