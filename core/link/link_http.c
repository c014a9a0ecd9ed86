/* See link_http.h.
 *
 * A connection serves one call at a time. The parser's callbacks only collect the answer
 * and pass on its parts. They never end a call. on_data() or on_closed() checks the
 * result after the parser has returned, and ends the call if its answer is complete. */
#include "link/link_http.h"

#include <errno.h>
#include <string.h>

#include <llhttp.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/check.h"

enum { CONNECT_TIMEOUT_MS = 5000, HEAD_MAX = 64 * 1024, HEADERS_MAX = 64 };

struct connection {
    struct link_http *http;
    struct mu_stream *stream; /* NULL: it has ended */
    char *address;
    struct link_call *call; /* NULL: none */
    llhttp_t parser;
    bool is_open;  /* the connection is established */
    bool is_old;   /* it has served another call before */
    bool may_stay; /* the server accepts another request after this one */
    /* The parser is running. connection_close() then frees nothing, and the function that
     * called the parser must free the connection. */
    bool is_parsing;
};

struct link_http {
    const struct mu_host *host;
    struct connection *idle; /* NULL: none */
    size_t calls;            /* that have not ended */
};

struct link_call {
    struct link_http *http;
    struct connection *connection; /* NULL: the call is cancelled */
    struct mu_http_ask ask;        /* only the callbacks and flags are valid */
    struct mu_buf request;
    struct mu_timer *timer;
    /* The answer: the names and values of its headers, each with a NUL byte. */
    struct mu_buf head;
    int status; /* 0: no headers have arrived */
    bool is_begun, is_complete;
};

/* ---- ends ---- */

static void connection_close(struct connection *n)
{
    if (n->stream != NULL) {
        n->http->host->stream_close(n->stream);
        n->stream = NULL;
    }
    n->call = NULL;
    if (!n->is_parsing) {
        free(n->address);
        free(n);
    }
}

static void call_free(struct link_call *call)
{
    call->http->host->timer_cancel(call->http->host, call->timer);
    call->http->calls--;
    mu_buf_release(&call->request);
    mu_buf_release(&call->head);
    free(call);
}

/* Report the result and free the call, which has no connection any more. status is the
 * HTTP status of the answer, or a negative error. */
static void call_end(struct link_call *call, int status, const char *why)
{
    const struct mu_http_answer answer = {.status = status, .error_text = why};
    call->ask.on_done(call->ask.arg, &answer);
    call_free(call);
}

static void call_fail(struct link_call *call, int status, const char *why)
{
    struct connection *n = mu_steal(&call->connection);
    struct mu_error err;
    (void)mu_fail(&err, status, "%s", why);
    if (n->is_open) { /* otherwise `why` contains the address already */
        (void)mu_wrap(&err, status, "request to %s", n->address);
    }
    connection_close(n);
    call_end(call, status, err.text);
}

/* Keep the connection for the next call. */
static void keep(struct connection *n)
{
    struct link_http *http = n->http;
    if (http->idle != NULL) {
        connection_close(http->idle);
    }
    http->idle = n;
    n->call = NULL;
    n->is_old = true;
}

static void call_complete(struct link_call *call)
{
    struct connection *n = mu_steal(&call->connection);
    if (n->stream != NULL && n->may_stay) {
        keep(n);
    } else {
        connection_close(n);
    }
    call_end(call, call->status, NULL);
}

static void on_timeout(void *arg)
{
    struct link_call *call = arg;
    call->timer = NULL;
    call_fail(call, -ETIMEDOUT, "the answer takes too long");
}

/* ---- the answer ---- */

static struct link_call *call_of(const llhttp_t *parser)
{
    const struct connection *n = parser->data;
    return n->call;
}

static int on_begin(llhttp_t *parser)
{
    mu_buf_clear(&call_of(parser)->head);
    return 0;
}

static int on_text(llhttp_t *parser, const char *at, size_t len)
{
    return mu_buf_append(&call_of(parser)->head, at, len) < 0 ? -1 : 0;
}

static int on_text_end(llhttp_t *parser)
{
    return mu_buf_putc(&call_of(parser)->head, '\0') < 0 ? -1 : 0;
}

/* Blanks after a header value do not belong to it (RFC 9110, section 5.5). */
static int on_value_end(llhttp_t *parser)
{
    struct mu_buf *head = &call_of(parser)->head;
    while (head->data[head->len - 1] == ' ' || head->data[head->len - 1] == '\t') {
        head->len--; /* the NUL byte after the header's name stops this loop */
    }
    return on_text_end(parser);
}

/* The answers 100 to 199 come before the final answer (RFC 9110, section 15.2). */
static bool is_interim(const llhttp_t *parser)
{
    return parser->status_code < 200;
}

static int on_headers(llhttp_t *parser)
{
    struct link_call *call = call_of(parser);
    if (is_interim(parser)) {
        return 0;
    }
    call->status = parser->status_code;
    struct mu_http_header headers[HEADERS_MAX];
    size_t count = 0;
    const char *end = call->head.data + call->head.len;
    for (const char *p = call->head.data; p < end && count < HEADERS_MAX; count++) {
        headers[count].name = p;
        headers[count].value = p + strlen(p) + 1;
        p = headers[count].value + strlen(headers[count].value) + 1;
    }
    if (call->ask.on_headers != NULL) {
        call->ask.on_headers(call->ask.arg, call->status, headers, count);
    }
    /* The owner may have cancelled the call. */
    return call_of(parser) == NULL ? -1 : 0;
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
    const struct link_call *call = call_of(parser);
    call->ask.on_data(call->ask.arg, at, len);
    return call_of(parser) == NULL ? -1 : 0;
}

static int on_complete(llhttp_t *parser)
{
    if (is_interim(parser)) {
        return 0;
    }
    struct connection *n = parser->data;
    n->may_stay = llhttp_should_keep_alive(parser) != 0;
    n->call->is_complete = true;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {
    .on_message_begin = on_begin,
    .on_header_field = on_text,
    .on_header_field_complete = on_text_end,
    .on_header_value = on_text,
    .on_header_value_complete = on_value_end,
    .on_headers_complete = on_headers,
    .on_body = on_body,
    .on_message_complete = on_complete,
};

/* ---- the connection ---- */

static void on_opened(void *arg)
{
    struct connection *n = arg;
    const struct mu_buf *request = &n->call->request;
    n->is_open = true;
    /* If this fails, on_closed() follows. */
    (void)n->http->host->stream_write(n->stream, request->data, request->len);
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct connection *n = arg;
    if (n->call == NULL) {
        /* No request is open, so the server must not send anything. Close the
         * connection. */
        n->http->idle = NULL;
        connection_close(n);
        return;
    }
    n->call->is_begun = true;
    /* Free the request: it is not repeated once the answer has begun, and a call may stay
     * open for months. */
    mu_buf_release(&n->call->request);
    n->is_parsing = true;
    llhttp_errno_t status = llhttp_execute(&n->parser, data, len);
    n->is_parsing = false;
    if (n->call == NULL) {
        connection_close(n); /* the owner has cancelled the call */
    } else if (n->call->is_complete) {
        /* Do not reuse the connection if unexpected bytes follow the answer. */
        n->may_stay = n->may_stay && llhttp_get_error_pos(&n->parser) == data + len;
        call_complete(n->call);
    } else if (status != HPE_OK) {
        call_fail(n->call, MU_E_PROTOCOL, llhttp_get_error_reason(&n->parser));
    }
}

static int dial(struct link_call *call, const char *address, struct mu_error *err);

/* The server may close an idle connection at the moment when a request is sent. In that
 * case the server has not read the request, so send the request again on a new
 * connection. */
static void send_again(struct link_call *call)
{
    struct connection *n = mu_steal(&call->connection);
    struct mu_error err;
    int status = dial(call, n->address, &err);
    connection_close(n);
    if (status < 0) {
        call_end(call, status, err.text);
    }
}

static void on_closed(void *arg, int status, const char *why)
{
    struct connection *n = arg;
    struct link_call *call = n->call;
    n->stream = NULL;
    if (call == NULL) {
        n->http->idle = NULL;
        connection_close(n);
        return;
    }
    if (n->is_old && !call->is_begun) {
        send_again(call);
        return;
    }
    /* The end of the connection may be the end of the body (RFC 9112, section 6.3). */
    n->is_parsing = true;
    (void)(status == 0 && call->is_begun ? llhttp_finish(&n->parser) : HPE_OK);
    n->is_parsing = false;
    if (call->is_complete) {
        call_complete(call);
    } else {
        call_fail(call, status < 0 ? status : -ECONNRESET, why);
    }
}

static const struct mu_stream_events events = {
    .struct_size = sizeof(events),
    .opened = on_opened,
    .data = on_data,
    .closed = on_closed,
};

static void use(struct connection *n, struct link_call *call)
{
    n->call = call;
    call->connection = n;
    llhttp_init(&n->parser, HTTP_RESPONSE, &settings);
    n->parser.data = n;
}

static int dial(struct link_call *call, const char *address, struct mu_error *err)
{
    const struct mu_host *host = call->http->host;
    struct connection *n = MU_NEW(struct connection);
    int status = host->stream_connect(host, address, CONNECT_TIMEOUT_MS, &events, n,
                                      &n->stream, err);
    if (status < 0) {
        free(n);
        return status;
    }
    n->http = call->http;
    n->address = mu_xstrdup(address);
    use(n, call);
    return 0;
}

static int connect_call(struct link_call *call, const char *address, struct mu_error *err)
{
    struct connection *n = mu_steal(&call->http->idle);
    if (n != NULL && strcmp(n->address, address) == 0 && !call->ask.at_most_once) {
        use(n, call);
        on_opened(n);
        return 0;
    }
    if (n != NULL) {
        connection_close(n);
    }
    return dial(call, address, err);
}

/* ---- requests ---- */

static void put_header(struct mu_buf *out, const char *name, const char *value)
{
    (void)mu_buf_printf(out, "%s: %s\r\n", name, value);
}

static void put_request(const struct mu_host *host,
                        const struct mu_http_ask *ask,
                        const char *address,
                        const char *path,
                        struct mu_buf *out)
{
    const char *authorization = host->member_authorization(host);
    (void)mu_buf_printf(out, "POST %s HTTP/1.1\r\n", path);
    put_header(out, "Host", address);
    put_header(out, "User-Agent", "muster");
    for (size_t i = 0; i < ask->header_count; i++) {
        put_header(out, ask->headers[i].name, ask->headers[i].value);
    }
    if ((ask->bits & MU_HTTP_AS_MEMBER) != 0 && authorization != NULL) {
        put_header(out, "Authorization", authorization);
    }
    (void)mu_buf_printf(out, "Content-Length: %zu\r\n\r\n", ask->body_len);
    (void)mu_buf_append(out, ask->body, ask->body_len);
}

int link_http_post(struct link_http *http,
                   const struct mu_http_ask *ask,
                   struct link_call **out_call,
                   struct mu_error *err)
{
    static const char scheme[] = "http://";
    MU_PRE(strncmp(ask->url, scheme, sizeof(scheme) - 1) == 0 && ask->on_data != NULL);
    const char *at = ask->url + sizeof(scheme) - 1;
    const char *path = at + strcspn(at, "/");
    mu_auto_free char *address = mu_xstrndup(at, (size_t)(path - at));
    struct link_call *call = MU_NEW(struct link_call);
    http->calls++;
    call->http = http;
    call->ask = *ask;
    mu_buf_init(&call->head, HEAD_MAX);
    mu_buf_init(&call->request, SIZE_MAX / 4); /* the caller limits the body */
    put_request(http->host, ask, address, path, &call->request);
    int status = connect_call(call, address, err);
    if (status < 0) {
        call_free(call);
        return status;
    }
    if (ask->timeout_ms > 0) {
        call->timer =
            http->host->timer_start(http->host, ask->timeout_ms, on_timeout, call);
    }
    *out_call = call;
    return 0;
}

static void on_cancelled(void *arg)
{
    struct link_call *call = arg;
    call->timer = NULL;
    call_end(call, -ECANCELED, "the request was cancelled");
}

void link_http_cancel(struct link_call *call)
{
    const struct mu_host *host = call->http->host;
    MU_PRE(call->connection != NULL);
    connection_close(mu_steal(&call->connection));
    host->timer_cancel(host, call->timer);
    call->timer = host->timer_start(host, 0, on_cancelled, call);
}

struct link_http *link_http_create(const struct mu_host *host)
{
    struct link_http *http = MU_NEW(struct link_http);
    http->host = host;
    return http;
}

void link_http_destroy(struct link_http *http)
{
    if (http == NULL) {
        return;
    }
    MU_PRE(http->calls == 0);
    if (http->idle != NULL) {
        connection_close(http->idle);
    }
    free(http);
}
