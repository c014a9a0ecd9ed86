/* See channel_dialer.h. */
#include "agent/driver/channel_dialer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "http/http_server.h"

enum {
    /* The master waits no longer than this. */
    DIAL_TIMEOUT_MS = 5000,
    ANSWER_MAX = 8 * 1024,
    HEAD_MAX = 64 * 1024, /* of the request, with its credential */
    /* The limit of open channels, including channels that are still connecting. It is
     * higher than a master's limit for one agent (CHANNELS_PER_AGENT), because channels
     * of the previous master may still be open after a failover. */
    SERVED_MAX = 256,
    TOLD_EVERY_MS = 60000,
};

struct channel_dialer {
    const struct mu_host *host;
    struct http_server *http;
    struct mu_list dials;
    size_t dial_count;
    uint64_t told_until_ms; /* before this time, log failures at debug level */
};

/* A connection that the master has not answered yet. */
struct dial {
    struct mu_list node;
    struct channel_dialer *dialer;
    struct mu_stream *stream;
    struct mu_timer *timeout;
    char *master;
    struct mu_buf answer;
};

static void dial_free(struct dial *l)
{
    l->dialer->host->timer_cancel(l->dialer->host, l->timeout);
    mu_list_remove(&l->node);
    l->dialer->dial_count--;
    mu_buf_release(&l->answer);
    free(l->master);
    free(l);
}

/* Log a failure. If the agent cannot connect to the master, every OPEN_CHANNEL fails in
 * the same way. So log at most one warning per minute. */
static void tell(struct channel_dialer *d, const char *master, const char *why)
{
    uint64_t now = d->host->now_ms(d->host);
    /* A 404 is normal. It means that the user gave up before the agent had connected. */
    bool is_news = now >= d->told_until_ms && strncmp(why, "HTTP/1.1 404 ", 13) != 0;
    d->told_until_ms = is_news ? now + TOLD_EVERY_MS : d->told_until_ms;
    d->host->log(d->host, is_news ? MU_WARN : MU_DEBUG,
                 "the master cannot read logs and files of this agent: no connection for "
                 "them",
                 "master=%s why=%s", master, why);
}

static void give_up(struct dial *l, const char *why)
{
    tell(l->dialer, l->master, why);
    l->dialer->host->stream_close(l->stream);
    dial_free(l);
}

/* Check the complete head of the answer. Returns NULL if the master accepts the
 * connection, or the reason why not. */
static const char *check_answer(char *head)
{
    static const char upgrade[] = "\r\nupgrade: muster-channel\r\n";
    if (strncmp(head, "HTTP/1.1 101 ", 13) != 0) {
        /* The status line is enough as the reason, for example "HTTP/1.1 404 Not
         * Found". */
        head[strcspn(head, "\r\n")] = '\0';
        return head;
    }
    /* RFC 9110, section 5.1: names of headers may be in upper or lower case. */
    return strcasestr(head, upgrade) != NULL ? NULL : "the answer names another protocol";
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct dial *l = arg;
    struct channel_dialer *d = l->dialer;
    size_t before = l->answer.len;
    size_t room = ANSWER_MAX - before;
    (void)mu_buf_append(&l->answer, data, len < room ? len : room); /* fits */
    const char *end = memmem(l->answer.data, l->answer.len, "\r\n\r\n", 4);
    if (end == NULL && len < room) {
        return;
    }
    if (end == NULL) {
        give_up(l, "the answer is too long");
        return;
    }
    /* The master's first request may follow the head directly, and may not fit into
     * l->answer. So take the bytes after the head from `data`, and pass them to the
     * agent's HTTP server. In the copy of the head, keep the line end that check_answer()
     * looks for. */
    size_t head_len = (size_t)(end + 4 - l->answer.data);
    size_t used = head_len - before;
    char *head = mu_xstrndup(l->answer.data, head_len - 2);
    const char *why = check_answer(head);
    if (why != NULL) {
        give_up(l, why);
    } else {
        mu_auto_free char *peer = mu_xasprintf("master %s", l->master);
        int rc =
            http_server_adopt(d->http, "agent", l->stream, peer, data + used, len - used);
        /* The server owns the stream now. After an error, it has already closed the
         * stream. */
        if (rc < 0) {
            tell(d, l->master, mu_strerror(rc));
        }
        dial_free(l);
    }
    free(head);
}

static void on_closed(void *arg, int status, const char *why)
{
    struct dial *l = arg;
    (void)status;
    tell(l->dialer, l->master, why);
    dial_free(l);
}

static void on_timeout(void *arg)
{
    struct dial *l = arg;
    l->timeout = NULL;
    give_up(l, "the master does not answer");
}

static const struct mu_stream_events stream_events = {
    .struct_size = sizeof(stream_events),
    .data = on_data,
    .closed = on_closed,
};

static void ask(const struct dial *l, const char *secret)
{
    const struct mu_host *h = l->dialer->host;
    const char *authorization = h->member_authorization(h);
    struct mu_buf head;
    mu_buf_init(&head, HEAD_MAX);
    mu_buf_printf(&head,
                  "GET /api/v1/agent-channel?id=%s HTTP/1.1\r\n"
                  "Host: %s\r\n"
                  "Connection: Upgrade\r\n"
                  "Upgrade: muster-channel\r\n",
                  secret, l->master);
    if (authorization != NULL) {
        mu_buf_printf(&head, "Authorization: %s\r\n", authorization);
    }
    mu_buf_puts(&head, "\r\n");
    /* The stream buffers the request until it is connected. A write to a new stream
     * cannot fail. */
    (void)l->dialer->host->stream_write(l->stream, head.data, head.len);
    mu_buf_release(&head);
}

void channel_dialer_dial(struct channel_dialer *d, const char *master, const char *secret)
{
    struct http_server_stats stats;
    http_server_stats(d->http, &stats);
    /* Accept only hexadecimal digits, because the secret becomes a part of a request
     * line. */
    if (strspn(secret, "0123456789abcdef") != strlen(secret)) {
        tell(d, master, "the message OPEN_CHANNEL is not valid");
        return;
    }
    if (stats.adopted_open + d->dial_count >= SERVED_MAX) {
        tell(d, master, "too many connections for logs and files are open");
        return;
    }
    struct dial *l = MU_NEW(struct dial);
    struct mu_error err;
    l->dialer = d;
    l->master = mu_xstrdup(master);
    mu_buf_init(&l->answer, ANSWER_MAX);
    mu_list_append(&d->dials, &l->node);
    d->dial_count++;
    int rc = d->host->stream_connect(d->host, master, DIAL_TIMEOUT_MS, &stream_events, l,
                                     &l->stream, &err);
    if (rc < 0) {
        tell(d, master, err.text);
        dial_free(l);
        return;
    }
    /* stream_connect() limits only the time until the connection exists. This timer
     * includes the master's answer. */
    l->timeout = d->host->timer_start(d->host, DIAL_TIMEOUT_MS, on_timeout, l);
    ask(l, secret);
}

struct channel_dialer *channel_dialer_create(const struct mu_host *host,
                                             struct http_server *http)
{
    struct channel_dialer *d = MU_NEW(struct channel_dialer);
    *d = (struct channel_dialer){.host = host, .http = http};
    mu_list_init(&d->dials);
    return d;
}

void channel_dialer_stop(struct channel_dialer *d)
{
    /* Only the connections that still wait for the master's answer belong to this module.
     * The HTTP server ends the accepted connections. */
    struct mu_list *node;
    while ((node = mu_list_first(&d->dials)) != NULL) {
        struct dial *l = mu_list_entry(node, struct dial, node);
        d->host->stream_close(l->stream);
        dial_free(l);
    }
}

void channel_dialer_destroy(struct channel_dialer *d)
{
    if (d == NULL) {
        return;
    }
    MU_PRE(mu_list_empty(&d->dials));
    free(d);
}
