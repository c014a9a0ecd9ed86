/* See channels.h.
 *
 * The caller of channels_connect() gets a stream that waits for its connection. When the
 * agent has connected, byte_stream_join() gives the connection to the stream.
 */
#include "master/driver/channels.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/sm.h"
#include "http/byte_stream.h"
#include "http/http_server.h"
#include "link/link_server.h"
#include "master/machine/master.h"

/* Channels may use one eighth of the HTTP server's connections. The links of the agents
 * and the clients need the rest. */
#define CONNECTIONS_SHARE 8u

struct user_channel {
    struct channel entry;
    struct channels *owner;
    struct mu_stream *stream; /* valid until on_closed() */
};

struct channels {
    struct channels_config cfg;
    const struct mu_host *host;
    struct channel_table table;
    struct mu_timer *timer; /* for the awaited channels */
};

static struct user_channel *user_of(struct channel *entry)
{
    return mu_container_of(entry, struct user_channel, entry);
}

/* ---- time ---- */

static void fail(struct channel *entry, int status, const char *why)
{
    channel_end(entry);
    /* on_closed() removes the entry when the connection is closed. */
    byte_stream_fail(user_of(entry)->stream, status, why);
}

static void arm(struct channels *c);

static void on_timer(void *arg)
{
    struct channels *c = arg;
    c->timer = NULL;
    struct channel *late;
    while ((late = channel_table_overdue(&c->table, c->host->now_ms(c->host))) != NULL) {
        fail(late, -ETIMEDOUT, "the agent has not connected to this master within 5 s");
    }
    arm(c);
}

static void arm(struct channels *c)
{
    host_timer_at(c->host, &c->timer, channel_table_deadline_ms(&c->table), on_timer, c);
}

/* ---- the user ---- */

/* The user has closed the stream while it waited for the agent. */
static void on_given_up(void *arg)
{
    struct user_channel *u = arg;
    /* The agent may still connect. It then gets a 404. */
    channel_end(&u->entry);
}

static void on_closed(void *arg)
{
    struct user_channel *u = arg;
    channel_table_remove(&u->owner->table, &u->entry);
    free(u);
}

int channels_connect(struct channels *c,
                     const char *agent_id,
                     const struct mu_stream_events *events,
                     void *arg,
                     struct mu_stream **out,
                     struct mu_error *err)
{
    uint32_t abilities;
    uint64_t link = master_agent_link(c->cfg.machine, agent_id, &abilities);
    if (link == 0) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "agent '%.64s' is not connected to this master", agent_id);
    }
    struct user_channel *u = MU_NEW(struct user_channel);
    u->owner = c;
    const uint64_t random[2] = {c->host->random(c->host), c->host->random(c->host)};
    int rc = channel_table_add(&c->table, &u->entry, agent_id, link, random,
                               c->host->now_ms(c->host), err);
    if (rc < 0) {
        free(u);
        return rc;
    }
    /* The table limits the time, so the stream itself waits without a limit. */
    u->stream = byte_stream_wait(http_server_streams(c->cfg.http), MU_NEVER_MS, events,
                                 arg, on_given_up, u);
    byte_stream_on_end(u->stream, on_closed, u);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_OPEN_CHANNEL);
    mu_msg_set_text(&msg, u->entry.secret);
    link_server_send(c->cfg.links, link, &msg);
    mu_msg_release(&msg);
    arm(c);
    *out = u->stream;
    return 0;
}

void channels_end(struct channels *c, uint64_t link, const char *why)
{
    struct channel *entry;
    while ((entry = channel_table_of_link(&c->table, link)) != NULL) {
        fail(entry, -ECONNRESET, why);
    }
    arm(c);
}

/* ---- the agent ---- */

static void on_agent_data(void *arg, const char *data, size_t len)
{
    (void)arg, (void)data, (void)len;
}

static void on_agent_closed(void *arg, int status, const char *why)
{
    (void)arg, (void)status, (void)why;
}

/* http_take() needs callbacks. They never run, because on_agent() immediately moves the
 * agent's connection to the user's stream. */
static const struct mu_stream_events agent_events = {
    .struct_size = sizeof(agent_events),
    .data = on_agent_data,
    .closed = on_agent_closed,
};

static void
on_agent(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const char switching[] = "HTTP/1.1 101 Switching Protocols\r\n"
                                    "Connection: Upgrade\r\n"
                                    "Upgrade: muster-channel\r\n\r\n";
    struct channels *c = arg;
    char secret[CHANNEL_SECRET_TEXT];
    const char *protocol = mu_http_header_get(req->headers, req->header_count, "Upgrade");
    if (protocol == NULL || strcasecmp(protocol, "muster-channel") != 0) {
        host_reply_text(c->host, x, 400,
                        "only agents use this path, with Upgrade: muster-channel");
        return;
    }
    int len = mu_http_query_get(req->query, "id", 0, secret, sizeof(secret));
    struct channel *entry = len < 0 ? NULL : channel_table_claim(&c->table, secret);
    if (entry == NULL) {
        host_reply_text(c->host, x, 404, "this master is not expecting this connection");
        return;
    }
    /* byte_stream_join() moves the connection with all bytes that are still unsent,
     * including the bytes of this answer. */
    struct mu_stream *ready = c->host->http_take(x, &agent_events, NULL);
    (void)c->host->stream_write(ready, switching, sizeof(switching) - 1);
    /* If the agent has already disconnected, the user's stream ends and reports the
     * error. */
    (void)byte_stream_join(user_of(entry)->stream, ready);
}

/* ---- life ---- */

struct channels *channels_create(const struct channels_config *cfg)
{
    struct channels *c = MU_NEW(struct channels);
    c->cfg = *cfg;
    c->host = cfg->host;
    /* The server allows fewer connections if this process may open only a few files. */
    struct http_server_stats stats;
    http_server_stats(cfg->http, &stats);
    channel_table_init(&c->table, stats.connections_max / CONNECTIONS_SHARE);
    return c;
}

int channels_start(struct channels *c, struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_AGENTS,
        .listener = "master",
        .method = "GET",
        .pattern = "/api/v1/agent-channel",
        .handler = on_agent,
        .arg = c,
    };
    return c->host->http_serve(c->host, &route, err);
}

size_t channels_count(const struct channels *c)
{
    return c->table.count;
}

void channels_destroy(struct channels *c)
{
    if (c == NULL) {
        return;
    }
    struct mu_list *node;
    while ((node = mu_list_first(&c->table.channels)) != NULL) {
        struct user_channel *u = user_of(mu_list_entry(node, struct channel, node));
        byte_stream_on_end(u->stream, NULL, NULL);
        on_closed(u);
    }
    free(c);
}

/* ---- the table ---- */

/* The functions go through the whole list, because it is short and
 * channels are rare compared with messages. */

static const struct mu_sm_state states[] = {
    [CHANNEL_AWAITED] = {"awaited", MU_SM_INITIAL,
                         MU_SM_TO(CHANNEL_OPEN) | MU_SM_TO(CHANNEL_ENDED)},
    [CHANNEL_OPEN] = {"open", 0, MU_SM_TO(CHANNEL_ENDED)},
    [CHANNEL_ENDED] = {"ended", MU_SM_FINAL, 0},
};
static const struct mu_sm channel_sm = {"channel", states, MU_COUNT_OF(states)};

static void move(struct channel *c, enum channel_state to)
{
    c->state = (enum channel_state)mu_sm_move(&channel_sm, c->state, to);
}

void channel_table_init(struct channel_table *t, size_t max)
{
    /* With a low limit of open files, the process can hold fewer than CHANNELS_MAX
     * channels. */
    *t = (struct channel_table){.max = max < CHANNELS_MAX ? max : CHANNELS_MAX};
    mu_list_init(&t->channels);
}

static size_t count_of_agent(const struct channel_table *t, const char *agent_id)
{
    size_t count = 0;
    mu_list_each (const struct channel, c, &t->channels, node) {
        count += strcmp(c->agent_id.s, agent_id) == 0 ? 1 : 0;
    }
    return count;
}

int channel_table_add(struct channel_table *t,
                      struct channel *c,
                      const char *agent_id,
                      uint64_t link,
                      const uint64_t random[2],
                      uint64_t now_ms,
                      struct mu_error *err)
{
    *c = (struct channel){.link = link, .until_ms = now_ms + CHANNEL_WAIT_MS};
    mu_list_init(&c->node);
    int rc = MU_ID_SET(&c->agent_id, "agent id", agent_id, err);
    if (rc < 0) {
        return rc;
    }
    if (t->count >= t->max) {
        return mu_fail(err, MU_E_LIMIT,
                       "this master has %zu connections to agents, and opens no more: "
                       "close some logs or terminals",
                       t->max);
    }
    /* Limit the channels of each agent. Otherwise the readers of one host's logs could
     * use up all channels, and users could not read the logs of other hosts. */
    if (count_of_agent(t, agent_id) >= CHANNELS_PER_AGENT) {
        return mu_fail(err, MU_E_LIMIT,
                       "this master has %d connections to agent %s, and opens no more: "
                       "close some logs or terminals",
                       CHANNELS_PER_AGENT, agent_id);
    }
    /* The secret cannot be guessed. So only the agent that receives it on its link can
     * claim the channel. */
    (void)snprintf(c->secret, sizeof(c->secret), "%016" PRIx64 "%016" PRIx64, random[0],
                   random[1]);
    mu_list_append(&t->channels, &c->node);
    t->count++;
    return 0;
}

struct channel *channel_table_claim(struct channel_table *t, const char *secret)
{
    mu_list_each (struct channel, c, &t->channels, node) {
        /* Each secret is valid for one connection. */
        if (c->state == CHANNEL_AWAITED && strcmp(c->secret, secret) == 0) {
            move(c, CHANNEL_OPEN);
            return c;
        }
    }
    return NULL;
}

void channel_end(struct channel *c)
{
    /* The user and the agent can both end a channel, in any order. */
    if (c->state != CHANNEL_ENDED) {
        move(c, CHANNEL_ENDED);
    }
}

void channel_table_remove(struct channel_table *t, struct channel *c)
{
    MU_PRE(mu_list_linked(&c->node));
    mu_list_remove(&c->node);
    t->count--;
}

uint64_t channel_table_deadline_ms(const struct channel_table *t)
{
    mu_list_each (const struct channel, c, &t->channels, node) {
        if (c->state == CHANNEL_AWAITED) {
            /* All channels wait equally long, so the oldest channel has the earliest
             * deadline. */
            return c->until_ms;
        }
    }
    return MU_NEVER_MS;
}

struct channel *channel_table_overdue(const struct channel_table *t, uint64_t now_ms)
{
    mu_list_each (struct channel, c, &t->channels, node) {
        if (c->state == CHANNEL_AWAITED && c->until_ms <= now_ms) {
            return c;
        }
    }
    return NULL;
}

struct channel *channel_table_of_link(const struct channel_table *t, uint64_t link)
{
    mu_list_each (struct channel, c, &t->channels, node) {
        /* The caller ends each channel that it gets, until none is left. */
        if (c->state != CHANNEL_ENDED && (link == 0 || c->link == link)) {
            return c;
        }
    }
    return NULL;
}
