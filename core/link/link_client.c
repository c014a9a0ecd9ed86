/* See link_client.h.
 *
 * The states are IDLE (no master is known), OFFERED (`up` was called, nothing was sent
 * yet), OPENING (the request for the stream was sent), OPEN (the stream's id is known)
 * and WAITING (the pause before the next OFFERED).
 *
 * There are at most two HTTP calls, one for the stream and one that posts messages. Both
 * are cancelled when the link is dropped. The on_done callback of a cancelled call still
 * runs later. It finds that its call is not the current one, and only frees the call. */
#include "link/link_client.h"

#include <errno.h>

#include "base/alloc.h"
#include "base/check.h"
#include "codec/message_json.h"
#include "codec/recordio.h"
#include "link/link_http.h"

#define BACKOFF_MIN_MS 20u /* a new leader may not know yet that it leads */
#define BACKOFF_MAX_MS 2000u
#define POST_TIMEOUT_MS 30000u
/* How long to wait for a leader that a redirect has named. That leader may be frozen.
 * Without a time limit the client would wait forever, because it may get no notice of the
 * next leader. */
#define FOLLOW_TIMEOUT_MS 10000u
/* How long a new leader may need to learn that it leads. */
#define UNAWARE_MS 1000u
/* Many agents learn of a new leader at the same time. Spread their requests over a time
 * that is too short to matter. */
#define SPREAD_MS 10u

#define REFUSAL_MAX 1024u

enum link_state { LINK_IDLE, LINK_OFFERED, LINK_OPENING, LINK_OPEN, LINK_WAITING };

/* One HTTP call to the master. */
struct call {
    struct link_client *client;
    struct link_call *http;
    struct mu_buf refusal; /* body of an error answer */
};

struct link_client {
    const struct mu_host *host;
    struct link_http *http;
    const struct link_client_events *events;
    const struct link_dialect *dialect;
    void *arg;
    enum link_state state;
    char *master;   /* from link_client_set_master, or NULL */
    char *redirect; /* the leader that a 307 has named, for the next attempt */
    char *target;   /* the server of the current stream, which also gets the posts */
    char *deposed;  /* the previous value of `master`, or NULL */
    uint64_t link;  /* the current number */
    uint64_t backoff_ms;
    struct mu_timer *timer;
    struct call *stream, *post; /* NULL: no such call for the current link */
    size_t calls;               /* all unfinished calls, also cancelled ones */
    char stream_id[64];
    struct recordio_decoder decoder;
    struct mu_buf queue; /* encoded messages for the next calls */
    size_t queue_at;     /* the offset of the first unsent message in `queue` */
    /* Messages are numbered from 1 as they are queued. `queued` is the number of the last
     * queued message, and `sent` is the number of the last sent message. last_once is the
     * number of the last message that the master must not get twice. */
    uint64_t queued, sent, last_once;
    bool stopping;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static void encode_for_agent(void *arg, struct mu_buf *out, const struct mu_msg *msg)
{
    (void)arg;
    message_encode(out, msg);
}

static int decode_for_agent(
    void *arg, const char *data, size_t len, struct mu_msg *out, struct mu_error *err)
{
    (void)arg;
    return message_decode(data, len, out, err);
}

static const struct link_dialect of_agents = {
    .path = "/api/v1/agent-link", .encode = encode_for_agent, .decode = decode_for_agent};

static void post_queue(struct link_client *c);
static void offer(struct link_client *c);

/* Keep the start of the body of an error answer, up to REFUSAL_MAX bytes. */
static void keep_refusal(struct call *call, const char *data, size_t len)
{
    size_t space = REFUSAL_MAX - call->refusal.len;
    (void)mu_buf_append(&call->refusal, data, len < space ? len : space); /* it fits */
}

static void call_free(struct call *call)
{
    mu_buf_release(&call->refusal);
    free(call);
}

static void maybe_stopped(struct link_client *c)
{
    if (c->stopping && c->calls == 0 && c->stopped_cb != NULL) {
        mu_cb cb = c->stopped_cb;
        c->stopped_cb = NULL;
        cb(c->stopped_arg);
    }
}

static void cancel(struct call **slot)
{
    if (*slot != NULL) {
        link_http_cancel((*slot)->http);
        *slot = NULL;
    }
}

static void on_backoff(void *arg)
{
    struct link_client *c = arg;
    c->timer = NULL;
    offer(c);
}

static void set_timer(struct link_client *c, uint64_t delay_ms, mu_cb cb)
{
    c->host->timer_cancel(c->host, c->timer);
    c->timer = c->host->timer_start(c->host, delay_ms, cb, c);
}

static void clear_timer(struct link_client *c)
{
    c->host->timer_cancel(c->host, c->timer);
    c->timer = NULL;
}

static void try_in(struct link_client *c, uint64_t delay_ms)
{
    set_timer(c, delay_ms, on_backoff);
}

/* Wait for a random time between half of the pause and the whole pause, so that agents
 * that lost their master together do not return together. Then double the pause. */
static void try_after_backoff(struct link_client *c)
{
    uint64_t half = c->backoff_ms / 2;
    try_in(c, half + c->host->random(c->host) % (half + 1));
    c->backoff_ms =
        c->backoff_ms * 2 > BACKOFF_MAX_MS ? BACKOFF_MAX_MS : c->backoff_ms * 2;
}

/* Close the current link and report it with `down`. Then wait for the next attempt, or
 * stay idle if no master is known. */
static void drop(struct link_client *c, const char *why)
{
    bool was_up =
        c->state == LINK_OFFERED || c->state == LINK_OPENING || c->state == LINK_OPEN;
    uint64_t link = c->link;
    cancel(&c->stream);
    cancel(&c->post);
    clear_timer(c);
    mu_buf_clear(&c->queue);
    c->queue_at = 0;
    c->sent = c->queued;
    c->stream_id[0] = '\0';
    c->state = LINK_IDLE;
    if (c->stopping) {
        return;
    }
    if (c->master != NULL) {
        bool follows = c->redirect != NULL && c->backoff_ms == BACKOFF_MIN_MS;
        c->state = LINK_WAITING;
        try_after_backoff(c);
        /* Follow the first redirect without a pause. Pause before following further
         * redirects, because two masters may redirect to each other. */
        if (follows) {
            try_in(c, 0);
        }
    }
    if (was_up) {
        c->events->down(c->arg, link, why);
    }
}

static void offer(struct link_client *c)
{
    c->state = LINK_OFFERED;
    c->link++;
    c->events->up(c->arg, c->link);
}

static void on_silence(void *arg)
{
    struct link_client *c = arg;
    c->timer = NULL;
    drop(c, "the leader that the master named does not answer");
}

static bool is_at(const char *address, const char *host_port)
{
    return address != NULL && host_port != NULL && strcmp(address, host_port) == 0;
}

/* A new leader that does not know yet that it leads redirects to the old leader, which
 * may be frozen. Ignore such a redirect for a while, so that the agent asks the new
 * leader again. */
static void take_redirect(struct link_client *c, const char *location)
{
    const char *at = strstr(location, "//");
    at = at == NULL ? location : at + 2;
    free(c->redirect);
    c->redirect = mu_xstrndup(at, strcspn(at, "/"));
    if (is_at(c->redirect, c->deposed) && c->backoff_ms <= UNAWARE_MS) {
        free(mu_steal(&c->redirect));
    }
}

static int on_record(void *arg, const char *data, size_t len)
{
    struct link_client *c = arg;
    uint64_t link = c->link;
    struct mu_msg m;
    struct mu_error err;
    int rc = c->dialect->decode(c->dialect->arg, data, len, &m, &err);
    if (rc < 0) {
        c->host->log(c->host, MU_WARN, "link: bad message from the master", "error=%s",
                     err.text);
        return rc;
    }
    /* The decoder returns MU_MSG_NONE for an unknown message type, which a newer master
     * may send. */
    if (m.type == MU_MSG_NONE) {
        mu_msg_release(&m);
        return 0;
    }
    c->events->message(c->arg, link, &m);
    mu_msg_release(&m);
    /* The agent's state machine may have dropped the link while it handled the
     * message. */
    return c->link == link && c->state == LINK_OPEN ? 0 : -ECANCELED;
}

static void on_stream_headers(void *arg,
                              int status,
                              const struct mu_http_header *headers,
                              size_t count)
{
    struct call *call = arg;
    struct link_client *c = call->client;
    if (call != c->stream) {
        return;
    }
    const char *id = mu_http_header_get(headers, count, "Mesos-Stream-Id");
    const char *location = mu_http_header_get(headers, count, "Location");
    /* A master that does not lead answers 307 and names the leader. */
    if (status == 200 && id != NULL && strlen(id) < sizeof(c->stream_id)) {
        memcpy(c->stream_id, id, strlen(id) + 1);
        c->state = LINK_OPEN;
        c->backoff_ms = c->dialect->has_welcome ? c->backoff_ms : BACKOFF_MIN_MS;
        clear_timer(c);
        post_queue(c);
    } else if (status == 307 && location != NULL) {
        take_redirect(c, location);
    }
}

static void on_stream_data(void *arg, const char *data, size_t len)
{
    struct call *call = arg;
    struct link_client *c = call->client;
    if (call == c->stream && c->state == LINK_OPENING) {
        keep_refusal(call, data, len);
    }
    if (call != c->stream || c->state != LINK_OPEN) {
        return; /* the body of an error answer, or a link that was dropped */
    }
    struct mu_error err;
    int rc = recordio_decoder_feed(&c->decoder, data, len, on_record, c, &err);
    if (rc < 0 && rc != -ECANCELED && call == c->stream) {
        drop(c, err.text);
    }
}

static void on_stream_done(void *arg, const struct mu_http_answer *answer)
{
    struct call *call = arg;
    struct link_client *c = call->client;
    c->calls--;
    if (call == c->stream) {
        c->stream = NULL;
        struct mu_buf why;
        mu_buf_init(&why, 512 + REFUSAL_MAX);
        if (answer->status < 0) {
            mu_buf_printf(&why, "%s",
                          answer->error_text == NULL ? mu_strerror(answer->status)
                                                     : answer->error_text);
        } else if (c->state == LINK_OPEN) {
            mu_buf_puts(&why, "the master ended the stream");
        } else {
            mu_buf_printf(&why, "the master answered %d%s%s", answer->status,
                          call->refusal.len > 0 ? ": " : "", mu_buf_str(&call->refusal));
        }
        drop(c, mu_buf_str(&why));
        mu_buf_release(&why);
    }
    call_free(call);
    maybe_stopped(c);
}

static void on_post_data(void *arg, const char *data, size_t len)
{
    keep_refusal(arg, data, len);
}

/* True if the next message can follow on this link. */
static bool can_go_on(const struct link_client *c, const struct call *call, int status)
{
    const struct link_dialect *d = c->dialect;
    return status == 202 ||
           (status > 0 && d->is_only_refused != NULL &&
            d->is_only_refused(d->arg, status, mu_buf_str(&call->refusal)));
}

static void on_post_done(void *arg, const struct mu_http_answer *answer)
{
    struct call *call = arg;
    struct link_client *c = call->client;
    c->calls--;
    if (call == c->post) {
        c->post = NULL;
        if (can_go_on(c, call, answer->status)) {
            post_queue(c);
        } else {
            /* A message may be lost. On a new link, the agent registers again and both
             * sides compare their states. */
            struct mu_buf why;
            mu_buf_init(&why, 512 + REFUSAL_MAX);
            mu_buf_puts(&why, answer->status < 0 && answer->error_text != NULL
                                  ? answer->error_text
                                  : "the master refused a message");
            mu_buf_printf(&why, "%s%s", call->refusal.len > 0 ? ": " : "",
                          mu_buf_str(&call->refusal));
            drop(c, mu_buf_str(&why));
            mu_buf_release(&why);
        }
    }
    call_free(call);
    maybe_stopped(c);
}

/* Return the body of the next call: all waiting messages, or with has_single_calls only
 * the first message without its length prefix. The result points into the queue. */
static struct mu_buf next_body(struct link_client *c)
{
    struct mu_buf body = c->queue;
    size_t end = c->queue.len;
    c->sent = c->dialect->has_single_calls ? c->sent + 1 : c->queued;
    body.data += c->queue_at;
    if (c->dialect->has_single_calls) {
        size_t len = 0;
        for (; *body.data != '\n'; body.data++) { /* as recordio_encode() wrote it */
            len = len * 10 + (size_t)(*body.data - '0');
        }
        body.data++;
        end = (size_t)(body.data - c->queue.data) + len;
    }
    body.len = end - (size_t)(body.data - c->queue.data);
    c->queue_at = end;
    return body;
}

/* Remove the sent messages from the queue by moving the unsent messages to the front.
 * Moving is expensive for a long queue, so wait until the unsent messages are at most
 * half of the queue. */
static void forget_sent(struct link_client *c)
{
    size_t left = c->queue.len - c->queue_at;
    if (left <= c->queue_at) {
        memmove(c->queue.data, c->queue.data + c->queue_at, left);
        c->queue.len = left;
        c->queue_at = 0;
    }
}

/* Send the messages that wait, either with the request that opens the stream or in a
 * post. */
static void start_call(struct link_client *c, bool is_stream)
{
    /* Use a redirect only once, because the leader may have changed when the next attempt
     * begins. */
    if (is_stream) {
        free(c->target);
        c->target = c->redirect != NULL ? mu_steal(&c->redirect) : mu_xstrdup(c->master);
    }
    struct mu_buf url;
    mu_buf_init(&url, 1024);
    mu_buf_printf(&url, "http://%s%s", c->target, c->dialect->path);
    struct call *call = MU_NEW(struct call);
    *call = (struct call){.client = c};
    mu_buf_init(&call->refusal, REFUSAL_MAX);
    const struct mu_http_header headers[] = {
        {"Content-Type", "application/json"},
        {"Accept", "application/json"},
        {"Mesos-Stream-Id", c->stream_id},
    };
    const struct mu_buf body = next_body(c); /* a part of the queue */
    struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "POST",
        .url = mu_buf_str(&url),
        .headers = headers,
        .header_count = is_stream ? 2 : 3,
        .body = body.data,
        .body_len = body.len,
        /* The stream stays open as long as the link, so it has no time limit. */
        .timeout_ms = is_stream ? 0 : POST_TIMEOUT_MS,
        .on_headers = is_stream ? on_stream_headers : NULL,
        .on_data = is_stream ? on_stream_data : on_post_data,
        .on_done = is_stream ? on_stream_done : on_post_done,
        .arg = call,
        .bits = MU_HTTP_AS_MEMBER,
        /* A reused connection can break before the answer arrives. The HTTP client then
         * sends the call a second time, unless we forbid it. */
        .at_most_once = c->sent <= c->last_once,
    };
    struct mu_error err;
    int rc = link_http_post(c->http, &ask, &call->http, &err);
    mu_buf_release(&url);
    if (rc < 0) {
        call_free(call);
        drop(c, err.text);
        return;
    }
    forget_sent(c);
    c->calls++;
    if (is_stream) {
        c->stream = call;
        c->state = LINK_OPENING;
        recordio_decoder_release(&c->decoder);
        recordio_decoder_init(&c->decoder, MU_MESSAGE_MAX);
        if (!is_at(c->target, c->master)) {
            set_timer(c, FOLLOW_TIMEOUT_MS, on_silence);
        }
    } else {
        c->post = call;
    }
}

static void post_queue(struct link_client *c)
{
    if (c->state == LINK_OPEN && c->post == NULL && c->queue.len > 0) {
        start_call(c, false);
    }
}

struct link_client *link_client_create(const struct mu_host *host,
                                       const struct link_client_events *events,
                                       void *arg)
{
    struct link_client *c = MU_NEW(struct link_client);
    *c = (struct link_client){.host = host,
                              .http = link_http_create(host),
                              .events = events,
                              .arg = arg,
                              .backoff_ms = BACKOFF_MIN_MS,
                              .dialect = &of_agents};
    recordio_decoder_init(&c->decoder, MU_MESSAGE_MAX);
    mu_buf_init(&c->queue, MU_MESSAGE_MAX);
    return c;
}

void link_client_set_dialect(struct link_client *c, const struct link_dialect *dialect)
{
    MU_PRE(c->master == NULL);
    c->dialect = dialect;
}

/* The election has named the same address again. An open stream stays: if the master's
 * process has died, the stream ends by itself. If the client waits for the next attempt,
 * it tries at once. */
static void renew(struct link_client *c)
{
    if (c->state == LINK_WAITING && !c->stopping) {
        c->backoff_ms = BACKOFF_MIN_MS;
        try_in(c, c->host->random(c->host) % (SPREAD_MS + 1));
    }
}

void link_client_set_master(struct link_client *c, const char *host_port)
{
    if (host_port == NULL ? c->master == NULL : is_at(c->master, host_port)) {
        renew(c);
        return;
    }
    bool is_followed = (c->state == LINK_OPENING || c->state == LINK_OPEN) &&
                       is_at(c->target, host_port); /* a redirect has led there already */
    bool is_first = c->master == NULL;
    if (c->master != NULL) {
        free(c->deposed);
        c->deposed = c->master;
    }
    c->master = mu_xstrdup(host_port);
    free(c->redirect);
    c->redirect = NULL;
    c->backoff_ms = BACKOFF_MIN_MS;
    if (is_followed) {
        clear_timer(c);
        return;
    }
    drop(c, host_port == NULL ? "no master is known" : "another master leads");
    if (c->master != NULL && !c->stopping) {
        try_in(c, is_first ? 0 : c->host->random(c->host) % (SPREAD_MS + 1));
    }
}

const char *link_client_master(const struct link_client *c)
{
    bool is_up = c->state == LINK_OPENING || c->state == LINK_OPEN;
    return is_up ? c->target : c->master;
}

void link_client_send(struct link_client *c, uint64_t link, const struct mu_msg *msg)
{
    if (link != c->link || c->state == LINK_IDLE || c->state == LINK_WAITING) {
        return;
    }
    struct mu_buf body;
    mu_buf_init(&body, MU_MESSAGE_MAX);
    c->dialect->encode(c->dialect->arg, &body, msg);
    recordio_encode(&c->queue, mu_buf_str(&body), body.len);
    bool fits = mu_buf_ok(&body) && mu_buf_ok(&c->queue);
    mu_buf_release(&body);
    c->queued++;
    if (c->dialect->is_once != NULL && c->dialect->is_once(msg)) {
        c->last_once = c->queued;
    }
    if (!fits) {
        drop(c, "the link's send queue is full");
    } else if (c->state == LINK_OFFERED) {
        start_call(c, true);
    } else {
        post_queue(c);
    }
}

void link_client_on_welcome(struct link_client *c)
{
    c->backoff_ms = BACKOFF_MIN_MS;
}

void link_client_reconnect(struct link_client *c, uint64_t link)
{
    if (link == c->link) {
        drop(c, "asked to reconnect");
    }
}

static void on_stop_turn(void *arg)
{
    struct link_client *c = arg;
    c->timer = NULL;
    maybe_stopped(c);
}

void link_client_stop(struct link_client *c, mu_cb cb, void *arg)
{
    MU_PRE(!c->stopping);
    c->stopping = true;
    c->stopped_cb = cb;
    c->stopped_arg = arg;
    drop(c, "stopping");
    if (c->calls == 0) { /* cb must not run inside this call */
        c->timer = c->host->timer_start(c->host, 0, on_stop_turn, c);
    }
}

void link_client_destroy(struct link_client *c)
{
    if (c == NULL) {
        return;
    }
    MU_PRE(c->calls == 0);
    link_http_destroy(c->http);
    recordio_decoder_release(&c->decoder);
    mu_buf_release(&c->queue);
    free(c->master);
    free(c->redirect);
    free(c->target);
    free(c->deposed);
    free(c);
}
