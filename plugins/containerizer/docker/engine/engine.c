#include "engine.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec_answers.h"
#include "containers/docker/text.h"
#include "kit/alloc.h"
#include "kit/list.h"

enum {
    /* The newest API version that Muster is tested with. */
    API_NEWEST = 143,
    API_OLDEST = 124,
    /* Calls wait for the first answer about the version, so its time limit is short. */
    PROBE_TIMEOUT_MS = 5000,
    /* No call waits while the engine is away, so a slow engine gets more time. Podman
     * asks the package manager for its version, which takes long on a busy host. */
    PROBE_AWAY_TIMEOUT_MS = 60000,
    PROBE_FIRST_MS = 250,
    PROBE_MAX_MS = 5000,
    ERROR_BODY_MAX = 64 * 1024,
    URL_MAX = 16 * 1024,
};

/* ENGINE_UNASKED: the engine has not reported its API versions yet, so calls wait.
 * ENGINE_AWAY: it does not answer, so calls fail at once. */
enum engine_state { ENGINE_UNASKED, ENGINE_READY, ENGINE_AWAY };

struct dkr_call {
    struct dkr_engine *engine;
    struct dkr_call *prev, *next;
    char *method, *path, *body, *registry_auth;
    size_t body_len;
    const char *content_type;
    uint64_t timeout_ms;
    void (*on_data)(void *arg, const char *data, size_t len);
    dkr_reply_cb cb; /* NULL: cancelled */
    void *arg;

    struct mu_http_call *http; /* NULL: not sent yet */
    /* Reports a failure in the next loop iteration, because cb must not run inside
     * dkr_engine_ask(). */
    struct mu_timer *timer;
    char failure[DKR_TEXT_SIZE];
    /* is_good: the status is below 300, so on_data gets the body. */
    bool was_renegotiated, is_good;
    /* The answer has arrived, and cb is about to run. became_away() must not report a
     * second result for this call. */
    bool is_over;
    struct mu_buf error_body; /* of a streamed answer with an error status */
};

struct dkr_engine {
    const struct mu_host *host;
    char *socket;
    dkr_engine_change_cb on_change;
    void *arg;

    enum engine_state state;
    unsigned api_version, newest_version;
    bool is_podman;
    char server[64]; /* "Docker/28.5.2 (linux)". Empty: no answer has named it */
    char trouble[DKR_TEXT_SIZE];
    struct dkr_call *calls;
    struct mu_http_call *probe;
    struct mu_timer *probe_timer;
    uint64_t probe_delay_ms;

    bool is_stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
    struct mu_timer *stop_timer;
};

void dkr_url_encode(struct mu_buf *out, const char *text)
{
    /* RFC 3986 allows these characters in a path and in a query without encoding. */
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789-._~/:@";
    for (; *text != '\0'; text++) {
        if (strchr(plain, *text) != NULL) {
            (void)mu_buf_putc(out, *text);
        } else {
            (void)mu_buf_printf(out, "%%%02X", (unsigned char)*text);
        }
    }
}

/* ---- life ---- */

struct dkr_engine *dkr_engine_create(const struct mu_host *host,
                                     const char *socket,
                                     dkr_engine_change_cb on_change,
                                     void *arg)
{
    struct dkr_engine *e = plug_alloc(sizeof(*e));
    *e = (struct dkr_engine){.host = host,
                             .socket = plug_strdup(socket),
                             .on_change = on_change,
                             .arg = arg,
                             .api_version = API_NEWEST};
    return e;
}

void dkr_engine_destroy(struct dkr_engine *e)
{
    if (e != NULL) {
        assert(e->calls == NULL && e->probe == NULL);
        free(e->socket);
        free(e);
    }
}

static void on_stopped(void *arg)
{
    struct dkr_engine *e = arg;
    e->stop_timer = NULL;
    e->stopped_cb(e->stopped_arg);
}

static void check_stopped(struct dkr_engine *e)
{
    if (e->is_stopping && e->calls == NULL && e->probe == NULL && e->stop_timer == NULL) {
        /* A timer calls stopped_cb, because this function also runs inside
         * dkr_engine_stop(). */
        e->stop_timer = e->host->timer_start(e->host, 0, on_stopped, e);
    }
}

/* ---- calls ---- */

static void call_free(struct dkr_call *call)
{
    struct dkr_engine *e = call->engine;
    PLUG_DLIST_REMOVE(&e->calls, call);
    mu_buf_release(&call->error_body);
    free(call->method);
    free(call->path);
    free(call->body);
    free(call->registry_auth);
    free(call);
}

static void call_answer(struct dkr_call *call, const struct dkr_reply *reply)
{
    struct dkr_engine *e = call->engine;
    dkr_reply_cb cb = call->cb;

    /* The callback may cancel this call. dkr_engine_cancel() ignores calls without a
     * callback. */
    call->cb = NULL;
    if (cb != NULL) {
        cb(call->arg, reply);
    }
    call_free(call);
    check_stopped(e);
}

static void on_failure_due(void *arg)
{
    struct dkr_call *call = arg;
    call->timer = NULL;
    struct dkr_reply reply = {
        .outcome = DKR_UNREACHED, .text = call->failure, .body = ""};
    call_answer(call, &reply);
}

static void fail_later(struct dkr_call *call, const char *text)
{
    if (call->timer == NULL) {
        (void)snprintf(call->failure, sizeof(call->failure), "%s", text); /* may be cut */
        call->timer =
            call->engine->host->timer_start(call->engine->host, 0, on_failure_due, call);
    }
}

static void start_probe(struct dkr_engine *e);

/* The engine does not answer. Fail the calls that wait for its version, and notify the
 * owner. */
static void became_away(struct dkr_engine *e, const char *why)
{
    bool is_news = e->state != ENGINE_AWAY;

    (void)snprintf(e->trouble, /* may be cut */
                   sizeof(e->trouble), "docker engine at '%s' is not available: %s",
                   e->socket, why);
    e->state = ENGINE_AWAY;
    for (struct dkr_call *call = e->calls; call != NULL; call = call->next) {
        if (call->http == NULL && !call->is_over) {
            /* This call waits for the engine's version. Calls that were already sent
             * continue, and get their results from their own connections. */
            fail_later(call, e->trouble);
        }
    }
    if (is_news) {
        /* Report only the change. The client notices the same trouble again with each
         * call and each probe. */
        e->probe_delay_ms = PROBE_FIRST_MS;
        e->host->log(e->host, MU_WARN, "docker engine is not available, trying again",
                     "socket=%s reason=%s", e->socket, why);
        e->on_change(e->arg, false, e->trouble);
    }
}

static void on_probe_due(void *arg)
{
    struct dkr_engine *e = arg;
    e->probe_timer = NULL;
    start_probe(e);
}

static void probe_later(struct dkr_engine *e)
{
    if (e->probe == NULL && e->probe_timer == NULL && !e->is_stopping) {
        e->probe_timer =
            e->host->timer_start(e->host, e->probe_delay_ms, on_probe_due, e);
        e->probe_delay_ms =
            e->probe_delay_ms * 2 < PROBE_MAX_MS ? e->probe_delay_ms * 2 : PROBE_MAX_MS;
    }
}

/* Return true if the connection failed, so that the engine cannot have received the
 * request. */
static bool is_unreached(int code)
{
    /* connect() to a unix socket fails with EAGAIN if the queue of the socket is full. */
    static const int codes[] = {-ENOENT,       -ECONNREFUSED, -EACCES,     -EPERM,
                                -EAGAIN,       -ENOTSOCK,     -ENOMEM,     -ENOTDIR,
                                -EHOSTUNREACH, -EPROTOTYPE,   MU_E_INVALID};
    for (size_t i = 0; i < PLUG_COUNT_OF(codes); i++) {
        if (codes[i] == code) {
            return true;
        }
    }
    return false;
}

static bool is_version_refusal(const struct mu_http_answer *answer, const char *text)
{
    return answer->status == 400 && strstr(text, "client version") != NULL;
}

/* The call got no HTTP answer. Report DKR_UNREACHED if the engine cannot have received
 * the request. Otherwise report DKR_UNKNOWN, because the engine may have carried the
 * request out. */
static void answer_failure(struct dkr_call *call, const struct mu_http_answer *answer)
{
    struct dkr_engine *e = call->engine;
    char text[DKR_TEXT_SIZE];
    struct dkr_reply reply = {.outcome = DKR_UNKNOWN, .text = text, .body = ""};

    call->is_over = true;
    if (is_unreached(answer->status)) {
        became_away(e, mu_strerror(answer->status));
        probe_later(e);
        reply.outcome = DKR_UNREACHED;
        reply.text = e->trouble;
    } else {
        (void)snprintf(text, /* may be cut */
                       sizeof(text), "docker engine at '%s' gave no answer: %s",
                       e->socket,
                       answer->error_text == NULL ? mu_strerror(answer->status)
                                                  : answer->error_text);
    }
    call_answer(call, &reply);
}

/* Returns true if the answer is from another engine than the one before. Behind systemd's
 * docker.socket, no connection fails during an upgrade, so nothing else shows it. A proxy
 * may put its own name into some answers. */
static bool note_server(struct dkr_engine *e, const struct mu_http_answer *answer)
{
    const char *name =
        mu_http_header_get(answer->headers, answer->header_count, "Server");
    if (name == NULL ||
        !(dkr_starts_with(name, "Docker/") || dkr_starts_with(name, "Libpod/"))) {
        return false;
    }
    bool is_other =
        e->server[0] != '\0' && strncmp(name, e->server, sizeof(e->server) - 1) != 0;
    (void)snprintf(e->server, sizeof(e->server), "%s", name); /* may be cut */
    return is_other;
}

/* The HTTP exchange is over, with an answer, an error or a cancellation. This function
 * runs once for each request that was sent. */
static void on_http_done(void *arg, const struct mu_http_answer *answer)
{
    struct dkr_call *call = arg;
    struct dkr_engine *e = call->engine;
    char text[DKR_TEXT_SIZE] = "";
    struct dkr_reply reply = {
        .http_status = answer->status, .text = text, .body = answer->body};

    call->http = NULL;
    reply.len = answer->body_len;
    if (call->cb == NULL) {
        /* The call was cancelled. */
        call_free(call);
        check_stopped(e);
        return;
    }
    if (answer->status < 0) {
        answer_failure(call, answer);
        return;
    }
    if (e->state == ENGINE_READY && !e->is_stopping && note_server(e, answer)) {
        e->state = ENGINE_UNASKED;
        call->is_over = true;
        start_probe(e);
        call->is_over = false; /* it may be sent again below */
    }
    if (answer->status < 300 || answer->status == 304) {
        /* 304 means that the container is already in the wanted state. The engine sends
         * 304 when it is asked to start a running container. */
        call_answer(call, &reply);
        return;
    }
    if (call->error_body.len > 0) {
        /* on_http_data() has collected the error text of a streamed answer. */
        reply.body = mu_buf_str(&call->error_body);
        reply.len = call->error_body.len;
    }
    dkr_decode_error(answer->status, reply.body, reply.len, text);
    /* The call was refused, so it is safe to send it again after a new GET /version. */
    if (is_version_refusal(answer, text) && !call->was_renegotiated && !e->is_stopping) {
        /* The engine was replaced by another version. Negotiate only once for each call,
         * so that an engine that refuses every version cannot keep this call busy for
         * ever. */
        call->was_renegotiated = true;
        mu_buf_clear(&call->error_body);
        e->state = ENGINE_UNASKED;
        start_probe(e);
        return;
    }
    reply.outcome = DKR_REFUSED;
    call_answer(call, &reply);
}

static void on_http_headers(void *arg,
                            int status,
                            const struct mu_http_header *headers,
                            size_t header_count)
{
    struct dkr_call *call = arg;
    (void)headers, (void)header_count;
    /* A streamed answer with an error status has the error text as its body. The caller
     * must not mistake this text for data. */
    call->is_good = status < 300;
}

static void on_http_data(void *arg, const char *data, size_t len)
{
    struct dkr_call *call = arg;
    if (call->cb == NULL) {
        return;
    }
    if (call->is_good) {
        call->on_data(call->arg, data, len);
    } else {
        /* If the text is too long, its end is missing. */
        (void)mu_buf_append(&call->error_body, data, len);
    }
}

static void send_call(struct dkr_call *call)
{
    struct mu_http_header headers[2];
    size_t header_count = 0;
    struct dkr_engine *e = call->engine;
    struct mu_error err = {0};
    struct mu_buf url;

    mu_buf_init(&url, URL_MAX);
    /* HTTP needs a host name, but the request goes to the unix socket. */
    (void)mu_buf_printf(&url, "http://localhost/v%u.%u%s", e->api_version / 100,
                        e->api_version % 100, call->path);
    if (call->body != NULL) {
        headers[header_count++] =
            (struct mu_http_header){"Content-Type", call->content_type};
    }
    if (call->registry_auth != NULL) {
        headers[header_count++] =
            (struct mu_http_header){"X-Registry-Auth", call->registry_auth};
    }
    struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = call->method,
        .url = mu_buf_str(&url),
        .unix_socket = e->socket,
        .headers = headers,
        .header_count = header_count,
        .body = call->body,
        .body_len = call->body_len,
        .timeout_ms = call->timeout_ms,
        .on_headers = call->on_data == NULL ? NULL : on_http_headers,
        .on_data = call->on_data == NULL ? NULL : on_http_data,
        .on_done = on_http_done,
        .arg = call,
    };
    int rc = mu_buf_ok(&url) ? e->host->http_request(e->host, &ask, &call->http, &err)
                             : mu_fail(&err, -E2BIG, "the url is too long");
    if (rc < 0) {
        call->http = NULL;
        fail_later(call, err.text);
    }
    mu_buf_release(&url);
}

struct dkr_call *dkr_engine_ask(struct dkr_engine *e,
                                const struct dkr_ask *ask,
                                dkr_reply_cb cb,
                                void *arg)
{
    struct dkr_call *call = plug_alloc(sizeof(*call));
    *call = (struct dkr_call){.engine = e,
                              .next = e->calls,
                              .method = plug_strdup(ask->method),
                              .path = plug_strdup(ask->path),
                              .registry_auth = plug_strdup(ask->registry_auth),
                              .timeout_ms = ask->timeout_ms,
                              .on_data = ask->on_data,
                              .cb = cb,
                              .arg = arg};
    if (ask->body != NULL) {
        bool is_archive = ask->archive_len > 0;
        call->content_type = is_archive ? "application/x-tar" : "application/json";
        call->body_len = is_archive ? ask->archive_len : strlen(ask->body);
        call->body = plug_copy(ask->body, call->body_len);
    }
    mu_buf_init(&call->error_body, ERROR_BODY_MAX);
    PLUG_DLIST_ADD(&e->calls, call);
    /* In the state ENGINE_UNASKED, the call waits until the engine has reported its API
     * versions. became_ready() then sends the call. */
    if (e->is_stopping) {
        fail_later(call, "stopping");
    } else if (e->state == ENGINE_READY) {
        send_call(call);
    } else if (e->state == ENGINE_AWAY) {
        fail_later(call, e->trouble);
    }
    return call;
}

void dkr_engine_cancel(struct dkr_call *call)
{
    if (call == NULL || call->cb == NULL) {
        return;
    }
    struct dkr_engine *e = call->engine;
    call->cb = NULL;
    if (call->http != NULL) {
        e->host->http_cancel(call->http); /* on_http_done() follows, and frees the call */
        return;
    }
    e->host->timer_cancel(e->host, call->timer);
    call_free(call);
    check_stopped(e);
}

/* ---- the version ---- */

/* Choose the newest API version that both sides support. If the engine supports only
 * newer versions than ours, choose its oldest version. */
static int choose_version(struct dkr_engine *e, const struct dkr_version *v)
{
    unsigned chosen = v->newest < API_NEWEST ? v->newest : API_NEWEST;
    if (chosen < API_OLDEST) {
        return -1;
    }
    if (chosen < v->oldest) {
        chosen = v->oldest;
        e->host->log(
            e->host, MU_WARN,
            "docker engine supports only API versions that are newer than the tested "
            "ones, using its oldest",
            "engine=%s api=%u.%u", v->engine, chosen / 100, chosen % 100);
    }
    e->api_version = chosen;
    e->newest_version = v->newest;
    e->is_podman = v->is_podman;
    return 0;
}

/* The engine has reported its versions. Send the calls that waited for the versions, and
 * notify the owner. */
static void became_ready(struct dkr_engine *e, const struct dkr_version *v)
{
    struct dkr_call *next = NULL;

    e->state = ENGINE_READY;
    e->probe_delay_ms = PROBE_FIRST_MS;
    e->trouble[0] = '\0';
    e->host->log(e->host, MU_INFO, "docker engine is available",
                 "socket=%s engine=%s api=%u.%u", e->socket, v->engine,
                 e->api_version / 100, e->api_version % 100);
    for (struct dkr_call *call = e->calls; call != NULL; call = next) {
        next = call->next;
        if (call->http == NULL && call->timer == NULL) {
            /* Calls with a timer are skipped, because they are about to report their
             * failure. */
            send_call(call);
        }
    }
    e->on_change(e->arg, true, "");
}

/* The answer to GET /version. It decides whether the engine counts as available. */
static void on_probed(void *arg, const struct mu_http_answer *answer)
{
    struct dkr_engine *e = arg;
    struct dkr_version version;
    struct mu_error err = {0};

    e->probe = NULL;
    if (e->is_stopping) {
        check_stopped(e);
        return;
    }
    if (answer->status == 200) {
        (void)note_server(e, answer); /* this answer has the version */
        if (dkr_decode_version(answer->body, answer->body_len, &version, &err) < 0) {
            became_away(e, err.text);
        } else if (choose_version(e, &version) < 0) {
            became_away(e, "it is too old: API 1.24 or newer is needed");
        } else {
            became_ready(e, &version);
            return;
        }
    } else if (answer->status >= 0) {
        /* The engine, or a proxy in front of it, refuses to report the version. */
        char text[DKR_TEXT_SIZE];
        dkr_decode_error(answer->status, answer->body, answer->body_len, text);
        became_away(e, text);
    } else {
        became_away(e, is_unreached(answer->status) || answer->error_text == NULL
                           ? mu_strerror(answer->status)
                           : answer->error_text);
    }
    probe_later(e);
}

static void start_probe(struct dkr_engine *e)
{
    struct mu_error err = {0};
    /* This path has no version, because the version is what the client asks for. */
    struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "GET",
        .url = "http://localhost/version",
        .unix_socket = e->socket,
        .timeout_ms = e->state == ENGINE_AWAY ? PROBE_AWAY_TIMEOUT_MS : PROBE_TIMEOUT_MS,
        .on_done = on_probed,
        .arg = e,
    };
    if (e->probe != NULL || e->is_stopping) {
        return;
    }
    e->host->timer_cancel(e->host, e->probe_timer);
    e->probe_timer = NULL;
    if (e->host->http_request(e->host, &ask, &e->probe, &err) < 0) {
        e->probe = NULL;
        became_away(e, err.text);
        probe_later(e);
    }
}

void dkr_engine_start(struct dkr_engine *e)
{
    e->probe_delay_ms = PROBE_FIRST_MS;
    start_probe(e);
}

void dkr_engine_stop(struct dkr_engine *e, mu_cb stopped_cb, void *arg)
{
    e->is_stopping = true;
    e->stopped_cb = stopped_cb;
    e->stopped_arg = arg;
    e->host->timer_cancel(e->host, e->probe_timer);
    e->probe_timer = NULL;
    if (e->probe != NULL) {
        e->host->http_cancel(e->probe);
    }
    for (struct dkr_call *call = e->calls; call != NULL; call = call->next) {
        if (call->http != NULL) {
            /* on_http_done() follows, and answers the caller. */
            e->host->http_cancel(call->http);
        } else {
            fail_later(call, "stopping");
        }
    }
    check_stopped(e);
}

const char *dkr_engine_trouble(const struct dkr_engine *e)
{
    return e->state == ENGINE_AWAY ? e->trouble : NULL;
}

unsigned dkr_engine_newest_version(const struct dkr_engine *e)
{
    return e->newest_version;
}

bool dkr_engine_is_podman(const struct dkr_engine *e)
{
    return e->is_podman;
}

unsigned dkr_engine_api_version(const struct dkr_engine *e)
{
    return e->api_version;
}
