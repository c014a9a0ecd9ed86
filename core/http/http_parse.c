/* Parses requests with llhttp, enforces the limits, and adds the checks that llhttp
 * lacks.
 *
 * llhttp runs in its strict mode. It stops after each complete request, because
 * on_message_complete() returns HPE_PAUSED. So a handler never runs inside a callback of
 * llhttp. Names and values are copied into one buffer per connection, which is used again
 * for the next request.
 */
#include "http/http_parse.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include <muster/visitors.h>

#include "base/alloc.h"
#include "base/check.h"
#include "gzip/http_gzip.h"
#include "http/http_conn.h"
#include "http/http_share.h"

static struct http_conn *conn_of(const llhttp_t *p)
{
    return p->data;
}

/* Remember why the request is refused. The caller returns the result to llhttp, which
 * then stops. */
static int refuse(struct http_conn *c, int status, const char *text)
{
    if (c->reject_status == 0) {
        c->reject_status = status;
        c->reject_text = text;
    }
    return HPE_USER;
}

/* ---- the server's budget for bodies ---- */

static size_t held_by(const struct mu_buf *b)
{
    return b->cap > HTTP_BODY_SMALL ? b->cap : 0;
}

/* Returns whether the body counts towards max_bodies. The request of an endless stream
 * stays in memory as long as the stream. If the bodies of such requests were counted, the
 * streams of thousands of agents would use up the limit. */
static bool is_counted(const struct http_conn *c)
{
    return c->x.state != EXCHANGE_STREAMING || c->x.bounded;
}

/* Returns NULL if the body may grow by `more` bytes, or else the message for a 503. */
static const char *refuse_body(struct http_conn *c, size_t more)
{
    const struct http_server *s = c->server;
    return http_share_refuse(c, c->is_vital ? NULL : c->address, HTTP_RESOURCE_BODIES,
                             s->bodies_held, more, s->cfg.max_bodies);
}

const char *http_parse_count_body(struct http_conn *c)
{
    struct http_server *s = c->server;
    size_t held = is_counted(c) ? held_by(&c->body) + held_by(&c->inflated) : 0;
    s->bodies_held += held - c->body_held; /* unsigned: the difference may wrap */
    http_share_sub(c->address, HTTP_RESOURCE_BODIES, c->body_held);
    http_share_add(c->address, HTTP_RESOURCE_BODIES, held);
    c->body_held = held;
    return held > 0 ? refuse_body(c, 0) : NULL;
}

int http_parse_take_body(struct http_conn *c, bool is_small, const char **out_why)
{
    size_t max = c->server->cfg.max_body;
    const char *too_large = c->server->body_limit_text;
    if (is_small && max > MU_HTTP_OPEN_BODY_MAX) {
        max = MU_HTTP_OPEN_BODY_MAX;
        too_large = "without sign-in, a body may have at most 65536 bytes";
    }
    if (is_small && c->body.len > max) {
        *out_why = too_large;
        return 413;
    }
    struct mu_buf *body = &c->body;
    if (c->body_gzip && c->body.len > 0) {
        body = &c->inflated;
        body->max = max;
        int status = http_gzip_inflate(c->body.data, c->body.len, body);
        if (status < 0) {
            *out_why = status == -E2BIG ? too_large : "the body is not in gzip format";
            return status == -E2BIG ? 413 : 400;
        }
        /* Count the body again, because it may have become large. */
        *out_why = http_parse_count_body(c);
        if (*out_why != NULL) {
            return 503;
        }
    }
    c->x.request.body = mu_buf_str(body);
    c->x.request.body_len = body->len;
    return 0;
}

/* ---- collecting the head ---- */

static int on_message_begin(llhttp_t *p)
{
    struct http_conn *c = conn_of(p);
    mu_buf_clear(&c->head);
    mu_buf_clear(&c->body);
    mu_buf_clear(&c->inflated);
    c->url = (struct http_span){0};
    c->field_count = 0;
    c->head_bytes = 0;
    c->head_done = false;
    c->expect_continue = false;
    c->body_gzip = false;
    c->is_streamed = false;
    c->is_vital = false;
    return 0;
}

static int on_url(llhttp_t *p, const char *at, size_t len)
{
    struct http_conn *c = conn_of(p);
    /* Comparing with the remaining space cannot overflow, unlike a sum. */
    if (len > c->server->cfg.max_url - c->url.len) {
        return refuse(c, 414, "the request target is too long");
    }
    c->url.len += (uint32_t)len;
    return mu_buf_append(&c->head, at, len) == 0 ? 0 : HPE_USER;
}

/* Count len bytes of head or trailer. */
static int count_head(struct http_conn *c, size_t len)
{
    if (len > c->server->cfg.max_header_bytes - c->head_bytes) {
        return refuse(c, 431, "the request's headers are too large");
    }
    c->head_bytes += len;
    return 0;
}

static struct http_span *new_span(struct http_conn *c)
{
    if (c->field_count == c->field_cap) {
        c->field_cap = c->field_cap == 0 ? 32 : c->field_cap * 2;
        c->fields = mu_xrealloc_array(c->fields, c->field_cap, sizeof(c->fields[0]));
    }
    struct http_span *span = &c->fields[c->field_count++];
    (void)mu_buf_putc(&c->head, '\0'); /* ends the previous string; cannot fail */
    *span = (struct http_span){.at = (uint32_t)c->head.len};
    return span;
}

static int on_header_field(llhttp_t *p, const char *at, size_t len)
{
    struct http_conn *c = conn_of(p);
    int status = count_head(c, len);
    if (status != 0 || c->head_done) {
        return status; /* trailers are counted, not kept */
    }
    /* llhttp may pass a name in several parts. Names and values alternate in c->fields,
     * so an even count means that a new name begins. */
    if (c->field_count % 2 == 0) {
        if (c->field_count / 2 >= c->server->cfg.max_headers) {
            return refuse(c, 431, "the request has too many headers");
        }
        (void)new_span(c);
    }
    c->fields[c->field_count - 1].len += (uint32_t)len;
    return mu_buf_append(&c->head, at, len) == 0 ? 0 : HPE_USER;
}

static int on_header_field_complete(llhttp_t *p)
{
    struct http_conn *c = conn_of(p);
    if (c->head_done) {
        return 0;
    }
    if (c->field_count % 2 == 0 || c->fields[c->field_count - 1].len == 0) {
        return refuse(c, 400, "a header has no name");
    }
    (void)new_span(c); /* for the value, which may be empty */
    return 0;
}

static int on_header_value(llhttp_t *p, const char *at, size_t len)
{
    struct http_conn *c = conn_of(p);
    int status = count_head(c, len);
    if (status != 0 || c->head_done) {
        return status;
    }
    MU_ASSERT(c->field_count > 0 && c->field_count % 2 == 0);
    c->fields[c->field_count - 1].len += (uint32_t)len;
    return mu_buf_append(&c->head, at, len) == 0 ? 0 : HPE_USER;
}

/* Blanks after a value are not part of the value. */
static void trim_value(struct http_conn *c, struct http_span *value)
{
    char *text = c->head.data + value->at;
    while (value->len > 0 &&
           (text[value->len - 1] == ' ' || text[value->len - 1] == '\t')) {
        value->len--;
    }
    text[value->len] = '\0';
}

static void build_headers(struct http_conn *c)
{
    /* new_span() terminates each string when the next string begins. So the last string
     * has no NUL yet. */
    (void)mu_buf_putc(&c->head, '\0');
    size_t count = c->field_count / 2;
    if (count > c->header_cap) {
        c->header_cap = c->field_cap / 2;
        c->headers = mu_xrealloc_array(c->headers, c->header_cap, sizeof(c->headers[0]));
    }
    for (size_t i = 0; i < count; i++) {
        trim_value(c, &c->fields[2 * i + 1]);
        c->headers[i].name = c->head.data + c->fields[2 * i].at;
        c->headers[i].value = c->head.data + c->fields[2 * i + 1].at;
    }
    c->header_count = count;
}

/* ---- checks of a complete head ---- */

static bool host_ok(const char *host)
{
    for (const char *p = host; *p != '\0'; p++) {
        unsigned char ch = (unsigned char)*p;
        if (ch <= ' ' || ch >= 0x7f || strchr("/?#@\\<>\"{}|^`,", ch) != NULL) {
            return false;
        }
    }
    return true;
}

/* RFC 9112, section 3.2: an HTTP/1.1 request has exactly one Host header. */
static int check_host(struct http_conn *c)
{
    const char *host = NULL;
    for (size_t i = 0; i < c->header_count; i++) {
        if (strcasecmp(c->headers[i].name, "host") == 0) {
            if (host != NULL) {
                return refuse(c, 400, "more than one Host header");
            }
            host = c->headers[i].value;
        }
    }
    if (host == NULL) {
        return c->parser.http_minor == 0 ? 0 : refuse(c, 400, "no Host header");
    }
    return host_ok(host) ? 0 : refuse(c, 400, "the Host header is malformed");
}

static int check_coding(struct http_conn *c)
{
    const char *coding =
        mu_http_header_get(c->headers, c->header_count, "content-encoding");
    /* Many Java programs put the charset here, and Mesos and Marathon accept that. */
    if (coding == NULL || strcasecmp(coding, "identity") == 0 ||
        strcasecmp(coding, "utf-8") == 0) {
        return 0;
    }
    /* RFC 9110, section 8.4.1.3: x-gzip is an old name of gzip. */
    if (strcasecmp(coding, "gzip") != 0 && strcasecmp(coding, "x-gzip") != 0) {
        return refuse(c, 415, "the only supported Content-Encoding is gzip");
    }
    c->body_gzip = true;
    return 0;
}

static bool wants_length(const llhttp_t *p)
{
    return p->method == HTTP_POST || p->method == HTTP_PUT || p->method == HTTP_PATCH;
}

static int refuse_long_body(struct http_conn *c)
{
    bool is_usual = c->body.max == c->server->cfg.max_body;
    return refuse(c, 413,
                  is_usual ? c->server->body_limit_text
                           : "the messages of this agent or executor are too large");
}

static bool has_path(const struct http_conn *c, const struct http_listener *l)
{
    const char *target = mu_buf_str(&c->head) + c->url.at;
    struct http_route_match m;
    return http_router_match(l->router, llhttp_method_name(c->parser.method), target,
                             strcspn(target, "?#"), &m) != HTTP_ROUTE_NO_PATH;
}

/* Visitors must not reach the routes for agents, masters and frameworks. Their header
 * only takes routes away, so it needs no proof. */
static void choose_listener(struct http_conn *c)
{
    struct http_listener *own = c->accepted_by;
    if (own->guest != NULL) {
        bool is_visitor =
            mu_http_header_get(c->headers, c->header_count, MU_VISITOR_HEADER) != NULL;
        bool is_for_guest = is_visitor || (!has_path(c, own) && has_path(c, own->guest));
        c->listener = is_for_guest ? own->guest : own;
    }
}

/* Take the limits of the body from the request's route. */
static void limit_body(struct http_conn *c)
{
    const struct http_server_config *cfg = &c->server->cfg;
    const char *target = mu_buf_str(&c->head) + c->url.at;
    uint64_t length = c->parser.content_length;
    struct http_route_match m;
    c->body.max = cfg->max_body;
    /* Most bodies are below all limits, and need no search. */
    bool may_be_large = (c->parser.flags & F_CHUNKED) != 0 || length > HTTP_BODY_SMALL ||
                        length > cfg->max_body;
    if (may_be_large &&
        http_router_match(c->listener->router, llhttp_method_name(c->parser.method),
                          target, strcspn(target, "?#"), &m) == HTTP_ROUTE_FOUND) {
        c->is_vital = m.target.is_vital;
        /* An agent must report all its tasks to a new leader, and would lose the tasks if
         * its report were refused. */
        c->body.max =
            m.target.body == HTTP_BODY_REPORT ? cfg->max_agent_body : cfg->max_body;
    }
}

static int check_framing(struct http_conn *c)
{
    const llhttp_t *p = &c->parser;
    const char *te = mu_http_header_get(c->headers, c->header_count, "transfer-encoding");
    const char *length =
        mu_http_header_get(c->headers, c->header_count, "content-length");
    if (te != NULL) {
        /* If a request has both Transfer-Encoding and Content-Length, a proxy in front of
         * us might obey one header while we obey the other. The proxy would then split
         * the input into requests differently than we do. This is called request
         * smuggling (RFC 9112, section 11.2). */
        if (length != NULL) {
            return refuse(c, 400, "both Content-Length and Transfer-Encoding");
        }
        if (p->http_minor == 0) {
            return refuse(c, 400, "Transfer-Encoding in an HTTP/1.0 request");
        }
        if (strcasecmp(te, "chunked") != 0) {
            return refuse(c, 501, "the only supported Transfer-Encoding is chunked");
        }
    }
    c->has_body = te != NULL || (length != NULL && p->content_length > 0);
    /* In HTTP/1.1, a request without a length has no body (curl -X POST sends such
     * requests). In HTTP/1.0, the end of the body would be unknown. */
    if (te == NULL && length == NULL &&
        (c->expect_continue || (p->http_minor == 0 && wants_length(p)))) {
        return refuse(c, 411, "Content-Length is missing");
    }
    choose_listener(c);
    limit_body(c);
    if (length != NULL && p->content_length > c->body.max) {
        return refuse_long_body(c);
    }
    /* If the announced body does not fit into max_bodies, refuse the request before the
     * client sends the body. */
    const char *why = length != NULL && p->content_length > HTTP_BODY_SMALL
                          ? refuse_body(c, p->content_length)
                          : NULL;
    return why != NULL ? refuse(c, 503, why) : 0;
}

static int check_expect(struct http_conn *c)
{
    const char *expect = mu_http_header_get(c->headers, c->header_count, "expect");
    /* RFC 9110, section 10.1.1: a server must ignore the expectation in an HTTP/1.0
     * request. */
    if (expect == NULL || c->parser.http_minor == 0) {
        return 0;
    }
    if (strcasecmp(expect, "100-continue") != 0) {
        return refuse(c, 417, "the only supported expectation is 100-continue");
    }
    c->expect_continue = true;
    return 0;
}

static int on_headers_complete(llhttp_t *p)
{
    struct http_conn *c = conn_of(p);
    c->head_done = true;
    build_headers(c);
    if (p->http_major != 1 || p->http_minor > 1) {
        /* In this callback, the results 1 and 2 have special meanings for llhttp (no
         * body, upgrade). So return -1 to refuse the request. */
        return refuse(c, 505, "only HTTP/1.0 and HTTP/1.1 are supported") ? -1 : 0;
    }
    if (check_host(c) != 0 || check_expect(c) != 0 || check_framing(c) != 0 ||
        check_coding(c) != 0) {
        return -1;
    }
    /* Make llhttp ignore an upgrade to another protocol. The request goes to its handler
     * as usual, which may take over the connection. */
    p->upgrade = 0;
    /* Only Mesos' clients send this type. As in Mesos, the last such header counts. */
    for (size_t i = 0; c->has_body && i < c->header_count; i++) {
        if (strcasecmp(c->headers[i].name, "content-type") == 0) {
            c->is_streamed = strcasecmp(c->headers[i].value, "application/recordio") == 0;
        }
    }
    /* 1 tells llhttp that there is no body. So the handler gets the request at once. */
    return c->is_streamed ? 1 : 0;
}

static int on_body(llhttp_t *p, const char *at, size_t len)
{
    struct http_conn *c = conn_of(p);
    /* The size of a chunked body is not known in advance, so check the limit while the
     * body arrives. */
    if (mu_buf_append(&c->body, at, len) != 0) {
        return refuse_long_body(c);
    }
    const char *why = http_parse_count_body(c);
    return why != NULL ? refuse(c, 503, why) : 0;
}

static int on_message_complete(llhttp_t *p)
{
    struct http_conn *c = conn_of(p);
    c->message_ready = true;
    /* Save the keep-alive flag, because the parser resets it when the next request
     * begins. */
    c->keep_alive = llhttp_should_keep_alive(p) != 0;
    if (c->is_streamed) {
        /* The next bytes are the body, not another request. If the handler does not take
         * over the connection, the client may still be sending when it gets its
         * answer. */
        c->keep_alive = false;
        c->linger = true;
    }
    c->http_minor = p->http_minor;
    return HPE_PAUSED;
}

/* ---- driving ---- */

static const llhttp_settings_t settings = {
    .on_message_begin = on_message_begin,
    .on_url = on_url,
    .on_header_field = on_header_field,
    .on_header_field_complete = on_header_field_complete,
    .on_header_value = on_header_value,
    .on_headers_complete = on_headers_complete,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

void http_parse_init(struct http_conn *c)
{
    const struct http_server_config *cfg = &c->server->cfg;
    llhttp_init(&c->parser, HTTP_REQUEST, &settings);
    c->parser.data = c;
    /* The url and each name and value end with a NUL. */
    mu_buf_init(&c->head,
                cfg->max_url + cfg->max_header_bytes + 2 * cfg->max_headers + 2);
    mu_buf_init(&c->body, cfg->max_body);
    mu_buf_init(&c->inflated, cfg->max_body);
    mu_buf_init(&c->params_text, cfg->max_url + HTTP_ROUTE_HOLES_MAX);
    mu_buf_init(&c->principal, 1024);
}

void http_parse_release(struct http_conn *c)
{
    mu_buf_release(&c->head);
    mu_buf_release(&c->body);
    mu_buf_release(&c->inflated);
    mu_buf_release(&c->params_text);
    mu_buf_release(&c->principal);
    free(c->fields);
    free(c->headers);
    (void)http_parse_count_body(c); /* subtract the body from bodies_held */
}

void http_parse_trim(struct http_conn *c)
{
    /* An idle connection may stay open for long, and there can be a thousand of them. */
    byte_buffer_trim(&c->head, 8 * 1024);
    byte_buffer_trim(&c->body, HTTP_BODY_SMALL);
    byte_buffer_trim(&c->inflated, HTTP_BODY_SMALL);
    byte_buffer_trim(&c->params_text, 4 * 1024);
    (void)http_parse_count_body(c); /* count only what is left */
}

size_t http_parse_feed(struct http_conn *c, const char *data, size_t len)
{
    if (c->parser_paused) {
        llhttp_resume(&c->parser);
        c->parser_paused = false;
    }
    llhttp_errno_t status = llhttp_execute(&c->parser, data, len);
    if (status == HPE_OK) {
        return len;
    }
    if (status == HPE_PAUSED && c->message_ready) {
        c->parser_paused = true;
        return (size_t)(llhttp_get_error_pos(&c->parser) - data);
    }
    /* HTTP/2 begins with "PRI * HTTP/2.0". llhttp 9 blames the version for a bare LF. */
    bool is_1x = c->parser.http_major == 1 && c->parser.http_minor <= 1;
    if ((status == HPE_INVALID_VERSION && !is_1x) || status == HPE_PAUSED_H2_UPGRADE) {
        (void)refuse(c, 505, "only HTTP/1.0 and HTTP/1.1 are supported");
    }
    /* If a reason is already recorded, refuse() keeps that reason. */
    (void)refuse(c, 400, llhttp_get_error_reason(&c->parser));
    return len;
}
