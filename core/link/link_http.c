/* See link_http.h. */
#include "link/link_http.h"

#include <errno.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

enum {
    CONNECT_TIMEOUT_MS = 5000,
    HEAD_MAX = 64 * 1024,
    UPGRADE_HEAD_MAX = 8 * 1024,
    TEXT_MAX = 1024
};

struct link_http {
    const struct mu_host *host;
    const struct link_http_events *events;
    void *arg;

    struct mu_stream *stream; /* NULL: there is no connection */
    char *address;
    struct plug_answer answer;
    bool is_open; /* the connection is established */

    bool is_busy;    /* there is a call */
    bool may_repeat; /* the connection is reused, and no byte of the answer has come */
    bool is_passed;  /* the body goes to events->data */
    struct mu_buf request;
    struct mu_timer *timer;
    char text[TEXT_MAX + 1];
    size_t text_len;
};

static void end_call(struct link_http *h)
{
    if (h->timer != NULL) {
        h->host->timer_cancel(h->host, mu_steal(&h->timer));
    }
    mu_buf_release(&h->request);
    h->is_busy = false;
    h->may_repeat = false;
}

/* h->answer stays, because this may run inside plug_answer_read(). */
void link_http_close(struct link_http *h)
{
    end_call(h);
    if (h->stream != NULL) {
        h->host->stream_close(mu_steal(&h->stream));
    }
}

static void fail(struct link_http *h, int status, const char *why)
{
    struct mu_error err;
    (void)mu_fail(&err, status, "%s", why);
    if (h->is_open) { /* otherwise `why` contains the address already */
        (void)mu_wrap(&err, status, "request to %s", h->address);
    }
    link_http_close(h);
    h->events->done(h->arg, status, err.text);
}

static void complete(struct link_http *h, bool may_stay)
{
    if (may_stay) {
        end_call(h);
    } else {
        link_http_close(h);
    }
    h->text[h->text_len] = '\0';
    h->events->done(h->arg, h->answer.status, h->text);
}

static void on_timeout(void *arg)
{
    struct link_http *h = arg;
    h->timer = NULL;
    fail(h, -ETIMEDOUT, "the answer takes too long");
}

static bool on_body(void *arg, const char *data, size_t len)
{
    struct link_http *h = arg;
    if (h->is_passed) {
        h->events->data(h->arg, data, len);
    } else {
        len = len < TEXT_MAX - h->text_len ? len : TEXT_MAX - h->text_len;
        memcpy(h->text + h->text_len, data, len);
        h->text_len += len;
    }
    return h->is_busy;
}

static void on_opened(void *arg)
{
    struct link_http *h = arg;
    h->is_open = true;
    /* If this fails, on_closed() follows. */
    (void)h->host->stream_write(h->stream, h->request.data, h->request.len);
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct link_http *h = arg;
    if (!h->is_busy) {
        link_http_close(h); /* the server must not send anything without a request */
        return;
    }
    /* Free the request: it is not repeated once the answer has begun, and a call may stay
     * open for months. */
    mu_buf_release(&h->request);
    h->may_repeat = false;
    enum plug_answer_step step = plug_answer_read(&h->answer, &data, &len);
    if (step == PLUG_ANSWER_HEAD && h->events->take != NULL) {
        end_call(h);
        h->events->take(h->arg, &h->answer, mu_steal(&h->stream), data, len);
        return;
    }
    if (step == PLUG_ANSWER_HEAD) {
        h->is_passed = h->events->head != NULL && h->events->head(h->arg, &h->answer);
        step = h->is_busy ? plug_answer_read(&h->answer, &data, &len) : step;
    }
    if (h->is_busy && step == PLUG_ANSWER_END) {
        /* Do not reuse the connection if unexpected bytes follow the answer. */
        complete(h, h->answer.may_stay && len == 0);
    } else if (h->is_busy && step == PLUG_ANSWER_INVALID) {
        fail(h, MU_E_PROTOCOL, h->answer.why);
    }
}

static int dial(struct link_http *h, struct mu_error *err);

static void on_closed(void *arg, int status, const char *why)
{
    struct link_http *h = arg;
    struct mu_error err;
    h->stream = NULL;
    if (h->may_repeat) {
        /* The server may close an idle connection at the moment when a request is sent.
         * It has then not read the request. */
        status = dial(h, &err);
        if (status < 0) {
            fail(h, status, err.text);
        }
    } else if (h->is_busy && status == 0 && plug_answer_finish(&h->answer)) {
        complete(h, false);
    } else if (h->is_busy) {
        fail(h, status < 0 ? status : -ECONNRESET, why);
    }
}

static int dial(struct link_http *h, struct mu_error *err)
{
    static const struct mu_stream_events events = {
        .struct_size = sizeof(events),
        .opened = on_opened,
        .data = on_data,
        .closed = on_closed,
    };
    h->is_open = false;
    h->may_repeat = false;
    plug_answer_release(&h->answer);
    plug_answer_init(&h->answer, h->events->take != NULL ? UPGRADE_HEAD_MAX : HEAD_MAX);
    h->answer.on_body = on_body;
    h->answer.arg = h;
    return h->host->stream_connect(h->host, h->address, CONNECT_TIMEOUT_MS, &events, h,
                                   &h->stream, err);
}

int link_http_send(struct link_http *h,
                   const char *address,
                   struct mu_buf *request,
                   uint64_t timeout_ms,
                   bool at_most_once,
                   struct mu_error *err)
{
    MU_PRE(!h->is_busy);
    int status = 0;
    if (h->stream != NULL && (at_most_once || strcmp(h->address, address) != 0)) {
        link_http_close(h);
    }
    h->request = *request;
    *request = (struct mu_buf){0};
    if (!mu_buf_ok(&h->request)) {
        status = mu_fail(err, MU_E_INVALID, "the request has an invalid field");
    } else if (h->stream != NULL) {
        h->may_repeat = true;
        on_opened(h);
    } else {
        free(h->address);
        h->address = mu_xstrdup(address);
        status = dial(h, err);
    }
    if (status < 0) {
        end_call(h);
        return status;
    }
    h->is_busy = true;
    h->text_len = 0;
    h->timer =
        timeout_ms > 0 ? h->host->timer_start(h->host, timeout_ms, on_timeout, h) : NULL;
    return 0;
}

bool link_http_is_busy(const struct link_http *h)
{
    return h->is_busy;
}

struct link_http *link_http_create(const struct mu_host *host,
                                   const struct link_http_events *events,
                                   void *arg)
{
    struct link_http *h = MU_NEW(struct link_http);
    h->host = host;
    h->events = events;
    h->arg = arg;
    return h;
}

void link_http_destroy(struct link_http *h)
{
    link_http_close(h);
    plug_answer_release(&h->answer);
    free(h->address);
    free(h);
}
