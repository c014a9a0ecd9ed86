/* See links.h. */
#include "links.h"

#include <string.h>

#include "incoming.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "outgoing.h"

#define BEAT_MS 1000u

static void on_beat(void *arg)
{
    struct rlog_links *l = arg;
    l->beat = l->host->timer_start(l->host, BEAT_MS, on_beat, l);
    rlog_outgoing_beat(l);
}

struct rlog_links *rlog_links_create(const struct rlog_links_config *cfg)
{
    struct rlog_links *l = plug_alloc(sizeof(*l));
    l->cfg = *cfg;
    l->host = cfg->host;
    l->name = plug_strdup(cfg->name);
    l->beat = l->host->timer_start(l->host, BEAT_MS, on_beat, l);
    return l;
}

void rlog_links_set(struct rlog_links *l, const char *const *addresses, size_t count)
{
    struct rlog_incoming *next;
    for (struct rlog_incoming *d = l->incoming; d != NULL; d = next) {
        next = d->next;
        if (!d->is_gone && !plug_is_among(d->address, addresses, count)) {
            rlog_incoming_end(d);
        }
    }
    for (size_t i = 0; i < count; i++) {
        rlog_incoming_begin(l, addresses[i]);
    }
}

size_t rlog_links_known(const struct rlog_links *l)
{
    size_t count = 1;
    for (const struct rlog_incoming *d = l->incoming; d != NULL; d = d->next) {
        count += rlog_incoming_is_counted(d);
    }
    return count;
}

void rlog_links_close(struct rlog_links *l, mu_cb cb, void *arg)
{
    l->is_closing = true;
    l->host->timer_cancel(l->host, l->beat);
    l->beat = NULL;
    while (l->outgoing != NULL) {
        struct rlog_outgoing *a = l->outgoing;
        l->host->http_stream_end(a->exchange);
        rlog_outgoing_free(a);
    }
    struct rlog_incoming *next;
    for (struct rlog_incoming *d = l->incoming; d != NULL; d = next) {
        next = d->next;
        if (!d->is_gone) {
            rlog_incoming_end(d);
        }
    }
    l->closed_cb = cb;
    l->closed_arg = arg;
    rlog_incoming_maybe_closed(l);
}
