/* See incoming.h. */
#include "incoming.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "outgoing.h"

#define SILENCE_MS 5000u
#define PAUSE_MIN_MS 20u
#define PAUSE_MAX_MS 1000u
#define PAUSE_SELF_MS 30000u
#define ALIAS_MS 2000u /* see has_connected() */
/* The stream cannot be paused. So if more bytes wait, the limit of a slice does not
 * apply. */
#define BACKLOG_BYTES (8u * 1024 * 1024)

static void call(struct rlog_incoming *d);

static void incoming_free(struct rlog_incoming *d)
{
    struct rlog_links *l = d->links;
    l->host->timer_cancel(l->host, d->timer);
    l->host->timer_cancel(l->host, d->rest);
    mu_buf_release(&d->in);
    free(d);
}

/* Return true if the replica is connected through this address, or was until a moment
 * ago. A connection that was just lost counts too: when this master connects through a
 * second address, the replica ends the first connection (outgoing.c), and this master
 * soon restores it. */
static bool has_connected(const struct rlog_incoming *d, uint64_t id)
{
    const struct mu_host *host = d->links->host;
    return d->id == id ||
           (d->id == 0 && d->last_id == id && host->now_ms(host) - d->lost_ms < ALIAS_MS);
}

/* Find another address through which the same replica is connected. Only one address per
 * replica may be used, because two connections would end each other again and again. */
static const struct rlog_incoming *find_other(const struct rlog_incoming *d, uint64_t id)
{
    const struct rlog_incoming *other = d->links->incoming;
    while (other != NULL && (other == d || other->is_gone || !has_connected(other, id))) {
        other = other->next;
    }
    return id != 0 ? other : NULL;
}

static void on_pause_over(void *arg)
{
    struct rlog_incoming *d = arg;
    d->timer = NULL;
    /* The replica is still connected through its other address. Check again later. */
    if (find_other(d, d->alias_of) != NULL) {
        d->timer =
            d->links->host->timer_start(d->links->host, PAUSE_MAX_MS, on_pause_over, d);
        return;
    }
    call(d);
}

bool rlog_incoming_is_counted(const struct rlog_incoming *d)
{
    return !d->is_gone && !d->is_self && d->alias_of == 0;
}

static void tell_alias(struct rlog_incoming *d, const char *what, const char *other)
{
    if (!d->is_alias_logged) {
        d->is_alias_logged = true;
        d->links->host->log(d->links->host, MU_WARN, what, "log=%s address=%s same_as=%s",
                            d->links->name, d->address, other);
    }
}

static void on_silence(void *arg)
{
    struct rlog_incoming *d = arg;
    d->timer = NULL;
    d->links->host->http_cancel(d->call); /* on_done() follows and connects again */
}

/* Restart the timer that detects a silent stream. */
static void await_sign(struct rlog_incoming *d)
{
    const struct mu_host *host = d->links->host;
    host->timer_cancel(host, d->timer);
    d->timer = host->timer_start(host, SILENCE_MS, on_silence, d);
}

static void
on_headers(void *arg, int status, const struct mu_http_header *headers, size_t count)
{
    struct rlog_incoming *d = arg;
    const char *text = mu_http_header_get(headers, count, RLOG_REPLICA_HEADER);
    uint64_t id = text == NULL ? 0 : rlog_parse_id(text);
    if (d->is_gone || id == 0) {
        return;
    }
    const struct rlog_incoming *other = status == 200 ? find_other(d, id) : NULL;
    /* A refusal contains the replica's id, too. If this address leads to this master
     * itself, the request is refused, and the id in the refusal reveals that. */
    bool was_counted = rlog_incoming_is_counted(d);
    d->is_self = id == d->links->cfg.id;
    d->alias_of = other != NULL ? id : 0;
    if (rlog_incoming_is_counted(d) != was_counted) {
        d->links->cfg.known(d->links->cfg.arg);
    }
    if (status != 200) {
        return;
    }
    if (other != NULL) {
        tell_alias(
            d,
            "two addresses lead to the same replica (a master with two names, or a copy "
            "of its directory replicated_log): the second one is not used",
            other->address);
        /* on_done() follows. This address is tried again when the connection through the
         * other address is lost. */
        d->links->host->http_cancel(d->call);
        return;
    }
    d->id = id;
    d->pause_ms = PAUSE_MIN_MS;
    d->is_unreachable_logged = d->is_alias_logged = false;
    await_sign(d);
    rlog_outgoing_check(d->links, d->id);
}

static uint32_t frame_length(const struct mu_buf *in)
{
    const uint8_t *p = (const uint8_t *)in->data;
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 |
           (uint32_t)p[3] << 24;
}

static void on_rest(void *arg);

/* One read of the socket may cause thousands of calls, which share one slice. With
 * is_due, the first frame is not put off. */
static void pass_frames(struct rlog_incoming *d, bool is_due)
{
    struct rlog_links *l = d->links;
    const struct mu_host *host = l->host;
    size_t at = 0;
    while (d->in.len - at >= RLOG_FRAME_HEAD) {
        struct mu_buf rest = {.data = d->in.data + at, .len = d->in.len - at};
        size_t frame = frame_length(&rest);
        if (rest.len - RLOG_FRAME_HEAD < frame) {
            break;
        }
        if ((at > 0 || !is_due) && rest.len <= BACKLOG_BYTES / 2 &&
            !host->has_time(host)) {
            d->rest = d->rest != NULL ? d->rest : host->timer_start(host, 0, on_rest, d);
            break;
        }
        /* An empty frame is only a sign of life. message() may close the links or remove
         * this address, and in that case the remaining frames are dropped. */
        if (frame > 0 && !l->is_closing && !d->is_gone) {
            l->cfg.message(l->cfg.arg, d->id, rest.data + RLOG_FRAME_HEAD, frame);
        }
        at += RLOG_FRAME_HEAD + frame;
    }
    mu_buf_consume(&d->in, at);
}

static void on_rest(void *arg)
{
    struct rlog_incoming *d = arg;
    d->rest = NULL;
    d->links->host->begin_work(d->links->host, "messages of the replicated log");
    pass_frames(d, true);
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct rlog_incoming *d = arg;
    struct rlog_links *l = d->links;
    if (d->is_gone || d->id == 0) {
        return;
    }
    await_sign(d);
    /* The buffer is full, so the frame is longer than a valid one. on_done() connects
     * again. */
    if (mu_buf_append(&d->in, data, len) < 0) {
        l->host->http_cancel(d->call);
        return;
    }
    if (d->rest == NULL || d->in.len > BACKLOG_BYTES) {
        pass_frames(d, false);
    }
}

void rlog_incoming_maybe_closed(struct rlog_links *l)
{
    if (l->is_closing && l->incoming == NULL && l->closed_cb != NULL) {
        mu_cb cb = l->closed_cb;
        void *arg = l->closed_arg;
        free(l->name);
        free(l);
        cb(arg);
    }
}

static void incoming_remove(struct rlog_incoming *d)
{
    struct rlog_links *l = d->links;
    PLUG_UNLINK(&l->incoming, d);
    incoming_free(d);
    rlog_incoming_maybe_closed(l);
}

static void on_done(void *arg, const struct mu_http_answer *answer)
{
    struct rlog_incoming *d = arg;
    struct rlog_links *l = d->links;
    uint64_t id = d->id;
    d->call = NULL;
    d->id = 0;
    if (id != 0) {
        d->last_id = id;
        d->lost_ms = l->host->now_ms(l->host);
    }
    /* The next stream begins with a new frame. Frames that wait count as lost. */
    mu_buf_clear(&d->in);
    l->host->timer_cancel(l->host, d->timer);
    d->timer = NULL;
    if (d->is_gone) {
        incoming_remove(d);
        return;
    }
    if (d->alias_of != 0) { /* give the other address time to connect again */
        d->pause_ms = PAUSE_MAX_MS;
    }
    if (d->is_self) {
        tell_alias(d, "an address leads to this master itself",
                   l->host->master_address(l->host));
        d->pause_ms = PAUSE_SELF_MS;
    } else if (d->alias_of == 0 && id == 0 && d->pause_ms >= PAUSE_MAX_MS &&
               !d->is_unreachable_logged) {
        /* Log this only once, and only after several attempts. A master that is being
         * restarted does not need a warning. */
        d->is_unreachable_logged = true;
        char text[32];
        (void)snprintf(text, sizeof(text), "HTTP %d", answer->status);
        l->host->log(l->host, MU_WARN, "another master's log cannot be reached",
                     "log=%s address=%s error=%s", l->name, d->address,
                     answer->error_text != NULL ? answer->error_text : text);
    }
    d->timer = l->host->timer_start(l->host, d->pause_ms, on_pause_over, d);
    d->pause_ms = 2 * d->pause_ms > PAUSE_MAX_MS ? PAUSE_MAX_MS : 2 * d->pause_ms;
    if (id != 0) {
        rlog_outgoing_check(l, id);
    }
}

static void call(struct rlog_incoming *d)
{
    struct rlog_links *l = d->links;
    char url[RLOG_ADDRESS_MAX * 2 + 160];
    (void)snprintf(url, sizeof(url), "http://%s/api/v1/log/%s?id=%" PRIu64 "&address=%s",
                   d->address, l->name, l->cfg.id, l->host->master_address(l->host));
    const struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "GET",
        .url = url,
        /* The stream has no end, so only the connection has a time limit. await_sign()
         * notices a stream that is dead. */
        .connect_timeout_ms = 2000,
        .on_headers = on_headers,
        .on_data = on_data,
        .on_done = on_done,
        .arg = d,
        .at_most_once = true,
        .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER,
    };
    struct mu_error err;
    if (l->host->http_request(l->host, &ask, &d->call, &err) < 0) {
        l->host->log(l->host, MU_WARN, "another master's log cannot be asked",
                     "log=%s address=%s error=%s", l->name, d->address, err.text);
        d->timer = l->host->timer_start(l->host, PAUSE_MAX_MS, on_pause_over, d);
    } else {
        await_sign(d); /* the host may die after its kernel has accepted the request */
    }
}

void rlog_incoming_begin(struct rlog_links *l, const char *address)
{
    const char *own = l->host->master_address(l->host);
    size_t len = strlen(address);
    bool is_there = len >= RLOG_ADDRESS_MAX || (own != NULL && strcmp(own, address) == 0);
    for (const struct rlog_incoming *d = l->incoming; d != NULL; d = d->next) {
        is_there = is_there || (!d->is_gone && strcmp(d->address, address) == 0);
    }
    if (is_there) {
        return;
    }
    struct rlog_incoming *d = plug_alloc(sizeof(*d));
    *d =
        (struct rlog_incoming){.next = l->incoming, .links = l, .pause_ms = PAUSE_MIN_MS};
    memcpy(d->address, address, len);
    mu_buf_init(&d->in, RLOG_FRAME_MAX + 1024 * 1024);
    l->incoming = d;
    call(d);
}

void rlog_incoming_end(struct rlog_incoming *d)
{
    struct rlog_links *l = d->links;
    uint64_t id = d->id;
    d->is_gone = true;
    /* Clear d->id first. rlog_outgoing_check() then finds no incoming stream from this
     * replica, and reports the replica as down. */
    d->id = 0;
    if (id != 0) {
        rlog_outgoing_check(l, id);
    }
    if (d->call != NULL) {
        l->host->http_cancel(d->call); /* on_done() follows and removes it */
    } else {
        incoming_remove(d);
    }
}
