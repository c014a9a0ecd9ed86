/* See link_client.h.
 *
 * The states are IDLE (no master is known), OFFERED (`up` was called, nothing was sent
 * yet), OPENING (the request for the stream was sent), OPEN (the stream's id is known)
 * and WAITING (the pause before the next OFFERED). A knock is OPENING with is_knocking.
 *
 * There are two HTTP connections, one for the stream and one that posts messages. */
#include "link/link_client.h"

#include <errno.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/decimal.h"
#include "base/host_calls.h"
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
/* A smaller report costs about as much as a knock. */
#define KNOCK_FROM_TASKS 8u

enum link_state { LINK_IDLE, LINK_OFFERED, LINK_OPENING, LINK_OPEN, LINK_WAITING };

struct link_client {
    const struct mu_host *host;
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
    struct link_http *stream, *post;
    char stream_id[64];
    struct recordio_decoder decoder;
    struct mu_buf queue; /* encoded messages for the next calls */
    size_t queue_at;     /* the offset of the first unsent message in `queue` */
    /* Messages are numbered from 1 as they are queued. `queued` is the number of the last
     * queued message, and `sent` is the number of the last sent message. last_once is the
     * number of the last message that the master must not get twice. */
    uint64_t queued, sent, last_once;
    size_t (*count_tasks)(void *arg); /* may be NULL */
    size_t tasks;                     /* its answer for this attempt */
    bool is_knocking, stopping;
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
static void start_call(struct link_client *c, bool is_stream);

static void offer(struct link_client *c)
{
    c->state = LINK_OFFERED;
    c->link++;
    c->events->up(c->arg, c->link);
}

static void on_backoff(void *arg)
{
    struct link_client *c = arg;
    c->timer = NULL;
    c->tasks = c->count_tasks != NULL ? c->count_tasks(c->arg) : 0;
    c->is_knocking = c->tasks >= KNOCK_FROM_TASKS;
    if (c->is_knocking) {
        c->state = LINK_OFFERED;
        c->link++; /* the owner does not know this number, so the queue stays empty */
        start_call(c, true);
    } else {
        offer(c);
    }
}

static void set_timer(struct link_client *c, uint64_t delay_ms, mu_cb cb)
{
    c->host->timer_cancel(c->host, c->timer);
    c->timer = c->host->timer_start(c->host, delay_ms, cb, c);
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
    if (c->stopping) {
        return; /* the timer belongs to link_client_stop() */
    }
    bool was_up =
        c->state == LINK_OFFERED || c->state == LINK_OPENING || c->state == LINK_OPEN;
    uint64_t link = c->link;
    /* After a refusal, the next attempt can use the same connection. */
    if (link_http_is_busy(c->stream)) {
        link_http_close(c->stream);
    }
    link_http_close(c->post);
    host_timer_stop(c->host, &c->timer);
    mu_buf_clear(&c->queue);
    c->queue_at = 0;
    c->sent = c->queued;
    c->stream_id[0] = '\0';
    /* In LINK_OFFERED, `redirect` only names the master that has answered a knock. */
    bool follows = c->redirect != NULL && c->backoff_ms == BACKOFF_MIN_MS &&
                   c->state != LINK_OFFERED;
    c->state = LINK_IDLE;
    if (c->master != NULL) {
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

static bool on_stream_head(void *arg, const struct plug_answer *answer)
{
    struct link_client *c = arg;
    int status = answer->status;
    const char *id = plug_answer_header(answer, "Mesos-Stream-Id");
    const char *location = plug_answer_header(answer, "Location");
    /* A master that does not lead answers 307 and names the leader. */
    if (status == 200 && id != NULL && strlen(id) < sizeof(c->stream_id)) {
        memcpy(c->stream_id, id, strlen(id) + 1);
        c->state = LINK_OPEN;
        c->backoff_ms = c->dialect->has_welcome ? c->backoff_ms : BACKOFF_MIN_MS;
        host_timer_stop(c->host, &c->timer);
        post_queue(c);
    } else if (status == 307 && location != NULL) {
        take_redirect(c, location);
    }
    return c->state == LINK_OPEN;
}

static void on_stream_data(void *arg, const char *data, size_t len)
{
    struct link_client *c = arg;
    struct mu_error err;
    int rc = recordio_decoder_feed(&c->decoder, data, len, on_record, c, &err);
    if (rc < 0 && rc != -ECANCELED && c->state == LINK_OPEN) {
        drop(c, err.text);
    }
}

static void on_stream_done(void *arg, int status, const char *text)
{
    struct link_client *c = arg;
    /* A leader answers a knock with 204, or with 400 if it does not know knocks. After
     * any other refusal, the registration gets the same answer and reports it. */
    if (c->is_knocking && status > 0 && status != 307 && status != 503) {
        c->is_knocking = false;
        host_timer_stop(c->host, &c->timer);
        mu_text_set(&c->redirect, c->target);
        offer(c);
        return;
    }
    mu_auto_free char *refusal = mu_xasprintf("the master answered %d%s%s", status,
                                              text[0] != '\0' ? ": " : "", text);
    drop(c, status < 0              ? text
            : c->state == LINK_OPEN ? "the master ended the stream"
                                    : refusal);
}

static void on_post_done(void *arg, int status, const char *text)
{
    struct link_client *c = arg;
    const struct link_dialect *d = c->dialect;
    if (status == 202 || (status > 0 && d->is_only_refused != NULL &&
                          d->is_only_refused(d->arg, status, text))) {
        post_queue(c);
        return;
    }
    /* A message may be lost. On a new link, the agent registers again and both sides
     * compare their states. */
    mu_auto_free char *refusal = mu_xasprintf("the master refused a message%s%s",
                                              text[0] != '\0' ? ": " : "", text);
    drop(c, status < 0 ? text : refusal);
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
    if (left == 0 && c->state != LINK_OPEN) { /* do not keep the room of a report */
        mu_buf_release(&c->queue);
        mu_buf_init(&c->queue, MU_MESSAGE_MAX);
        c->queue_at = 0;
    } else if (left <= c->queue_at) {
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
    const struct mu_buf body = c->is_knocking ? (struct mu_buf){0} : next_body(c);
    struct mu_buf request;
    mu_buf_init(&request, SIZE_MAX / 4); /* the queue limits the body */
    plug_request_begin(&request, "POST", c->dialect->path, c->target);
    plug_request_header(&request, "User-Agent", "muster");
    plug_request_header(&request, "Content-Type", "application/json");
    plug_request_header(&request, "Accept", "application/json");
    plug_request_header(&request, "Mesos-Stream-Id", is_stream ? NULL : c->stream_id);
    char tasks[MU_DECIMAL_TEXT];
    (void)mu_u64_format(c->tasks, tasks);
    plug_request_header(&request, "Muster-Tasks",
                        is_stream && c->tasks >= KNOCK_FROM_TASKS ? tasks : NULL);
    plug_request_header(&request, "Authorization",
                        c->host->member_authorization(c->host));
    plug_request_end(&request, mu_buf_str(&body), body.len);
    struct mu_error err;
    /* The stream stays open as long as the link, so it has no time limit. */
    if (link_http_send(is_stream ? c->stream : c->post, c->target, &request,
                       is_stream && !c->is_knocking ? 0 : POST_TIMEOUT_MS,
                       c->sent <= c->last_once, &err) < 0) {
        drop(c, err.text);
        return;
    }
    forget_sent(c);
    if (is_stream) {
        c->state = LINK_OPENING;
        recordio_decoder_release(&c->decoder);
        recordio_decoder_init(&c->decoder, MU_MESSAGE_MAX);
        if (!is_at(c->target, c->master)) {
            set_timer(c, FOLLOW_TIMEOUT_MS, on_silence);
        }
    }
}

static void post_queue(struct link_client *c)
{
    if (c->state == LINK_OPEN && !link_http_is_busy(c->post) && c->queue.len > 0) {
        start_call(c, false);
    }
}

struct link_client *link_client_create(const struct mu_host *host,
                                       const struct link_client_events *events,
                                       void *arg)
{
    static const struct link_http_events of_stream = {
        .head = on_stream_head, .data = on_stream_data, .done = on_stream_done};
    static const struct link_http_events of_post = {.done = on_post_done};
    struct link_client *c = MU_NEW(struct link_client);
    *c = (struct link_client){.host = host,
                              .stream = link_http_create(host, &of_stream, c),
                              .post = link_http_create(host, &of_post, c),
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

void link_client_count_tasks(struct link_client *c, size_t (*cb)(void *arg))
{
    c->count_tasks = cb;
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
        host_timer_stop(c->host, &c->timer);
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
    c->stopped_cb(c->stopped_arg);
}

void link_client_stop(struct link_client *c, mu_cb cb, void *arg)
{
    MU_PRE(!c->stopping);
    c->stopping = true;
    c->stopped_cb = cb;
    c->stopped_arg = arg;
    c->state = LINK_IDLE;
    link_http_close(c->stream);
    link_http_close(c->post);
    set_timer(c, 0, on_stop_turn); /* cb must not run inside this call */
}

void link_client_destroy(struct link_client *c)
{
    if (c == NULL) {
        return;
    }
    link_http_destroy(c->stream);
    link_http_destroy(c->post);
    recordio_decoder_release(&c->decoder);
    mu_buf_release(&c->queue);
    free(c->master);
    free(c->redirect);
    free(c->target);
    free(c->deposed);
    free(c);
}
