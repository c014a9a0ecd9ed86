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
#include "link/link_http.h"

enum {
    /* The master waits no longer than this. */
    DIAL_TIMEOUT_MS = 5000,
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
    struct link_http *http;
    char *master;
};

static void dial_free(struct dial *l)
{
    mu_list_remove(&l->node);
    l->dialer->dial_count--;
    link_http_destroy(l->http);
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

static void on_answer(void *arg,
                      const struct plug_answer *answer,
                      struct mu_stream *stream,
                      const char *data,
                      size_t len)
{
    struct dial *l = arg;
    struct channel_dialer *d = l->dialer;
    const char *protocol = plug_answer_header(answer, "Upgrade");
    int status = answer->status;
    if (status != 101 || protocol == NULL ||
        strcasecmp(protocol, "muster-channel") != 0) {
        mu_auto_free char *line =
            mu_xasprintf("HTTP/1.1 %d %s", status, mu_http_status_text(status));
        tell(d, l->master, status != 101 ? line : "the answer names another protocol");
        d->host->stream_close(stream);
    } else {
        /* The master's first request may follow the head directly. The server owns the
         * stream from here on, and closes it after an error. */
        mu_auto_free char *peer = mu_xasprintf("master %s", l->master);
        int rc = http_server_adopt(d->http, "agent", stream, peer, data, len);
        if (rc < 0) {
            tell(d, l->master, mu_strerror(rc));
        }
    }
    dial_free(l);
}

static void on_failure(void *arg, int status, const char *why)
{
    struct dial *l = arg;
    tell(l->dialer, l->master, status == -ETIMEDOUT ? "the master does not answer" : why);
    dial_free(l);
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
    static const struct link_http_events events = {.take = on_answer, .done = on_failure};
    struct dial *l = MU_NEW(struct dial);
    l->dialer = d;
    l->master = mu_xstrdup(master);
    l->http = link_http_create(d->host, &events, l);
    mu_list_append(&d->dials, &l->node);
    d->dial_count++;
    mu_auto_free char *target = mu_xasprintf("/api/v1/agent-channel?id=%s", secret);
    struct mu_buf head;
    struct mu_error err;
    mu_buf_init(&head, HEAD_MAX);
    plug_request_begin(&head, "GET", target, master);
    plug_request_upgrade(&head, "muster-channel");
    plug_request_header(&head, "Authorization", d->host->member_authorization(d->host));
    plug_request_end(&head, NULL, 0);
    int rc = link_http_send(l->http, master, &head, DIAL_TIMEOUT_MS, true, &err);
    if (rc < 0) {
        on_failure(l, rc, err.text);
    }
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
        dial_free(mu_list_entry(node, struct dial, node));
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
