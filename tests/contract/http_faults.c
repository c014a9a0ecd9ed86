/* See http_faults.h. */
#include "contract/http_faults.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "contract/report.h"

enum { SLOW_MS = 1500, LATE_MAX = 8 };

static const struct {
    int status; /* that the plugin gets; 0: that of the server */
    const char *text;
} effects[] = {
    [HTTP_REFUSED] = {-ECONNREFUSED, "the connection is refused"},
    [HTTP_OVERLOADED] = {503, "a proxy responds with 503"},
    [HTTP_REQUEST_LOST] = {-ECONNRESET, "the request is lost"},
    [HTTP_RESPONSE_LOST] = {-ECONNRESET, "the response is lost"},
    [HTTP_REQUEST_LATE] = {-ETIMEDOUT, "the request times out, and may arrive later"},
    [HTTP_RESPONSE_SLOW] = {0, "the response is slow"},
};

/* A request with a fault. The plugin takes it for a struct mu_http_call. */
struct call {
    struct call *next;
    void (*on_done)(void *arg, const struct mu_http_answer *answer);
    void *arg;
    uint64_t delay_ms;
    struct mu_http_answer answer;
};

static const struct mu_host *host;
static struct mu_host real, faulty;
static enum http_fault (*choose_fault)(void);
static struct call *calls;
static struct mu_http_ask late[LATE_MAX];
static size_t late_count;

/* The copies stay until the process ends, which is soon. */
static void *keep(const void *bytes, size_t len)
{
    char *copy = mu_xcalloc(1, len + 1);
    return len > 0 ? memcpy(copy, bytes, len) : copy;
}

static const char *keep_text(const char *text)
{
    return text != NULL ? keep(text, strlen(text)) : NULL;
}

static const struct mu_http_header *keep_headers(const struct mu_http_header *v,
                                                 size_t count)
{
    struct mu_http_header *copy = keep(v, count * sizeof(*v));
    for (size_t i = 0; i < count; i++) {
        copy[i] = (struct mu_http_header){keep_text(v[i].name), keep_text(v[i].value)};
    }
    return copy;
}

static void on_due(void *arg)
{
    struct call *c = arg;
    c->on_done(c->arg, &c->answer);
}

static void on_response(void *arg, const struct mu_http_answer *answer)
{
    struct call *c = arg;
    if (c->answer.status == 0) {
        c->answer = *answer;
        c->answer.error_text = keep_text(answer->error_text);
        c->answer.headers = keep_headers(answer->headers, answer->header_count);
        c->answer.body = keep(answer->body, answer->body_len);
    }
    (void)host->timer_start(host, c->delay_ms, on_due, c);
}

static void hold_back(const struct mu_http_ask *ask)
{
    late[late_count++] =
        (struct mu_http_ask){.struct_size = sizeof(*ask),
                             .method = keep_text(ask->method),
                             .url = keep_text(ask->url),
                             .unix_socket = keep_text(ask->unix_socket),
                             .headers = keep_headers(ask->headers, ask->header_count),
                             .header_count = ask->header_count,
                             .body = keep(ask->body, ask->body_len),
                             .body_len = ask->body_len,
                             .max_body = ask->max_body};
}

static void set_failure(struct call *c, int status, const char *text)
{
    c->answer = (struct mu_http_answer){.status = status,
                                        .error_text = status < 0 ? text : NULL,
                                        .body = status < 0 ? "" : text,
                                        .body_len = status < 0 ? 0 : strlen(text)};
}

static int request(const struct mu_host *h,
                   const struct mu_http_ask *ask,
                   struct mu_http_call **out_call,
                   struct mu_error *err)
{
    bool is_stream = ask->on_data != NULL || ask->on_headers != NULL;
    enum http_fault fault = is_stream ? HTTP_INTACT : choose_fault();
    if (fault == HTTP_INTACT) {
        return real.http_request(h, ask, out_call, err);
    }
    trace("%s %s: %s", ask->method, ask->url, effects[fault].text);
    struct call *c = MU_NEW(struct call);
    *c = (struct call){.next = calls, .on_done = ask->on_done, .arg = ask->arg};
    calls = c;
    set_failure(c, effects[fault].status, effects[fault].text);
    if (out_call != NULL) {
        *out_call = (struct mu_http_call *)c;
    }
    if (fault == HTTP_RESPONSE_SLOW) {
        uint64_t most_ms = ask->timeout_ms > 0 ? ask->timeout_ms * 3 / 4 : SLOW_MS;
        c->delay_ms = most_ms < SLOW_MS ? most_ms : SLOW_MS;
    }
    if (fault == HTTP_RESPONSE_LOST || fault == HTTP_RESPONSE_SLOW) {
        struct mu_http_call *sent;
        struct mu_http_ask own = {0};
        memcpy(&own, ask,
               ask->struct_size < sizeof(own) ? ask->struct_size : sizeof(own));
        own.on_done = on_response;
        own.arg = c;
        return real.http_request(h, &own, &sent, err);
    }
    if (fault == HTTP_REQUEST_LATE && late_count < LATE_MAX) {
        hold_back(ask);
    }
    /* Not 0, so that a plugin that tries again at once does not fill the memory. */
    (void)h->timer_start(h, 1, on_due, c);
    return 0;
}

static void cancel(struct mu_http_call *call)
{
    for (struct call *c = calls; c != NULL; c = c->next) {
        if ((void *)c == (void *)call) {
            set_failure(c, -ECANCELED, "the request was cancelled");
            return;
        }
    }
    real.http_cancel(call);
}

void http_faults_begin(struct kit *k, enum http_fault (*choose)(void))
{
    faulty = real = *k->host;
    faulty.http_request = real.http_request != NULL ? request : NULL;
    faulty.http_cancel = real.http_cancel != NULL ? cancel : NULL;
    host = k->host = &faulty;
    choose_fault = choose;
}

static void on_delivered(void *is_done, const struct mu_http_answer *answer)
{
    (void)answer;
    kit_set_flag(is_done);
}

void http_faults_deliver(struct kit *k)
{
    while (late_count > 0) {
        struct mu_http_ask ask = late[--late_count];
        struct mu_http_call *call;
        bool is_done = false;
        ask.on_done = on_delivered;
        ask.arg = &is_done;
        trace("%s %s: the late request arrives", ask.method, ask.url);
        if (real.http_request(host, &ask, &call, NULL) == 0) {
            kit_await(k, &is_done, "the server");
        }
    }
}
