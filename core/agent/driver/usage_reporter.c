/* See usage_reporter.h. */
#include "agent/driver/usage_reporter.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/driver/usage_history.h"
#include "agent/driver/usage_sampler.h"
#include "base/alloc.h"
#include "domain/message.h"
#include "link/link_client.h"

struct usage_reporter {
    const struct mu_host *host;
    struct link_client *client;
    const struct usage_sampler *sampler;
    struct mu_timer *timer; /* NULL: no reports are wanted */
    uint64_t link;
    uint64_t until_ms;
};

static void add_row(void *arg, const void *data)
{
    struct mu_msg *msg = arg;
    const struct mu_usage_row *row = data;
    /* The query always returns a row for the host, so the id is set even without
     * tasks. */
    (void)snprintf(msg->agent_id.s, sizeof(msg->agent_id.s), "%s", row->agent_id);
    /* The master shows only the newest values. The agent itself answers queries about the
     * last hour. */
    if (row->task_id != NULL && row->sample_count > 0) {
        mu_msg_add_usage(msg, row->task_id, row->framework_id,
                         &row->samples[row->sample_count - 1]);
    }
}

static void report(void *arg)
{
    struct usage_reporter *r = arg;
    r->timer = NULL;
    if (r->host->now_ms(r->host) >= r->until_ms) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_USAGE);
    (void)usage_sampler_query(r->sampler, NULL, add_row, &msg);
    /* If the link has ended, this does nothing. */
    link_client_send(r->client, r->link, &msg);
    mu_msg_release(&msg);
    r->timer = r->host->timer_start(r->host, USAGE_INTERVAL_MS, report, r);
}

struct usage_reporter *usage_reporter_create(const struct mu_host *host,
                                             struct link_client *link,
                                             const struct usage_sampler *sampler)
{
    struct usage_reporter *r = MU_NEW(struct usage_reporter);
    *r = (struct usage_reporter){.host = host, .client = link, .sampler = sampler};
    return r;
}

void usage_reporter_want(struct usage_reporter *r, uint64_t link, uint64_t for_ms)
{
    /* On a new link, the master has no report of this agent yet. */
    bool is_new = r->timer == NULL || r->link != link;
    r->link = link;
    r->until_ms = r->host->now_ms(r->host) + for_ms;
    /* The master repeats WANT_USAGE. Only the first message starts the reports, and later
     * messages extend the time. */
    if (is_new) {
        usage_reporter_stop(r);
        report(r);
    }
}

void usage_reporter_stop(struct usage_reporter *r)
{
    r->host->timer_cancel(r->host, r->timer);
    r->timer = NULL;
}

void usage_reporter_destroy(struct usage_reporter *r)
{
    free(r);
}
