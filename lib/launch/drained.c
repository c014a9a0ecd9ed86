/* See drained.h. */
#include "launch/drained.h"

#include <stdio.h>
#include <stdlib.h>

#include <muster/time.h>

#include "apps/drained_host.h"
#include "base/alloc.h"

struct drained_cache {
    uint64_t read_ms;     /* monotonic */
    char host[MU_ID_MAX]; /* empty: none */
};

struct drained_cache *drained_cache_create(void)
{
    struct drained_cache *h = MU_NEW(struct drained_cache);
    h->read_ms = MU_NEVER_MS;
    return h;
}

void drained_cache_destroy(struct drained_cache *h)
{
    free(h);
}

static void take_drained_host(void *arg, const void *row)
{
    struct drained_cache *h = arg;
    const struct mu_agent_row *a = row;
    if (h->host[0] == '\0' && plug_awaits_undrain(a)) {
        (void)snprintf(h->host, sizeof(h->host), "%s", a->hostname);
    }
}

bool drained_explain(struct drained_cache *h,
                     const struct drained_question *ask,
                     const char *before,
                     struct mu_buf *out)
{
    struct drained_cache only = {.read_ms = MU_NEVER_MS};
    struct drained_cache *found = ask->agent_id != NULL ? &only : h;
    if (ask->query_master != NULL && found->read_ms != ask->now_ms) {
        *found = (struct drained_cache){.read_ms = ask->now_ms};
        (void)ask->query_master(ask->query_arg, MU_Q_AGENTS, ask->agent_id,
                                take_drained_host, found); /* else none is known */
    }
    if (found->host[0] == '\0') {
        return false;
    }
    (void)mu_buf_printf(out, "%s" PLUG_DRAINED_FORMAT, before, found->host, found->host);
    return true;
}
