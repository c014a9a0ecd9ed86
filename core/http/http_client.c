/* See http_client.h. This file starts and ends the calls, and client/http_call.c handles
 * a single call.
 *
 * libcurl forbids calls of its multi interface from its own callbacks, but users call
 * this client from inside these callbacks. So the functions that start, cancel and close
 * only set a flag and start the idle handle. pump() does the work later, and runs only
 * from callbacks of libuv. */
#include "http/http_client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/client/http_call.h"
#include "system/curl_loop.h"
#include "system/turns.h"

enum { IDLE_MAX = 64 }; /* idle connections to keep */

struct http_client {
    struct curl_loop *curl;        /* NULL: already closing */
    const struct tls_context *tls; /* for requests to members; NULL: no TLS */
    struct mu_list calls;          /* queued and running, oldest first */
    size_t queued_count, cancelled_count;
    uv_idle_t idle;      /* active while pump() has work */
    unsigned parts_open; /* idle and curl, until both are closed */
    bool closing;
    mu_cb close_cb;
    void *close_arg;
};

/* ---- pump ---- */

static struct mu_http_call *call_of(struct mu_list *node)
{
    return mu_list_entry(node, struct mu_http_call, link);
}

/* Take the call out of libcurl and call its on_done. */
static void end_call(struct http_client *c, struct mu_http_call *call, CURLcode result)
{
    /* Remove the easy handle from the multi handle first, because http_call_end() frees
     * the easy handle. */
    if (call->state == CALL_RUNNING) {
        CURLMcode status = curl_multi_remove_handle(curl_loop_multi(c->curl), call->easy);
        MU_ASSERT(status == CURLM_OK);
    } else {
        c->queued_count--;
    }
    c->cancelled_count -= call->cancelled ? 1 : 0;
    TURN_CALL(call->ask.on_done, http_call_end(call, result));
}

/* End only one cancelled call, because its on_done may change the list of calls. */
static bool end_one_cancelled(struct http_client *c)
{
    mu_list_foreach (node, &c->calls) {
        struct mu_http_call *call = call_of(node);
        if (call->cancelled) {
            end_call(c, call, CURLE_ABORTED_BY_CALLBACK);
            return true;
        }
    }
    return false;
}

static void start_queued(struct http_client *c)
{
    mu_list_foreach (node, &c->calls) {
        struct mu_http_call *call = call_of(node);
        /* end_one_cancelled() ends the cancelled calls, which need no connection. */
        if (call->state == CALL_QUEUED && !call->cancelled) {
            CURLMcode status =
                curl_multi_add_handle(curl_loop_multi(c->curl), call->easy);
            MU_ASSERT(status == CURLM_OK);
            call->state = CALL_RUNNING;
            c->queued_count--;
        }
    }
}

static void start_again(const struct http_client *c, const struct mu_http_call *call)
{
    CURLM *multi = curl_loop_multi(c->curl);
    CURLMcode status = curl_multi_remove_handle(multi, call->easy);
    status = status != 0 ? status : curl_multi_add_handle(multi, call->easy);
    MU_ASSERT(status == CURLM_OK);
}

static bool end_one_finished(struct http_client *c)
{
    int left;
    for (;;) {
        CURLMsg *m = curl_multi_info_read(curl_loop_multi(c->curl), &left);
        if (m == NULL) {
            return false;
        }
        if (m->msg == CURLMSG_DONE) {
            struct mu_http_call *call = NULL;
            CURLcode result = m->data.result; /* m becomes invalid in end_call() */
            (void)curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &call);
            if (http_call_tries_plain(call, result)) {
                start_again(c, call);
            } else {
                end_call(c, call, result);
            }
            return true;
        }
    }
}

static void on_part_closed(void *arg)
{
    struct http_client *c = arg;
    if (--c->parts_open > 0) {
        return;
    }
    mu_cb cb = c->close_cb;
    void *cb_arg = c->close_arg;
    free(c);
    cb(cb_arg);
}

static void on_idle_closed(uv_handle_t *h)
{
    on_part_closed(h->data);
}

/* All calls have ended: close the handles. */
static void close_all(struct http_client *c)
{
    struct curl_loop *curl = c->curl;
    /* From here on, pump() and wake() do nothing. */
    c->curl = NULL;
    c->parts_open = 2;
    curl_loop_close(curl, on_part_closed, c);
    uv_close((uv_handle_t *)&c->idle, on_idle_closed);
}

static void pump(void *arg)
{
    struct http_client *c = arg;
    if (c->curl == NULL) {
        return;
    }
    /* End one call at a time, because its on_done may start and cancel others. */
    while (end_one_finished(c)) {
    }
    while (c->cancelled_count > 0 && end_one_cancelled(c)) {
    }
    if (c->queued_count > 0) {
        start_queued(c);
    }
    if (c->closing && mu_list_empty(&c->calls)) {
        close_all(c);
    } else if (c->queued_count == 0 && c->cancelled_count == 0) {
        /* An active idle handle keeps the loop from sleeping. */
        (void)uv_idle_stop(&c->idle); /* always 0 */
    }
}

static void on_idle(uv_idle_t *idle)
{
    pump(idle->data);
}

static void wake(struct http_client *c)
{
    /* After close_all(), the idle handle is closing, and must not be started again. */
    if (c->curl != NULL) {
        (void)uv_idle_start(&c->idle, on_idle); /* fails only without a callback */
    }
}

/* ---- the public functions ---- */

int http_client_create(uv_loop_t *loop,
                       const struct tls_context *tls,
                       struct http_client **out,
                       struct mu_error *err)
{
    struct http_client *c = MU_NEW(struct http_client);
    int status = curl_loop_create(loop, IDLE_MAX, pump, c, &c->curl, err);
    if (status < 0) {
        free(c);
        return status;
    }
    c->tls = tls;
    mu_list_init(&c->calls);
    (void)uv_idle_init(loop, &c->idle); /* always 0 */
    c->idle.data = c;
    *out = c;
    return 0;
}

int http_client_request(struct http_client *c,
                        const struct mu_http_ask *ask,
                        struct mu_http_call **out_call,
                        struct mu_error *err)
{
    MU_PRE(ask->on_done != NULL);
    if (c->closing) {
        return mu_fail(err, -ECANCELED, "the http client is closing");
    }
    struct mu_http_call *call;
    int status = http_call_create(c, c->tls, ask, &call, err);
    if (status < 0) {
        return mu_wrap(err, status, "http request");
    }
    mu_list_append(&c->calls, &call->link);
    c->queued_count++;
    wake(c);
    if (out_call != NULL) {
        *out_call = call;
    }
    return 0;
}

void http_client_cancel(struct mu_http_call *call)
{
    if (call == NULL || call->cancelled || call->state == CALL_ENDED) {
        return;
    }
    /* The caller may be a callback of libcurl, where the transfer cannot be ended. */
    call->cancelled = true;
    call->client->cancelled_count++;
    wake(call->client);
}

void http_client_close(struct http_client *c, mu_cb cb, void *arg)
{
    MU_PRE(!c->closing && cb != NULL);
    c->closing = true;
    c->close_cb = cb;
    c->close_arg = arg;
    mu_list_foreach (node, &c->calls) {
        http_client_cancel(call_of(node));
    }
    /* pump() ends the cancelled calls, and then closes the handles. */
    wake(c);
}
