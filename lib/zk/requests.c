/* See requests.h. */
#include "requests.h"

#include "answers.h"
#include "common/alloc.h"
#include "watches.h"

/* ---- asking ---- */

struct zks_pending *
zks_request_begin(struct zks *s, int32_t code, zks_answer_cb cb, void *arg)
{
    struct zks_pending *p = plug_alloc(sizeof(*p));
    p->cb = cb;
    p->arg = arg;
    p->code = code;
    /* Numbers of 0 and below have a special meaning. See enum zkp_number. */
    s->number = s->number == INT32_MAX ? 1 : s->number + 1;
    p->number = s->number;
    mu_buf_init(&p->frame, INT32_MAX);
    zkp_begin(&p->frame, p->number, code);
    return p;
}

static void send_one(struct zks *s, struct zks_pending *p)
{
    zkl_send(s->link, &p->frame);
    mu_buf_release(&p->frame);
}

static void on_refusal(void *arg);

void zks_request_submit(struct zks *s, struct zks_pending *p)
{
    zkp_end(&p->frame);
    if (s->state == ZKS_CONNECTING) {
        /* There is no session. Answer from a timer, because the callback must not run
         * inside the caller's request. */
        *s->refused_end = p;
        s->refused_end = &p->next;
        if (s->refusal == NULL) {
            s->refusal = s->host->timer_start(s->host, 0, on_refusal, s);
        }
        return;
    }
    *s->pending_end = p;
    s->pending_end = &p->next;
    if (zkl_is_up(s->link)) {
        send_one(s, p);
    }
}

void zks_send_waiting(struct zks *s)
{
    for (struct zks_pending *p = s->pending; p != NULL; p = p->next) {
        if (p->frame.len > 0) {
            send_one(s, p);
        }
    }
}

/* ---- answering ---- */

/* Remove the first request from its list, and then call its callback, which may make
 * requests or restart or close the session. */
static void answer_first(struct zks_pending **list,
                         struct zks_pending ***end,
                         const struct zks_answer *a)
{
    struct zks_pending *p = *list;
    *list = p->next;
    if (p->next == NULL) {
        *end = list;
    }
    zks_answer_cb cb = p->cb;
    void *arg = p->arg;
    mu_buf_release(&p->frame);
    free(p->watch);
    free(p);
    cb(arg, a);
}

static void answer_refused(struct zks *s, int rc)
{
    const struct zks_answer a = {.rc = rc, .data = ""};
    while (s->refused != NULL) {
        answer_first(&s->refused, &s->refused_end, &a);
    }
}

static void on_refusal(void *arg)
{
    struct zks *s = arg;
    s->refusal = NULL;
    /* The callbacks may make new requests. The next call of this function answers the new
     * requests, so stop at the request that is last in the list now. */
    struct zks_pending *last = NULL;
    for (struct zks_pending *p = s->refused; p != NULL; p = p->next) {
        last = p;
    }
    const struct zks_answer a = {.rc = ZINVALIDSTATE, .data = ""};
    for (bool more = last != NULL; more && s->refused != NULL;) {
        more = s->refused != last;
        answer_first(&s->refused, &s->refused_end, &a);
    }
}

void zks_answer_sent(struct zks *s, int rc)
{
    const struct zks_answer a = {.rc = rc, .data = ""};
    while (s->pending != NULL && s->pending->frame.len == 0) {
        answer_first(&s->pending, &s->pending_end, &a);
    }
}

void zks_answer_all(struct zks *s, int rc)
{
    const struct zks_answer a = {.rc = rc, .data = ""};
    while (s->pending != NULL) {
        answer_first(&s->pending, &s->pending_end, &a);
    }
    if (s->is_closing) {
        /* Answer the refused requests now, because their timer would fire after the
         * session is freed. */
        s->host->timer_cancel(s->host, s->refusal);
        s->refusal = NULL;
        answer_refused(s, rc);
    }
}

static bool receive_change(struct zks *s, struct zkp_reader *r)
{
    size_t len;
    int32_t type = zkp_get_int(r);
    /* The state of the session. Ignore it: the session must be connected, because this
     * event has arrived. */
    (void)zkp_get_int(r);
    const char *path = zkp_get_data(r, &len);
    if (!r->is_bad && zks_watch_remove_fired(s, type, path) && s->was_ready) {
        s->events->changed(s->arg, type, path);
    }
    return !r->is_bad;
}

bool zks_receive(struct zks *s, char *frame, size_t len)
{
    struct zkp_reader r = {.at = frame, .left = len};
    int32_t number = zkp_get_int(&r);
    /* Skip the change number (zxid), because link.c has already handled it. */
    (void)zkp_get_long(&r);
    struct zks_answer a = {.rc = zkp_get_int(&r), .data = ""};
    if (number == ZKP_NUMBER_EVENT) {
        return receive_change(s, &r);
    }
    if (number < 0) {
        return !r.is_bad; /* the answer to zks_watch_again() */
    }
    struct zks_pending *p = s->pending;
    if (p == NULL || p->frame.len > 0 || p->number != number) {
        /* Servers answer in order, so any other number means that this connection cannot
         * be trusted. */
        return false;
    }
    zks_answer_decode(&r, p->code, &a);
    if (!r.is_bad) {
        if (p->watch != NULL) {
            /* Record the watch first, because answer_first() frees the request. */
            zks_watch_add(s, p->code, a.rc, p->watch);
        }
        answer_first(&s->pending, &s->pending_end, &a);
    }
    free((void *)(uintptr_t)a.children);
    return !r.is_bad;
}
