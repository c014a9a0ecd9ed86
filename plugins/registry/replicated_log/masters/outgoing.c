/* See outgoing.h. */
#include "outgoing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/list.h"

#define OUTGOING_MAX 64u
/* The size limit of the queue for one other replica. An empty queue also accepts a single
 * frame that is longer. The HTTP server closes a stream with too many unsent bytes, so
 * the queue passes only one piece at a time to the server. */
#define QUEUE_MAX (64u * 1024 * 1024)
#define PIECE_BYTES (1024u * 1024)
#define DRAINED_BYTES (256u * 1024)

uint64_t rlog_parse_id(const char *text)
{
    uint64_t id = 0;
    return strlen(text) <= 20 && mu_parse_u64(text, &id, NULL) == 0 ? id : 0;
}

static bool is_heard(const struct rlog_links *l, uint64_t id)
{
    for (const struct rlog_incoming *d = l->incoming; d != NULL; d = d->next) {
        if (d->id == id) {
            return true;
        }
    }
    return false;
}

/* A replica is up when both streams work. Notify the owner if the replica goes up or
 * down. */
static void look_at(struct rlog_links *l, struct rlog_outgoing *a)
{
    bool up = is_heard(l, a->id);
    if (up == a->is_up || l->is_closing) {
        return;
    }
    a->is_up = up;
    if (up) {
        l->cfg.up(l->cfg.arg, a->id, a->address);
    } else {
        l->cfg.down(l->cfg.arg, a->id);
    }
}

void rlog_outgoing_check(struct rlog_links *l, uint64_t id)
{
    struct rlog_outgoing *a = l->outgoing;
    while (a != NULL && a->id != id) {
        a = a->next;
    }
    if (a != NULL) {
        look_at(l, a);
    }
}

void rlog_outgoing_free(struct rlog_outgoing *a)
{
    struct rlog_links *l = a->links;
    PLUG_UNLINK(&l->outgoing, a);
    if (a->is_up && !l->is_closing) {
        l->cfg.down(l->cfg.arg, a->id);
    }
    mu_buf_release(&a->out);
    free(a);
}

static void on_closed(void *arg)
{
    rlog_outgoing_free(arg);
}

void rlog_outgoing_beat(struct rlog_links *l)
{
    static const char empty[RLOG_FRAME_HEAD];
    for (struct rlog_outgoing *a = l->outgoing; a != NULL; a = a->next) {
        if (!a->is_draining) { /* otherwise there is data on the way */
            /* If this fails, on_closed() follows. */
            (void)l->host->http_stream_write(a->exchange, empty, sizeof(empty));
        }
    }
}

static void refuse(struct rlog_links *l, struct mu_http_exchange *x, const char *why)
{
    /* With this id, the requesting master can detect that it has connected to itself
     * (incoming.c). */
    char own[24];
    (void)snprintf(own, sizeof(own), "%" PRIu64, l->cfg.id);
    const struct mu_http_header header = {RLOG_REPLICA_HEADER, own};
    l->host->http_reply(x, 400, &header, 1, why, strlen(why));
}

/* The other replica has this replica's id. Either it is this master itself under another
 * address, or an operator has copied this master's directory. Two replicas with one id
 * could vote for different values, so the copy must not take part. */
static void
refuse_own_id(struct rlog_links *l, struct mu_http_exchange *x, const char *address)
{
    const char *own = l->host->master_address(l->host);
    if (own != NULL && strcmp(own, address) != 0) {
        l->host->log(l->host, MU_ERROR,
                     "another master has a copy of this master's log. Empty the other "
                     "master's directory replicated_log and restart that master",
                     "log=%s address=%s", l->name, address);
    }
    refuse(l, x, "that is this replica itself\n");
}

bool rlog_is_address(const char *text)
{
    size_t len = strlen(text);
    size_t good = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                               "0123456789.:-_[]%");
    return len > 0 && good == len && strchr(text, ':') != NULL;
}

/* Find the stream that a new stream replaces, and store it in *out. *out is NULL if no
 * stream needs to be replaced. Return false if the limit is reached and no stream can be
 * replaced.
 *
 * A replica that connects again replaces its own stream: the old stream is dead, and that
 * replica has noticed it first. If there are too many streams, the new stream replaces
 * the oldest stream whose replica is not up. */
static bool find_place(struct rlog_links *l, uint64_t id, struct rlog_outgoing **out)
{
    struct rlog_outgoing *unheard = NULL;
    size_t count = 0;
    *out = NULL;
    for (struct rlog_outgoing *a = l->outgoing; a != NULL; a = a->next) {
        if (a->id == id) {
            *out = a;
            return true;
        }
        unheard = a->is_up ? unheard : a;
        count++;
    }
    if (count < OUTGOING_MAX) {
        return true;
    }
    *out = unheard;
    return unheard != NULL;
}

void rlog_outgoing_accept(struct rlog_links *l, struct mu_http_exchange *x)
{
    const struct mu_http_request *req = l->host->http_request_of(x);
    char id_text[24] = "", address[RLOG_ADDRESS_MAX] = "";
    int rc = mu_http_query_get(req->query, "id", 0, id_text, sizeof(id_text));
    int rc2 = mu_http_query_get(req->query, "address", 0, address, sizeof(address));
    uint64_t id = rlog_parse_id(id_text);
    if (rc <= 0 || rc2 <= 0 || id == 0 || !rlog_is_address(address)) {
        refuse(l, x, "a replica must send its id and its address\n");
        return;
    }
    if (id == l->cfg.id) {
        refuse_own_id(l, x, address);
        return;
    }
    struct rlog_outgoing *old;
    if (!find_place(l, id, &old)) {
        refuse(l, x, "too many replicas are connected\n");
        return;
    }
    if (old != NULL) {
        /* The other side does not read the old stream any more, so do not wait until its
         * data is sent. */
        l->host->http_stream_abort(old->exchange);
        rlog_outgoing_free(old);
    }
    struct rlog_outgoing *a = plug_alloc(sizeof(*a));
    *a = (struct rlog_outgoing){.next = l->outgoing, .links = l, .exchange = x, .id = id};
    memcpy(a->address, address, sizeof(address));
    mu_buf_init(&a->out, RLOG_FRAME_MAX + QUEUE_MAX);
    l->outgoing = a;
    char own[24];
    (void)snprintf(own, sizeof(own), "%" PRIu64, l->cfg.id);
    const struct mu_http_header headers[] = {
        {RLOG_REPLICA_HEADER, own},
        {"Content-Type", "application/octet-stream"},
        {"Cache-Control", "no-cache"},
    };
    l->host->http_on_close(x, on_closed, a);
    /* Begin the stream before look_at(). If look_at() reports the replica as up, the
     * owner sends at once. */
    l->host->http_stream_begin(x, 200, headers, 3, false);
    look_at(l, a);
}

static void push(struct rlog_outgoing *a);

static void on_drained(void *arg)
{
    struct rlog_outgoing *a = arg;
    a->is_draining = false;
    a->given = 0;
    push(a);
}

static void push(struct rlog_outgoing *a)
{
    const struct mu_host *host = a->links->host;
    while (!a->is_draining && a->out_at < a->out.len) {
        size_t room = PIECE_BYTES - a->given;
        size_t left = a->out.len - a->out_at;
        size_t n = left < room ? left : room;
        if (host->http_stream_write(a->exchange, a->out.data + a->out_at, n) < 0) {
            return; /* on_closed() follows */
        }
        a->out_at += n;
        a->given += n;
        if (a->given == PIECE_BYTES) {
            a->is_draining = true;
            host->http_stream_drain(a->exchange, DRAINED_BYTES, on_drained, a);
        }
    }
    if (a->out_at == a->out.len) {
        if (a->out.cap > PIECE_BYTES) { /* free the memory after a burst */
            mu_buf_release(&a->out);
            mu_buf_init(&a->out, RLOG_FRAME_MAX + QUEUE_MAX);
        }
        mu_buf_clear(&a->out);
        a->out_at = 0;
    } else if (a->out_at > PIECE_BYTES && a->out_at > a->out.len / 2) {
        mu_buf_consume(&a->out, a->out_at);
        a->out_at = 0;
    }
}

void rlog_outgoing_send(struct rlog_links *l, uint64_t id, const void *data, size_t len)
{
    struct rlog_outgoing *a = l->outgoing;
    while (a != NULL && a->id != id) {
        a = a->next;
    }
    if (a == NULL || len > RLOG_FRAME_MAX ||
        (a->out.len > 0 && a->out.len + len > QUEUE_MAX)) { /* Paxos sends it again */
        return;
    }
    char head[RLOG_FRAME_HEAD];
    for (unsigned i = 0; i < RLOG_FRAME_HEAD; i++) {
        head[i] = (char)(uint8_t)(len >> (8 * i));
    }
    (void)mu_buf_append(&a->out, head, sizeof(head)); /* there is room */
    (void)mu_buf_append(&a->out, data, len);
    push(a);
}
